import { finish, unreachable } from '../../base/index.ts';
import { type ExecutionContext, viewOf } from '../execution-context.ts';
import type { KeyEntry, KeyVersion } from '../store/key-version.ts';
import { expiryAfter, putKey, setExpiry } from './keys.ts';
import { countRange, readRange } from '../queries/ranges.ts';
import { UNLIMITED } from '../queries/scan.ts';
import type { OpenMachines } from './machines.ts';
import { type LengthChange, checkQuota } from './quotas.ts';
import { checkRepeats, checkTxn, isOfOneKey } from './txn-check.ts';
import { withTtl, type WriteStep } from './txn-keys.ts';
import { type Plan, Planner, type Step } from './txn-plan.ts';
import type { Progress, Steps } from '../steps.ts';
import type {
  KeyView,
  RangeQuery,
  RegistryResult,
  TxnBranchResult,
  TxnCommand,
  TxnOp,
  TxnOpResult,
} from '../schema/types.ts';
import { NO_SESSION, type ByteString } from '../schema/basics.ts';

/**
 * Executes a transaction. Every check that can reject it runs before the first change, so it is
 * atomic.
 */
export function transact(context: ExecutionContext, command: TxnCommand): Progress {
  const malformed = checkTxn(context, command);
  if (malformed !== undefined) return malformed;
  const steps = planAndRun(context, command);
  return mayTakeLong(command) ? { type: 'unfinished', steps } : finish(steps);
}

function* planAndRun(context: ExecutionContext, command: TxnCommand): Steps<RegistryResult> {
  const repeat = yield* checkRepeats(command);
  if (repeat !== undefined) return repeat;
  const planner = new Planner(context, command);
  const plan = yield* planner.plan(command);
  const { machines } = planner;
  const rejection =
    planner.rejection ?? (yield* checkQuota(context.state.store, () => changesOf(plan, machines)));
  if (rejection !== undefined) {
    machines?.rollBack();
    return rejection;
  }
  const allowance = context.state.limits.maxTxnReadBytes - planner.readBytes;
  const branch = yield* new Transaction(context, allowance, planner).run(plan);
  machines?.keep();
  return { type: 'txn', revision: context.state.commit(), ...branch };
}

/** The keys that a plan and its machines will change, with the lengths of their new values. */
function* changesOf({ steps }: Plan, machines?: OpenMachines): Generator<LengthChange> {
  for (const step of steps) {
    if (step.type === 'plan') yield* changesOf(step);
    else if (step.type === 'deleteEntries') {
      for (const { key } of step.entries) yield { key, length: undefined };
    } else if (step.type === 'delete') yield { key: step.key, length: undefined };
    else if (step.type === 'increment') yield { key: step.key, length: `${step.sum}`.length };
    // A put without a value keeps the existing value.
    else if ('value' in step && step.value !== undefined) {
      yield { key: step.key, length: step.value.length };
    }
  }
  if (machines !== undefined) yield* machines.lengthChanges();
}

/** Whether the transaction has ranges, copies values, or runs a machine. */
function mayTakeLong({ compares, success, failure }: TxnCommand): boolean {
  const isLong = (op: TxnOp): boolean => {
    if (op.type === 'txn') return mayTakeLong(op);
    if (op.type === 'expire') return true;
    return op.type === 'leasePut' ? op.value === undefined : !('key' in op);
  };
  return !compares.every(isOfOneKey) || success.some(isLong) || failure.some(isLong);
}

class Transaction {
  readonly #context: ExecutionContext;
  /** The bytes that the transaction's remaining range reads may still return. */
  #bytesLeft: number;
  readonly #machines: OpenMachines | undefined;
  readonly #finalTtls: Planner['finalTtls'];

  constructor(context: ExecutionContext, allowance: number, { machines, finalTtls }: Planner) {
    this.#context = context;
    this.#bytesLeft = allowance;
    this.#machines = machines;
    this.#finalTtls = finalTtls;
  }

