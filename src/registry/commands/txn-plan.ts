/** Decides what a transaction will do, and whether it is allowed, before anything is changed. */
import { limitFields, supports, unreachable } from '../../base/index.ts';
import { type ExecutionContext, checkNotLocked } from '../execution-context.ts';
import type { KeyEntry, KeyVersion } from '../store/key-version.ts';
import { MAX_NUMBER_BYTES, wholeNumberIn } from '../store/whole-numbers.ts';
import { heapOfResults } from '../store/dedup-window.ts';
import {
  bytesOfRead,
  checkRange,
  countRange,
  isPlainRange,
  readRange,
  RECORD_BYTES,
  spendOnRange,
} from '../queries/ranges.ts';
import { registryError, show } from '../limit-checks.ts';
import { FIRST_CLIENT_KEY } from '../schema/reserved-keys.ts';
import { ScanBudget, scanInSteps, UNLIMITED } from '../queries/scan.ts';
import type { Steps } from '../steps.ts';
import type { LeasePut } from '../schema/put-types.ts';
import type { KeyRange, RangeQuery, RegistryError, TxnCommand, TxnOp } from '../schema/types.ts';
import { NO_LEASE, sessionIn } from '../schema/lease-id.ts';
import {
  NO_SESSION,
  type ByteString,
  type LeaseId,
  type Revision,
  type SessionId,
} from '../schema/basics.ts';
import { usesMachines } from '../schema/codec/txn.ts';
import type { MachineCommand } from '../schema/machine-types.ts';
import { OpenMachines } from './machines.ts';
import { isOfOneKey } from './txn-check.ts';
import { holdsForKey, holdsForRange, noWholeNumber, type Verdict } from './txn-compares.ts';
import { type KeyStep, TxnKeys } from './txn-keys.ts';

/**
 * The branch of a transaction that will run, including the chosen branches of nested transactions.
 */
export interface Plan {
  readonly type: 'plan';
  readonly succeeded: boolean;
  readonly steps: readonly Step[];
}

export type Step =
  | Exclude<KeyStep, { type: 'deleteRange' }>
  | { readonly type: 'count'; readonly count: number }
  | { readonly type: 'deleteEntries'; readonly entries: readonly KeyEntry[] }
  /**
   * A machine command that has already run. `changes` is the number of keys that machines have
   * changed up to and including this step.
   */
  | { readonly type: 'machine'; readonly payload: Uint8Array; readonly changes: number }
  | Plan;

type PlainStep = Exclude<KeyStep, { type: 'deleteRange' }>;

const NO_PAYLOAD = new Uint8Array(0);

export class Planner {
  readonly #context: ExecutionContext;
  readonly #fences: TxnCommand['fences'];
  #deletes = 0;
  readonly #budget: ScanBudget;
  /**
   * An upper bound on the bytes that the planned operations will return. Ranges and the values of
   * puts are not counted.
   */
  readBytes = 0;
  /** The heap bytes that the read results will take while the session caches them for retries. */
  #keptBytes = 0;
  /** The bytes of the range results that `#readAhead` has read during planning. */
  #rangeBytes = 0;
  readonly #putBytes = new Map<ByteString, number>();
  /** The TTL of the last `expire` of each key; undefined if the plan has none. */
  finalTtls: Map<ByteString, number> | undefined;
  rejection: RegistryError | undefined;
  readonly #keys: TxnKeys | undefined;
  /**
   * The machines that the transaction changes. They have already run their commands, so they must
   * be committed or rolled back.
   */
  readonly machines: OpenMachines | undefined;

