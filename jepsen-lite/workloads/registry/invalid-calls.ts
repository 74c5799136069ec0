/** Calls that break a rule for arguments, or a default limit of the cluster. */
import { branches, compare, HoldfastError, op } from '../../../src/client/index.ts';
import type { Comparison, Operation, Registry, Session } from '../../../src/client/index.ts';
import { MISTAKES, type Mistake } from '../../checkers/registry/calls.ts';

interface Caller {
  readonly registry: Registry;
  readonly session: Session;
  /** A key of the round that no valid call writes. */
  readonly key: string;
}

const LONG_TEXT = 'x'.repeat(5_000);
const LONG_TIME = '4000d';
const MANY_OPERATIONS = 1_100;
const DEEP = 9;

function commit(
  { registry, session }: Caller,
  operations: readonly Operation<unknown>[],
  ...conditions: Comparison[]
): Promise<unknown> {
  const txn = registry.txn().if(...conditions);
  return txn.then(...operations).commit({ session });
}

function nested(depth: number): Operation<unknown> {
  return depth === 0 ? op.get('a') : op.txn(branches().then(nested(depth - 1)));
}

const CALLS: Record<Mistake, (caller: Caller) => Promise<unknown>> = {
  longKey: ({ registry, session, key }) => registry.put(key + LONG_TEXT, '', { session }),
  longTtl: ({ registry, session, key }) => registry.put(key, '', { session, ttl: LONG_TIME }),
  longMetadata: ({ session, key }) => session.lock(key, { try: true, metadata: LONG_TEXT }),
  longLockDelay: ({ session, key }) => session.lock(key, { try: true, lockDelay: '1h' }),
  longReason: ({ registry, key }) => registry.breakLock(key, 1, LONG_TEXT),
  longSessionTtl: ({ registry }) => registry.openSession({ ttl: '2d', keepAlive: false }),
  longKeyOfPut: (caller) => commit(caller, [op.put(caller.key + LONG_TEXT, '')]),
  longKeyOfCondition: (caller) => commit(caller, [], compare.exists(LONG_TEXT)),
  longTtlOfExpire: (caller) => commit(caller, [op.expire(caller.key, LONG_TIME)]),
  emptyKeyOfGet: (caller) => commit(caller, [op.get('')]),
  manyOperations: (caller) =>
    commit(
      caller,
      Array.from({ length: MANY_OPERATIONS }, () => nested(0)),
    ),
  deepNesting: (caller) => commit(caller, [nested(DEEP)]),
};

/** Resolves to the code of the rejection, unless a fault may have caused that. */
export async function callInvalid(mistake: Mistake, caller: Caller): Promise<string> {
  try {
    await CALLS[mistake](caller);
    return 'accepted';
  } catch (error) {
    const codes: readonly string[] = Object.values(MISTAKES);
    if (error instanceof HoldfastError && codes.includes(error.code)) return error.code;
    throw error;
  }
}
