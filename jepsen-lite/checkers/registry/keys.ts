/** The model of writes and transactions. Each function returns the result of its call. */
import type { Condition, KeyCall, KeyRecord, Keys, Op, PutTerms, Swap, Txn } from './calls.ts';
import { checkWrite, fencesOf, lock } from './locks.ts';
import { covers, isMet, pageOf, selected, viewOf } from './reads.ts';
import { recordOf, type State, type Trial } from './state.ts';

type Simple = Exclude<Op, Txn>;
type Content = Pick<KeyRecord, 'key' | 'value' | 'session' | 'expiresAt'>;

export function keyResult(trial: Trial, call: KeyCall): unknown {
  const { state } = trial;
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- the rest are operations
  switch (call.type) {
    case 'persist':
    case 'removeTtl': {
      const record = recordOf(state, call.key);
      checkWrite(trial, call.key);
      if (record?.expiresAt === undefined) return viewOf(state, record);
      return write(trial, { ...record, expiresAt: undefined });
    }
    case 'update': {
      const value = (recordOf(state, call.key)?.value ?? '') + call.value;
      return write(trial, { ...keptContent(trial, call), value });
    }
    case 'compareAndSwap':
    case 'putIfAbsent':
      return swap(trial, call);
    case 'increment':
      return Number((transact(trial, call) as KeyRecord).value);
    default:
      return transact(trial, call);
  }
}

function swap(trial: Trial, { key, expected, value, options }: Swap): unknown {
  const equal = { keys: key, operator: 'equals' } as const;
  const condition: Condition =
    typeof expected === 'string'
      ? { type: 'value', ...equal, operand: expected }
      : { type: 'modRevision', ...equal, operand: expected?.modRevision ?? 0 };
  const swapped = isMet(trial.before, condition);
  const put = { type: 'put', key, value, options } as const;
  excuseFences(trial, put);
  return { swapped, record: transact(trial, swapped ? put : { type: 'get', key, options: {} }) };
}

function transact(trial: Trial, whole: Op): unknown {
  if (changesTwice([whole])) trial.errors.push('invalid-argument');
  excuseFences(trial, whole);
  const branchOf = (txn: Txn): readonly Op[] => chosenBranch(trial.before, txn);
  // A revision has one version of a key, so each write of it has the TTL of the last `expire`.
  const ends = new Map<string, number>();
  for (const op of leavesOf(whole, branchOf)) {
    if (op.type === 'expire') ends.set(op.key, trial.time + op.ttl);
  }
  const run = (op: Op): unknown =>
    op.type === 'txn'
      ? { succeeded: succeeds(trial.before, op), results: branchOf(op).map(run) }
      : execute(trial, op, ends);
  return run(whole);
}

function execute(trial: Trial, op: Simple, ends: ReadonlyMap<string, number>): unknown {
  const { state } = trial;
  const store = (content: Content): unknown =>
    write(trial, { ...content, expiresAt: ends.get(content.key) ?? content.expiresAt });
  switch (op.type) {
    case 'put':
      if (op.options.lock === true) lock(trial, op.key, { try: true });
      return store(putContent(trial, op));
    case 'increment': {
      const sum = Number(recordOf(state, op.key)?.value ?? 0) + op.by;
      const isWhole = /^-?\d+$/.test(recordOf(state, op.key)?.value ?? '0');
      if (!isWhole || ![sum, sum - op.by].every(Number.isSafeInteger)) {
        trial.errors.push('invalid-argument');
      }
      return store({ ...keptContent(trial, op), value: `${sum}` });
    }
    case 'expire': {
      const record = recordOf(state, op.key);
      checkWrite(trial, op.key);
      if (record !== undefined) store(record);
      return record !== undefined;
    }
    case 'delete':
      checkWrite(trial, op.key);
      return viewOf(state, remove(trial, op.key)[0]);
    case 'deletePrefix':
    case 'deleteRange':
      return remove(trial, changedBy(op)!).length;
    case 'get':
    case 'list':
    case 'count':
    default: {
      const { revision } = op.options;
      const read = revision === undefined ? state : trial.stateAt(revision);
      if (op.type === 'get') return viewOf(read, recordOf(read, op.key));
      return op.type === 'list' ? pageOf(read, op.options) : selected(read, op.options).length;
    }
  }
}

