/** The memory of queues: how long ended jobs are kept, and when a queue is full. */
import { limitFields, MIB } from '../base/index.ts';
import { JOB_LIMITS, type QueueUse, type RejectedCall } from '../registry/index.ts';
import { rejected } from './input.ts';
import type { Queues } from './queues.ts';
import { declarers, firstIn, jobsIn, Lane, type Job, type JobsState } from './state.ts';

/** Idle workers send a command for expired jobs at most this often. */
const EXPIRY_PAUSE_MS = 60_000;

/**
 * Deletes the ended jobs that no worker of the queue keeps any longer.
 * @returns when to call it again
 */
export function expire(queues: Queues, name: string): number {
  const { done = 0, dead } = queues.get(name)!;
  if (done + dead === 0) return Infinity;
  let [doneMs, deadMs] = [0, 0];
  for (const [, { keepDoneMs = 0, keepDeadMs = Infinity }] of declarers(queues.state, name)) {
    [doneMs, deadMs] = [Math.max(doneMs, keepDoneMs), Math.max(deadMs, keepDeadMs)];
  }
  return Math.min(
    expireIn(queues, name, Lane.done, doneMs),
    expireIn(queues, name, Lane.dead, deadMs),
  );
}

function expireIn(queues: Queues, name: string, lane: Lane, keepMs: number): number {
  const { state, date } = queues;
  let left: number = JOB_LIMITS.batch;
  for (const job of jobsIn(state, name, lane)) {
    const expiresAt = job.at + keepMs;
    if (expiresAt > date) return Math.max(expiresAt, date + Math.min(keepMs, EXPIRY_PAUSE_MS));
    if (left-- === 0) return date;
    if (lane === Lane.dead) dropDeadLetter(queues, job);
    else queues.remove(job);
  }
  return Infinity;
}

export function dropDeadLetter(queues: Queues, job: Job): void {
  const queue = queues.edit(job.queue);
  queue.expired = (queue.expired ?? 0) + 1;
  queues.remove(job);
}

/** Bounds the finished jobs of a queue to half of what it may take. Keys may need the rest. */
export function trimDone(queues: Queues, name: string): void {
  for (let left: number = JOB_LIMITS.batch; left > 0; left--) {
    const { doneBytes = 0 } = queues.get(name)!;
    if (doneBytes === 0 || queues.hasRoom(name, 2 * doneBytes)) return;
    queues.remove(firstIn(queues.state, name, Lane.done)!);
  }
}

/** Returns whether a queue may grow by this many bytes. Finished jobs give way, its own first. */
export function makeRoom(queues: Queues, name: string, bytes: number): boolean {
  if (queues.hasRoom(name, bytes)) return true;
  const { state } = queues;
  const others = Array.from(state.queues).flatMap(([one, { done }]) => (done ? one : []));
  let left: number = JOB_LIMITS.batch;
  for (const owner of [name, ...others]) {
    for (const job of jobsIn(state, owner, Lane.done)) {
      if (left-- === 0) return false;
      queues.remove(job);
      if (owner !== name) queues.closeIfUnused(owner);
      if (queues.hasRoom(name, bytes)) return true;
    }
  }
  return false;
}

/** @param spareBytes what is left of the heap that all jobs may take */
export function queueUse(state: JobsState, spareBytes: number, freeBytes: number): QueueUse[] {
  const all = Array.from(state.queues);
  const yielding = all.reduce((sum, [, { doneBytes = 0 }]) => sum + doneBytes, 0);
  return all.map(([name, { bytes, doneBytes = 0 }]) => {
    const used = bytes - doneBytes;
    // A byte counts twice: for the queue, and against what is spare.
    const room = Math.min((spareBytes + yielding - used) / 2, freeBytes + yielding);
    return { name, used, limit: used + Math.max(0, Math.floor(room)) };
  });
}

const OF_STATE = { limit: 'maxStateBytes' };
const mib = (bytes: number): string => `${(bytes / MIB).toFixed(1)} MiB`;

/** The error for a job of this many bytes. It names the limit that binds, and what fills it. */
export function queueFull(queues: Queues, name: string, bytes: number): RejectedCall {
  const { call } = queues;
  const { waiting = 0, dead = 0, bytes: own = 0 } = queues.get(name) ?? {};
  const full = `queue ${name} is full`;
  if (!queues.has('jobRetention')) {
    const why = `the memory for jobs is used up, with ${waiting} waiting and ${dead} dead here`;
    const remedy = 'Run more workers, discard jobs, or give the nodes more memory';
    return rejected('state-full', `${full}: ${why}. ${remedy}`);
  }
  const more = 'give the nodes more memory (maxStateBytes)';
  if (!call.fits(bytes)) {
    const why = 'the whole state has used up its memory, and jobs stop growing before keys do';
    const remedy = `Delete keys or jobs, or ${more}`;
    return rejected('state-full', `${full}: ${why}. ${remedy}`, OF_STATE);
  }
  const others = Math.max(0, queues.heapBytes() - own);
  const held = `its ${waiting} waiting jobs and ${dead} dead letters take ${mib(own)}`;
  const share = `A queue may take half of what the others (${mib(others)}) leave`;
  const ownRemedy =
    dead > waiting ? 'Discard dead letters, set `keep.dead`' : 'Run more workers, discard jobs';
  const remedy = others > 2 * own ? 'Empty the other queues (see `holdfast jobs`)' : ownRemedy;
  const isOwn = call.limit === 'maxMachineBytes';
  const raise = isOwn ? `raise the limit ${call.limit}` : more;
  const text = `${full}: ${held}. ${share} of ${mib(call.maxBytes)}. ${remedy}, or ${raise}`;
  return rejected('state-full', text, isOwn ? limitFields(call.limit, call.maxBytes) : OF_STATE);
}
