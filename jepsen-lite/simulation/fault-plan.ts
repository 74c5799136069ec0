/** All faults of a run, drawn from its seed. */
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { drawAddressChanges } from '../faults/addresses.ts';
import { drawApplyFaults } from '../faults/failing-apply.ts';
import { drawBackups } from '../faults/backups.ts';
import { drawBusyNodes } from '../faults/busy.ts';
import { drawCertificateFaults } from '../faults/certificates.ts';
import { drawCopies } from '../faults/copies.ts';
import { drawCutOffNodes, drawDnsFaults } from '../faults/dialing.ts';
import { drawFaults } from '../faults/draw-faults.ts';
import { REPEATS } from '../faults/extras.ts';
import type { Fault } from '../faults/fault.ts';
import type { FaultTargets } from '../faults/fault-targets.ts';
import { drawBootstrapFaults } from '../faults/bootstrap-faults.ts';
import { drawFrozenOwners } from '../faults/frozen-owners.ts';
import { drawFullMemoryOrHeap } from '../faults/full-memory.ts';
import { drawHolderPauses } from '../faults/holder-pauses.ts';
import { drawInterruptedChanges } from '../faults/interrupted-changes.ts';
import { drawFrozenLeaders, drawSlowLinks, drawUnawareLeaders } from '../faults/late-leaders.ts';
import { drawLeaderChanges, drawReturns } from '../faults/leader-changes.ts';
import { drawLostJournals } from '../faults/lost-journals.ts';
import { drawNeighbourFaults } from '../faults/neighbour-faults.ts';
import { drawOlderCopies } from '../faults/older-copies.ts';
import { drawReinstalls } from '../faults/reinstalls.ts';
import { drawSettingChanges } from '../faults/setting-changes.ts';
import { onlyKinds } from '../faults/simulated-groups.ts';
import { drawStorm } from '../faults/storm.ts';
import { drawUpgrades } from '../faults/upgrades.ts';
import type { Workload } from '../workloads/workload.ts';
import { nodeName } from './cluster.ts';
import { sharesOf, type Configuration } from './configuration.ts';
import { neighbourNames } from './neighbour.ts';
import { RandomSource, randomFor } from './random.ts';
import { REGISTRY, type WorkloadShare } from './workload-mix.ts';

/**
 * The share of runs with extras that have no other faults, which could hide the effects of the
 * extras.
 */
const EXTRAS_ALONE = 0.5;
/** How often the faults of chosen groups are drawn, if a draw has none. */
const MAX_DRAWS = 20;

export function faultsOf(
  seed: number,
  configuration: Configuration,
  workload: Pick<Workload, 'trustsClocks' | 'machines'>,
): Fault[] {
  const { faultsMs, settings, newestLevels = [] } = configuration;
  const shares = sharesOf(configuration);
  const clients = Math.max(...shares.map((share) => share.clients.length));
  const nodes = Array.from({ length: configuration.nodes }, (_, i) => nodeName(i));
  const { electionTimeoutMs = 1_000 } = settings;
  const clocksMayPart = (configuration.trustsClocks ?? workload.trustsClocks) !== true;
  const targets = { nodes, clients, faultsMs, electionTimeoutMs, clocksMayPart };
  const random = (purpose: string): RandomSource => new RandomSource(randomFor(seed, purpose));
  const faults =
    configuration.isStorm === true
      ? drawStorm(random('storm'), targets)
      : drawGroups(random, configuration, targets);
  const older = nodes.filter((_, i) => (newestLevels[i] ?? NEWEST_LEVEL) < NEWEST_LEVEL);
  if (older.length > 0) {
    const needsNewest =
      workload.machines !== undefined || shares.some((share) => share.workload === REGISTRY);
    const mustFinish = configuration.mix !== undefined && needsNewest;
    const upgraded = { nodes: older, faultsMs, electionTimeoutMs, mustFinish };
    faults.push(...drawUpgrades(random('upgrades'), upgraded));
  }
  faults.push(...drawOfExtras(random, configuration, targets));
  const all = configuration.mix === undefined ? faults : faults.flatMap(forEach(shares));
  return all.toSorted((a, b) => a.atMs - b.atMs);
}

