/** What happens to replicas with backups. Each story resolves to the group that must serve then. */
import type { LoggedMembership } from '../../../src/raft/index.ts';
import { templateOf, type Pod } from '../orchestrator.ts';
import { HAND_OVER_MS } from '../process.ts';
import { disturbStorage, killAll, PROMPT_MS, removeStorage } from './acts.ts';
import { signalAll, start, stopAll } from './acts.ts';
import type { BackupStage, Group } from './stage.ts';

/** Long enough for `keys-expire` to notice a TTL that has stood still. */
const DOWNTIME_MS = 30_000;

/** With this much time between the signal and the kill, the earlier writes must be kept. */
const LEAST_GRACE_MS = 5_000;
/** While all drain, a kill may lose the writes of this long before it. */
const UNSAVED_MS = 4_000;

/** Starts blue again, beside a storage that may be away, or have a damaged file. */
async function startAgain(stage: BackupStage): Promise<Group> {
  const { dice } = stage.site;
  const trouble = dice.pick(['none', 'faults', 'away', 'damage']);
  const awayMs = dice.between(5_000, 45_000);
  if (trouble === 'faults') disturbStorage(stage);
  if (trouble === 'away') removeStorage(stage, awayMs);
  if (trouble === 'damage' && stage.storage.damageNewest()?.isFinal) await revertDamaged(stage);
  start(stage.blue);
  if (trouble === 'away') await stage.pass(awayMs);
  stage.checkPublicTexts();
  return stage.blue;
}

