/** Stories in which two clusters could serve. Each resolves to the group that must serve then. */
import { templateOf, type Pod } from '../orchestrator.ts';
import { killAll, removeStorage, start, stopAll } from './acts.ts';
import { SECRET, type BackupStage, type Group } from './stage.ts';

/** Longer than any silence after which a replica claims the storage. */
const LONG_MS = 40_000;

async function endAll(stage: BackupStage): Promise<void> {
  if (stage.site.dice.chance(0.7)) await stopAll(stage);
  else killAll(stage);
  stage.blue.orchestrator.size = 0;
}

/** Green runs in another network, so it has to wait with a secret too. */
export async function blueGreen(stage: BackupStage): Promise<Group> {
  const { dice } = stage.site;
  start(stage.green);
  await stage.pass(dice.between(0, 8_000));
  const hasOutage = dice.chance(0.3);
  if (hasOutage) {
    // Blue's silence in an outage is no sign of its end.
    removeStorage(stage, 35_000);
    await stage.pass(60_000);
  } else if (dice.chance(0.3)) await stage.pass(35_000);
  stage.checkPublicTexts();
  await endAll(stage);
  return stage.green;
}

/** The next release has another name in DNS, and joins by the addresses in the owner's record. */
export async function newName(stage: BackupStage): Promise<Group> {
  const { orchestrator, fleet } = stage.blue;
  const { shown } = fleet.discovery;
  const nameOf = (address: string) =>
    orchestrator.pods.find((pod) => pod.address === address)?.template;
  fleet.discovery.shown = (addresses, from) => {
    const named = addresses.filter((one) => from === '' || nameOf(one) === nameOf(from));
    return shown(named, from);
  };
  stage.drainMs = Math.min(stage.drainMs, 10_000);
  orchestrator.surge = 1;
  orchestrator.template = templateOf(false);
  await stage.must('deploy-ends', 'the deploy ends', () => orchestrator.isDone, 120_000);
  stage.checkClusterLasts('a deploy under another name');
  return stage.blue;
}

/** One voter reaches the storage, but no other replica. */
export async function cutOff(stage: BackupStage): Promise<Group> {
  const { dice, network } = stage.site;
  const { safety, scenario } = stage.blue.fleet;
  const voters = () => safety.cluster.membership?.voters ?? [];
  const haveVotes = (): boolean => voters().length >= Math.min(scenario.size, 3);
  await stage.must('serves-again', 'the replicas vote', haveVotes);
  await stage.pass(dice.between(1_000, 3_000));
  const lone = dice.pick(voters());
  stage.blue.fleet.note(`${lone} is cut off`);
  network.sideOf = (id) => id === lone;
  await stage.pass(dice.pick([dice.between(1_000, 10_000), LONG_MS, LONG_MS]));
  if (dice.chance(0.7)) await stage.writes(stage.blue);
  network.sideOf = undefined;
  const { commitIndex } = safety.cluster;
  await stage.must('serves-again', 'all are members again', () =>
    stage.blue.fleet.all().every(({ node }) => (node?.raft.appliedIndex ?? 0) > commitIndex),
  );
  await stage.serves(stage.blue);
  stage.checkClusterLasts('a partition');
  return stage.blue;
}

/** Blue loses the storage, and a person gives it to green. Blue yields, even after green's end. */
export async function ownerReturns(stage: BackupStage): Promise<Group> {
  const { blue, green, storage } = stage;
  const former = stage.witnesses[0]!;
  storage.faultOf = ({ id }) => (id.startsWith(blue.fleet.letter) ? 'fails' : undefined);
  stage.mayNeedPerson = true;
  former.isCutOff = true;
  await stage.serves(start(green));
  stage.mayNeedPerson = false;
  stage.drainMs = 0;
  const next = stage.site.dice.pick([blue, green]);
  if (next === blue) {
    green.orchestrator.size = 0;
    await stage.must('stops-promptly', 'green ends', () => green.orchestrator.isDone, 8_000);
  }
  storage.faultOf = () => undefined;
  await blueYields(stage, [...blue.orchestrator.pods]);
  return next;
}

/** The machines go down with their disks, and return after a successor has run. */
export async function oldDisks(stage: BackupStage): Promise<Group> {
  const { dice } = stage.site;
  const { orchestrator } = stage.blue;
  const pods = [...orchestrator.pods];
  stage.mayNeedPerson = dice.chance(0.7);
  orchestrator.hold(pods, 'pending');
  for (const pod of pods) {
    if (stage.mayNeedPerson) pod.process?.kill(dice.chance(0.3));
    else orchestrator.terminate(pod);
  }
  await stage.must('stops-promptly', 'all end', () => pods.every(({ process }) => !process));
  stage.excuseLateFinal();
  orchestrator.detach(pods);
  await stage.serves(stage.blue);
  stage.mayNeedPerson = false;
  stage.drainMs = 0;
  if (dice.chance(0.6)) await endAll(stage);
  orchestrator.attach(pods);
  orchestrator.size += pods.length;
  await blueYields(stage, pods);
  return stage.blue;
}

/** Waits until these pods have given up the first cluster's log, which they must save. */
async function blueYields(stage: BackupStage, pods: readonly Pod[]): Promise<void> {
  const { orchestrator, fleet } = stage.blue;
  const former = stage.witnesses[0]!;
  orchestrator.expectsOutdated = true;
  const hasYielded = ({ isDeleted, process }: Pod): boolean => {
    if (process === undefined || !fleet.running.has(process.address)) return isDeleted;
    return process.clusterId !== former.clusterId || process.view.lastIndex === 0;
  };
  await stage.must('yields', 'the former cluster yields', () => pods.every(hasYielded), 60_000);
  stage.checkPublicTexts();
  stage.yielder = former;
}

/** Green has another secret. It fails beside blue and after blue's end, unless it has `adopts`. */
export async function otherSecret(stage: BackupStage): Promise<Group> {
  const { blue, green } = stage;
  const { fleet, orchestrator } = green;
  const count = (): number => fleet.situations['secretRejected'] ?? 0;
  const isRejected = async (): Promise<void> => {
    const before = count();
    await stage.must('own-secret', 'green fails', () => count() > before + 1, 60_000);
  };
  fleet.backups = { ...fleet.backups!, secrets: ['other'] };
  orchestrator.expectsMismatch = true;
  start(green);
  await isRejected();
  await endAll(stage);
  await isRejected();
  if (stage.site.dice.chance(0.5)) return start(blue);
  blue.fleet.met('adopted');
  fleet.backups = { ...fleet.backups, adopts: SECRET };
  return green;
}
