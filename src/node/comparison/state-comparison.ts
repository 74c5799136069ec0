/**
 * Compares the states of all replicas at one log index, by the hashes of their snapshots.
 *
 * The leader appends a mark: a no-op entry with an id. Each node that applies it takes a snapshot
 * there, and sends the hash to all members. So commands continue meanwhile, and all hashes are of
 * the same index. If some differ, further marks query the entries that differ.
 */
import { createHash } from 'node:crypto';
import { HoldfastError, messageOf } from '../../base/index.ts';
import { machineVersionOf } from '../../raft/index.ts';
import type { Entry, LogIndex, NodeId, Raft } from '../../raft/index.ts';
import type { StateDetail, StateHash } from '../../transport/index.ts';
import type { Peers } from '../members/peers.ts';
import type { ComparedMember, StateVerification } from '../runtime/contract.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { StateMachine } from '../runtime/state-machine.ts';
import type { UnavailableResult } from '../runtime/waiter.ts';
import { takeSnapshot, type StreamHooks } from '../snapshots/snapshot-stream.ts';
import { differencesText } from './differences.ts';
import { DifferenceSearch, type Differences, type Search } from './difference-search.ts';
import { EntryQueries } from './entry-queries.ts';

/**
 * The most states that are hashed at a time, since each hash keeps a copy of the state. A node that
 * was down may find many comparison requests in its log.
 */
const MAX_HASHING = 4;
const NO_RESPONSE = 'no response in time: check that it runs, or give a longer timeout';

export interface CompareRequest {
  readonly timeoutMs: number;
  /** Whether to show the values of entries that differ. */
  readonly values: boolean;
  /** Whether to compare only the state's entries, and not its snapshot: see `CompareOptions`. */
  readonly onlyEntries: boolean;
  /** Appends a no-op entry with this text to the log. */
  readonly mark: (text: string) => Promise<void>;
}

interface Comparison {
  readonly hashes: Map<NodeId, StateHash>;
  /** The time after which the search for differing entries starts without the missing hashes. */
  readonly waitUntil: number;
  /** Starts the search for the entries that differ, at most once. */
  readonly search: () => void;
  readonly resolve: (verification: StateVerification) => void;
  readonly reject: (error: HoldfastError) => void;
  readonly cancelTimers: () => void;
}

interface ComparisonOptions extends Pick<StreamHooks, 'onBegin'> {
  readonly send: (message: StateHash | StateDetail) => void;
  /** Returns the reason why the cluster has not served a call in time. */
  readonly unavailable: UnavailableResult;
}

export class StateComparisons {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #peers: Peers;
  readonly #stateMachine: StateMachine;
  readonly #options: ComparisonOptions;
  readonly #open = new Map<string, Comparison>();
  readonly #queries: EntryQueries;
  readonly #search: DifferenceSearch;
  #hashing = 0;
  #stopped = false;

