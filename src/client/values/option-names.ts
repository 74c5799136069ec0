/**
 * The option names that each call accepts, so that misspelled ones are rejected. The types ensure
 * that each list is complete.
 */
import {
  HoldfastError,
  optionNames,
  checkKnownOptions,
  checkSignal,
  type OptionNames,
} from '../../base/index.ts';
import type {
  CloseAccessOptions,
  NewRoleOptions,
  NewUserOptions,
  TokenOptions,
} from '../api/access.ts';
import type { AnyMapOptions } from '../api/any-map-options.ts';
import type { BackupOptions, SaveOptions } from '../api/backup.ts';
import type { CallOptions } from '../api/common.ts';
import type { CampaignOptions, LeadOptions, ObserveOptions } from '../api/elections.ts';
import type { TreeCompareOptions, TreeLockOptions, TreeNodeOptions } from '../api/hash-trees.ts';
import type { ChangesOptions } from '../api/history.ts';
import type {
  CountOptions,
  GetOptions,
  IncrementOptions,
  ListOptions,
  PutOptions,
  ReadOptions,
  UpdateOptions,
  WriteOptions,
} from '../api/keys.ts';
import type { AcquireOptions, LockOptions, LocksOptions, WithLockOptions } from '../api/locks.ts';
import type { MachineWatchOptions } from '../api/machine-events.ts';
import type { MapOptions, MapSubscribeOptions } from '../api/maps.ts';
import type { NoticeOptions } from '../api/notices.ts';
import type { SessionOptions } from '../api/sessions.ts';
import type { SessionKeysOptions, SessionsOptions } from '../api/session-list.ts';
import type { EdgeOptions, EntriesOptions, StoreOptions, TableOptions } from '../api/tables.ts';
import type { OperationPutOptions, SwapOptions } from '../api/transactions.ts';
import type { VerifyOptions } from '../api/verify.ts';
import type { WatchOptions } from '../api/watches.ts';
import { parseDuration } from './arguments.ts';

type Names<Options extends object> = Readonly<Record<keyof Options & string, true>>;

const call: Names<CallOptions> = { timeout: true, signal: true };
const read: Names<ReadOptions> = { ...call, consistency: true };
const write: Names<WriteOptions> = { ...call, session: true };
const get: Names<GetOptions> = { ...read, revision: true };
const count: Names<CountOptions> = {
  ...get,
  prefix: true,
  start: true,
  end: true,
  minModRevision: true,
  maxModRevision: true,
  minCreateRevision: true,
  maxCreateRevision: true,
};
const list: Names<ListOptions> = {
  ...count,
  limit: true,
  keysOnly: true,
  after: true,
  sortBy: true,
  descending: true,
};
const keyPut = { ttl: true, persist: true, keepTtl: true, ephemeral: true } as const;
const operationPut: Names<OperationPutOptions> = { ...keyPut, owner: true };
const waiting = { try: true, wait: true, metadata: true, lockDelay: true } as const;
const hold = { ...waiting, mode: true, limit: true, permits: true } as const;
const campaign: Names<CampaignOptions> = { ...write, ttl: true, ...waiting };
const lock: Names<LockOptions> = { ...write, ...hold };
const lead: Names<LeadOptions> = {
  onError: true,
  signal: true,
  timeout: true,
  ttl: true,
  lockDelay: true,
  metadata: true,
};
const observe: Names<ObserveOptions> = { signal: true };
const saveBackup: Names<SaveOptions> = { force: true, onProgress: true };
const map: Names<MapOptions> = { ...write, persist: true, prune: true, onInvalid: true };

