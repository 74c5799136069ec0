/** What happens to replicas with backups. Each story resolves to the group that must serve then. */
import { templateOf, type Pod } from '../orchestrator.ts';
import { HAND_OVER_MS } from '../process.ts';
import type { BackupStage, Group } from './stage.ts';
import type { StorageFault } from './storage.ts';

/** All replicas end this long after their drains, if nothing disturbs them. */
const PROMPT_MS = 8_000;
/** A backup may be this much older than its interval. */
const LATE_MS = 4_000;
/** Long enough for `keys-expire` to notice a TTL that has stood still. */
const DOWNTIME_MS = 30_000;

/** Gives a few of the next calls a fault. One of them at most gets no response. */
function disturbStorage({ site: { dice }, storage, blue }: BackupStage): void {
  const quick = (): StorageFault => dice.pick(['fails', 'slow', 'lost', 'late']);
  const silent = dice.pick<StorageFault>(['hangs', 'mute']);
  const faults = dice.shuffled([quick(), quick(), quick(), silent]);
  blue.fleet.met('storageFaults');
  storage.faultOf = (_, name) =>
    dice.chance(name.includes('final') ? 0.6 : 0.2) ? faults.pop() : undefined;
}

function removeStorage({ site: { dice, world }, storage, blue }: BackupStage, forMs: number): void {
  const [fault, untilMs] = [dice.pick<StorageFault>(['fails', 'hangs']), world.now + forMs];
  blue.fleet.met('storageAway');
  storage.faultOf = () => (world.now < untilMs ? fault : undefined);
}

/** Sends SIGTERM to all of blue within this time. Returns a test for whether all have ended. */
function signalAll({ blue, site }: BackupStage, withinMs: number, keepsDisks = false) {
  const { orchestrator } = blue;
  const processes = orchestrator.pods.flatMap(({ process }) => process ?? []);
  if (!keepsDisks) orchestrator.size = 0;
  for (const pod of orchestrator.pods) {
    pod.isDeleted = !keepsDisks;
    const send = (): void => (keepsDisks ? orchestrator.terminate(pod) : orchestrator.delete(pod));
    site.world.after(withinMs * site.dice.random(), send);
  }
  return (): boolean => processes.every(({ incarnation }) => incarnation.over);
}

/** Stops all of blue, and checks that this is prompt unless the storage has had a fault. */
async function stopAll(stage: BackupStage): Promise<void> {
  const { dice, world } = stage.site;
  const spreadMs = dice.pick([0, 0, 300, 5_000]);
  const [sinceMs, haveEnded] = [world.now, signalAll(stage, spreadMs)];
  const isPrompt = await stage.until(haveEnded, spreadMs + stage.drainMs + PROMPT_MS);
  const hasFaults = stage.storage.faultAtMs > sinceMs - 3_000;
  if (!isPrompt && !hasFaults && !stage.isOver)
    stage.site.violations.report('stops-promptly', 'the stop of all takes too long');
  await stage.must('stops-promptly', 'all end', haveEnded);
  // Such a drain leaves the backup 7 s, which the faults may use up.
  stage.mayLose ||= stage.drainMs === HAND_OVER_MS && stage.lacksFinal;
}

function killAll(stage: BackupStage): void {
  const { orchestrator } = stage.blue;
  const ageMs = stage.date - (stage.storage.backups[0]?.savedAt ?? 0);
  if (stage.storage.faults === 0 && ageMs > stage.everyMs + LATE_MS)
    stage.site.violations.report('saves-again', `the newest backup is ${ageMs} ms old`);
  stage.mayLose = true;
  for (const pod of orchestrator.pods) orchestrator.destroy(pod, stage.site.dice.chance(0.3));
}

function start(group: Group): Group {
  group.orchestrator.size = group.fleet.scenario.size;
  return group;
}

/** Starts blue again, beside a storage that may be away, or have a damaged file. */
async function startAgain(stage: BackupStage): Promise<Group> {
  const { dice } = stage.site;
  const trouble = dice.pick(['none', 'faults', 'away', 'damage']);
  const awayMs = dice.between(5_000, 45_000);
  if (trouble === 'faults') disturbStorage(stage);
  if (trouble === 'away') removeStorage(stage, awayMs);
  if (trouble === 'damage') stage.storage.damageNewest();
  stage.mayLose ||= trouble === 'damage';
  start(stage.blue);
  if (trouble === 'away') await stage.pass(awayMs);
  stage.checkPublicTexts();
  return stage.blue;
}

