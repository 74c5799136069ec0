/**
 * Draws the calls of the workload. The tables have the types of the public API, so a new call,
 * operation, condition or option does not compile until it has an entry here.
 */
import type * as api from '../../../src/client/index.ts';
import type { Call, Condition, Grant, Keys, Op, Swap, Txn } from '../../checkers/registry/calls.ts';
import type { LockTerms, PutTerms, Selection } from '../../checkers/registry/calls.ts';
import { MISTAKES, type Mistake } from '../../checkers/registry/calls.ts';
import { below, pick } from '../random-choice.ts';

/** What a round knows when it draws a call. */
export interface Scene {
  random(): number;
  readonly prefix: string;
  /** The latest key that a call named. */
  readonly lastKey: string | undefined;
  /** The calling session; 0 for the client's own. */
  readonly session: number;
  readonly sessions: readonly number[];
  /** The round's latest revisions and grants. */
  readonly revisions: readonly number[];
  readonly grants: readonly Grant[];
  /** The keys that the calling session has locked or waits for, and has not unlocked. */
  readonly held: readonly string[];
}

type Draw<T> = (scene: Scene) => T;
/** Each step has a session. The workloads `outcomes`, `lease` and `own-keys` try the others. */
type OfEveryCall = 'session' | 'timeout' | 'signal' | 'consistency';
/** An option may depend on those before it. */
type Options<Api, Drawn> = {
  readonly [Name in Exclude<keyof Api, OfEveryCall>]: (
    scene: Scene,
    drawn: Drawn,
  ) => (Name extends keyof Drawn ? Drawn[Name] : never) | undefined;
};

const NAMES = ['a', 'ab', 'b', 'c'];
const VALUES = ['1', '1', '2', '2', '10', '-3', 'x', `${Number.MAX_SAFE_INTEGER}`];
const DURATIONS_MS = [5, 60, 400, 5_000];
/** Longer than any round. */
const WAIT_MS = 3_600_000;
const OPERATORS = ['equals', 'notEquals', 'lessThan', 'greaterThan'] as const;
/** Many rules apply only if consecutive calls, or the operations of one, name the same key. */
const LAST_KEY_SHARE = 0.4;

const anyKey: Draw<string> = (scene) => scene.prefix + pick(scene, NAMES);
const key: Draw<string> = (scene) =>
  (scene.random() < LAST_KEY_SHARE && scene.lastKey) || anyKey(scene);
const prefix: Draw<string> = (scene) => scene.prefix + pick(scene, ['', '', 'a']);
const value: Draw<string> = (scene) => pick(scene, VALUES);
const duration: Draw<number> = (scene) => pick(scene, DURATIONS_MS);
const revision: Draw<number> = (scene) => pick(scene, scene.revisions);
const session: Draw<number> = (scene) => pick(scene, scene.sessions);
const small: Draw<number> = (scene) => below(scene, 3);
const yes: Draw<boolean> = () => true;

function range(scene: Scene): Exclude<Keys, string> {
  const [from, to] = [pick(scene, ['a', 'ab']), pick(scene, ['b', 'c', 'd'])];
  return { from: scene.prefix + from, to: scene.prefix + to };
}

function sometimes<T, Drawn>(
  share: number,
  draw: Draw<T>,
  isAllowed: (drawn: Drawn, scene: Scene) => boolean = () => true,
): (scene: Scene, drawn: Drawn) => T | undefined {
  return (scene, drawn) =>
    scene.random() < share && isAllowed(drawn, scene) ? draw(scene) : undefined;
}

function optionsOf<Drawn>(
  scene: Scene,
  table: Record<string, (scene: Scene, drawn: Drawn) => unknown>,
): Drawn {
  const drawn: Record<string, unknown> = {};
  for (const [name, draw] of Object.entries(table)) {
    const option = draw(scene, drawn as Drawn);
    if (option !== undefined) drawn[name] = option;
  }
  return drawn as Drawn;
}

