/** Steps that happen to every team: a first rollout, a release that crashes, and lost machines. */
import { SimulatedProcess } from '../simulation/process-clock.ts';
import { ignore } from '../simulation/unobserved.ts';
import { isAvailable, type Pod } from './orchestrator.ts';
import type { Stage } from './outages.ts';
import type { BadRelease, Change } from './scenario.ts';
import { ServiceLink } from './service-link.ts';

type Of<T extends Change['type']> = Extract<Change, { type: T }>;

/** A service that needs no operator serves again within this time after the last fault. */
const HEAL_MS = 120_000;
/** Longer than any time for which a replica remembers an address. */
const HIDDEN_MS = 80_000;
/** An election takes less than this. */
const ELECTION_MS = 10_000;
/** The longest wait for the first crash of a release, whose replicas first receive the data. */
const FIRST_CRASH_MS = 180_000;

export async function firstStart(stage: Stage, obstacle: Of<'create'>['obstacle']): Promise<void> {
  const { fleet, orchestrator } = stage;
  const { template } = orchestrator;
  if (obstacle !== undefined) fleet.met(obstacle);
  if (obstacle === 'oneAtATime') await startOneAtATime(stage);
  orchestrator.size = fleet.scenario.size;
  if (obstacle !== 'oldProcesses') return;
  orchestrator.template = { ...template, hasNoReplica: true };
  orchestrator.reconcile();
  Object.assign(orchestrator, { template, surge: 0.25 });
}

/** Each replica must become ready before the next starts, but no write may be on one disk alone. */
async function startOneAtATime(stage: Stage): Promise<void> {
  const { fleet, orchestrator } = stage;
  const link = new ServiceLink(fleet, new SimulatedProcess(fleet.world, 'early', { wakes: true }));
  const registry = link.registry();
  const wrote = (): void => {
    if (fleet.safety.cluster.membership?.voters.length !== 1) return;
    fleet.violations.report('two-disks', 'a sole voter acknowledges a write');
  };
  while (orchestrator.size < fleet.scenario.voters - 1 && !stage.isMajorityAtRisk()) {
    orchestrator.size += 1;
    if (!(await stage.until(() => orchestrator.isDone, HEAL_MS)) && !stage.isOver())
      fleet.violations.report('deploy-ends', `replica ${orchestrator.size} does not become ready`);
    registry.put('early', '').then(wrote, ignore);
    await stage.pass(ELECTION_MS);
  }
  link.end();
}

/**
 * Deploys a release that crashes, and rolls it back. The service must keep its leader as long as
 * the new replicas are not proven, and enough old ones run to be a majority.
 */
export async function badRelease(stage: Stage, release: BadRelease): Promise<void> {
  const { fleet, orchestrator } = stage;
  const { world, scenario, safety, violations } = fleet;
  const { surge, crashMs, minReadyMs, rollbackMs } = release;
  const { template: good, size } = orchestrator;
  const { voteDelayMs = Infinity } = scenario.settings;
  const old = [...orchestrator.pods];
  // In a service that has just begun, replicas that start later vote at once.
  const isBeginning = old.every((pod) => world.now - (pod.process?.readyAtMs ?? 0) < voteDelayMs);
  if (crashMs >= voteDelayMs || (isBeginning && surge * size >= size && size > 1))
    stage.riskMajority();
  Object.assign(orchestrator, { surge, minReadyMs, template: { ...good, crashMs } });
  const riskIfFewAreOld = (): void => {
    const left = old.filter(isAvailable).length;
    if (2 * left <= Math.min(size, scenario.voters) + Number(left < size && size % 2 === 0)) {
      stage.riskMajority();
    }
  };
  const isWithoutLeader = (): boolean => {
    riskIfFewAreOld();
    return !stage.isMajorityAtRisk() && world.now - safety.cluster.ledAtMs > ELECTION_MS;
  };
  const hasCrashed = (pod: Pod): boolean => pod.template !== good && pod.exits > 0;
  await stage.until(() => isWithoutLeader() || orchestrator.pods.some(hasCrashed), FIRST_CRASH_MS);
  if (await stage.until(isWithoutLeader, rollbackMs)) {
    violations.report(
      'crash-costs-nothing',
      'new replicas have crashed, and the old ones stand still',
    );
  }
  fleet.note('the release is rolled back');
  Object.assign(orchestrator, { template: good, minReadyMs: 0 });
  // The last fault is over when the last process of the release has ended.
  const isOver = (): boolean => {
    riskIfFewAreOld();
    return orchestrator.pods.every((pod) => pod.template === good);
  };
  await stage.until(isOver, crashMs + ELECTION_MS);
}

