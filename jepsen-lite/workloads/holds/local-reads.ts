/** The `local` reads of a program see its own writes, and need no leader once its node has them. */
import { attempt } from './calls.ts';
import type { RunningProgram } from './running-program.ts';

const LOCAL = { consistency: 'local' } as const;
const MAX_REST_MS = 600;
/** A read that took less has not waited for the timeout of a request. */
const PROMPT_MS = 200;
/** The time for a follower to apply a write, and the silence of the leader after that. */
const SETTLE_MS = 600;
const SILENCE_MS = 2_000;
const READ_EVERY_MS = 50;

/** Only a read that has waited for a leader in vain may miss the write before it. */
export async function readOwnWrites(running: RunningProgram): Promise<void> {
  const { context, program } = running;
  const key = `local/${program.name}`;
  while (running.isWorking) {
    await program.pause(1 + context.random() * MAX_REST_MS);
    const put = await attempt(program.registry.put(key, ''));
    if (put === undefined) continue;
    const beganAt = program.date();
    const read = await attempt(program.registry.get(key, LOCAL));
    if (read === undefined || program.date() - beganAt >= PROMPT_MS) continue;
    if ((read.value?.modRevision ?? 0) >= put.value.modRevision) continue;
    throw new Error(`a local read of ${program.name} misses its write ${put.value.modRevision}`);
  }
}

/** A drill for a replica that follows. */
export async function readBesideSilentLeader({ context, program }: RunningProgram): Promise<void> {
  const key = `local/${program.name}`;
  if ((await attempt(program.registry.put(key, ''))) === undefined) return;
  await program.pause(SETTLE_MS);
  if (!context.programs.pauseOthers(program.node!, SILENCE_MS)) return;
  for (const endAt = program.date() + SILENCE_MS; program.date() < endAt;) {
    const read = attempt(program.registry.get(key, LOCAL));
    // One timer could come due while a synchronous disk blocks the thread.
    const late = program.pause(PROMPT_MS).then(() => program.pause(PROMPT_MS));
    const result = await Promise.race([read, late.then(() => undefined)]);
    if (result?.value === undefined) {
      throw new Error(`a local read of ${program.name} waits for a silent leader`);
    }
    await program.pause(READ_EVERY_MS);
  }
  // The next drill needs a leader.
  await program.pause(SILENCE_MS);
}
