/** The leader's side of forwarding: accepts each request at most once and collects its results. */
import { FIRST_LEVEL, messageOf, type Outcome } from '../../base/index.ts';
import type { Raft, Term } from '../../raft/index.ts';
import type { ForwardRequest, ForwardResponse } from '../../transport/index.ts';
import type { CallResult } from '../runtime/contract.ts';
import {
  decodeChange,
  decodeTarget,
  decodeWork,
  encodeResults,
  incarnationOf,
} from './forward-codec.ts';
import type { ForwardedWork, SlotResult } from './forward-codec.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { ResultBatch } from '../runtime/waiter.ts';

/**
 * At least this many of each sender's latest request ids are kept, to deduplicate. A request older
 * than those kept is never accepted.
 */
const REMEMBERED_IDS = 4096;
/**
 * How many incarnations of senders are remembered. Each restart is one, so a node in a crash loop
 * could use many; the least recently heard are evicted. This never applies a command twice: a
 * sender that awaits a response resends its request within seconds, long before a thousand other
 * incarnations have started.
 */
const REMEMBERED_INCARNATIONS = 1024;

export interface ForwardReceiverOptions {
  readonly send: (response: ForwardResponse) => void;
  readonly take: (request: ForwardRequest, work: ForwardedWork, batch: ResultBatch) => void;
  /** The term on disk when this node started. */
  readonly startTerm: Term;
}

/** The accepted request ids of one incarnation of a sender. */
interface TakenIds {
  readonly ids: Set<number>;
  /** The highest request id that was evicted from `ids`. All ids up to it count as accepted. */
  through: number;
  /**
   * The value of the counter `#heard` at this sender's last request. The lowest is evicted first.
   */
  heardAt: number;
}

/** The fields of a request that its response needs. */
type Sent = Pick<ForwardRequest, 'from' | 'to' | 'requestId'>;

/** Collects the results of one loop iteration, so that they are sent in one message. */
class ForwardedBatch implements ResultBatch {
  readonly request: Sent;
  readonly #settled: (batch: ForwardedBatch) => void;
  results: SlotResult[] = [];

  constructor({ from, to, requestId }: Sent, onSettled: (batch: ForwardedBatch) => void) {
    // Copy the fields, so that the payload, which may be large, is not kept alive.
    this.request = { from, to, requestId };
    this.#settled = onSettled;
  }

  settle(slot: number, result: CallResult): void {
    this.results.push({ slot, result });
    if (this.results.length === 1) this.#settled(this);
  }
}

/**
 * The network may duplicate a request, even long after it was sent. So only the leader of the term
 * that the request names accepts it, and remembers its id.
 *
 * The outcome `not-applied` lets the sender try another leader, so this node returns it only if it
 * certainly never accepted the request. A request whose term is at most `startTerm` gets `unknown`:
 * the node may have accepted it before its restart. A duplicate of an accepted request gets no
 * response.
 */
export class ForwardReceiver {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #options: ForwardReceiverOptions;
  readonly #taken = new Map<string, TakenIds>();
  #heard = 0;
  #settled: ForwardedBatch[] = [];

  constructor(runtime: Runtime, raft: Raft, options: ForwardReceiverOptions) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#options = options;
  }

  received(request: ForwardRequest): void {
    const work = this.#decode(request);
    if (work === undefined) return;
    if (work.term <= this.#options.startTerm) {
      this.#reject(request, 'unknown');
      return;
    }
    if (!this.#takeOnce(request)) return;
    if (this.#raft.role !== 'leader' || this.#raft.term !== work.term) {
      this.#reject(request, 'not-applied');
      return;
    }
    const batch = new ForwardedBatch(request, (one) => this.#settled.push(one));
    this.#options.take(request, work, batch);
  }

  /** Sends the results collected since the last call. Called at least once per loop iteration. */
  flush(): void {
    if (this.#settled.length === 0) return;
    const batches = this.#settled;
    this.#settled = [];
    for (const batch of batches) {
      const payload = encodeResults(batch.results, this.#raft.membership.level ?? FIRST_LEVEL);
      batch.results = [];
      this.#respond(batch.request, { type: 'ok', payload });
    }
  }

  #decode(request: ForwardRequest): ForwardedWork | undefined {
    try {
      const work = decodeWork(request.payload);
      // Validate now: the code that executes these requests assumes that they decode.
      if (request.kind === 'membership') for (const one of work.commands) decodeChange(one);
      if (request.kind === 'transfer') for (const one of work.commands) decodeTarget(one);
      return work;
    } catch (error) {
      const text =
        `a forwarded request from ${request.from} is damaged: ${messageOf(error)}` +
        '. It was dropped; check that all nodes run compatible releases';
      this.#runtime.environment.log('warn', text);
      return undefined;
    }
  }

  /**
   * Records the id, and returns whether it is new. Ids of rejected requests are remembered too: the
   * sender retries with a new id.
   */
  #takeOnce({ from, requestId }: ForwardRequest): boolean {
    const incarnation = incarnationOf(from, requestId);
    let taken = this.#taken.get(incarnation);
    if (taken === undefined) {
      if (this.#taken.size >= REMEMBERED_INCARNATIONS) this.#forgetIncarnation();
      taken = { ids: new Set(), through: -1, heardAt: 0 };
      this.#taken.set(incarnation, taken);
    }
    taken.heardAt = ++this.#heard;
    if (requestId <= taken.through || taken.ids.has(requestId)) return false;
    taken.ids.add(requestId);
    if (taken.ids.size > 2 * REMEMBERED_IDS) this.#forgetOldest(taken);
    return true;
  }

  #forgetIncarnation(): void {
    let longestSilent = '';
    let heardAt = Infinity;
    for (const [incarnation, taken] of this.#taken) {
      if (taken.heardAt < heardAt) [longestSilent, heardAt] = [incarnation, taken.heardAt];
    }
    this.#taken.delete(longestSilent);
  }

  #forgetOldest(taken: TakenIds): void {
    const ids = [...taken.ids].toSorted((a, b) => a - b);
    const forgotten = ids.slice(0, ids.length - REMEMBERED_IDS);
    for (const id of forgotten) taken.ids.delete(id);
    taken.through = forgotten.at(-1)!;
  }

  #reject(request: ForwardRequest, outcome: Outcome): void {
    const { leader } = this.#raft;
    this.#respond(request, {
      type: 'error',
      code: 'not-leader',
      message: `${this.#runtime.id} is not the leader in the term of the request`,
      outcome,
      leader,
    });
  }

  #respond(request: Sent, result: ForwardResponse['result']): void {
    const { from, to, requestId } = request;
    this.#options.send({ type: 'forwardResponse', from: to, to: from, requestId, result });
  }
}