/** A damaged final backup fails the start, until a person chooses the one before it. */
async function revertDamaged(stage: BackupStage): Promise<void> {
  const { fleet, orchestrator } = start(stage.blue);
  orchestrator.expectsDamage = true;
  await stage.must('writes-kept', 'the start fails', () => 'damageRejected' in fleet.situations);
  orchestrator.size = 0;
  await stage.must('stops-promptly', 'all end', () => orchestrator.isDone);
  stage.storage.faultOf = () => undefined;
  stage.person.revert(fleet);
  await stage.must('serves-again', 'the revert ends', () => !stage.person.isReverting);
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

export async function stop(stage: BackupStage): Promise<Group> {
  await stopAll(stage);
  await stage.pass(DOWNTIME_MS);
  return await startAgain(stage);
}

/** An operator stops one host after the other. The last voters stop without a majority. */
export async function oneByOne(stage: BackupStage): Promise<Group> {
  const { orchestrator } = stage.blue;
  stage.drainMs = Math.min(stage.drainMs, 3_000);
  orchestrator.size = 0;
  const pods = stage.site.dice.shuffled(orchestrator.pods);
  for (const pod of pods) pod.isExtra = true;
  for (const pod of pods) {
    orchestrator.delete(pod);
    await stage.must('stops-promptly', 'one ends', () => !orchestrator.pods.includes(pod));
  }
  return start(stage.blue);
}

export async function kill(stage: BackupStage): Promise<Group> {
  killAll(stage);
  return await startAgain(stage);
}

/** The platform kills all at some point of their stop, which their disks do not outlast. */
export async function shortGrace(stage: BackupStage): Promise<Group> {
  const { dice } = stage.site;
  const { orchestrator } = stage.blue;
  const graceMs = dice.pick([dice.magnitude(20, HAND_OVER_MS), LEAST_GRACE_MS, 10_000]);
  stage.drainMs = dice.pick([stage.drainMs, HAND_OVER_MS]);
  await stage.until(signalAll(stage, dice.pick([0, 300])), graceMs);
  const isPromised = graceMs >= LEAST_GRACE_MS && stage.storage.faults === 0;
  if (isPromised) stage.mustKeepUntil = stage.date - UNSAVED_MS;
  stage.mayNeedPerson = true;
  for (const pod of orchestrator.pods) orchestrator.destroy(pod, false);
  return start(stage.blue);
}

export async function frozenStop(stage: BackupStage): Promise<Group> {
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
export async function staleLeader(stage: BackupStage): Promise<Group> {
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

export async function successors(stage: BackupStage): Promise<Group> {
  const { dice } = stage.site;
  const haveEnded = signalAll(stage, dice.pick([0, 300, 5_000]));
  if (dice.chance(0.25)) {
    // Only the hand-over can keep the data then.
    removeStorage(stage, 30_000);
    await stage.pass(dice.between(0, 4_000));
  } else await duringStop(stage);
  // Successors that come too late for a majority prevent the final backup.
  stage.mayNeedPerson = stage.drainMs === HAND_OVER_MS;
  start(stage.blue);
  await stage.must('stops-promptly', 'all end', haveEnded);
  return stage.blue;
}

/** Each process restarts on its store: while others may still stop, and again after a downtime. */
export async function restart(stage: BackupStage): Promise<Group> {
  const { orchestrator } = stage.blue;
  const { isInMemory } = stage.blue.fleet.scenario;
  const haveEnded = signalAll(stage, stage.site.dice.pick([0, 300, 5_000]), true);
  // The first to return prevents the final backup, and is no majority.
  stage.mayNeedPerson = isInMemory;
  await stage.must('stops-promptly', 'all end', haveEnded);
  await stage.serves(stage.blue);
  const pods = [...orchestrator.pods];
  orchestrator.hold(pods, 'down');
  for (const { process } of pods) process?.kill(false);
  await stage.pass(DOWNTIME_MS);
  orchestrator.hold(pods, undefined);
  await stage.serves(stage.blue);
  stage.mayNeedPerson = false;
  return await stage.site.dice.pick([stop, kill])(stage);
}

/**
 * All restart on their disks without the storage. They serve after a crash, but a write would be
 * missing in a final backup.
 */
export async function restartInOutage(stage: BackupStage): Promise<Group> {
  const { dice } = stage.site;
  const { orchestrator, fleet } = stage.blue;
  const pods = [...orchestrator.pods];
  orchestrator.hold(pods, 'pending');
  const isOrderly = dice.chance(0.5);
  const membership: LoggedMembership | undefined = fleet.safety.cluster.membership;
  const isOpen = !isOrderly && membership?.seal === 'open';
  if (isOrderly) await stage.must('stops-promptly', 'all end', signalAll(stage, 300, true));
  for (const { process } of pods) process?.kill(dice.chance(0.3));
  removeStorage(stage, Infinity);
  orchestrator.hold(pods, undefined);
  await stage.pass(DOWNTIME_MS);
  if (isOpen && !fleet.scenario.isInMemory) await stage.writes(stage.blue);
  if (dice.chance(0.5)) killAll(stage);
  stage.storage.faultOf = () => undefined;
  await stage.serves(stage.blue);
  await stopAll(stage);
  return start(stage.blue);
}

export async function shortLife(stage: BackupStage): Promise<Group> {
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

export async function deploy(stage: BackupStage): Promise<Group> {
  const { dice, violations } = stage.site;
  const { orchestrator } = stage.blue;
  const witness = stage.witnesses.at(-1);
  const failures = witness?.failures;
  if (dice.chance(0.6)) removeStorage(stage, Infinity);
  stage.drainMs = Math.min(stage.drainMs, 10_000);
  orchestrator.surge = orchestrator.size === 1 ? 1 : dice.pick([0, 0.25, 1]);
  orchestrator.template = templateOf(false);
  await stage.must('deploy-ends', 'the deploy ends', () => orchestrator.isDone);
  stage.checkClusterLasts('a rolling deploy');
  if (witness?.failures !== failures)
    violations.report('calls-succeed', 'a call fails in a deploy');
  stage.storage.faultOf = () => undefined;
  return stage.blue;
}

/** One replica survives, which has been cut off for a while, or is a spare. */
export async function survivor(stage: BackupStage): Promise<Group> {
  const { dice, network } = stage.site;
  const { orchestrator } = stage.blue;
  const pods = dice.shuffled(orchestrator.pods);
  const kept: Pod | undefined = pods.find(({ process }) => !process?.node) ?? pods[0];
  network.sideOf = (id) => id === kept?.process?.id;
  await stage.pass(dice.between(0, 8_000));
  stage.mayNeedPerson = true;
  for (const pod of pods) if (pod !== kept) orchestrator.destroy(pod, false);
  await stage.pass(100);
  network.sideOf = undefined;
  return stage.blue;
}
