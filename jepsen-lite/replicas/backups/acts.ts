/** What several stories do to the replicas and their storage. */
import type { BackupStage, Group } from './stage.ts';
import type { StorageFault } from './storage.ts';

/** All replicas end this long after their drains, if nothing disturbs them. */
export const PROMPT_MS = 8_000;
/** A backup may be this much older than its interval. */
const LATE_MS = 4_000;

/** Gives a few of the next calls a fault. One of them at most gets no response. */
export function disturbStorage({ site: { dice }, storage, blue }: BackupStage): void {
  const quick = (): StorageFault => dice.pick(['fails', 'slow', 'lost', 'late']);
  const silent = dice.pick<StorageFault>(['hangs', 'mute']);
  const faults = dice.shuffled([quick(), quick(), quick(), silent]);
  blue.fleet.met('storageFaults');
  storage.faultOf = (_, name) =>
    dice.chance(name.includes('final') ? 0.6 : 0.2) ? faults.pop() : undefined;
}

export function removeStorage(
  { site: { dice, world }, storage, blue }: BackupStage,
  forMs: number,
): void {
  const [fault, untilMs] = [dice.pick<StorageFault>(['fails', 'hangs']), world.now + forMs];
  blue.fleet.met('storageAway');
  storage.faultOf = () => (world.now < untilMs ? fault : undefined);
}

/** Sends SIGTERM to all of blue within this time. Returns a test for whether all have ended. */
export function signalAll(
  { blue, site }: BackupStage,
  withinMs: number,
  keepsDisks = false,
): () => boolean {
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
export async function stopAll(stage: BackupStage): Promise<void> {
  const { dice, world } = stage.site;
  const spreadMs = dice.pick([0, 0, 300, 5_000]);
  const [sinceMs, haveEnded] = [world.now, signalAll(stage, spreadMs)];
  const isPrompt = await stage.until(haveEnded, spreadMs + stage.drainMs + PROMPT_MS);
  const hasFaults = stage.storage.faultAtMs > sinceMs - 3_000;
  if (!isPrompt && !hasFaults && !stage.isOver)
    stage.site.violations.report('stops-promptly', 'the stop of all takes too long');
  await stage.must('stops-promptly', 'all end', haveEnded);
  stage.excuseLateFinal();
}

export function killAll(stage: BackupStage): void {
  const { orchestrator } = stage.blue;
  const ageMs = stage.date - (stage.storage.backups[0]?.savedAt ?? 0);
  if (stage.storage.faults === 0 && ageMs > stage.everyMs + LATE_MS)
    stage.site.violations.report('saves-again', `the newest backup is ${ageMs} ms old`);
  stage.mayNeedPerson = true;
  for (const pod of orchestrator.pods) orchestrator.destroy(pod, stage.site.dice.chance(0.3));
}

export function start(group: Group): Group {
  group.orchestrator.size = group.fleet.scenario.size;
  return group;
}