function drawOfExtras(
  random: (purpose: string) => RandomSource,
  { settings, extras = [] }: Configuration,
  targets: FaultTargets,
): Fault[] {
  const { electionTimeoutMs } = targets;
  const faults: Fault[] = [];
  if (extras.includes('founding')) {
    faults.push(...drawBootstrapFaults(random('founding'), targets));
  }
  if (extras.includes('neighbour')) {
    faults.push(...drawNeighbourFaults(random('neighbour'), targets, neighbourNames));
  }
  if (extras.includes('copies')) {
    faults.push(...drawCopies(random('copies'), targets));
  }
  if (extras.includes('apply')) {
    faults.push(...drawApplyFaults(random('apply'), targets));
  }
  if (extras.includes('restores')) {
    faults.push(...drawBackups(random('restores'), targets));
  }
  if (extras.includes('reinstall')) {
    faults.push(...drawReinstalls(random('reinstall'), targets));
  }
  if (extras.includes('addresses')) {
    faults.push(...drawAddressChanges(random('addresses'), targets));
  }
  if (extras.includes('olderCopies')) {
    faults.push(...drawOlderCopies(random('olderCopies'), targets));
  }
  if (extras.includes('journals')) {
    faults.push(...drawLostJournals(random('journals'), targets));
  }
  if (extras.includes('memory')) {
    faults.push(...drawFullMemoryOrHeap(random('memory'), targets));
  }
  if (extras.includes('certificates')) {
    faults.push(...drawCertificateFaults(random('certificates'), targets));
  }
  if (extras.includes('frozenOwners')) {
    faults.push(...drawFrozenOwners(random('frozenOwners'), targets));
  }
  if (extras.includes('frozenLeaders')) {
    faults.push(...drawFrozenLeaders(random('frozenLeaders'), targets));
    faults.push(...drawUnawareLeaders(random('unaware leaders'), targets));
  }
  if (extras.includes('slowLinks')) {
    faults.push(...drawSlowLinks(random('slowLinks'), targets));
  }
  if (extras.includes('busy')) faults.push(...drawBusyNodes(random('busy'), targets));
  if (extras.includes('names')) faults.push(...drawDnsFaults(random('names'), targets));
  if (extras.includes('cutOffNodes')) faults.push(...drawCutOffNodes(random('cut off'), targets));
  if (extras.some((extra) => REPEATS.includes(extra))) {
    faults.push(...drawLeaderChanges(random('leader changes'), targets));
  }
  if (extras.includes('lateMessages')) {
    faults.push(...drawReturns(random('returns'), targets));
  }
  if (extras.includes('settings')) {
    const { heartbeatMs = electionTimeoutMs / 5, tickMs = electionTimeoutMs / 10 } = settings;
    const initial = { electionTimeoutMs, heartbeatMs, tickMs };
    faults.push(...drawSettingChanges(random('settings'), targets, initial));
  }
  return faults;
}

/** Lets a client's fault hit one client of each workload, so that none meets fewer faults. */
function forEach(shares: readonly WorkloadShare[]): (fault: Fault) => readonly Fault[] {
  const targetsOf = (drawn: number): number[] =>
    shares.flatMap(({ clients }) => clients[drawn % clients.length] ?? []);
  return (fault) => {
    if ('client' in fault) return targetsOf(fault.client).map((client) => ({ ...fault, client }));
    if (fault.type !== 'clockLeap' || typeof fault.machine !== 'number') return [fault];
    return targetsOf(fault.machine).map((machine) => ({ ...fault, machine }));
  };
}

/** The faults of the run's groups, without those of its extras. */
function drawGroups(
  random: (purpose: string) => RandomSource,
  { faultGroups, extras = [], trustsClocks }: Configuration,
  targets: FaultTargets,
): Fault[] {
  const pausesHolders = faultGroups?.includes('pause-holder') === true;
  const pauses = pausesHolders ? drawHolderPauses(random('holders'), targets) : [];
  const kinds = onlyKinds(faultGroups);
  const dice = random('faults');
  // A clock that leaps back while its machine sleeps hides the sleep, and a signal aborts too late.
  const isAllowed = ({ type }: Fault): boolean => trustsClocks !== true || type !== 'clockLeap';
  if (kinds === undefined) {
    const mayBeAlone = extras.some((extra) => !REPEATS.includes(extra));
    const areAlone = mayBeAlone && random('alone').chance(EXTRAS_ALONE);
    return [...(areAlone ? [] : drawFaults(dice, targets).filter(isAllowed)), ...pauses];
  }
  const mayInterrupt = kinds.has('membership') && kinds.has('partition');
  const changes = mayInterrupt ? drawInterruptedChanges(random('changes'), targets) : [];
  // Each draw leaves out some kinds, which may be all of the few that were chosen.
  for (let draws = 0; draws < MAX_DRAWS; draws++) {
    const faults = drawFaults(dice, { ...targets, kinds }).filter(isAllowed);
    if (faults.length > 0) return [...faults, ...changes, ...pauses];
  }
  return [...changes, ...pauses];
}