function endOf({ time }: Trial, { ttl }: PutTerms): number | undefined {
  return ttl === undefined ? undefined : time + ttl;
}

function putContent(trial: Trial, { key, value, options }: Extract<Op, { type: 'put' }>): Content {
  const { owner, ephemeral, keepTtl } = options;
  if (owner !== undefined && !trial.state.sessions.includes(owner)) {
    trial.errors.push('session-expired');
  }
  const kept = keepTtl === true ? recordOf(trial.state, key) : undefined;
  const expiresAt = kept === undefined ? endOf(trial, options) : kept.expiresAt;
  return { key, value, session: ephemeral === true ? trial.session : owner, expiresAt };
}

/** An existing key keeps its session and TTL. */
function keptContent(trial: Trial, { key, options }: Pick<Swap, 'key' | 'options'>): Content {
  const created = { key, value: '', session: undefined, expiresAt: endOf(trial, options) };
  return recordOf(trial.state, key) ?? created;
}

function write(trial: Trial, content: Content): unknown {
  const { before, state, revision } = trial;
  const { version = 0, createRevision = revision } = recordOf(before, content.key) ?? {};
  const record = { ...content, version: version + 1, createRevision, modRevision: revision };
  checkWrite(trial, content.key);
  state.records = [...state.records.filter(({ key }) => key !== content.key), record];
  return viewOf(state, record);
}

function remove(trial: Trial, keys: Keys): KeyRecord[] {
  const { state } = trial;
  const removed = state.records.filter(({ key }) => covers(keys, key));
  for (const { key } of removed) checkWrite(trial, key);
  state.records = state.records.filter((one) => !removed.includes(one));
  return removed;
}

/** The records that an operation compares or reads in the present, in the branches that run. */
export function readBy(state: State, op: Op): KeyRecord[] {
  if (op.type === 'get') return state.records.filter(({ key }) => key === op.key);
  if (op.type === 'list' || op.type === 'count') {
    return op.options.revision === undefined ? selected(state, op.options) : [];
  }
  if (op.type !== 'txn') return [];
  const compared = state.records.filter(({ key }) => {
    return op.conditions.some((one) => 'keys' in one && covers(one.keys, key));
  });
  return [...compared, ...chosenBranch(state, op).flatMap((one) => readBy(state, one))];
}

function succeeds(state: State, { conditions }: Txn): boolean {
  return conditions.every((one) => isMet(state, one));
}

function chosenBranch(state: State, txn: Txn): readonly Op[] {
  return succeeds(state, txn) ? txn.success : txn.failure;
}

function bothBranches({ success, failure }: Txn): readonly Op[] {
  return [...success, ...failure];
}

function leavesOf(op: Op, branchOf = bothBranches): Simple[] {
  return op.type === 'txn' ? branchOf(op).flatMap((one) => leavesOf(one, branchOf)) : [op];
}

function changedBy(op: Simple): Keys | undefined {
  if (op.type === 'deletePrefix') return { from: op.prefix, to: `${op.prefix}~` };
  if (op.type === 'deleteRange') return op;
  return 'key' in op && op.type !== 'get' ? op.key : undefined;
}

function changes(op: Simple, key: string): boolean {
  return covers(changedBy(op) ?? '', key);
}

/** A client that knows of a lost lock rejects a call of which any branch may change its key. */
function excuseFences(trial: Trial, whole: Op): void {
  const isFenced = (op: Simple): boolean => fencesOf(trial).some(({ key }) => changes(op, key));
  if (leavesOf(whole).some(isFenced)) trial.excuses.push('not-held');
}

/** Whether a key could be changed twice, whichever branches run. */
function changesTwice(ops: readonly Op[]): boolean {
  return ops.some((op, i) => {
    if (op.type === 'txn' && (changesTwice(op.success) || changesTwice(op.failure))) return true;
    const earlier = ops.slice(0, i).flatMap((one) => leavesOf(one));
    return leavesOf(op).some((later) => earlier.some((one) => collide(one, later)));
  });
}

function writtenBy(op: Simple): string | undefined {
  return op.type === 'put' || op.type === 'increment' || op.type === 'expire' ? op.key : undefined;
}

function collide(earlier: Simple, later: Simple): boolean {
  const [first, second] = [writtenBy(earlier), writtenBy(later)];
  if (first !== undefined) return later.type !== 'expire' && changes(later, first);
  return second !== undefined && changes(earlier, second);
}
