/** A node's status as other processes see it. */
import { RELEASE } from '../../base/index.ts';
import type { NodeStatus } from '../../node/index.ts';
import type { MemberStatus, StatusReport } from '../../protocol/index.ts';
import type { MachineSize, RegistryView } from '../../registry/index.ts';
import { membersOf } from './member-report.ts';

/** The parts of the report that `NodeStatus` lacks. */
interface ReportExtras {
  /** Latest revision of the registry; 0 for a state machine of another kind. */
  readonly revision: number;
  readonly clusterName: string;
  /** A warning that the node's certificate or its CA expires soon, or has expired. */
  readonly certificate: string | undefined;
  /** The sizes of users' state machines. */
  readonly machines?: readonly MachineSize[];
  /** The current date, in ms since 1970. */
  readonly date?: number | undefined;
  /** The state machines that have pending effects but no handler for them. */
  readonly unhandled?: { has(machine: string): boolean } | undefined;
}

/** The size reported for a state machine that is not active. */
const EMPTY: Omit<MachineSize, 'name'> = {
  bytes: 0,
  timers: 0,
  effects: 0,
  deadLetters: 0,
  oldestEffectDate: undefined,
  divergedAt: undefined,
};

/** How long the oldest effect of a machine has waited; 0 without one, or without dates. */
export function effectWaitMs(
  { oldestEffectDate }: Pick<MachineSize, 'oldestEffectDate'>,
  date = 0,
): number {
  return oldestEffectDate === undefined ? 0 : Math.max(0, Math.floor(date - oldestEffectDate));
}

export function reportOf(status: NodeStatus, around: ReportExtras): StatusReport {
  const { revision, clusterName, certificate } = around;
  return {
    id: status.id,
    address: status.address,
    role: status.role,
    term: status.term,
    leader: status.leader ?? '',
    leaderAddress: status.leaderAddress ?? '',
    commitIndex: status.commitIndex,
    appliedIndex: status.appliedIndex,
    snapshotIndex: status.snapshotIndex,
    lastIndex: status.lastIndex,
    revision,
    store: status.store,
    storeId: status.storeId,
    clusterName,
    clusterId: status.clusterId,
    unhealthy: status.unhealthy ?? status.catchingUp ?? status.machineFault ?? '',
    ready: status.ready === true,
    ...(status.missing === undefined ? {} : { missing: status.missing }),
    ...(status.removed === true ? { removed: true } : {}),
    ...(status.replica && { replica: status.replica }),
    members: membersOf(status),
    ...timeoutOf(status),
    ...levelOf(status),
    ...machinesOf(status, around),
    ...(status.droppedMachines && { droppedMachines: status.droppedMachines }),
    ...(status.state === undefined ? {} : { state: status.state }),
    ...(status.slowDisk === undefined ? {} : { slowDisk: status.slowDisk }),
    ...(status.blockedLoop === undefined ? {} : { blockedLoop: status.blockedLoop }),
    ...(certificate === undefined ? {} : { certificate }),
  };
}

/** Anyone may ask for the status, and the texts name buckets, accounts and hosts. */
export function backupsOf(
  backups: StatusReport['backups'],
  view: RegistryView | undefined,
  login: number,
): Pick<StatusReport, 'backups'> {
  if (backups === undefined) return {};
  if (view?.rights.may(login, { type: 'power', power: 'backup' })) return { backups };
  const problem = backups.problem && "backups fail: see the leader's log";
  const otherCluster = backups.otherCluster && 'the backups belong to another cluster';
  return { backups: { ...backups, address: '', problem, otherCluster } };
}

/**
 * Returns the addresses that clients should use. Learners are left out: they may still be catching
 * up, and would delay reads.
 */
export function voterAddresses(members: readonly MemberStatus[]): string[] {
  return members.filter(({ role }) => role === 'voter').map(({ address }) => address);
}

function timeoutOf({ membership }: NodeStatus): Pick<StatusReport, 'electionTimeoutMs'> {
  const { electionTimeoutMs } = membership ?? {};
  return electionTimeoutMs === undefined ? {} : { electionTimeoutMs };
}

function levelOf({ level: known }: NodeStatus): Pick<StatusReport, 'level'> {
  if (known === undefined) return {};
  const { level, newestLevel, waitsFor = '' } = known;
  return { level: { release: RELEASE, level, newestLevel, waitsFor } };
}

function machinesOf(
  { machines }: NodeStatus,
  { machines: sizes = [], unhandled, date }: ReportExtras,
): Pick<StatusReport, 'machines'> {
  if (machines === undefined) return {};
  return {
    machines: machines.map(({ waitsFor = '', ...machine }) => {
      const size = sizes.find(({ name }) => name === machine.name) ?? EMPTY;
      const { bytes, timers, effects, deadLetters, divergedAt = 0 } = size;
      const health = { deadLetters, oldestEffectMs: effectWaitMs(size, date), divergedAt };
      const lacksHandler = unhandled?.has(machine.name) === true;
      return { ...machine, waitsFor, bytes, timers, effects, lacksHandler, ...health };
    }),
  };
}
