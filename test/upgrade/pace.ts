/** The pauses of the load. They are set in the environment, which all processes of a run share. */
import { setTimeout as sleep } from 'node:timers/promises';

const VARIABLE = 'UPGRADE_PACE';
/** A longer pause stands for a stalled holder, and is no pause between calls. */
const LONGEST_MS = 1_000;

/** Multiplies the pauses, in this process and in those that it starts from now on. */
export function slowLoadBy(factor: number): void {
  process.env[VARIABLE] = String(factor);
}

export function pause(ms: number): Promise<void> {
  return sleep(ms > LONGEST_MS ? ms : ms * Number(process.env[VARIABLE] ?? 1));
}