/** Waits for some moment of a stop, often that of the final upload. */
async function duringStop(stage: BackupStage): Promise<void> {
  const { dice, world } = stage.site;
  const sinceMs = world.now;
  if (dice.chance(0.5)) return await stage.pass(dice.magnitude(20, stage.drainMs + 4_000));
  await stage.until(() => stage.storage.finalAtMs >= sinceMs, HAND_OVER_MS + PROMPT_MS, 20);
}

/** Freezes the leader or another replica, for longer than an election takes. */
function freezeOne({ blue: { fleet }, site: { dice, world } }: BackupStage): void {
  const one = dice.chance(0.6) ? fleet.safety.cluster.leader : dice.shuffled(fleet.all())[0];
  const forMs = dice.between(1_000, 9_000);
  fleet.note(`${one?.id} is frozen for ${Math.round(forMs)} ms`);
  one?.incarnation.pause(world.now + forMs, false);
}

async function stop(stage: BackupStage): Promise<Group> {
  await stopAll(stage);
  await stage.pass(DOWNTIME_MS);
  return await startAgain(stage);
}

async function kill(stage: BackupStage): Promise<Group> {
  killAll(stage);
  return await startAgain(stage);
}

async function frozenStop(stage: BackupStage): Promise<Group> {
  const { dice } = stage.site;
  stage.drainMs = Math.min(stage.drainMs, 3_000);
  const haveEnded = signalAll(stage, dice.pick([0, 300]));
  const next = dice.chance(0.3) ? start(stage.green) : stage.blue;
  await duringStop(stage);
  freezeOne(stage);
  if (dice.chance(0.6)) await stage.must('stops-promptly', 'all end', haveEnded);
  return start(next);
}

/** The leader wakes when the others have gone on without it, and have saved a final backup. */
async function staleLeader(stage: BackupStage): Promise<Group> {
  const { leader, membership } = stage.blue.fleet.safety.cluster;
  if ((membership?.voters.length ?? 0) < 3) return await stop(stage);
  leader?.incarnation.freeze();
  await stage.pass(stage.site.dice.between(0, 6_000));
  stage.drainMs = Math.min(stage.drainMs, 3_000);
  const haveEnded = signalAll(stage, 0);
  await stage.until(() => stage.blue.fleet.all().length <= 1, HAND_OVER_MS + PROMPT_MS);
  leader?.incarnation.endPause();
  stage.storage.faultOf = () => undefined;
  await stage.must('stops-promptly', 'all end', haveEnded, stage.drainMs + PROMPT_MS);
  return start(stage.blue);
}

async function successors(stage: BackupStage): Promise<Group> {
  const { dice } = stage.site;
  const haveEnded = signalAll(stage, dice.pick([0, 300, 5_000]));
  if (dice.chance(0.25)) {
    // Only the hand-over can keep the data then.
    removeStorage(stage, 30_000);
    await stage.pass(dice.between(0, 4_000));
  } else await duringStop(stage);
  start(stage.blue);
  await stage.must('stops-promptly', 'all end', haveEnded);
  return stage.blue;
}

/** Each process restarts on its store: while others may still stop, and again after a downtime. */
async function restart(stage: BackupStage): Promise<Group> {
  const { orchestrator } = stage.blue;
  const haveEnded = signalAll(stage, stage.site.dice.pick([0, 300, 5_000]), true);
  await stage.must('stops-promptly', 'all end', haveEnded);
  await stage.serves(stage.blue);
  const pods = [...orchestrator.pods];
  orchestrator.hold(pods, 'down');
  for (const { process } of pods) process?.kill(false);
  await stage.pass(DOWNTIME_MS);
  orchestrator.hold(pods, undefined);
  await stage.serves(stage.blue);
  return await stage.site.dice.pick([stop, kill])(stage);
}

async function shortLife(stage: BackupStage): Promise<Group> {
  const { dice } = stage.site;
  await stopAll(stage);
  const { safety } = start(stage.blue).fleet;
  const former = stage.witnesses.length;
  const [before, isEarly] = [safety.cluster, dice.chance(0.3)];
  const hasBegun = (): boolean =>
    isEarly ? safety.cluster !== before : stage.witnesses.length > former;
  await stage.must('serves-again', 'a cluster begins', hasBegun);
  if (dice.chance(0.6)) removeStorage(stage, dice.between(500, 8_000));
  await stage.pass(dice.magnitude(20, 5_000));
  stage.drainMs = Math.min(stage.drainMs, 3_000);
  await stopAll(stage);
  return start(stage.blue);
}

