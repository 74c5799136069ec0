/** Checks a transaction without looking at the stored keys. */
import { limitFields, unreachable } from '../../base/index.ts';
import type { ExecutionContext } from '../execution-context.ts';
import { checkTxnBounds } from '../queries/key-limits.ts';
import { checkKeyRange } from '../queries/ranges.ts';
import { checkKey, checkTtl, checkValue, registryError, show } from '../limit-checks.ts';
import type { Steps } from '../steps.ts';
import { checkPut } from './keys.ts';
import type { LeasePut } from '../schema/put-types.ts';
import type { KeyRange, RegistryError, TxnCommand, TxnOp } from '../schema/types.ts';
import type { ByteString } from '../schema/basics.ts';

/** Checks all branches, whichever will run, so that the outcome does not depend on stored keys. */
export function checkTxn(context: ExecutionContext, txn: TxnCommand): RegistryError | undefined {
  return checkSize(context, txn) ?? checkParts(context, txn);
}

function checkSize({ state }: ExecutionContext, txn: TxnCommand): RegistryError | undefined {
  const { maxTxnOps, maxTxnDepth } = state.limits;
  const { parts, depth } = sizeOf(txn);
  if (depth > maxTxnDepth) {
    return registryError(
      'too-large',
      `transactions nested ${depth} deep: the limit is ${maxTxnDepth} (maxTxnDepth)`,
      limitFields('maxTxnDepth', maxTxnDepth),
    );
  }
  if (parts <= maxTxnOps) return undefined;
  return registryError(
    'too-large',
    `transaction of ${parts} compares and operations: the limit is ${maxTxnOps} (maxTxnOps)`,
    limitFields('maxTxnOps', maxTxnOps),
  );
}

function sizeOf(txn: TxnCommand): { readonly parts: number; readonly depth: number } {
  let parts = txn.compares.length + txn.success.length + txn.failure.length;
  let below = 0;
  for (const op of [...txn.success, ...txn.failure]) {
    if (op.type !== 'txn') continue;
    const inner = sizeOf(op);
    parts += inner.parts;
    below = Math.max(below, inner.depth);
  }
  return { parts, depth: below + 1 };
}

function checkParts(context: ExecutionContext, txn: TxnCommand): RegistryError | undefined {
  for (const compare of txn.compares) {
    const rejection = checkKeyRange(compare) ?? checkTxnBounds(context.state, compare);
    if (rejection !== undefined) return rejection;
  }
  for (const op of [...txn.success, ...txn.failure]) {
    const rejection = checkOp(context, op);
    if (rejection !== undefined) return rejection;
  }
  return undefined;
}

function checkOp(context: ExecutionContext, op: TxnOp): RegistryError | undefined {
  switch (op.type) {
    case 'put':
      return checkPut(context, op, false);
    case 'leasePut':
      return checkLeasePut(context, op);
    case 'expire':
      return checkKey(op.key, context.state) ?? checkTtl(op.ttlMs, context.state.limits);
    case 'increment':
      return (
        checkKey(op.key, context.state) ??
        checkStep(op.by) ??
        checkTtl(op.ttlMs ?? 0, context.state.limits)
      );
    case 'delete':
      return checkKey(op.key, context.state);
    case 'get':
      return op.key.length === 0
        ? registryError('invalid-key', 'a key must not be empty')
        : checkTxnBounds(context.state, { start: op.key, end: undefined });
    case 'deleteRange':
    case 'range':
      return checkKeyRange(op) ?? checkTxnBounds(context.state, op);
    case 'machine':
      return undefined;
    case 'txn':
      return checkParts(context, op);
    default:
      return unreachable(op);
  }
}

function checkLeasePut(
  { state }: ExecutionContext,
  { key, value, ttlMs }: LeasePut,
): RegistryError | undefined {
  const { limits } = state;
  const rejection = checkKey(key, state) ?? checkTtl(ttlMs, limits);
  return rejection ?? (value === undefined ? undefined : checkValue(value, limits));
}

function checkStep(by: number): RegistryError | undefined {
  return Number.isSafeInteger(by)
    ? undefined
    : registryError('invalid-argument', `increment by ${by}: it must be a whole number below 2^53`);
}

/** The keys that a branch may change, whichever branches of its nested transactions run. */
interface Changes {
  /** `ttl` if only `expire` changes the key. That may follow a write, and becomes part of it. */
  readonly puts: Map<ByteString, 'value' | 'ttl'>;
  readonly deletes: Set<ByteString>;
  readonly ranges: KeyRange[];
}

