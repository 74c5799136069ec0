/** Steps that happen to every team: a first rollout, a release that crashes, and lost machines. */
import { isAvailable, type Pod } from './orchestrator.ts';
import { RETURN_MS, type Stage } from './outages.ts';
import { healsItself, type BadRelease, type Change } from './scenario.ts';

type Of<T extends Change['type']> = Extract<Change, { type: T }>;

/** A service that needs no operator serves again within this time after the last fault. */
const HEAL_MS = 120_000;
/** An election takes less than this. */
const ELECTION_MS = 10_000;
/** The longest wait for the first crash of a release, whose replicas first receive the data. */
const FIRST_CRASH_MS = 180_000;

export async function firstStart(stage: Stage, obstacle: Of<'create'>['obstacle']): Promise<void> {
  const { fleet, orchestrator } = stage;
  const { template } = orchestrator;
  orchestrator.size = fleet.scenario.size;
  if (obstacle === undefined) return;
  fleet.met(obstacle);
  if (obstacle === 'oldProcesses') orchestrator.template = { ...template, hasNoReplica: true };
  orchestrator.reconcile();
  Object.assign(orchestrator, { template, surge: 0.25 });
  if (obstacle === 'oldProcesses') return;
  fleet.discovery.blind = orchestrator.pods.map(({ address }) => address).toSorted()[0];
  await mustServe(stage, () => 'the replicas wait for one whose discovery fails');
  fleet.discovery.blind = undefined;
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
    stage.excuseLoss();
  Object.assign(orchestrator, { surge, minReadyMs, template: { ...good, crashMs } });
  const excuseIfFewAreOld = (): void => {
    const left = old.filter(isAvailable).length;
    if (2 * left <= Math.min(size, scenario.voters) + Number(left < size && size % 2 === 0)) {
      stage.excuseLoss();
    }
  };
  const isWithoutLeader = (): boolean => {
    excuseIfFewAreOld();
    return !stage.isLossExcused() && world.now - safety.cluster.ledAtMs > ELECTION_MS;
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
    excuseIfFewAreOld();
    return orchestrator.pods.every((pod) => pod.template === good);
  };
  await stage.until(isOver, crashMs + ELECTION_MS);
}

export async function disaster(stage: Stage, change: Of<'disaster'>): Promise<void> {
  const { fleet, orchestrator } = stage;
  const voters: readonly string[] = fleet.safety.cluster.membership?.voters ?? [];
  const voting = orchestrator.pods.filter(({ process }) => voters.includes(process?.id ?? ''));
  const lost =
    change.survivors === undefined
      ? fleet.dice.shuffled(voting).slice(0, Math.floor(voters.length / 2) + 1)
      : orchestrator.pods.slice(change.survivors);
  stage.excuseLoss();
  if (change.staysListed === true && healsItself(fleet.scenario)) {
    fleet.met('staysListed');
    orchestrator.hold(lost, 'pending');
    for (const { process, address } of lost) {
      process?.kill(false);
      fleet.dark.delete(address);
    }
    // Without a survivor, a new replica starts beside the closed ports, as in a deploy.
    const extra = lost.length === orchestrator.pods.length ? orchestrator.create() : undefined;
    if (extra !== undefined) lost[0]!.isExtra = true;
    await mustServe(stage, () => 'the survivors wait for closed ports');
    // Stores on disk return to a cluster that was recovered. If no survivor was left to do that,
    // they wait beside an empty one, until they are deleted.
    orchestrator.hold(lost, undefined);
    await stage.pass(RETURN_MS);
    for (const pod of lost.filter(isOutlived)) {
      fleet.met('outlived');
      orchestrator.destroy(pod, false);
    }
    if (extra !== undefined) orchestrator.destroy(lost[0]!, false);
    return;
  }
  for (const pod of lost) orchestrator.destroy(pod, fleet.dice.chance(0.5));
}

function isOutlived({ process }: Pod): boolean {
  return /another cluster/.test(process?.waitsFor ?? '');
}

export async function reboot(stage: Stage): Promise<void> {
  const { fleet, orchestrator } = stage;
  const [stops, dies] = fleet.dice.shuffled(orchestrator.pods);
  if (stops === undefined || dies === undefined || stage.isLossExcused()) return;
  orchestrator.hold([stops, dies], 'pending');
  orchestrator.terminate(stops);
  await stage.until(() => stops.process === undefined, HEAL_MS);
  dies.process?.kill(true);
  orchestrator.hold([stops], undefined);
  await mustServe(stage, () => 'two of three replicas run on their stores');
  orchestrator.hold([dies], undefined);
}

/**
 * Demands a leader, later than `afterMs` from now: one that has just lost its majority still leads
 * for a moment.
 */
export async function mustServe(
  stage: Stage,
  situation: () => string,
  afterMs: number = ELECTION_MS,
): Promise<void> {
  const { world, safety, violations } = stage.fleet;
  const fromMs = world.now + afterMs;
  const withinMs = HEAL_MS + stage.faultsEndInMs();
  const serves = await stage.until(() => safety.cluster.ledAtMs > fromMs, withinMs);
  if (!serves && !stage.isOver())
    violations.report('serves-again', `no replica leads: ${situation()}`);
}
