/** A generator for each command. The compiler requires one for every new command type. */
import {
  encodeCommand,
  type CommandHeader,
  type ConnectionId,
  type FencingToken,
  type Grant,
  type LoginMethod,
  type RegistryCommand,
  type RegistryLimits,
  type Revision,
  type SessionId,
} from '../../../src/registry/index.ts';
import * as field from './fields.ts';
import { id, key, label, lease, metadata, name, revision, session, value } from './fields.ts';
import type { Source } from './source.ts';
import { machine, txn } from './transactions.ts';

type Type = RegistryCommand['type'];
type Generators = {
  readonly [One in Type]: (s: Source) => Omit<Extract<RegistryCommand, { type: One }>, 'type'>;
};

const BATCHABLE: readonly Type[] = ['put', 'delete', 'lock', 'unlock', 'txn', 'machine', 'mapPut'];
const EDGES = ['link', 'forward_link', 'backward_link', 'monitor'] as const;

const at = (s: Source) => s.whole(0, s.known.revision) as Revision;
const newId = (s: Source) => (s.flag() ? 0 : id(s));
const newName = (s: Source) => s.text([`n${s.known.sequence}`], 255);
const ref = (s: Source) => ({ table: name(s), key: key(s) });
const edge = (s: Source) => ({ edge: s.pick(EDGES), peer: session(s) });
const map = (s: Source) => ({ map: name(s), created: at(s) });
const connection = (s: Source) => s.whole(1 + s.below(500)) as ConnectionId;
const hash = (s: Source) => s.bytes(['h'.repeat(32)], 32);
const roles = (s: Source) => s.list(1001, 2, () => s.whole(1));
const lockName = (s: Source) => s.text(['lock'], s.known.limits.maxKeyBytes);
const lockToken = (s: Source) => ({
  name: lockName(s),
  token: s.whole(s.known.token) as FencingToken,
});

function opening(s: Source) {
  const ttlMs = s.float(10_000, s.known.limits.maxSessionTtlMs);
  return { ttlMs, label: label(s), metadata: metadata(s), trapExits: s.flag() };
}

function terms(s: Source) {
  const mode = s.pick(['exclusive', 'shared', 'semaphore'] as const);
  const usual = mode === 'semaphore' ? 2 : 0;
  const delayMs = s.whole(s.pick([0, 100]), s.known.limits.maxLockDelayMs);
  return { mode, permits: s.whole(usual), limit: s.whole(usual), delayMs };
}

function grant(s: Source): Grant {
  const kind = s.pick(['keys', 'maps', 'tables', 'machines'] as const);
  return {
    kind,
    verbs: s.isWild() ? [] : ['read', 'write'],
    start: key(s),
    end: s.maybe(() => 'z'),
  };
}

function way(s: Source): LoginMethod {
  const verifier = { stored: hash(s), server: hash(s) };
  if (s.flag()) return { type: 'certificate', name: s.text([`cn${s.below(99)}`], 255) };
  if (s.flag()) return { type: 'token', ...verifier };
  const cost = (usual: number) => s.whole(usual, 254) % 256;
  const salt = s.bytes(['salt'], 64);
  return {
    type: 'password',
    ...verifier,
    salt,
    log2N: cost(14),
    blockSize: cost(8),
    parallelism: cost(1),
  };
}

/** Limits stay at their defaults, for which the step time is guaranteed, or are lowered. */
function lowered(s: Source): Partial<RegistryLimits> {
  const { limits } = s.known;
  const one = s.pick(Object.keys(limits) as (keyof RegistryLimits)[]);
  return { [one]: s.pick([0, 1, limits[one]]) };
}

function parts(s: Source): Uint8Array[] {
  const part = () => encodeCommand(header(s), generate(s, s.pick(BATCHABLE)));
  const small = s.pick([new Uint8Array(0), encodeCommand(header(s), { type: 'delete', key: 'k' })]);
  return s.flag() ? s.list(1000, 600, part) : s.list(16_384, small.length + 1, part, () => small);
}