/**
 * Rejects two changes of one key: a revision could show only one of them, or would need an order
 * between them. Machines' changes are checked as they run; see `TxnKeys`. Each range is compared
 * with each put, so this yields between operations if there are ranges.
 */
export function* checkRepeats(txn: TxnCommand): Steps<RegistryError | undefined> {
  const changes = yield* changesOf(txn);
  return typeof changes === 'string' ? changedTwice(changes) : undefined;
}

export function changedTwice(key: ByteString): RegistryError {
  return registryError('invalid-argument', `key ${show(key)} is changed twice in one transaction`, {
    reason: 'duplicate-key',
  });
}

/**
 * Returns the union of both branches' changes, or else a key that one branch changes twice. The two
 * branches may change the same key, since only one of them runs.
 */
function* changesOf(txn: TxnCommand): Steps<Changes | ByteString> {
  const then = yield* changesOfBranch(txn.success);
  if (typeof then === 'string') return then;
  if (txn.failure.length === 0) return then;
  const otherwise = yield* changesOfBranch(txn.failure);
  if (typeof otherwise === 'string') return otherwise;
  addTo(then, otherwise);
  return then;
}

function* changesOfBranch(ops: readonly TxnOp[]): Steps<Changes | ByteString> {
  const all: Changes = { puts: new Map(), deletes: new Set(), ranges: [] };
  for (const op of ops) {
    const twice = op.type === 'txn' ? yield* addNested(all, op) : addOp(all, op);
    if (twice !== undefined) return twice;
    if (all.ranges.length > 0) yield;
  }
  return all;
}

/**
 * Adds the operation's changes to `all`. Returns a key that an earlier operation also changes,
 * unless both delete it, or this one sets the TTL of the other's write.
 */
function addOp(all: Changes, op: Exclude<TxnOp, TxnCommand>): ByteString | undefined {
  switch (op.type) {
    case 'put':
    case 'leasePut':
    case 'increment':
      if (all.puts.has(op.key) || deletesKey(all, op.key)) return op.key;
      all.puts.set(op.key, 'value');
      return undefined;
    case 'expire':
      if (deletesKey(all, op.key)) return op.key;
      if (!all.puts.has(op.key)) all.puts.set(op.key, 'ttl');
      return undefined;
    case 'delete':
      if (all.puts.has(op.key)) return op.key;
      all.deletes.add(op.key);
      return undefined;
    case 'deleteRange':
      for (const key of all.puts.keys()) if (covers(op, key)) return key;
      all.ranges.push(op);
      return undefined;
    case 'get':
    case 'range':
    case 'machine':
      return undefined;
    default:
      return unreachable(op);
  }
}

function* addNested(all: Changes, txn: TxnCommand): Steps<ByteString | undefined> {
  const inner = yield* changesOf(txn);
  if (typeof inner === 'string') return inner;
  const twice = yield* repeated(all, inner);
  if (twice === undefined) addTo(all, inner);
  return twice;
}

function addTo(all: Changes, more: Changes): void {
  for (const [key, part] of more.puts) if (all.puts.get(key) !== 'value') all.puts.set(key, part);
  for (const key of more.deletes) all.deletes.add(key);
  for (const range of more.ranges) all.ranges.push(range);
}

/**
 * Returns a key that one side puts and the other puts or deletes. A key that both delete is
 * allowed, and so is one of which `other`, the later side, only sets the TTL.
 */
function* repeated(one: Changes, other: Changes): Steps<ByteString | undefined> {
  for (const [key, part] of other.puts) {
    if ((part === 'value' && one.puts.has(key)) || deletesKey(one, key)) return key;
    if (one.ranges.length > 0) yield;
  }
  for (const key of one.puts.keys()) {
    if (deletesKey(other, key)) return key;
    if (other.ranges.length > 0) yield;
  }
  return undefined;
}

function deletesKey({ deletes, ranges }: Changes, key: ByteString): boolean {
  return deletes.has(key) || ranges.some((range) => covers(range, key));
}

export function covers({ start, end }: KeyRange, key: ByteString): boolean {
  return key >= start && (end === undefined || key < end);
}

export function isOfOneKey({ start, end }: KeyRange): boolean {
  return end === `${start}\0`;
}
