/** How often each kind of fault happened in a run, and what was too rare to count as tested. */
import type { Fault } from '../faults/fault.ts';
import type { RunRecord } from '../simulation/run-record.ts';
import { SITUATIONS_OF_FAULTS } from '../simulation/sometimes.ts';
import { hadEffect } from './fault-text.ts';

/** An event that happened fewer times than this is reported as too rare to count as tested. */
const FEW = 3;

const FAULT_WORDS: Readonly<Record<Fault['type'], string>> = {
  partition: 'partitions',
  weather: 'bad network',
  slowLink: 'slow links',
  dns: 'slow or failing lookups',
  crash: 'crashes',
  powerLoss: 'power loss of all machines',
  pause: 'pauses',
  clientPause: 'pauses of clients',
  holderPause: 'pauses of lock holders',
  clientCut: 'cut client connections',
  clockRate: 'clocks that run fast or slow',
  busy: 'busy processes',
  clockJump: 'clock jumps',
  clockLeap: 'clocks that leap alone',
  disk: 'bad disks',
  damage: 'damaged records',
  wipe: 'wiped disks',
  oldDisk: 'old disks put back',
  membership: 'changes of membership',
  move: 'hosts that came from another cluster',
  copy: 'copied stores that run too',
  frozenOwner: 'processes that are frozen until they are replaced',
  settings: 'nodes with different settings',
  apply: 'commands that fail on one node',
  fullMemory: 'a full memory',
  backup: 'backups',
  reinstall: 're-installations',
  address: 'changed addresses',
  certificate: 'renewed certificates',
  transfer: 'transfers of leadership',
  upgrade: 'upgrades',
  raiseLevel: 'levels raised by an operator',
};

/** Only a simulated disk loses its unsynced writes. */
export function faultWords(type: Fault['type'], { harness }: Pick<RunRecord, 'harness'>): string {
  return type === 'powerLoss' && harness !== 'simulation'
    ? 'kills of all nodes'
    : FAULT_WORDS[type];
}

/** The labels of the snapshot counters in a run on real processes. */
const SNAPSHOT_WORDS: Readonly<Record<string, string>> = {
  snapshotSaved: 'saved',
  snapshotInstalled: 'received from another node',
  snapshotRestored: 'that a node started from',
};

interface Rare {
  readonly what: string;
  readonly count: number;
}

/** Counts the effective faults of each kind that the run could have, most frequent first. */
export function faultCounts({ faults, possibleFaults = [] }: RunRecord): [Fault['type'], number][] {
  const counts = new Map<Fault['type'], number>(possibleFaults.map((type) => [type, 0]));
  for (const injected of faults) {
    const { type } = injected.fault;
    counts.set(type, (counts.get(type) ?? 0) + (hadEffect(injected) ? 1 : 0));
  }
  return [...counts].toSorted((a, b) => b[1] - a[1]);
}

/**
 * Adds the coverage counters that stand for faults to those observed in a run on real processes.
 */
export function withFaultCounts(
  noticed: RunRecord['sometimes'],
  faults: RunRecord['faults'],
): RunRecord['sometimes'] {
  const happened = faults.filter(hadEffect);
  const ofFaults = Object.entries(SITUATIONS_OF_FAULTS).map(([type, situation]) => {
    return [situation, happened.filter(({ fault }) => fault.type === type).length] as const;
  });
  return { ...noticed, ...Object.fromEntries(ofFaults) };
}

/** What happened in a run on real processes, and what was too rare, in a few lines. */
export function coverageLines(record: RunRecord): readonly string[] {
  const happened = faultCounts(record).filter(([, count]) => count > 0);
  const faults = happened.map(([type, count]) => `${faultWords(type, record)} (${count})`);
  const snapshots = Object.entries(SNAPSHOT_WORDS).map(([name, words]) => {
    return `${words} (${record.sometimes[name] ?? 0})`;
  });
  const rare = rareOf(record);
  return [
    `faults with an effect: ${faults.length === 0 ? 'none' : faults.join(', ')}`,
    `snapshots: ${snapshots.join(', ')}`,
    // After a violation it does not matter what else was tested.
    ...(rare.length === 0 || record.violation !== undefined ? [] : [rareText(rare)]),
  ];
}

/**
 * Returns the faults and snapshot events that a run on real processes had fewer than `FEW` times.
 */
export function rareOf(record: RunRecord): readonly Rare[] {
  const faults = faultCounts(record).map(([type, count]) => ({
    what: faultWords(type, record),
    count,
  }));
  const snapshots = Object.entries(SNAPSHOT_WORDS).map(([name, words]) => {
    return { what: `snapshots ${words}`, count: record.sometimes[name] ?? 0 };
  });
  return [...faults, ...snapshots].filter(({ count }) => count < FEW);
}

function rareText(rare: readonly Rare[]): string {
  const summary = rare.map(({ what, count }) => `${what} (${count})`);
  return `too rare to mean anything: ${summary.join(', ')}`;
}