export function disaster(stage: Stage, change: Of<'disaster'>): void {
  const { fleet, orchestrator } = stage;
  const voters: readonly string[] = fleet.safety.cluster.membership?.voters ?? [];
  const voting = orchestrator.pods.filter(({ process }) => voters.includes(process?.id ?? ''));
  const lost =
    change.survivors === undefined
      ? fleet.dice.shuffled(voting).slice(0, Math.floor(voters.length / 2) + 1)
      : orchestrator.pods.slice(change.survivors);
  stage.riskMajority();
  for (const pod of lost) orchestrator.destroy(pod, fleet.dice.chance(0.5));
}

/**
 * A partition that discovery hides, as health checks do: each side sees only itself. The far side
 * has a minority of the old replicas, and enough new ones to be a cluster.
 */
export async function hiddenPartition(stage: Stage): Promise<void> {
  const { fleet, orchestrator } = stage;
  const { dice, network, discovery, running, scenario } = fleet;
  const { size, pods } = orchestrator;
  const cutOff = dice.below(Math.floor((Math.min(size, scenario.voters) + 1) / 2));
  const near = dice.shuffled(pods).slice(cutOff);
  const isNear = (id: string): boolean => near.some(({ process }) => process?.id === id);
  const { shown } = discovery;
  const sideOf = (address: string): boolean => isNear(running.get(address)?.id ?? '');
  network.sideOf = isNear;
  discovery.shown = (addresses, from) =>
    addresses.filter((one) => from === '' || sideOf(one) === sideOf(from));
  const empty = Array.from({ length: scenario.voters }, () => orchestrator.create());
  for (const pod of empty) pod.isExtra = true;
  await stage.pass(HIDDEN_MS);
  network.sideOf = undefined;
  discovery.shown = shown;
  for (const pod of empty) orchestrator.destroy(pod, false);
}

/** One or two replicas stop in turn. They must serve again, although the third dies meanwhile. */
export async function reboot(stage: Stage): Promise<void> {
  const { fleet, orchestrator } = stage;
  const [first, second, third] = fleet.dice.shuffled(orchestrator.pods);
  if (!first || !second || !third || fleet.scenario.voters !== 3 || stage.isMajorityAtRisk())
    return;
  orchestrator.hold([first, second, third], 'pending');
  for (const pod of fleet.dice.chance(0.5) ? [first] : [first, second]) {
    orchestrator.terminate(pod);
    await stage.until(() => pod.process === undefined, HEAL_MS);
  }
  third.process?.kill(true);
  orchestrator.hold([first, second], undefined);
  await mustServe(stage, () => 'two of three replicas run on their stores');
  orchestrator.hold([third], undefined);
}

/**
 * Demands a leader, later than an election from now: one that has just lost its majority still
 * leads for a moment.
 */
async function mustServe(stage: Stage, situation: () => string): Promise<void> {
  const { world, safety, violations } = stage.fleet;
  const fromMs = world.now + ELECTION_MS;
  const withinMs = HEAL_MS + stage.faultsEndInMs();
  const serves = await stage.until(() => safety.cluster.ledAtMs > fromMs, withinMs);
  if (!serves && !stage.isOver())
    violations.report('serves-again', `no replica leads: ${situation()}`);
}
