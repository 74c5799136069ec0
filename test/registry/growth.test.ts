/**
 * Pins the growth estimate of each command. Replicas reject commands by it, so a number in these
 * tables may change only with a new level; see docs/releasing.md.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { growthOf } from '../../src/registry/commands/growth-estimate.ts';
import {
  EXCLUSIVE,
  NO_LEASE,
  ROOT,
  type ConnectionId,
  type FencingToken,
  type RegistryCommand,
  type Revision,
  type SessionId,
  type TxnCommand,
  type TxnOp,
} from '../../src/registry/index.ts';
import { INITIAL_LIMITS } from '../../src/registry/schema/cluster-limits.ts';
import { RegistryState } from '../../src/registry/state.ts';

/** For each type in a union, the fields of an example and its growth in bytes. */
type Growths<Union extends { readonly type: string }> = {
  readonly [Type in Union['type']]: readonly [
    fields: Omit<Extract<Union, { readonly type: Type }>, 'type'>,
    bytes: number,
  ];
};

// The lengths are 1, 10 and 100, so that each field has its own digit in a sum.
const name = 'n';
const key = 'ten bytes.';
const value = new Uint8Array(100);

const session = 7 as SessionId;
const token = 9 as FencingToken;
const at = 0 as Revision;
const put = { key, value, ttlMs: 5, ephemeral: true };
const opened = { ttlMs: 5000, label: key, metadata: value, trapExits: true };
const edge = { edge: 'link', peer: session } as const;
const entry = { table: name, key };
const map = { map: name, created: at };
const range = { start: key, end: undefined };
const machine = { machine: name, body: value, needs: 1 };
const leasePut = { key, value, ttlMs: 5, lease: NO_LEASE, isSession: false };
const method = { type: 'certificate', name } as const;

function txn(success: readonly TxnOp[], failure: readonly TxnOp[] = []): TxnCommand {
  const compares = [{ ...range, operator: 'equal', target: 'value', operand: value }] as const;
  return { type: 'txn', compares, success, failure };
}

const COMMANDS: Growths<RegistryCommand> = {
  put: [{ ...put, lock: true }, 1020],
  openTable: [{ table: name, linked: true }, 800],
  tableStore: [{ ...entry, value, connect: edge }, 1022],
  tableConnect: [{ ...entry, ...edge }, 822],
  openMap: [{ ...map, persist: true, prune: true }, 802],
  mapPut: [{ ...map, key, value }, 1022],
  lock: [{ name, wait: true, metadata: value, terms: EXCLUSIVE }, 2602],
  openSession: [opened, 1310],
  openLease: [{ ...opened, lease: NO_LEASE }, 1310],
  txn: [txn([{ type: 'put', ...put }]), 1020],
  delete: [{ key }, 0],
  persist: [{ key }, 0],
  unlock: [{ name, session, token }, 0],
  breakLock: [{ name, token, reason: key }, 0],
  closeSession: [{ session }, 0],
  expireSessions: [{ sessions: [session] }, 0],
  claimSessions: [{ opened: [session], renewed: [session] }, 0],
  tick: [{}, 0],
  compact: [{ revision: at }, 0],
  setLimits: [{ limits: INITIAL_LIMITS }, 0],
  setMemoryLimit: [{ limit: { heapBytes: 1, totalBytes: 1 } }, 0],
  changeLimits: [{ limits: INITIAL_LIMITS }, 0],
  joined: [{ commands: [value] }, 0],
  machine: [machine, 0],
  setMachines: [{ versions: new Map([[name, 1]]), mayGrow: true }, 0],
  dropMachine: [{ machine: name }, 0],
  planSchedules: [{ plans: [{ key, revision: at, due: 1, error: '' }] }, 0],
  checkMachines: [{ machines: [{ machine: name, indexes: [1], digests: [1] }] }, 0],
  migrateMachine: [{ machine: name, version: 2 }, 0],
  acceptMachine: [{ machine: name }, 0],
  resetMachineDate: [{ clientDate: 1 }, 0],
  putRole: [{ at, role: ROOT }, 0],
  dropRole: [{ at, id: 2 }, 0],
  putUser: [{ at, user: { id: 0, name, roles: [1], maxSessions: 1, writesPerSecond: 1 } }, 0],
  dropUser: [{ at, id: 2 }, 0],
  putLogin: [{ at, login: { id: 0, user: 2, endsAt: 0, method } }, 0],
  dropLogin: [{ at, id: 2 }, 0],
  setGuest: [{ at, roles: [1], secret: value }, 0],
  putQuota: [{ at, quota: { prefix: key, maxKeys: 1, maxBytes: 1 } }, 0],
  dropTable: [{ table: name }, 0],
  tableErase: [entry, 0],
  tableDisconnect: [{ ...entry, peer: session, connection: 3 as ConnectionId }, 0],
  tableDisconnectAll: [{ ...entry, peer: session }, 0],
  acknowledgeNotices: [{ session, connections: [3 as ConnectionId] }, 0],
  detachMap: [map, 0],
  dropMap: [map, 0],
  mapRemove: [{ ...map, key }, 0],
  lockTree: [{}, 0],
  updateTree: [{}, 0],
  releaseTree: [{}, 0],
};