const put: Names<PutOptions> = { ...write, ...keyPut, lock: true };
const swap: Names<SwapOptions> = { ...write, ...operationPut };
const withLock: Names<WithLockOptions> = { ...lock, ttl: true };
const acquire: Names<AcquireOptions> = { ...call, ttl: true, ...hold };
const locks: Names<LocksOptions> = { ...get, prefix: true, limit: true, after: true };
const changes: Names<ChangesOptions> = {
  ...read,
  prefix: true,
  before: true,
  after: true,
  limit: true,
};
const sessions: Names<SessionsOptions> = { ...get, after: true, limit: true };
const sessionKeys: Names<SessionKeysOptions> = { ...read, after: true, limit: true };
const session: Names<SessionOptions> = {
  ...call,
  ttl: true,
  label: true,
  metadata: true,
  keepAlive: true,
  trapExits: true,
};
const watch: Names<WatchOptions> = {
  key: true,
  prefix: true,
  start: true,
  end: true,
  from: true,
  events: true,
  causes: true,
  previous: true,
  progress: true,
  signal: true,
};
const machineWatch: Names<MachineWatchOptions> = { topic: true, from: true, signal: true };
const table: Names<TableOptions> = { ...write, link: true, create: true };
const store: Names<StoreOptions> = { ...write, connect: true };
const edge: Names<EdgeOptions> = { type: true, peer: true };
const entries: Names<EntriesOptions> = { ...read, prefix: true };
const anyMap: Names<AnyMapOptions> = { ...map, validate: true, codec: true, schema: true };
const subscribe: Names<MapSubscribeOptions> = { initial: true, from: true, signal: true };
const notices: Names<NoticeOptions> = { session: true, signal: true };
const tree: Names<TreeLockOptions & TreeNodeOptions & TreeCompareOptions> = {
  ...write,
  node: true,
  local: true,
  remote: true,
};
const addUser: Names<NewUserOptions> = {
  ...call,
  roles: true,
  password: true,
  certificate: true,
  maxSessions: true,
  writesPerSecond: true,
};
const addRole: Names<NewRoleOptions> = { ...call, auditsReads: true };
const createToken: Names<TokenOptions> = { ...call, expires: true };
const closeAccess: Names<CloseAccessOptions> = { ...call, guestRoles: true };
const verify: Names<VerifyOptions> = {
  ...call,
  quick: true,
  from: true,
  maxDifferences: true,
  values: true,
  onProgress: true,
};

/** A call, or a group of calls with the same options. */
export type KindOfCall =
  | 'call'
  | 'read'
  | 'readAt'
  | 'sessions'
  | 'sessionKeys'
  | 'write'
  | 'get'
  | 'count'
  | 'list'
  | 'put'
  | 'op.put'
  | 'increment'
  | 'op.increment'
  | 'update'
  | 'swap'
  | 'lock'
  | 'withLock'
  | 'acquire'
  | 'campaign'
  | 'locks'
  | 'changes'
  | 'session'
  | 'watch'
  | 'machineWatch'
  | 'lead'
  | 'observe'
  | 'table'
  | 'store'
  | 'entries'
  | 'connect'
  | 'map'
  | 'subscribe'
  | 'notices'
  | 'addUser'
  | 'addRole'
  | 'createToken'
  | 'closeAccess'
  | 'verify'
  | 'backup'
  | 'saveBackup';

const KNOWN: Readonly<Record<KindOfCall, OptionNames>> = {
  call: optionNames<CallOptions>(call),
  read: optionNames<ReadOptions>(read),
  readAt: optionNames<GetOptions>(get),
  sessions: optionNames<SessionsOptions>(sessions),
  sessionKeys: optionNames<SessionKeysOptions>(sessionKeys),
  write: optionNames<WriteOptions>(write),
  get: optionNames<GetOptions>(get),
  count: optionNames<CountOptions>(count),
  list: optionNames<ListOptions>(list),
  put: optionNames<PutOptions>(put),
  'op.put': optionNames<OperationPutOptions>(operationPut),
  increment: optionNames<IncrementOptions>({ ...write, ttl: true }),
  'op.increment': optionNames<Pick<IncrementOptions, 'ttl'>>({ ttl: true }),
  update: optionNames<UpdateOptions>({ ...write, ttl: true, persist: true }),
  swap: optionNames<SwapOptions>(swap),
  lock: optionNames<LockOptions>(lock),
  withLock: optionNames<WithLockOptions>(withLock),
  acquire: optionNames<AcquireOptions>(acquire),
  campaign: optionNames<CampaignOptions>(campaign),
  locks: optionNames<LocksOptions>(locks),
  changes: optionNames<ChangesOptions>(changes),
  session: optionNames<SessionOptions>(session),
  watch: optionNames<WatchOptions>(watch),
  machineWatch: optionNames<MachineWatchOptions>(machineWatch),
  lead: optionNames<LeadOptions>(lead),
  observe: optionNames<ObserveOptions>(observe),
  table: optionNames<TableOptions>(table),
  store: optionNames<StoreOptions>(store),
  entries: optionNames<EntriesOptions>(entries),
  connect: optionNames<EdgeOptions>(edge),
  map: optionNames<AnyMapOptions>(anyMap),
  subscribe: optionNames<MapSubscribeOptions>(subscribe),
  notices: optionNames<NoticeOptions>(notices),
  addUser: optionNames<NewUserOptions>(addUser),
  addRole: optionNames<NewRoleOptions>(addRole),
  createToken: optionNames<TokenOptions>(createToken),
  closeAccess: optionNames<CloseAccessOptions>(closeAccess),
  verify: optionNames<VerifyOptions>(verify),
  backup: optionNames<BackupOptions>({ ...read, allowDiverged: true }),
  saveBackup: optionNames<SaveOptions>(saveBackup),
};

