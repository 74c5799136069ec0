/**
 * The rules of schedules. Workers compute their dates and ask at each of them, so a schedule that
 * no process declares is dormant, and `missed` applies when one returns.
 */
import { MISSED_MS, type DateRequest } from '../registry/index.ts';
import type { Queues } from './queues.ts';
import { declarers, firstIn, idOf, Lane, type Schedule } from './state.ts';
import { hurry } from './turns.ts';

/** No date fires while a schedule has this many waiting runs. */
const MAX_WAITING = 100;

/** Gives a schedule the rule of the newest worker of its queue. */
export function reconcile(queues: Queues, name: string, isCleanStop = false): void {
  const { schedules } = queues.state;
  const all = declarers(queues.state, name);
  const newest = all.toSorted(([a], [b]) => b.since - a.since)[0]?.[1];
  const before = schedules.get(name);
  if (newest === undefined) {
    if (before !== undefined && isCleanStop) schedules.set(name, { ...before, isRetired: true });
  } else if (newest.rule === undefined) schedules.delete(name);
  else if (JSON.stringify(before?.rule) === JSON.stringify(newest.rule)) {
    if (before!.isRetired === true) schedules.set(name, { ...before!, isRetired: undefined });
  } else if (newest.rule.missed === 'once' && nextDate(queues, name) <= queues.date) {
    // This date stands for all that pass until a worker asks. The newest may be dead, too.
    schedules.set(name, { ...before!, rule: newest.rule, isRetired: undefined });
    queues.wake(name);
  } else {
    // A date of the old rule that has passed is not lost by the change.
    fire(queues, name);
    const kept = { skipped: 0, ...schedules.get(name), isRetired: undefined };
    schedules.set(name, { ...kept, rule: newest.rule, ...unplanned(queues, queues.date) });
    queues.wake(name);
  }
}

function unplanned(queues: Queues, after: number): Pick<Schedule, 'serial' | 'after' | 'next'> {
  return { serial: queues.nextNumber(), after, next: undefined };
}

/** Stores the next date, unless the schedule has changed since the worker was asked for it. */
export function plan(queues: Queues, name: string, serial: number, next: number): void {
  const schedule = queues.state.schedules.get(name);
  if (schedule?.serial !== serial || schedule.next !== undefined || next <= schedule.after) return;
  queues.state.schedules.set(name, { ...schedule, next });
}

/** Adds the run of a date that is due, or skips it. */
export function fire(queues: Queues, name: string): void {
  const { state, date } = queues;
  const schedule = state.schedules.get(name);
  if (schedule === undefined) return;
  // An operator has reset the cluster's date, which was ahead.
  if (schedule.after > date) state.schedules.set(name, { ...schedule, ...unplanned(queues, date) });
  const due = nextDate(queues, name);
  if (due > date) return;
  const { missed, overlap } = schedule.rule;
  if (overlap !== 'allow') hurry(queues, firstIn(state, name, Lane.lost));
  const isMissed = missed === 'skip' && date - due > MISSED_MS;
  const isAdded = !isMissed && addRun(queues, name, due, due).added;
  state.schedules.set(name, {
    ...schedule,
    ...unplanned(queues, missed === 'all' ? due : date - (isMissed ? MISSED_MS : 0)),
    last: due,
    unmetSince: schedule.unmetSince ?? due,
    skipped: schedule.skipped + (isAdded ? 0 : 1),
  });
}

/** When `fire` will do something; Infinity if that needs a plan, or a claim, first. */
export function nextDate(queues: Queues, name: string): number {
  const next = queues.state.schedules.get(name)?.next;
  return next === undefined || queues.get(name)!.waiting >= MAX_WAITING ? Infinity : next;
}

export function dateRequest({ state }: Queues, name: string): DateRequest | undefined {
  const schedule = state.schedules.get(name);
  if (schedule === undefined || schedule.next !== undefined) {
    const job = state.ruleKeys.size === 0 ? undefined : firstIn(state, name, Lane.unplanned);
    return job && { ...job.rule!, missed: 'once', serial: job.number, after: job.due };
  }
  const { cron, timeZone, missed } = schedule.rule;
  return { cron, timeZone, missed, serial: schedule.serial, after: schedule.after };
}

/** Adds a run, unless an unfinished one takes its place. Returns the id of either. */
export function addRun(
  queues: Queues,
  queue: string,
  number: number,
  due: number,
): { id: string; added: boolean } {
  const { state } = queues;
  const id = idOf({ queue, number });
  if (state.jobs.has(id)) return { id, added: false };
  const { rule, isSuspect } = state.schedules.get(queue)!;
  if (rule.overlap === 'skip' || queues.get(queue)!.waiting >= MAX_WAITING) {
    const lanes = [Lane.waiting, Lane.lost, Lane.running];
    const earlier = lanes.map((lane) => firstIn(state, queue, lane)).find(Boolean);
    if (earlier !== undefined) {
      queues.bringForward(earlier);
      return { id: idOf(earlier), added: false };
    }
  }
  queues.insert({ queue, number, due, isScheduled: true, isSuspect }, '');
  return { id, added: true };
}