const INCREMENT: Options<api.IncrementOptions, PutTerms> = { ttl: sometimes(0.4, duration) };
const UPDATE: Options<api.UpdateOptions, PutTerms> = {
  ...INCREMENT,
  persist: sometimes(0.2, yes, ({ ttl }) => ttl === undefined),
};
const ANY_PUT: Options<Omit<api.PutOptions, 'lock'>, PutTerms> = {
  ...UPDATE,
  keepTtl: sometimes(0.25, yes),
  ephemeral: sometimes(0.3, yes, (_drawn, scene) => scene.session !== 0),
};
const PUT: Options<api.PutOptions, PutTerms> = {
  ...ANY_PUT,
  lock: sometimes(0.25, yes, (_drawn, scene) => scene.session !== 0 && scene.held.length === 0),
};
const OWNED_PUT: Options<api.SwapOptions, PutTerms> = {
  ...ANY_PUT,
  owner: sometimes(0.3, session, ({ ephemeral }) => ephemeral === undefined),
};
const GET: Options<api.GetOptions, Selection> = { revision: sometimes(0.25, revision) };
const COUNT: Options<api.CountOptions, Selection> = {
  ...GET,
  prefix,
  start: sometimes(0.2, anyKey),
  end: sometimes(0.2, (scene) => range(scene).to),
  minModRevision: sometimes(0.1, revision),
  maxModRevision: sometimes(0.1, revision),
  minCreateRevision: sometimes(0.1, revision),
  maxCreateRevision: sometimes(0.1, revision),
};
const ORDERS = ['key', 'version', 'createRevision', 'modRevision', 'value'] as const;
const TXN_LIST: Options<api.OperationListOptions, Selection> = {
  ...COUNT,
  limit: sometimes(0.3, small),
  keysOnly: sometimes(0.2, yes),
  sortBy: sometimes(0.4, (scene) => pick(scene, ORDERS)),
  descending: sometimes(0.3, yes),
};
const LIST: Options<api.ListOptions, Selection> = {
  ...TXN_LIST,
  after: sometimes(0.3, key, ({ sortBy }) => sortBy === undefined),
};
const LOCK: Options<api.LockOptions, LockTerms> = {
  try: sometimes(0.6, yes),
  wait: sometimes(
    0.5,
    () => WAIT_MS,
    (drawn) => drawn.try === undefined,
  ),
  metadata: sometimes(0.3, value),
  limit: sometimes(0.3, (scene) => 1 + small(scene)),
  permits: sometimes(
    0.3,
    () => 2,
    ({ limit = 0 }) => limit >= 2,
  ),
  mode: sometimes(
    0.35,
    () => 'shared' as const,
    ({ limit }) => limit === undefined,
  ),
  lockDelay: sometimes(0.35, duration),
};

function keys(scene: Scene): Keys {
  return scene.random() < 0.7 ? key(scene) : range(scene);
}

function compared<T>(scene: Scene, operand: Draw<T>) {
  return { keys: keys(scene), operator: pick(scene, OPERATORS), operand: operand(scene) };
}

function grant(scene: Scene): Grant {
  const { grants } = scene;
  return grants.length > 0 ? pick(scene, grants) : { key: key(scene), session: 1, token: 1 };
}

const CONDITIONS: Record<keyof typeof api.compare, Draw<Condition>> = {
  version: (scene) => ({ type: 'version', ...compared(scene, small) }),
  createRevision: (scene) => ({ type: 'createRevision', ...compared(scene, revision) }),
  modRevision: (scene) => ({ type: 'modRevision', ...compared(scene, revision) }),
  session: (scene) => ({ type: 'session', ...compared(scene, session) }),
  value: (scene) => ({ type: 'value', ...compared(scene, value) }),
  held: (scene) => ({ type: 'held', ...grant(scene) }),
  exists: (scene) => ({ type: 'exists', keys: keys(scene) }),
  absent: (scene) => ({ type: 'absent', keys: keys(scene) }),
};

function written(scene: Scene, table: typeof UPDATE): Pick<Swap, 'key' | 'value' | 'options'> {
  return { key: key(scene), value: value(scene), options: optionsOf(scene, table) };
}

const OPS: { readonly [Type in keyof typeof api.op]: Draw<Extract<Op, { type: Type }>> } = {
  put: (scene) => ({ type: 'put', ...written(scene, OWNED_PUT) }),
  increment: (scene) => {
    const options = optionsOf(scene, INCREMENT);
    return { type: 'increment', key: key(scene), by: pick(scene, [1, 2, -1]), options };
  },
  expire: (scene) => ({ type: 'expire', key: key(scene), ttl: duration(scene) }),
  delete: (scene) => ({ type: 'delete', key: key(scene) }),
  deletePrefix: (scene) => ({ type: 'deletePrefix', prefix: prefix(scene) }),
  deleteRange: (scene) => ({ type: 'deleteRange', ...range(scene) }),
  get: (scene) => ({ type: 'get', key: key(scene), options: {} }),
  list: (scene) => ({ type: 'list', options: optionsOf(scene, TXN_LIST) }),
  count: (scene) => ({ type: 'count', options: optionsOf(scene, COUNT) }),
  txn: (scene) =>
    transaction(
      scene,
      Object.values(OPS).filter((one) => one !== OPS.txn),
    ),
};

