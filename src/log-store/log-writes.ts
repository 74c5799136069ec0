/**
 * The disk calls that a durable write of a log waits for. They run in a `DiskThread`, since the
 * program's own work may fill the thread pool: behind 30 hashes of passwords, a put took 1.4 s.
 * The pool serves only while no such thread is ready.
 */
import { writeFile } from 'node:fs/promises';
import { lacksDirectorySync } from '../base/index.ts';
import { alarms, machineClock } from '../system/index.ts';
import { rename } from '../system/rename.ts';
import { syncNames } from '../system/sync-names.ts';
import { DiskThread, type DiskWrite } from './disk-thread.ts';
import { SYNCED_WRITES, syncFile, writeAll } from './synced-writes.ts';

/** Each takes 10 MiB. One log needs only one, since its writes never overlap. */
const MAX_THREADS = 4;
/** The process counts as busy for this time after a stall of its event loop. */
const BUSY_MS = 5_000;
/** A slow disk blocks the program for at most this share of the time, and this long at once. */
const WAIT_SHARE = 0.1;
const MAX_WAIT_MS = 50;
/** The threads outlast the last store by this time, so a store that opens again finds them. */
const LINGER_MS = 100;
const NO_BYTES = new Uint8Array(0);

/** All open stores share the threads. */
const threads: DiskThread[] = [];
const stores = new Set<object>();
let cancelEnd: (() => void) | undefined;

/** If all threads have tasks, this starts another one for later calls. */
function readyThread(): DiskThread | undefined {
  const ready = threads.find(({ isReady }) => isReady);
  if (threads.length < MAX_THREADS && threads.every(({ hasTask }) => hasTask)) {
    threads.push(new DiskThread());
  }
  return ready;
}

/** A thread takes 40 ms to start, which a store can spend on opening its files. */
export function retainDiskThreads(store: object): void {
  stores.add(store);
  cancelEnd?.();
  if (threads.length === 0) threads.push(new DiskThread());
}

/** The threads must end with the last store, since Jest loads this module anew for each file. */
export function releaseDiskThreads(store: object): void {
  if (stores.delete(store) && stores.size === 0)
    cancelEnd = alarms.set(LINGER_MS, endThreads, true);
}

function endThreads(): void {
  for (const thread of threads.splice(0)) thread.end();
}

export function createEmptyFile(path: string): Promise<void> {
  return readyThread()?.call({ type: 'create', path }) ?? writeFile(path, '', { mode: 0o600 });
}

export function renameFile(path: string, to: string): Promise<void> {
  // On Windows, `rename` waits while another program has the file open.
  const inPool = (): Promise<void> => rename(path, to);
  return readyThread()?.call({ type: 'rename', path, to }).catch(inPool) ?? inPool();
}

export async function syncFileNames(path: string): Promise<void> {
  try {
    await (readyThread()?.call({ type: 'syncNames', path }) ?? syncNames(path));
  } catch (error) {
    if (!lacksDirectorySync(error)) throw error;
  }
}

export class LogWrites {
  #isWatchingStalls = false;
  /** The waits so far have used up the share of the time before this. */
  #spentUntilMs = -Infinity;

  /** Like `writeAll`, with a sync. */
  write(file: number, bytes: Uint8Array, at: number): Promise<void> {
    const write = { file, bytes, at, syncs: SYNCED_WRITES === 0 };
    return this.#inThread(write) ?? writeAll(file, bytes, at, true);
  }

  sync(file: number): Promise<void> {
    return this.#inThread({ file, bytes: NO_BYTES, at: 0, syncs: true }) ?? syncFile(file);
  }

  /**
   * A busy process waits briefly for the result, which would otherwise arrive in the next iteration
   * of its event loop. With iterations of 0.6 s, a follower's put then takes 3.2 s instead of 4.5.
   */
  #inThread(write: DiskWrite): Promise<void> | undefined {
    this.#watchStalls();
    const thread = readyThread();
    if (thread === undefined || !isBusy()) return thread?.write(write, 0);
    const begunAtMs = machineClock.now();
    const sinceMs = Math.max(this.#spentUntilMs, begunAtMs - MAX_WAIT_MS / WAIT_SHARE);
    const waitMs = WAIT_SHARE * (begunAtMs - sinceMs);
    const done = thread.write(write, waitMs);
    this.#spentUntilMs = sinceMs + Math.min(waitMs, machineClock.now() - begunAtMs) / WAIT_SHARE;
    return done;
  }

  /** Stalls are measured only while an alarm is pending. */
  #watchStalls(): void {
    if (this.#isWatchingStalls) return;
    this.#isWatchingStalls = true;
    const renew = (): void => {
      this.#isWatchingStalls = false;
      if (isBusy()) this.#watchStalls();
    };
    alarms.set(BUSY_MS, renew, true);
  }
}

function isBusy(): boolean {
  return alarms.stallSince(machineClock.now() - BUSY_MS) > 0;
}
