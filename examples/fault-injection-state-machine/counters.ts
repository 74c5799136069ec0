/** Replicated counters, one for each name, and a model of a correct counter. */
import type { StateMachine } from 'holdfast';
import type { Model, Operation } from 'holdfast/jepsen-lite';

const encode = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
const decode = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString());
/** Entries in a chunk of a snapshot: far less than 1 MiB. */
const PAGE = 1000;

/** Encodes a command. Its unique `id` makes it safe to retry. */
export const add = (name: string, by: number, id: string): Uint8Array => encode({ name, by, id });
/** Encodes a query. */
export const ask = (name: string): Uint8Array => encode(name);
/** The count in the result of a command or query. */
export const countOf = (result: Uint8Array): number => Number(decode(result));

interface Add {
  readonly name: string;
  readonly by: number;
  readonly id: string;
}

export class Counters implements StateMachine {
  readonly #counts = new Map<string, number>();

  apply(command: Uint8Array): Uint8Array {
    const { name, by }: Add = decode(command);
    const count = (this.#counts.get(name) ?? 0) + by;
    this.#counts.set(name, count);
    return encode(count);
  }

  query(request: Uint8Array): Uint8Array {
    return encode(this.#counts.get(decode(request)) ?? 0);
  }

  /**
   * Copies the entries at once, since commands continue while the snapshot is read. Yields them in
   * pages, since the node is blocked while it builds one. A `Map` iterates in insertion order,
   * which is the same on every replica.
   */
  async *snapshot(): AsyncIterable<Uint8Array> {
    const entries = [...this.#counts];
    for (let at = 0; at < entries.length; at += PAGE) {
      const lines = entries.slice(at, at + PAGE).map((entry) => `${JSON.stringify(entry)}\n`);
      yield Buffer.from(lines.join(''));
    }
  }

  /** The chunks need not be those that `snapshot` yielded: a line may span two of them. */
  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#counts.clear();
    const decoder = new TextDecoder();
    let rest = '';
    for await (const chunk of chunks) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        const [name, count]: [string, number] = JSON.parse(line);
        this.#counts.set(name, count);
      }
    }
  }
}

/**
 * The planted bug: the machine deduplicates commands, but its snapshots leave out the ids that it
 * needs for that.
 */
export class ForgetfulCounters extends Counters {
  readonly #results = new Map<string, Uint8Array>();

  override apply(command: Uint8Array): Uint8Array {
    const { id }: Add = decode(command);
    const result = this.#results.get(id) ?? super.apply(command);
    this.#results.set(id, result);
    return result;
  }
}

/** The sequential model of one counter. `add` and `read` both return the sum. */
export const counter: Model<number> = {
  name: 'counter',
  part: ({ key }: Operation) => key,
  initial: 0,
  step(state, { f, value, type, output }) {
    const next = f === 'add' ? state + Number(value) : state;
    return type === 'info' || output === next ? next : undefined;
  },
  textOf: String,
  kindOf: ({ f, value }) => JSON.stringify([f, value]),
  readsOnly: ({ f }) => f === 'read',
};