/**
 * The `KindOfCall` values that stand for a group of methods. Error messages omit them, since no
 * method has such a name.
 */
const SHARED: ReadonlySet<KindOfCall> = new Set<KindOfCall>([
  'call',
  'read',
  'readAt',
  'write',
  'swap',
]);
/** Every option name that any call accepts. */
const ALL_OPTIONS: OptionNames = new Set([
  ...Object.values(KNOWN).flatMap((names) => [...names]),
  ...Object.keys(tree),
]);

/**
 * The types of the options that no parser checks. Without this, `try: 'true'` would count as false.
 */
const TYPES: ReadonlyMap<string, 'boolean' | 'string' | 'function'> = new Map([
  ...[
    'allowDiverged',
    'auditsReads',
    'create',
    'descending',
    'ephemeral',
    'force',
    'initial',
    'keepAlive',
    'keepTtl',
    'keysOnly',
    'link',
    'lock',
    'persist',
    'previous',
    'progress',
    'prune',
    'quick',
    'trapExits',
    'try',
    'values',
  ].map((name) => [name, 'boolean'] as const),
  ['label', 'string'],
  ['onInvalid', 'function'],
  ['onProgress', 'function'],
  ['validate', 'function'],
]);

/** The options whose absence selects everything. Undefined is then most likely a mistake. */
const SELECTORS: ReadonlySet<string> = new Set(['key', 'prefix', 'topic']);

function undefinedSelector(name: string): HoldfastError {
  const remedy = 'give it a value, or omit the option to select everything';
  return new HoldfastError('invalid-argument', `${name} is undefined: ${remedy}`);
}

/**
 * Checks that all option names are valid for this kind of call, and their types.
 * @param kind undefined in code that several calls share: the options of all calls are then
 * accepted
 * @throws HoldfastError `invalid-argument` for an unknown option, or one of the wrong type
 */
export function knownOptions(kind: KindOfCall | undefined, options: object | undefined): void {
  if (options === undefined) return;
  const known = kind === undefined ? ALL_OPTIONS : KNOWN[kind];
  if (typeof options !== 'object' || options === null || !checkTypes(options, known)) {
    checkKnownOptions(kind === undefined || SHARED.has(kind) ? 'options' : kind, options, known);
  }
  if ('signal' in options) checkSignal(options.signal);
}

/** Checks the options of a call, and returns its `timeout` in milliseconds if it has one. */
export function callTimeoutMs(
  options: CallOptions | undefined,
  kind?: KindOfCall,
): number | undefined {
  knownOptions(kind, options);
  const timeout = options?.timeout;
  return timeout === undefined ? undefined : parseDuration(timeout, 'timeout');
}

/** Checks the types of the options. Returns false at the first unknown name. */
function checkTypes(options: object, known: OptionNames): boolean {
  for (const name in options) {
    if (!known.has(name)) return false;
    checkType(name, Reflect.get(options, name));
  }
  return true;
}

function checkType(name: string, value: unknown): void {
  if (value === undefined && SELECTORS.has(name)) throw undefinedSelector(name);
  const type = TYPES.get(name);
  if (type === undefined || typeof value === type || value === undefined || value === null) return;
  const wanted = type === 'boolean' ? 'true or false' : `a ${type}`;
  const given = typeof value === 'object' ? 'an object' : `a ${typeof value}`;
  throw new HoldfastError('invalid-argument', `${name} must be ${wanted}, not ${given}`);
}