async function deploy(stage: BackupStage): Promise<Group> {
  const { dice, violations } = stage.site;
  const { orchestrator } = stage.blue;
  const witness = stage.witnesses.at(-1);
  const failures = witness?.failures;
  if (dice.chance(0.6)) removeStorage(stage, Infinity);
  stage.drainMs = Math.min(stage.drainMs, 10_000);
  orchestrator.surge = orchestrator.size === 1 ? 1 : dice.pick([0, 0.25, 1]);
  orchestrator.template = templateOf(false);
  await stage.must('deploy-ends', 'the deploy ends', () => orchestrator.isDone);
  if (stage.witnesses.at(-1) !== witness || stage.storage.finalAtMs > 0)
    violations.report('no-loss', 'a rolling deploy ends its cluster');
  if (witness?.failures !== failures)
    violations.report('calls-succeed', 'a call fails in a deploy');
  stage.storage.faultOf = () => undefined;
  return stage.blue;
}

/** One replica survives, which has been cut off for a while, or is a spare. */
async function survivor(stage: BackupStage): Promise<Group> {
  const { dice, network } = stage.site;
  const { orchestrator, fleet } = stage.blue;
  const pods = dice.shuffled(orchestrator.pods);
  const kept: Pod | undefined = pods.find(({ process }) => !process?.node) ?? pods[0];
  if (!fleet.scenario.isEphemeral) return await kill(stage);
  network.sideOf = (id) => id === kept?.process?.id;
  await stage.pass(dice.between(0, 8_000));
  stage.mayLose = true;
  for (const pod of pods) if (pod !== kept) orchestrator.destroy(pod, false);
  await stage.pass(100);
  network.sideOf = undefined;
  return stage.blue;
}

async function blueGreen(stage: BackupStage): Promise<Group> {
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
  if (dice.chance(0.7)) await stopAll(stage);
  else killAll(stage);
  stage.blue.orchestrator.size = 0;
  return stage.green;
}

async function ownerReturns(stage: BackupStage): Promise<Group> {
  const { blue, green, storage } = stage;
  storage.faultOf = ({ id }) => (id.startsWith(blue.fleet.letter) ? 'fails' : undefined);
  stage.mayLose = true;
  for (const witness of stage.witnesses) witness.isCutOff = true;
  start(green);
  await stage.must('serves-again', 'green begins', () => green.orchestrator.isDone);
  storage.faultOf = () => undefined;
  const hasAlarm = (): boolean => blue.fleet.all().some(({ otherCluster }) => otherCluster !== '');
  await stage.must('says-why', 'blue reports two clusters', hasAlarm, 15_000);
  stage.checkPublicTexts();
  await stage.serves(green);
  // Blue outlives green, and must not supersede its final backup.
  [stage.mayLose, stage.drainMs, green.orchestrator.size] = [false, 0, 0];
  await stage.must('stops-promptly', 'green ends', () => green.orchestrator.isDone, PROMPT_MS);
  await stage.must('stops-promptly', 'blue ends', signalAll(stage, 3_000));
  return start(green);
}

const STORIES = [
  stop,
  staleLeader,
  frozenStop,
  frozenStop,
  successors,
  successors,
  restart,
  shortLife,
  deploy,
  kill,
  survivor,
  blueGreen,
  ownerReturns,
];

/** Starts the service, and lets it go through one story. Consecutive seeds take turns. */
export async function play(stage: BackupStage, seed: number): Promise<void> {
  const { dice } = stage.site;
  const story = STORIES[seed % STORIES.length]!;
  await stage.serves(start(stage.blue));
  await stage.pass(dice.between(0, 5_000));
  stage.drainMs = dice.pick([0, 0, 2_000, 10_000, HAND_OVER_MS]);
  if (dice.chance(0.5)) disturbStorage(stage);
  stage.blue.fleet.met(story.name);
  stage.blue.fleet.note(`story: ${story.name}, with drains of up to ${stage.drainMs} ms`);
  await stage.serves(await story(stage));
}
