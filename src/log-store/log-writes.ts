/**
 * Chooses the thread for the durable writes of one log. The thread pool reports a result in the
 * next iteration of the event loop. With iterations of 0.6 s, that made a follower's put take 4.5 s
 * instead of 3.2. So a busy process writes in a `DiskThread`, and waits for it briefly. So does one
 * whose own work fills the pool: behind 30 hashes of passwords, a put took 1.4 s.
 */
import { fstat } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { alarms, machineClock } from '../system/index.ts';
import { DiskThread, type DiskTask } from './disk-thread.ts';
import { SYNCED_WRITES, syncFile, writeAll } from './synced-writes.ts';

/** The process is busy once this many writes in a row took `LATE_MS`, and it hardly idled. */
const LATE_WRITES = 2;
const LATE_MS = 200;
/** The thread ends after this time without a stall of the event loop. */
const CALM_MS = 5_000;
/** A write that takes this long is late. The pool is full if an empty task then waits too. */
const QUEUED_MS = 50;
/** Bursts recur, and the first write of each would wait again. */
const POOL_CALM_MS = 24 * 3_600_000;
/** A slow disk blocks the program for at most this share of the time, and this long at once. */
const WAIT_SHARE = 0.1;
const MAX_WAIT_MS = 50;
const STDIN = 0;
const NO_BYTES = new Uint8Array(0);

export class LogWrites {
  #lateWrites = 0;
  #poolFullAtMs = -Infinity;
  #thread: DiskThread | undefined;
  /** The waits so far have used up the share of the time before this. */
  #spentUntilMs = -Infinity;

  /** Like `writeAll`, with a sync. */
  write(file: number, bytes: Uint8Array, at: number): Promise<void> {
    return (
      this.#inThread({ file, bytes, at, syncs: SYNCED_WRITES === 0 }) ??
      this.#measure(writeAll(file, bytes, at, true))
    );
  }

  sync(file: number): Promise<void> {
    const task = { file, bytes: NO_BYTES, at: 0, syncs: true };
    return this.#inThread(task) ?? this.#measure(syncFile(file));
  }

  #inThread(task: DiskTask): Promise<void> | undefined {
    if (this.#thread?.isReady !== true) return undefined;
    const begunAtMs = machineClock.now();
    const sinceMs = Math.max(this.#spentUntilMs, begunAtMs - MAX_WAIT_MS / WAIT_SHARE);
    const waitMs = WAIT_SHARE * (begunAtMs - sinceMs);
    const done = this.#thread.run(task, waitMs);
    this.#spentUntilMs = sinceMs + Math.min(waitMs, machineClock.now() - begunAtMs) / WAIT_SHARE;
    return done;
  }

  async #measure(write: Promise<void>): Promise<void> {
    const begunAtMs = machineClock.now();
    const idleBeforeMs = performance.nodeTiming.idleTime;
    const cancel = alarms.set(QUEUED_MS, () => this.#checkPool(), true);
    try {
      await write;
    } finally {
      cancel();
    }
    const tookMs = machineClock.now() - begunAtMs;
    const idleMs = performance.nodeTiming.idleTime - idleBeforeMs;
    this.#lateWrites = tookMs >= LATE_MS && idleMs < tookMs / 4 ? this.#lateWrites + 1 : 0;
    if (this.#lateWrites >= LATE_WRITES) this.#startThread();
  }

  /** A slow disk gains nothing from the thread, so this times a task that needs no disk. */
  #checkPool(): void {
    const idleBeforeMs = performance.nodeTiming.idleTime;
    const check = (): void => {
      if (performance.nodeTiming.idleTime - idleBeforeMs < QUEUED_MS) return;
      this.#poolFullAtMs = machineClock.now();
      this.#startThread();
    };
    // The task may wait for seconds, and the next write should already have the thread.
    const cancel = alarms.set(2 * QUEUED_MS, check, true);
    fstat(STDIN, () => {
      cancel();
      check();
    });
  }

  #startThread(): void {
    if (this.#thread !== undefined) return;
    this.#thread = new DiskThread();
    this.#closeWhenCalm(this.#thread);
  }

  #closeWhenCalm(thread: DiskThread): void {
    const sinceMs = machineClock.now();
    const check = (): void => {
      const isPoolInDoubt = machineClock.now() - this.#poolFullAtMs < POOL_CALM_MS;
      if (thread.hasTask || isPoolInDoubt || alarms.stallSince(sinceMs) > 0)
        return this.#closeWhenCalm(thread);
      thread.close();
      this.#thread = undefined;
    };
    alarms.set(CALM_MS, check, true);
  }
}
