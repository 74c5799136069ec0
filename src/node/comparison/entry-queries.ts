/**
 * Queries all members about the entries of their states at one log index.
 *
 * The query is the text of a mark: a no-op entry in the log. So each member responds from the state
 * at the same index while commands continue, and keeps nothing between queries. Responses go only
 * to the member that asked, so its release can decode them.
 */
import { messageOf, type StateEntry } from '../../base/index.ts';
import type { Entry, NodeId } from '../../raft/index.ts';
import type { StateDetail } from '../../transport/index.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { StateMachine } from '../runtime/state-machine.ts';
import { SnapshotThrottle } from '../snapshots/snapshot-stream.ts';
import { BucketSums, EntryList } from './entry-hashes.ts';

/**
 * Requests the sum of each bucket, or the entries of some buckets. With `values`, listed entries
 * include their values.
 */
export type EntryQuery =
  | { readonly type: 'sums'; readonly values: boolean }
  | { readonly type: 'list'; readonly values: boolean; readonly buckets: readonly number[] };

type Asked = EntryQuery & { readonly id: string; readonly from: NodeId };

interface Asking {
  readonly members: readonly NodeId[];
  readonly timeoutMs: number;
  /** Appends a no-op entry with this text to the log. */
  readonly mark: (text: string) => Promise<void>;
}

interface Open {
  readonly missing: Set<NodeId>;
  readonly responses: Map<NodeId, StateDetail>;
  readonly end: () => void;
}

/**
 * The most queries that run at a time, since each keeps a copy of the state. A node that was down
 * may find many queries in its log.
 */
const MAX_CONCURRENT = 4;
/** The characters of state entries to read before yielding: one or two milliseconds of work. */
const CHUNK_CHARS = 64 * 1024;

export class EntryQueries {
  readonly #runtime: Runtime;
  readonly #stateMachine: StateMachine;
  readonly #send: (response: StateDetail) => void;
  readonly #open = new Map<string, Open>();
  #responding = 0;
  #isStopped = false;

  constructor(runtime: Runtime, machine: StateMachine, send: (response: StateDetail) => void) {
    this.#runtime = runtime;
    this.#stateMachine = machine;
    this.#send = send;
  }

  /**
   * Sends a query through the log, and resolves to the members' responses that arrived in time.
   * Rejects if the query's entry could not be appended.
   */
  ask(
    question: EntryQuery,
    { members, timeoutMs, mark }: Asking,
  ): Promise<ReadonlyMap<NodeId, StateDetail>> {
    const { environment, id: from } = this.#runtime;
    const id = environment.newId();
    return new Promise((resolve, reject) => {
      const responses = new Map<NodeId, StateDetail>();
      const end = (): void => {
        cancelTimer();
        this.#open.delete(id);
        resolve(responses);
      };
      const cancelTimer = environment.setTimer(timeoutMs, end);
      this.#open.set(id, { missing: new Set(members), responses, end });
      const asked: Asked = { id, from, ...question };
      mark(JSON.stringify(asked)).catch((error) => {
        reject(error as Error);
        end();
      });
    });
  }

  received(response: StateDetail): void {
    const open = this.#open.get(response.mark);
    if (open === undefined) return;
    open.responses.set(response.from, response);
    open.missing.delete(response.from);
    if (open.missing.size === 0) open.end();
  }

  /**
   * Call right after a no-op entry with the text `mark` was applied. Returns whether that text is a
   * query, and if so responds to it.
   */
  applied({ index }: Entry, mark: string): boolean {
    const asked = parseQuery(mark);
    if (asked === undefined) return false;
    const { id, from, ...question } = asked;
    const message = {
      type: 'stateDetail',
      from: this.#runtime.id,
      to: from,
      mark: id,
      index,
    } as const;
    void this.#read(question).then(
      (payload) => this.#respond({ ...message, problem: '', payload }),
      (error: unknown) => {
        this.#respond({ ...message, problem: messageOf(error), payload: new Uint8Array(0) });
      },
    );
    return true;
  }

  #respond(response: StateDetail): void {
    if (this.#isStopped) return;
    this.#runtime.post(() => {
      if (response.to === response.from) this.received(response);
      else this.#send(response);
    });
  }

  /** Captures the state at once, and reads it while commands continue. */
  async #read(question: EntryQuery): Promise<Uint8Array> {
    if (this.#responding === MAX_CONCURRENT)
      throw new Error(`it is busy with ${MAX_CONCURRENT} other comparisons: verify again later`);
    const entries = this.#stateMachine.entriesToCompare?.();
    if (entries === undefined)
      throw new Error('its state machine has no `entriesToCompare` to give details');
    this.#responding += 1;
    try {
      const collected = collectorFor(question);
      await this.#readAll(entries, (entry) => collected.add(entry));
      return collected.encode();
    } finally {
      this.#responding -= 1;
    }
  }

  async #readAll(entries: Iterable<StateEntry>, each: (entry: StateEntry) => void): Promise<void> {
    const pace = new SnapshotThrottle(this.#runtime.environment);
    let chars = 0;
    for (const entry of entries) {
      each(entry);
      chars += entry.property.length + entry.value.length;
      if (chars < CHUNK_CHARS) continue;
      pace.worked(chars);
      await pace.pause();
      if (this.#isStopped) throw new Error('the node stopped');
      chars = 0;
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const { end } of this.#open.values()) end();
  }
}

/**
 * Parses the query in a no-op entry's text. Returns undefined for other texts, such as the random
 * id that starts a comparison of hashes.
 */
function parseQuery(mark: string): Asked | undefined {
  if (!mark.startsWith('{')) return undefined;
  try {
    const asked = JSON.parse(mark) as Partial<Asked>;
    return asked.id === undefined || asked.from === undefined ? undefined : (asked as Asked);
  } catch {
    return undefined;
  }
}

function collectorFor(question: EntryQuery): BucketSums | EntryList {
  switch (question.type) {
    case 'sums':
      return new BucketSums(question.values);
    case 'list':
      return new EntryList(question.buckets, question.values);
    default:
      throw new Error(`upgrade it to compare its data (request ${JSON.stringify(question)})`);
  }
}
