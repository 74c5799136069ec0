/** One command of each type, for the rules that depend on a command's type. */
import {
  BARE_HEADER,
  encodeCommand,
  leaseWith,
  type ConnectionId,
  type FencingToken,
  type RegistryCommand,
  type Revision,
  type SessionId,
} from '../../../src/registry/index.ts';
import { INITIAL_LIMITS } from '../../../src/registry/schema/cluster-limits.ts';
import { ANY, call, get, leasePut, lock, mapPut, oneKey, openLease, openMap } from '../commands.ts';
import { openSession, openTable, put, putLogin, putQuota, putRole, putUser } from '../commands.ts';
import { range, remove, setGuest, store, TOKEN, txn, under } from '../commands.ts';
import type { Recorder } from '../recorder.ts';
import { MACHINE, MIGRATING } from '../scripted-machine.ts';

type Samples = {
  readonly [Type in RegistryCommand['type']]: Extract<RegistryCommand, { type: Type }>;
};

/** `date` is the leader's clock. */
export function sampleCommands(session: SessionId, date: number): Samples {
  const token = 1 as FencingToken;
  const connection = 1 as ConnectionId;
  const entry = { table: 't', key: 'k' };
  const map = { map: 'm', created: ANY };
  const unknown = { at: ANY, id: 9999 };
  return {
    put: put('k'),
    persist: { type: 'persist', key: 'k' },
    delete: remove('k'),
    lock: lock('l'),
    unlock: { type: 'unlock', name: 'l', session, token },
    breakLock: { type: 'breakLock', name: 'l', token, reason: '' },
    openSession: openSession(),
    openLease: openLease(7),
    claimSessions: { type: 'claimSessions', opened: [], renewed: [session] },
    expireSessions: { type: 'expireSessions', sessions: [] },
    tick: { type: 'tick' },
    setLimits: { type: 'setLimits', limits: INITIAL_LIMITS },
    setMemoryLimit: { type: 'setMemoryLimit', limit: undefined },
    changeLimits: { type: 'changeLimits', limits: { maxSessions: 999 } },
    compact: { type: 'compact', revision: 1 as Revision },
    joined: { type: 'joined', commands: [encodeCommand(BARE_HEADER, put('k'))] },
    txn: txn([get('k')]),
    openTable: openTable('t'),
    tableStore: store('k'),
    tableConnect: { type: 'tableConnect', ...entry, edge: 'monitor', peer: session },
    tableDisconnect: { type: 'tableDisconnect', ...entry, peer: session, connection },
    tableDisconnectAll: { type: 'tableDisconnectAll', ...entry, peer: session },
    tableErase: { type: 'tableErase', ...entry },
    acknowledgeNotices: { type: 'acknowledgeNotices', session, connections: [connection] },
    dropTable: { type: 'dropTable', table: 't' },
    openMap: openMap('m'),
    mapPut: mapPut('m', 'k'),
    mapRemove: { type: 'mapRemove', ...map, key: 'k' },
    detachMap: { type: 'detachMap', ...map },
    dropMap: { type: 'dropMap', ...map },
    lockTree: { type: 'lockTree' },
    updateTree: { type: 'updateTree' },
    releaseTree: { type: 'releaseTree' },
    setMachines: { type: 'setMachines', versions: new Map(), mayGrow: true },
    machine: call(['position']),
    dropMachine: { type: 'dropMachine', machine: MIGRATING },
    planSchedules: { type: 'planSchedules', plans: [] },
    checkMachines: { type: 'checkMachines', machines: [] },
    migrateMachine: { type: 'migrateMachine', machine: MIGRATING, version: 2 },
    acceptMachine: { type: 'acceptMachine', machine: MACHINE },
    resetMachineDate: { type: 'resetMachineDate', clientDate: date },
    putRole: putRole('sample'),
    dropRole: { type: 'dropRole', ...unknown },
    putUser: putUser('sample'),
    dropUser: { type: 'dropUser', ...unknown },
    putLogin: putLogin(9999),
    dropLogin: { type: 'dropLogin', ...unknown },
    setGuest: setGuest([9999]),
    putQuota: putQuota('q/', 1),
    closeSession: { type: 'closeSession', session },
  };
}

/** One of each command, and of each part that has its own permission or level. */
export function oneOfEach(log: Recorder, session: SessionId): readonly RegistryCommand[] {
  const compare = { ...oneKey('k'), operator: 'equal' } as const;
  return [
    put('z/outside'),
    txn([put('k')]),
    txn([remove('k')]),
    txn([{ type: 'increment', key: 'n', by: 1 }]),
    txn([range(under('k'))]),
    txn([range({ start: 'k', end: undefined })]),
    txn([{ type: 'deleteRange', ...under('k') }]),
    txn([], [{ ...compare, target: 'version', operand: 0 }]),
    txn([], [{ ...compare, target: 'lease', operand: leaseWith(0) }]),
    txn([leasePut('k', { lease: leaseWith(session), isSession: true })]),
    txn([call()]),
    { ...putUser('with a login'), methods: [TOKEN] },
    ...Object.values(sampleCommands(session, log.time)),
  ];
}
