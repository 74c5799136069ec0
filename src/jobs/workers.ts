/** Declares and removes workers, and settles the runs of those that are lost. */
import type { VoterView } from '../registry/index.ts';
import { fields, list, malformed, policyOf, rejected, text, whole, type Fields } from './input.ts';
import { lossOf, settleLostRun } from './losses.ts';
import { giveBack } from './outcomes.ts';
import type { Queues } from './queues.ts';
import { reconcile } from './schedules.ts';
import { idOf, jobsIn, Lane, type Job, type Worker } from './state.ts';
import { clearSuspicion, suspect } from './suspicion.ts';
import { beginTrial } from './trials.ts';

/** The heap that a worker's declaration of one queue may take. */
const DECLARATION_BYTES = 4_096;
/** The failed attempts that count as a possible cause if their voter goes missing. */
const FAILURES = { count: 10, withinMs: 30_000 };

/** Returns the worker of the command's session, which its first command introduces. */
export function workerOf({ state, call }: Queues, identity: unknown): Worker {
  const known = state.workers.get(call.session);
  if (known !== undefined) return known;
  const ttlMs = call.ttlOf(call.session);
  if (ttlMs === undefined) throw malformed('session');
  const { label, node, since } = fields(identity);
  const worker = {
    label: text(label, 'label'),
    node: text(node, 'node'),
    since: whole(since, 'since', 0, call.session),
    ttlMs,
    queues: [],
  };
  state.workers.set(call.session, worker);
  return worker;
}

/** Changes nothing if it throws. */
export function declare(queues: Queues, name: string, given: unknown): void {
  const { state, call } = queues;
  const policy = policyOf(given);
  const isDeclared = state.policies.has([name, call.session]);
  if (isDeclared && !queues.has('jobHandles')) return;
  // A queue with a backlog always takes workers, since only they free its memory.
  if (!state.queues.has(name) && !call.fits(DECLARATION_BYTES)) {
    throw rejected('state-full', `queue ${name}: the nodes are short of memory for the state`);
  }
  queues.open(name);
  const worker = state.workers.get(call.session)!;
  if (!isDeclared) state.workers.set(call.session, { ...worker, queues: [...worker.queues, name] });
  state.policies.set([name, call.session], policy);
  reconcile(queues, name);
}

/** Removes the declaration of one queue. */
export function undeclare(queues: Queues, name: string): void {
  const { state, call } = queues;
  const { session } = call;
  if (!state.policies.delete([name, session])) return;
  for (const job of Array.from(jobsIn(state, name, Lane.running, session))) giveBack(queues, job);
  const worker = state.workers.get(session)!;
  state.workers.set(session, { ...worker, queues: worker.queues.filter((one) => one !== name) });
  withdraw(queues, name, session, true);
  queues.closeIfUnused(name);
}

function withdraw(queues: Queues, name: string, session: number, isCleanStop: boolean): void {
  queues.markIdle(name, session, false);
  reconcile(queues, name, isCleanStop);
  queues.wake(name);
}

/** The worker claims no more jobs, and its rules no longer apply. */
export function leave(queues: Queues, session: number, isCleanStop: boolean): void {
  const worker = queues.state.workers.get(session)!;
  if (worker.isLeaving) return;
  queues.state.workers.set(session, { ...worker, isLeaving: true });
  for (const name of worker.queues) withdraw(queues, name, session, isCleanStop);
}

/** The leader's command: records the missing voters, and removes the workers of ended sessions. */
export function sweep(queues: Queues, { missing, needed }: Fields): void {
  if (!queues.call.isTrusted) throw rejected('denied', 'only the leader may sweep jobs');
  noteVoters(queues, { missing: voterIds(missing), needed: voterIds(needed) });
  for (const [session, worker] of Array.from(queues.state.workers)) {
    if (queues.call.ttlOf(session) === undefined) remove(queues, session, worker);
  }
}

function voterIds(value: unknown): string[] {
  return list(value, 'voters').map((id) => text(id, 'voter'));
}

/** Such a job may still end the process, as by a promise that rejects later. */
export function noteFailure({ state, date }: Queues, session: number, job: Job): void {
  const worker = state.workers.get(session)!;
  const failures = [...(worker.failures ?? []), [idOf(job), date] as const];
  state.workers.set(session, { ...worker, failures: failures.slice(-FAILURES.count) });
}

function noteVoters(queues: Queues, voters: VoterView): void {
  const { state } = queues;
  const [before, { missing, needed }] = [state.voters, voters];
  if (JSON.stringify(before) === JSON.stringify(voters)) return;
  state.voters = voters;
  for (const [session, worker] of state.workers) {
    const isGone = missing.includes(worker.node) && !before.missing.includes(worker.node);
    if (!isGone) continue;
    const blame = queues.has('isolatedRepeats') ? postpone : suspect;
    blame(queues, session, recentFailures(queues, worker));
  }
  // In a cluster of one or two every voter is needed, so it only has to be as large as before.
  const isAsBefore = needed.length >= before.needed.length + before.missing.length;
  const isRestored = missing.length === 0 && (needed.length === 0 || isAsBefore);
  for (const [name] of Array.from(state.queues)) {
    if (isRestored) clearSuspicion(queues, name);
    if (before.needed.length > 0) queues.wake(name);
  }
}

function recentFailures({ date }: Queues, { failures = [], isLeaving }: Worker): string[] {
  // A process that has announced its stop was not ended by an earlier failure.
  const recent = isLeaving ? [] : failures.filter(([, at]) => date - at <= FAILURES.withinMs);
  return recent.map(([id]) => id);
}

/** Their retries would come sooner than the voter can restart, and may end the next one. */
function postpone(queues: Queues, session: number, ids: readonly string[]): void {
  const { state, date } = queues;
  beginTrial(queues, session);
  for (const id of ids) {
    const job = state.jobs.get(id);
    if (job === undefined || job.lane > Lane.waiting) continue;
    const { lostDelayMs = 0 } = state.policies.get([job.queue, session]) ?? {};
    queues.enqueue(job, Math.max(job.due, date + lostDelayMs));
  }
}

function remove(queues: Queues, session: number, worker: Worker): void {
  const { state } = queues;
  const loss = lossOf(queues, session);
  leave(queues, session, false);
  for (const name of worker.queues) {
    for (const job of Array.from(jobsIn(state, name, Lane.running, session))) {
      settleLostRun(queues, job, loss);
      // Its slot of `limit` is free.
      queues.wake(name);
    }
    state.policies.delete([name, session]);
    queues.closeIfUnused(name);
  }
  state.workers.delete(session);
}