  constructor(
    runtime: Runtime,
    raft: Raft,
    peers: Peers,
    stateMachine: StateMachine,
    options: ComparisonOptions,
  ) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#peers = peers;
    this.#stateMachine = stateMachine;
    this.#options = options;
    this.#queries = new EntryQueries(runtime, stateMachine, options.send);
    this.#search = new DifferenceSearch(runtime, peers, this.#queries);
  }

  /**
   * Resolves once all members have sent their hashes, or after the timeout. Rejects if no member
   * has sent one by then, since equal and different states would look the same.
   */
  async compare(request: CompareRequest): Promise<StateVerification> {
    const { environment } = this.#runtime;
    const deadline = environment.now() + request.timeoutMs;
    const compared = request.onlyEntries
      ? await this.#compareEntries({ ...request, deadline })
      : await this.#compareAll({ ...request, deadline });
    const effect = 'nodes may serve different data until you run `holdfast verify --repair`';
    if (compared.diverged) environment.log('warn', `${effect}: ${differencesText(compared)}`);
    return compared;
  }

  async #compareEntries(search: Search): Promise<StateVerification> {
    if (this.#stateMachine.entriesToCompare === undefined) {
      return { index: 0, diverged: false, members: [] };
    }
    return await this.#search.compare(this.#members(), search);
  }

  async #compareAll(request: CompareRequest & Search): Promise<StateVerification> {
    const mark = this.#runtime.environment.newId();
    let search: Promise<Differences> | undefined;
    const found = await new Promise<StateVerification>((resolve, reject) => {
      this.#begin(mark, request.timeoutMs, {
        resolve,
        reject,
        search: () => {
          if (this.#stateMachine.entriesToCompare === undefined) return;
          search ??= this.#search.run(this.#responded(mark), request);
        },
      });
      request.mark(mark).catch((error) => this.#fail(mark, error as HoldfastError));
    });
    if (!found.diverged) return found;
    return { ...found, ...(await search) };
  }

  #begin(
    mark: string,
    timeoutMs: number,
    calls: Pick<Comparison, 'resolve' | 'reject' | 'search'>,
  ): void {
    const { environment } = this.#runtime;
    const cancelEnd = environment.setTimer(timeoutMs, () => this.#end(mark));
    const cancelWait = environment.setTimer(timeoutMs / 2, () => this.#searchIfDue(mark));
    this.#open.set(mark, {
      ...calls,
      hashes: new Map(),
      waitUntil: environment.now() + timeoutMs / 2,
      cancelTimers: () => {
        cancelEnd();
        cancelWait();
      },
    });
  }

  /**
   * Hashes the state or runs a query if the entry is a comparison's mark (a no-op with text). Call
   * right after each entry is applied.
   */
  applied(entry: Entry): void {
    if (entry.type !== 'noop' || entry.data.length === 0) return;
    // Skip comparisons from before this start: a restarted node may replay hundreds at once.
    if (entry.index <= this.#raft.inheritedIndex) return;
    const mark = new TextDecoder().decode(entry.data);
    if (!this.#queries.applied(entry, mark)) void this.#hash(entry.index, mark);
  }

  received(message: StateHash | StateDetail): void {
    if (message.type === 'stateDetail') {
      this.#queries.received(message);
      return;
    }
    const comparison = this.#open.get(message.mark);
    if (comparison === undefined) return;
    comparison.hashes.set(message.from, message);
    if (this.#members().every((id) => comparison.hashes.has(id))) this.#end(message.mark);
    else this.#searchIfDue(message.mark);
  }

  /**
   * Starts the search for differing entries once hashes differ, and all connected members have
   * responded or half the timeout has passed. Waiting for disconnected members would use up the
   * whole timeout.
   */
  #searchIfDue(mark: string): void {
    const comparison = this.#open.get(mark);
    if (comparison === undefined || !isDiverged(comparison)) return;
    const isLate = this.#runtime.environment.now() >= comparison.waitUntil;
    const missing = this.#members().filter((id) => !comparison.hashes.has(id));
    const isAway = (id: NodeId): boolean =>
      id !== this.#runtime.id && this.#peers.connected(id) === undefined;
    if (isLate || missing.every(isAway)) comparison.search();
  }

  stop(): void {
    this.#stopped = true;
    this.#queries.stop();
    const error = new HoldfastError('stopped', `node ${this.#runtime.id} was stopped`);
    for (const mark of this.#open.keys()) this.#fail(mark, error);
  }

  #fail(mark: string, error: HoldfastError): void {
    const comparison = this.#open.get(mark);
    if (comparison === undefined) return;
    this.#open.delete(mark);
    comparison.cancelTimers();
    comparison.reject(error);
  }

  #members(): NodeId[] {
    return Object.keys(this.#raft.membership.members).toSorted() as NodeId[];
  }

  /** The members that have sent a hash. */
  #responded(mark: string): NodeId[] {
    const hashes = this.#open.get(mark)?.hashes.values() ?? [];
    return Array.from(hashes).flatMap(({ from, hash }) => (hash === '' ? [] : from));
  }

  async #hash(index: LogIndex, mark: string): Promise<void> {
    const { id } = this.#runtime;
    const message = { type: 'stateHash', from: id, mark, index } as const;
    let [hash, problem] = ['', ''];
    try {
      hash = await this.#hashAt(index);
    } catch (error) {
      problem = `its state was not compared: ${messageOf(error)}`;
    }
    if (this.#stopped) return;
    this.#runtime.post(() => {
      for (const to of this.#members()) {
        if (to === id) this.received({ ...message, to, hash, problem });
        else this.#options.send({ ...message, to, hash, problem });
      }
    });
  }

  /** Takes the snapshot at once, and hashes it while commands continue. */
  async #hashAt(index: LogIndex): Promise<string> {
    if (this.#hashing === MAX_HASHING)
      throw new Error(`it is busy with ${MAX_HASHING} other comparisons: verify again later`);
    const version = machineVersionOf(this.#raft.membershipAt(index));
    const isStopped = (): boolean => this.#stopped;
    const { environment } = this.#runtime;
    const stream = takeSnapshot(this.#stateMachine, { index, version }, environment, {
      isStopped,
      mayKeep: false,
      onBegin: this.#options.onBegin,
    });
    this.#hashing += 1;
    try {
      const sum = createHash('sha256');
      for await (const chunk of stream.chunks) sum.update(chunk);
      return sum.digest('hex');
    } finally {
      this.#hashing -= 1;
      stream.end().catch(() => {});
    }
  }

  #end(mark: string): void {
    const comparison = this.#open.get(mark);
    if (comparison === undefined) return;
    if (comparison.hashes.size === 0) {
      const response = this.#options.unavailable('not-applied');
      if (response.type === 'error') this.#fail(mark, response.error);
      return;
    }
    const diverged = isDiverged(comparison);
    if (diverged) comparison.search();
    this.#open.delete(mark);
    comparison.cancelTimers();
    const members = this.#members().map((id): ComparedMember => {
      const { hash = '', problem = NO_RESPONSE } = comparison.hashes.get(id) ?? {};
      return hash === '' ? { id, problem } : { id, hash };
    });
    const [first] = comparison.hashes.values();
    comparison.resolve({ index: first?.index ?? 0, diverged, members });
  }
}

function isDiverged({ hashes }: Pick<Comparison, 'hashes'>): boolean {
  const known = Array.from(hashes.values(), ({ hash }) => hash).filter((hash) => hash !== '');
  return new Set(known).size > 1;
}