function transaction(scene: Scene, ops: readonly Draw<Op>[]): Txn {
  const some = <T>(length: number, draws: readonly Draw<T>[]): T[] =>
    Array.from({ length }, () => pick(scene, draws)(scene));
  const weighted = [...ops, OPS.put, OPS.put, OPS.expire];
  return {
    type: 'txn',
    conditions: some(small(scene), Object.values(CONDITIONS)),
    success: some(1 + small(scene), weighted),
    failure: some(small(scene), weighted),
  };
}

function expected(scene: Scene): Swap['expected'] {
  return pick(scene, [undefined, value(scene), { modRevision: revision(scene) }]);
}

/** Locks prefer few keys, so that queues form. */
function lockName(scene: Scene): string {
  return scene.random() < 0.6 ? scene.prefix + NAMES[1] : key(scene);
}

function unlock(scene: Scene): Call {
  const isOwn = scene.held.length > 0 && scene.random() < 0.85;
  if (isOwn) return { type: 'unlock', key: pick(scene, scene.held) };
  return { type: 'unlock', key: lockName(scene), token: 1 };
}

function invalid(scene: Scene): Call {
  const mistake = pick(scene, Object.keys(MISTAKES) as Mistake[]);
  return { type: 'invalid', key: `${scene.prefix}unused`, mistake };
}

/** These calls are built on the drawn ones, or have other subjects than keys and their locks. */
type NotDrawn =
  | ('records' | 'as' | 'acquire' | 'withLock' | 'election' | 'locks' | 'session' | 'sessions')
  | (
      | 'timeline'
      | 'authors'
      | 'grantDates'
      | 'compact'
      | 'table'
      | 'tables'
      | 'notices'
      | 'map'
      | 'maps'
      | 'rawMap'
    )
  | ('hashTree' | 'dropMachine' | 'resetMachineDate' | 'limits' | 'access' | 'close' | symbol);
/** Every round makes these calls by itself. */
type OfEveryRound = 'openSession' | 'revision' | 'changes' | 'watch';

/** Each call with its weight. */
const CALLS: Record<Exclude<keyof api.Registry, NotDrawn | OfEveryRound>, [number, Draw<Call>]> = {
  put: [8, (scene) => ({ type: 'put', ...written(scene, PUT) })],
  get: [1, (scene) => ({ type: 'get', key: key(scene), options: optionsOf(scene, GET) })],
  delete: [2, OPS.delete],
  expire: [2, OPS.expire],
  persist: [2, (scene) => ({ type: 'persist', key: key(scene) })],
  removeTtl: [1, (scene) => ({ type: 'removeTtl', key: key(scene) })],
  list: [1, (scene) => ({ type: 'list', options: optionsOf(scene, LIST) })],
  count: [1, OPS.count],
  txn: [14, (scene) => transaction(scene, Object.values(OPS))],
  compareAndSwap: [
    2,
    (scene) => ({
      type: 'compareAndSwap',
      expected: expected(scene),
      ...written(scene, OWNED_PUT),
    }),
  ],
  putIfAbsent: [1, (scene) => ({ type: 'putIfAbsent', ...written(scene, OWNED_PUT) })],
  increment: [2, OPS.increment],
  update: [2, (scene) => ({ type: 'update', ...written(scene, UPDATE) })],
  deletePrefix: [1, OPS.deletePrefix],
  lock: [7, (scene) => ({ type: 'lock', key: lockName(scene), options: optionsOf(scene, LOCK) })],
  unlock: [4, unlock],
  breakLock: [2, (scene) => ({ type: 'breakLock', ...grant(scene) })],
  lockQueue: [
    2,
    (scene) => ({ type: 'lockQueue', key: lockName(scene), options: optionsOf(scene, GET) }),
  ],
  closeSession: [1, () => ({ type: 'closeSession' })],
};
const WEIGHTED = [...Object.values(CALLS), [3, invalid] as const].flatMap(([length, draw]) =>
  Array.from({ length }, () => draw),
);
const NEED_SESSION: ReadonlySet<Call['type']> = new Set([
  'lock',
  'unlock',
  'closeSession',
  'invalid',
]);

export function drawCall(scene: Scene): Call {
  for (;;) {
    const call = pick(scene, WEIGHTED)(scene);
    if (scene.session !== 0 || !NEED_SESSION.has(call.type)) return call;
  }
}