const GENERATORS: Generators = {
  put: (s) => ({ ...field.putRequest(s), lock: s.below(4) === 0 }),
  delete: (s) => ({ key: key(s) }),
  persist: (s) => ({ key: key(s) }),
  lock: (s) => ({
    name: lockName(s),
    wait: s.flag(),
    metadata: metadata(s),
    terms: terms(s),
  }),
  unlock: (s) => ({ ...lockToken(s), session: s.whole(s.known.sessions.at(-1)!) as SessionId }),
  breakLock: (s) => ({ ...lockToken(s), reason: label(s) }),
  openSession: opening,
  openLease: (s) => ({ ...opening(s), lease: lease(s) }),
  closeSession: (s) => ({ session: session(s) }),
  expireSessions: (s) => ({ sessions: s.list(512, 2, () => session(s)) }),
  claimSessions: (s) => ({ opened: s.list(512, 2, () => session(s)), renewed: [session(s)] }),
  tick: () => ({}),
  setLimits: (s) => ({ limits: { ...s.known.limits, ...lowered(s) } }),
  changeLimits: (s) => ({ limits: lowered(s) }),
  setMemoryLimit: (s) => ({
    limit: s.maybe(() => ({ heapBytes: s.whole(1e9), totalBytes: s.whole(1e9) })),
  }),
  compact: (s) => ({ revision: revision(s), ...(s.flag() ? { takesOver: true } : {}) }),
  joined: (s) => ({ commands: parts(s) }),
  txn,
  machine,
  setMachines: (s) => ({ versions: new Map([['m', s.pick([0, 1])]]), mayGrow: s.below(8) > 0 }),
  dropMachine: (s) => ({ machine: s.text(['other'], 255) }),
  migrateMachine: (s) => ({ machine: s.text(['m'], 255), version: s.pick([0, 1]) }),
  acceptMachine: (s) => ({ machine: s.text(['m'], 255) }),
  resetMachineDate: (s) => ({ clientDate: s.pick([0, Number.MAX_SAFE_INTEGER]) }),
  planSchedules: (s) => ({
    plans: s.list(16_384, 8, () => ({
      key: s.text(['\0cm\0@s'], 255),
      revision: s.whole(s.known.revision) as Revision,
      due: s.whole(1000),
      error: s.text([''], 500),
    })),
  }),
  checkMachines: (s) => {
    const indexes = s.list(16_384, 6, () => 0).map((_, i) => i + 1);
    return { machines: [{ machine: s.text(['other'], 255), indexes, digests: indexes }] };
  },
  openTable: (s) => ({ table: name(s), linked: s.flag() }),
  dropTable: (s) => ({ table: name(s) }),
  tableStore: (s) => ({ ...ref(s), value: value(s), connect: s.maybe(() => edge(s)) }),
  tableErase: ref,
  tableConnect: (s) => ({ ...ref(s), ...edge(s) }),
  tableDisconnect: (s) => ({ ...ref(s), peer: session(s), connection: connection(s) }),
  tableDisconnectAll: (s) => ({ ...ref(s), peer: session(s) }),
  acknowledgeNotices: (s) => ({
    session: session(s),
    connections: s.list(s.known.limits.maxSessionEdges, 2, () => connection(s)),
  }),
  openMap: (s) => ({ ...map(s), persist: true, prune: s.isWild() }),
  detachMap: map,
  dropMap: map,
  mapPut: (s) => ({ ...map(s), key: key(s), value: value(s) }),
  mapRemove: (s) => ({ ...map(s), key: key(s) }),
  lockTree: () => ({}),
  updateTree: () => ({}),
  releaseTree: () => ({}),
  putRole: (s) => {
    const grants = s.list(100, 12, () => grant(s));
    const role = { id: newId(s), name: newName(s), powers: [], auditsReads: s.flag(), grants };
    return { at: at(s), role };
  },
  putUser: (s) => {
    const rates = { maxSessions: s.whole(0), writesPerSecond: s.whole(0) };
    const user = { id: newId(s), name: newName(s), roles: roles(s), ...rates };
    return { at: at(s), user, ...(s.flag() ? { methods: s.list(3, 2, () => way(s)) } : {}) };
  },
  putLogin: (s) => ({
    at: at(s),
    login: { id: s.whole(0), user: id(s), endsAt: s.whole(0), method: way(s) },
  }),
  dropRole: (s) => ({ at: at(s), id: id(s) }),
  dropUser: (s) => ({ at: at(s), id: id(s) }),
  dropLogin: (s) => ({ at: at(s), id: id(s) }),
  setGuest: (s) => ({ at: at(s), roles: roles(s), secret: hash(s) }),
  putQuota: (s) => ({
    at: at(s),
    quota: { prefix: key(s), maxKeys: s.whole(1e6), maxBytes: s.whole(0) },
  }),
};

export const TYPES = Object.keys(GENERATORS) as Type[];

export function generate(s: Source, type: Type): RegistryCommand {
  return { ...GENERATORS[type](s), type } as RegistryCommand;
}

/** Most headers are valid, so that their commands get past the first checks. */
export function header(s: Source): CommandHeader {
  const { known } = s;
  const { maxWindow } = known.limits;
  const sequence = ++known.sequence;
  const sound = {
    session: known.sessions.at(-1) as SessionId,
    sequence,
    acknowledged: sequence - 1,
    node: 'a',
  };
  if (s.below(5) > 0) return sound;
  return s.pick([
    { ...sound, session: 0 as SessionId, sequence: 0 },
    { ...sound, session: session(s), node: label(s) },
    { ...sound, sequence: sequence - 1, acknowledged: 0 },
    { ...sound, sequence: sequence + s.pick([maxWindow - 1, maxWindow]) },
    { ...sound, sequence: s.whole(sequence), acknowledged: s.whole(0) },
  ]);
}