  constructor(context: ExecutionContext, txn: TxnCommand) {
    this.#context = context;
    this.#fences = txn.fences;
    const { machines, level } = context.state;
    if ((machines.inForce.versions.size > 0 || supports(level, 'jobs')) && usesMachines(txn)) {
      this.#keys = new TxnKeys(context);
      this.machines = new OpenMachines(context, this.#keys);
    }
    this.#budget = new ScanBudget(context.state.limits.maxTxnScanned, true);
  }

  /**
   * Evaluates the compares and plans the chosen branch. The plan is invalid if `rejection` is set.
   */
  *plan(txn: TxnCommand): Steps<Plan> {
    const { state } = this.#context;
    let succeeded = true;
    for (const compare of txn.compares) {
      if (!succeeded) break;
      const verdict: Verdict = isOfOneKey(compare)
        ? holdsForKey(state, compare)
        : yield* holdsForRange(state, compare, this.#budget);
      succeeded = verdict === true;
      if (typeof verdict !== 'boolean') this.rejection ??= verdict;
      if (!isOfOneKey(compare)) yield;
    }
    this.#checkBudget();
    const steps: Step[] = [];
    for (const op of succeeded ? txn.success : txn.failure) {
      if (this.rejection !== undefined) break;
      if (op.type === 'txn') steps.push(yield* this.plan(op));
      else if (op.type === 'machine') steps.push(this.#call(op));
      else if (op.type === 'range') steps.push(yield* this.#rangeStep(op));
      else if (op.type !== 'deleteRange') steps.push(this.#noted(this.#step(op)));
      else {
        this.rejection ??= this.#keys?.note(op);
        steps.push({ type: 'deleteEntries', entries: yield* this.#deletable(op) });
      }
      if (!('key' in op) || this.machines !== undefined) yield;
    }
    return { type: 'plan', succeeded, steps };
  }

  #call(command: MachineCommand): Step {
    // `this.machines` is undefined if no machine is active. `run` then returns the error for that.
    const result = (this.machines ?? new OpenMachines(this.#context)).run(command);
    const payload = 'code' in result ? NO_PAYLOAD : result;
    if ('code' in result) this.rejection = result;
    this.#reads(payload.length);
    this.#willKeep(payload.length, 0);
    return { type: 'machine', payload, changes: this.#keys?.count ?? 0 };
  }

  #noted(step: PlainStep): Step {
    if (this.#keys !== undefined) this.rejection ??= this.#keys.note(step);
    return step;
  }

  #step(op: Exclude<TxnOp, TxnCommand | { type: 'deleteRange' | 'machine' | 'range' }>): PlainStep {
    switch (op.type) {
      case 'increment':
        this.#checkLock(op.key);
        return {
          type: 'increment',
          key: op.key,
          sum: this.#sum(op),
          ttlMs: op.ttlMs ?? 0,
          keepTtl: true,
        };
      case 'put':
        this.#checkLock(op.key);
        this.#putBytes.set(op.key, op.value.length);
        return op;
      case 'leasePut':
        this.#checkLock(op.key);
        return this.#ownedPut(op);
      case 'expire':
        this.#checkLock(op.key);
        // Counting it as a read bounds the values that a transaction copies.
        if (!this.#putBytes.has(op.key)) this.#willRead(op.key);
        (this.finalTtls ??= new Map()).set(op.key, op.ttlMs);
        return op;
      case 'delete':
        this.#checkLock(op.key);
        this.#willRead(op.key);
        return op;
      case 'get':
        this.#willKeep(this.#willRead(op.key), 1);
        return op;
      default:
        return unreachable(op);
    }
  }

  #checkLock(key: ByteString): void {
    this.rejection ??= checkNotLocked(this.#context, key, this.#fences?.get(key));
  }

  /** Counts at the latest revision at once: later the index would include pending changes. */
  *#rangeStep(query: RangeQuery): Steps<Step> {
    const { state } = this.#context;
    const step = this.#noted(yield* this.#range(query));
    if (this.rejection !== undefined || !supports(state.level, 'countAtRevision')) return step;
    const namesLatest = query.revision !== 0 && query.revision === state.store.revision;
    if (!namesLatest || query.select?.countOnly !== true) return step;
    return { type: 'count', count: (yield* countRange(state, query, UNLIMITED)).count };
  }

  *#range(query: RangeQuery): Steps<RangeQuery> {
    this.rejection ??= checkRange(this.#context.state, query);
    if (this.rejection !== undefined) return query;
    yield* spendOnRange(this.#context.state, query, this.#budget);
    if (!this.#budget.spent) yield* this.#readAhead(query);
    this.#checkBudget();
    return query;
  }

  /**
   * Resolves a put's lease id to a session. Without a lease id, the key keeps its current session.
   */
  #ownedPut({ type, key, value, ttlMs, keepTtl, lease, isSession }: LeasePut): PlainStep {
    const { store } = this.#context.state;
    const before = store.find(key)?.live;
    if (before === undefined && (value === undefined || lease === undefined)) {
      const what = value === undefined ? 'value' : 'lease';
      this.rejection ??= registryError(
        'not-found',
        `key ${show(key)} is absent: it has no ${what} to keep`,
      );
    }
    // A put that keeps the value returns that value, so it counts as a read.
    if (value === undefined) this.#willRead(key);
    else this.#putBytes.set(key, value.length);
    let session = NO_SESSION;
    if (lease === undefined) session = before?.session ?? NO_SESSION;
    else if (lease !== NO_LEASE) session = this.#sessionNamed(lease, isSession);
    const step = { type, key, value, ttlMs, session };
    return keepTtl === true ? { ...step, keepTtl } : step;
  }

  #sessionNamed(lease: LeaseId, isSession: boolean): SessionId {
    const session = this.#context.state.store.sessions.named(lease, isSession);
    if (session !== undefined) return session.id;
    const what = isSession
      ? `session ${sessionIn(lease)} is not open`
      : `no session has lease ${lease}`;
    this.rejection ??= registryError(
      'session-expired',
      `${what}: it expired, was closed, or never was`,
      isSession ? { session: sessionIn(lease) } : {},
    );
    return NO_SESSION;
  }

  #checkBudget(): void {
    if (!this.#budget.spent) return;
    this.rejection ??= registryError(
      'too-large',
      `transaction whose ranges visit more than ${this.#context.state.limits.maxTxnScanned} keys ` +
        '(maxTxnScanned)',
      limitFields('maxTxnScanned', this.#context.state.limits.maxTxnScanned),
    );
  }

  /** The live keys of a range, without lock queue entries and the registry's own records. */
  *#deletable({ start, end }: KeyRange): Steps<KeyEntry[]> {
    const { state } = this.#context;
    const { maxTxnDeletes } = state.limits;
    const entries: KeyEntry[] = [];
    const range = { start: start < FIRST_CLIENT_KEY ? FIRST_CLIENT_KEY : start, end };
    yield* scanInSteps(state, range, 0 as Revision, this.#budget, (record) => {
      const { key } = record;
      if (state.store.locks.isQueueEntry(record)) return true;
      entries.push(state.store.find(key)!);
      if (++this.#deletes > maxTxnDeletes) {
        this.rejection ??= registryError(
          'too-large',
          `transaction that deletes more than ${maxTxnDeletes} keys by ranges (maxTxnDeletes)`,
          limitFields('maxTxnDeletes', maxTxnDeletes),
        );
      }
      this.#checkLock(key);
      return this.rejection === undefined;
    });
    this.#checkBudget();
    return entries;
  }

  /**
   * Computes an increment's result. A transaction changes each key only once, so the current value
   * is still there when the increment runs.
   */
  #sum({ key, by }: Extract<TxnOp, { type: 'increment' }>): number {
    const { store, level } = this.#context.state;
    const stored = store.find(key)?.live?.stored ?? '0';
    const maxBytes = supports(level, 'incrementReadLimit') ? MAX_NUMBER_BYTES : Infinity;
    const value = wholeNumberIn(stored, maxBytes) ?? NaN;
    if (Number.isNaN(value)) {
      this.rejection ??= noWholeNumber(key, stored, 'increment', maxBytes);
    } else if (!Number.isSafeInteger(value + by)) {
      this.rejection ??= registryError(
        'invalid-argument',
        `key ${show(key)} holds ${value}: incremented by ${by} it would be beyond 2^53 - 1`,
      );
    }
    return value + by;
  }

  /**
   * Charges a read of the key against `maxTxnReadBytes`, and returns an upper bound on its bytes.
   */
  #willRead(key: ByteString): number {
    const { store } = this.#context.state;
    const record: KeyVersion | undefined = store.find(key)?.live;
    const present = record === undefined ? 0 : bytesOfRead(record);
    const change = this.#keys?.changeOf(key);
    const changed = change?.type === 'put' ? change.value.length : 0;
    const bytes = Math.max(present, changed, this.#putBytes.get(key) ?? 0);
    this.#reads(bytes);
    return bytes;
  }

  /**
   * Reads a range during planning, while the transaction can still be rejected, in two cases:
   * memory may be too short to cache the result for retries, or the range is at an earlier
   * revision, where only `maxTxnScanned` bounds the keys that the scan skips.
   */
  *#readAhead(query: RangeQuery): Steps<void> {
    const { state, keepsResult } = this.#context;
    if (!supports(state.level, 'pastRangeScanLimit') || query.select?.countOnly === true) return;
    const { maxTxnReadBytes } = state.limits;
    const isUncharged = query.revision !== 0 && isPlainRange(state, query);
    const maxBytes = heapOfResults(maxTxnReadBytes, maxTxnReadBytes / RECORD_BYTES);
    const mayNotFit = keepsResult === true && maxBytes > state.budget.freeResultBytes;
    if (!isUncharged && !mayNotFit) return;
    const budget = isUncharged ? this.#budget : UNLIMITED;
    const allowance = { bytes: maxTxnReadBytes - this.#rangeBytes, budget, atLeastOne: false };
    const { views, bytes } = yield* readRange(state, query, allowance);
    this.#rangeBytes += bytes;
    this.#willKeep(bytes, views.length);
  }

  /**
   * Counts a result that the session will cache, and sets `rejection` if memory is too short.
   * Results of deletes are not counted: they hold only data that the transaction frees.
   */
  #willKeep(bytes: number, records: number): void {
    if (this.#context.keepsResult !== true) return;
    this.#keptBytes += heapOfResults(bytes, records);
    this.rejection ??= this.#context.state.budget.checkResult(this.#keptBytes);
  }

  #reads(bytes: number): void {
    const { limits } = this.#context.state;
    this.readBytes += bytes;
    if (this.readBytes <= limits.maxTxnReadBytes) return;
    this.rejection ??= registryError(
      'too-large',
      `transaction that reads ${this.readBytes} bytes: the limit is ${limits.maxTxnReadBytes} ` +
        '(maxTxnReadBytes)',
      limitFields('maxTxnReadBytes', limits.maxTxnReadBytes),
    );
  }
}