const OPERATIONS: Growths<TxnOp> = {
  put: [put, 1020],
  leasePut: [leasePut, 1020],
  expire: [{ key, ttlMs: 5 }, 0],
  increment: [{ key, by: 1 }, 820],
  txn: [txn([{ type: 'put', ...put }]), 1020],
  delete: [{ key }, 0],
  deleteRange: [range, 0],
  get: [{ key }, 0],
  range: [{ ...range, limit: 0, keysOnly: false, revision: at }, 0],
  machine: [machine, 0],
};

const EMPTY = new RegistryState(INITIAL_LIMITS);

test('[LEVEL-40] each command has its pinned growth', () => {
  for (const [type, [fields, bytes]] of Object.entries(COMMANDS)) {
    assert.equal(growthOf(EMPTY, { type, ...fields } as RegistryCommand), bytes, type);
  }
});

test('[LEVEL-40] each operation of a transaction has its pinned growth', () => {
  for (const [type, [fields, bytes]] of Object.entries(OPERATIONS)) {
    assert.equal(growthOf(EMPTY, txn([{ type, ...fields } as TxnOp])), bytes, type);
  }
});

test('[LEVEL-40] a transaction grows by the sum of its larger branch', () => {
  const one: TxnOp[] = [{ type: 'put', ...put }];
  const two: TxnOp[] = [...one, { type: 'increment', key, by: 1 }];
  assert.equal(growthOf(EMPTY, txn(one, two)), 1840);
  assert.equal(growthOf(EMPTY, txn(two, one)), 1840);
});

test('[LEVEL-40] [REG-121] from level 5 on, removing a TTL grows by the stored value', () => {
  const growths = [
    [4, 9],
    [5, undefined],
    [5, 9],
  ].map(([level, expiresAt]) => {
    const state = new RegistryState(INITIAL_LIMITS, undefined, undefined, level);
    state.store.put({ key, stored: 'v'.repeat(50), session: 0 as SessionId, expiresAt, node: '' });
    state.commit();
    return growthOf(state, { type: 'persist', key });
  });
  assert.deepEqual(growths, [0, 0, 920]);
});

test('[LEVEL-40] a put that keeps the value grows by the stored value', () => {
  const state = new RegistryState(INITIAL_LIMITS);
  const keeping = txn([{ type: 'leasePut', ...leasePut, value: undefined }]);
  assert.equal(growthOf(state, keeping), 820);
  const stored = 'v'.repeat(50);
  state.store.put({ key, stored, session: 0 as SessionId, expiresAt: undefined, node: '' });
  state.commit();
  assert.equal(growthOf(state, keeping), 920);
  assert.equal(growthOf(state, txn([{ type: 'expire', key, ttlMs: 5 }])), 920);
});
