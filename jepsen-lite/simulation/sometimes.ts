/**
 * Counts situations that random runs should reach. If one stays at zero over many runs, something
 * was not tested.
 */
import type { Fault } from '../faults/fault.ts';

export const SITUATIONS = {
  leaderElected: 'a leader was elected',
  twoLeaders: 'two leaders of different terms were alive at once',
  leaderDeposed: 'a leader was deposed with entries that never committed',
  logTruncated: 'a conflicting log was cut',
  figure8: 'an entry of an earlier term was on a majority and not committed by counting it',
  snapshotSaved: 'a snapshot was saved',
  snapshotRestored: 'a node started from its snapshot',
  snapshotInstalled: 'a snapshot was received and installed',
  snapshotInPartition: 'a snapshot was installed while links were cut',
  messageRepeated: 'a message arrived twice',
  messageLate: 'a copy of an earlier message was sent',
  unsyncedLost: 'a power loss destroyed unsynced data',
  tornTail: 'a torn write was dropped when a disk was opened',
  crashedWhilePending: 'a node crashed during a write',
  writeFailed: 'a write failed and was retried',
  damageFound: 'damage on a disk was found',
  journalLossFound: 'a store without its journal was rejected',
  oldDisk: 'a node restarted with an older copy of its disk',
  olderCopyRefused: 'a node on an older copy of its disk was rejected',
  nodeWiped: 'a node came back with an empty disk',
  frameRefused: 'a damaged frame was rejected',
  messageCut: 'a message was lost in a partition',
  messageLost: 'a message was lost on its way',
  clientCut: 'a connection of a client broke',
  unknownOutcome: 'a client did not learn the outcome of its write',
  readOverSlowLink: 'a follower read over a link that is slower than the election timeout',
  commandCameAgain: 'a command that had its result arrived once more',
  responseLost: 'a response to a client was lost after the node had done the work',
  writeRepeated: 'a client sent a write again',
  expiredAfterRenewal: 'a session expired after a confirmed renewal',
  writesJoined: 'writes of one client shared an entry of the log',
  membershipChanged: 'the membership changed',
  leadershipTransferred: 'leadership was transferred',
  processPaused: 'a process was paused',
  levelRaised: 'the level rose',
  levelRaisedByHand: 'an operator raised the level',
  levelRaisedOverLocks: 'the level rose while a lock was held or waited for',
  levelRaisedInPartition: 'the level rose while links were cut',
  snapshotBeforeLevel: 'a member behind the rise of the level got a snapshot from before it',
  snapshotAfterLevel: 'a member behind the rise of the level got a snapshot from after it',
  releaseTakenBack: 'a node went back to the previous release',
  foundingCut: 'links were cut before all nodes knew their cluster',
  foundingRestart: 'a node was started again before all knew their cluster',
  foundingDiskLost: 'a disk was lost before all nodes knew their cluster',
  foundedLate: 'an initial member learned of its cluster only after clients had written',
  hostMoved: 'a host came from another cluster',
  storeCopied: 'a copy of a store ran beside the original',
  frozenOwnerWoke: 'a frozen process woke up when another one had its store',
  settingsDiffered: 'a node restarted with settings that differ from the other nodes',
  copyRefused: 'a node on a copy of a store was rejected',
  applyFailed: 'a node stopped since it could not apply a command',
  memoryFull: 'a write was rejected since the memory for the state was full',
  backupRestored: 'a backup was restored to a new cluster',
  reinstalled: 'an operator reinstalled a node',
  leaderLostWhileApplying: 'the leader ended while a restarted node applied its log',
  addressChanged: 'a node came back at another address',
  certificateRenewed: 'a node got a new certificate',
  movedTogether: 'a node moved before all knew where another had moved',
  lookupLate: 'a lookup ended after its client had given up the connection',
  lastGoodAddress: 'a name was dialed at its last good address after a failed lookup',
  balancerRepeated: 'a load balancer led a client to the same node again',
  balancerChanged: 'a load balancer led a client to another node',
  detourWrite: 'a write took a detour through another member',
  detourRenewal: 'a renewal or another query of the leader took a detour',
  detourWatch: 'a watch took a detour',
  detourEnded: 'a detour ended while the own node had a leader',
  cutFromLeaderOutlasted: 'a program kept its lock and watch while cut off from the leader',
  isolationOutlasted: 'a client of a load balancer kept its lock and watch without its node',
  dnsOutlasted: 'clients kept their locks and watches while DNS was slow and dead',
} as const;

export type Situation = keyof typeof SITUATIONS;

/**
 * For some fault types, the situation that only they cause. On real processes, the situation's
 * count is copied from the fault's, so that the two cannot disagree.
 */
export const SITUATIONS_OF_FAULTS: Readonly<Partial<Record<Fault['type'], Situation>>> = {
  partition: 'messageCut',
  pause: 'processPaused',
  clientCut: 'clientCut',
  oldDisk: 'oldDisk',
  membership: 'membershipChanged',
  transfer: 'leadershipTransferred',
};

/** The situations that runs on real processes can reach and observe. */
export const REAL_SITUATIONS: readonly Situation[] = [
  'leaderElected',
  'twoLeaders',
  'logTruncated',
  'snapshotSaved',
  'snapshotRestored',
  'snapshotInstalled',
  'tornTail',
  'crashedWhilePending',
  'writeFailed',
  'damageFound',
  'journalLossFound',
  'oldDisk',
  'olderCopyRefused',
  'nodeWiped',
  'messageCut',
  'clientCut',
  'unknownOutcome',
  'membershipChanged',
  'leadershipTransferred',
  'processPaused',
  'memoryFull',
  'addressChanged',
  'movedTogether',
];

/**
 * Adds a count of 0 for each missing situation, so that programs that read a run's JSON find every
 * name.
 */
export function withAllSituations(counts: Readonly<Record<string, number>>): typeof counts {
  return { ...Object.fromEntries(Object.keys(SITUATIONS).map((name) => [name, 0])), ...counts };
}

export class Sometimes {
  readonly #counts: Map<Situation, number>;

  /** @param possible the situations that can occur */
  constructor(possible: readonly Situation[] = Object.keys(SITUATIONS) as Situation[]) {
    this.#counts = new Map(possible.map((situation) => [situation, 0]));
  }

  met(situation: Situation): void {
    this.#counts.set(situation, (this.#counts.get(situation) ?? 0) + 1);
  }

  /** The count of every possible situation, including those that never occurred. */
  counts(): Record<string, number> {
    return Object.fromEntries(this.#counts);
  }
}
