/** Generators for transactions and for commands of machines. */
import { MAX_BATCH } from '../../../src/machine/effects/effect.ts';
import { CommandKind } from '../../../src/machine/messages.ts';
import type { MachineCommand, TxnCommand, TxnCompare, TxnOp } from '../../../src/registry/index.ts';
import { key, lease, putRequest, range, rangeQuery, revision, value } from './fields.ts';
import { hoard, upkeep, WAYS } from './hoarder.ts';
import type { Source } from './source.ts';

type Generators = {
  readonly [Type in TxnOp['type']]: (s: Source) => Extract<TxnOp, { type: Type }>;
};

const OPERATIONS: Generators = {
  put: (s) => ({ type: 'put', ...putRequest(s) }),
  leasePut: (s) => ({
    type: 'leasePut',
    ...putRequest(s),
    value: s.maybe(() => value(s)),
    lease: s.maybe(() => lease(s)),
    isSession: s.flag(),
  }),
  expire: (s) => ({ type: 'expire', key: key(s), ttlMs: putRequest(s).ttlMs }),
  increment: (s) => ({ type: 'increment', key: key(s), by: s.float(1, 2 ** 53 - 1) }),
  delete: (s) => ({ type: 'delete', key: key(s) }),
  deleteRange: (s) => ({ type: 'deleteRange', start: key(s), end: s.isWild() ? undefined : 'k/2' }),
  get: (s) => ({ type: 'get', key: key(s) }),
  range: rangeQuery,
  machine,
  txn: (s) => (s.below(4) === 0 ? txn(s) : nest([], 1)),
};

/** The least bytes of each operation, with the names that `operations` gives them. */
const BYTES: Record<TxnOp['type'], number> = {
  put: 330,
  leasePut: 340,
  expire: 20,
  increment: 20,
  delete: 10,
  deleteRange: 16,
  get: 10,
  range: 40,
  machine: 80,
  txn: 4,
};
const TYPES = Object.keys(OPERATIONS) as TxnOp['type'][];

/** A few operations of any types, or very many of one type with different keys. */
function operations(s: Source): TxnOp[] {
  const type = s.pick(TYPES);
  const small = (i: number): TxnOp => {
    const op = type === 'txn' ? nest([], 1) : OPERATIONS[type](s);
    return 'key' in op ? { ...op, key: `k/${i}` } : op;
  };
  const any = (): TxnOp => OPERATIONS[s.pick(TYPES)](s);
  // The rest of the transaction has a few parts, too.
  return s.list(s.known.limits.maxTxnOps - s.pick([0, 20]), BYTES[type], any, small);
}

function compare(s: Source): TxnCompare {
  const operator = s.pick(['equal', 'notEqual', 'less', 'greater'] as const);
  const common = { ...range(s), operator };
  const target = s.pick(['version', 'createRevision', 'modRevision', 'session'] as const);
  if (s.flag()) return { ...common, target, operand: revision(s) };
  if (s.flag()) return { ...common, target: 'lease', operand: lease(s) };
  if (s.flag()) return { ...common, target: 'number', operand: s.pick([0, -1.5, NaN, Infinity]) };
  return { ...common, target: 'value', operand: value(s) };
}

export function nest(success: readonly TxnOp[], depth: number): TxnCommand {
  const inner: TxnCommand = { type: 'txn', compares: [], success, failure: [] };
  return depth <= 1 ? inner : nest([inner], depth - 1);
}

export function txn(s: Source): TxnCommand {
  const { maxTxnDepth, maxTxnOps } = s.known.limits;
  const success = operations(s);
  if (s.isWild()) return nest(success, s.pick([2, maxTxnDepth, maxTxnDepth + 1, 32, 33, 1000]));
  const compares = s.flag() ? [] : s.list(maxTxnOps, 330, () => compare(s));
  return { type: 'txn', compares, success, failure: s.flag() ? [] : operations(s) };
}

/** JSON of an extreme depth or width. */
function extremeJson(s: Source): string {
  const [open, close] = s.pick([
    ['[', ']'],
    ['{"a":', '}'],
  ] as const);
  if (s.flag()) {
    const depth = s.size(100, open.length + close.length);
    return `${open.repeat(depth)}0${close.repeat(depth)}`;
  }
  const item = s.pick(['{}', '[]', '0', '""', '1e999']);
  return `[${`${item},`.repeat(s.size(10_000, item.length + 1))}0]`;
}

const workId = (s: Source): string => s.text(s.known.work.slice(-8), 255);

function failure(s: Source) {
  return { id: workId(s), attempts: s.whole(1), error: s.text(['e'], 500), isLast: s.flag() };
}

export function machine(s: Source): MachineCommand {
  if (s.below(3) === 0) {
    const kind = s.pick([CommandKind.failures, CommandKind.retry, CommandKind.discard]);
    const item = (): unknown => (kind === CommandKind.failures ? failure(s) : workId(s));
    return upkeep(kind, s.list(MAX_BATCH, 600, item));
  }
  const way = s.pick(WAYS);
  const name = way === 'parse' ? s.pick(['k', 'l', 'n']) : `${s.below(1000)}`;
  const usual = hoard({ way, name, size: s.isWild() ? 200_000 : 800 });
  if (!s.isWild()) return usual;
  const kind = s.pick([CommandKind.own, CommandKind.own, ...Object.values(CommandKind), 0]);
  const json = s.flag() ? extremeJson(s) : s.text(['null', '[null]', '"a"', '{}'], 1000);
  const text = kind === CommandKind.own && s.flag() ? `{"way":"store","data":${json}}` : json;
  const body = Buffer.from(String.fromCharCode(kind) + text, 'latin1');
  return { type: 'machine', machine: s.text(['m'], 255), needs: s.whole(1), body };
}