  *run({ succeeded, steps }: Plan): Steps<TxnBranchResult> {
    const results: TxnOpResult[] = [];
    for (const step of steps) {
      if (step.type === 'plan') results.push({ type: 'txn', ...(yield* this.run(step)) });
      else if (step.type === 'range') results.push(yield* this.#range(step));
      else if (step.type === 'count') results.push(step);
      else if ('ttlMs' in step) results.push(this.#write(step));
      else if (step.type !== 'deleteEntries') results.push(this.#execute(step));
      else results.push(yield* this.#deleteAll(step.entries));
    }
    return { succeeded, results };
  }

  *#deleteAll(entries: readonly KeyEntry[]): Steps<TxnOpResult> {
    let deleted = 0;
    for (const entry of entries) {
      // Skip a key that an earlier range delete of this transaction has already deleted.
      if (entry.live === undefined) continue;
      this.#context.state.store.remove(entry, 'request', this.#context.node);
      deleted += 1;
      yield;
    }
    return { type: 'deleteRange', deleted };
  }

  /** A revision has one version of a key, so the first write gets the TTL of a later `expire`. */
  #write(planned: WriteStep): TxnOpResult {
    const { store } = this.#context.state;
    const finalTtlMs = this.#finalTtls?.get(planned.key);
    const step = finalTtlMs === undefined ? planned : withTtl(planned, finalTtlMs);
    switch (step.type) {
      case 'put':
        return { type: 'put', view: this.#viewOf(putKey(this.#context, step)) };
      case 'leasePut': {
        // The value is stored again, because two versions must not share memory in a slab.
        const { key, value = store.find(key)!.live!.value, session } = step;
        const stored = store.values.store(value);
        const expiresAt = expiryAfter(store, step);
        const draft = { key, stored, session, expiresAt, node: this.#context.node };
        return { type: 'put', view: this.#viewOf(store.put(draft)) };
      }
      case 'expire': {
        const record = store.find(step.key)?.live;
        if (record === undefined) return { type: 'count', count: 0 };
        const isWritten = record.modRevision > store.revision;
        if (!isWritten) setExpiry(this.#context, record, expiryAfter(store, step));
        return { type: 'count', count: 1 };
      }
      case 'increment': {
        const { key, sum } = step;
        const before = store.find(key)?.live;
        const session = before?.session ?? NO_SESSION;
        const { node } = this.#context;
        const expiresAt = before && step.keepTtl ? before.expiresAt : expiryAfter(store, step);
        const draft = { key, stored: `${sum}`, session, expiresAt, node };
        return { type: 'put', view: this.#viewOf(store.put(draft)) };
      }
      default:
        return unreachable(step);
    }
  }

  #execute(step: Extract<Step, { type: 'delete' | 'get' | 'machine' }>): TxnOpResult {
    switch (step.type) {
      case 'delete':
        return { type: 'delete', view: this.#delete(step.key) };
      case 'get':
        return { type: 'get', view: viewOf(this.#context, step.key) };
      case 'machine':
        // Write the machines' key changes up to this point, so that later steps can read them.
        this.#machines!.keys.keep(step.changes);
        return { type: 'machine', payload: step.payload };
      default:
        return unreachable(step);
    }
  }

  #viewOf(record: KeyVersion): KeyView {
    return { record, lock: this.#context.state.store.locks.holder(record.key) };
  }

  #delete(key: ByteString): KeyView {
    const { store } = this.#context.state;
    const view = viewOf(this.#context, key);
    const entry = store.find(key);
    if (entry?.live !== undefined) store.remove(entry, 'request', this.#context.node);
    return view;
  }

  /** Reads a range without a scan budget: the planner has already charged for the visited keys. */
  *#range(query: RangeQuery): Steps<TxnOpResult> {
    yield;
    const { state } = this.#context;
    if (query.select?.countOnly === true) {
      return { type: 'count', count: (yield* countRange(state, query, UNLIMITED)).count };
    }
    const allowance = { bytes: this.#bytesLeft, budget: UNLIMITED, atLeastOne: false };
    const { views, more, bytes } = yield* readRange(state, query, allowance);
    this.#bytesLeft -= bytes;
    return { type: 'range', views, more };
  }
}
