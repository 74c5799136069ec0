/**
 * Your own state machine on Holdfast's Raft, in place of the registry: a replicated counter for
 * each name.
 *
 *     npm run example your-own-state-machine
 */
import { Holdfast, MemoryLogStore, type StateMachine } from 'holdfast';

const encode = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
const decode = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString());
/** Entries in a chunk of a snapshot: far less than 1 MiB. */
const PAGE = 1000;

/** The machine is deterministic: only the commands decide its state. */
class Counters implements StateMachine {
  readonly #counts = new Map<string, number>();

  apply(command: Uint8Array): Uint8Array {
    const { name, by }: { name: string; by: number } = decode(command);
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

const port = Number(process.env['PORT'] ?? 7451);
const peers = {
  a: `127.0.0.1:${port}`,
  b: `127.0.0.1:${port + 1}`,
  c: `127.0.0.1:${port + 2}`,
};
const nodes = await Promise.all(
  Object.entries(peers).map(([id, listen]) =>
    Holdfast.start({
      id,
      listen,
      peers,
      store: new MemoryLogStore(),
      stateMachine: new Counters(),
    }),
  ),
);
const [first, second] = nodes;
if (first === undefined || second === undefined) throw new Error('no nodes');

await first.waitForLeader();
await first.propose(encode({ name: 'visits', by: 2 }));
const count = await second.propose(encode({ name: 'visits', by: 3 }));
console.log(`visits after both: ${decode(count)}`);

const read = await first.query(encode('visits'), { consistency: 'linearizable' });
console.log(`a linearizable read on the other node: ${decode(read)}`);

await Promise.all(nodes.map((node) => node.stop()));
