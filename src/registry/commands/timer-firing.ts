/**
 * Fires timers and schedules. From level 4 on none is lost: its command is applied, or the timer is
 * postponed, or it becomes a dead letter.
 */
import { backoffMs, byteStringToUtf8, supports } from '../../base/index.ts';
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import type { Caller } from '../machine-caller.ts';
import { NO_SESSION, type ByteString } from '../schema/basics.ts';
import { suffixAfterName, datedTimerKey, isDatedTimer, nameIn } from '../schema/reserved-keys.ts';
import { decodeTimer, encodeTimer, MISSED_MS, type TimerRecord } from '../schema/timer-record.ts';
import type { RegistryError, RegistryResult } from '../schema/types.ts';
import type { RegistryState } from '../state.ts';
import type { KeyEntry } from '../store/key-version.ts';
import { DeadLetters } from './dead-letters.ts';
import { bytesOfRecord } from './machine-growth.ts';
import { callMachine } from './machines.ts';

/**
 * The retry delay of a postponed timer: one second, or 5 ms per timer of its machine if that is
 * longer. This caps a machine at 200 attempts a second. Each attempt makes two revisions, so more
 * would push other writes out of history. A lock rarely blocks many timers, so after a `locked`
 * error the delay starts at one second and doubles up to the delay above.
 */
const RETRY = { firstMs: 1000, perTimerMs: 5 };
/** The error codes whose cause can disappear without a change to the machine's code. */
const TEMPORARY: ReadonlySet<RegistryError['code']> = new Set([
  'state-full',
  'overloaded',
  'locked',
]);

/** A timer that is due. */
interface DueTimer extends TimerRecord {
  readonly machine: ByteString;
  readonly id: ByteString;
}

/** Removes a due timer, or advances a schedule, and applies its command. */
export function fireTimer(state: RegistryState, entry: KeyEntry): void {
  const { store } = state;
  const timer = readTimer(state, entry);
  const { machine, header, body } = timer;
  const timerBytes = header.rule === undefined ? bytesOfRecord(entry.key, body.length) : 0;
  if (header.rule === undefined) store.remove(entry, 'expired', '');
  else if (!advanceSchedule(state, timer)) return;
  const context = { ...leaderContext(state), timerBytes, timer: callerOf(timer) };
  const result = callMachine(context, { type: 'machine', machine, needs: 1, body });
  state.commit();
  if (result.type !== 'error') return header.rule && noteRun(state, timer);
  if (!supports(state.level, 'deadLetters'))
    state.machines.observer?.timerLost(machine, result.message);
  else keepFailed(state, timer, result);
}

function leaderContext(state: RegistryState): ExecutionContext {
  return { state, session: NO_SESSION, node: '', index: state.store.index };
}

export function readTimer(state: RegistryState, { key, latest }: KeyEntry): DueTimer {
  const ref = { machine: nameIn(key), id: suffixAfterName(key) };
  if (isDatedTimer(key)) return { ...ref, ...decodeTimer(latest.value) };
  const due = state.leaderClock - (state.store.time - latest.expiresAt!);
  // Copied, because the machine may keep the bytes and the store reuses their memory.
  return { ...ref, header: { due }, body: new Uint8Array(latest.value) };
}

function callerOf({ id, header: { schedule, due = 0 } }: DueTimer): Caller {
  if (schedule === undefined) return { type: 'timer', id, due };
  return { type: 'schedule', name: byteStringToUtf8(schedule), due };
}

/**
 * Clears a due schedule's date, so that the leader computes its next run. This happens before the
 * run, whose command may replace or cancel the schedule. Returns whether the run should execute.
 */
function advanceSchedule(state: RegistryState, timer: DueTimer): boolean {
  const { attempts, due, error: _error, ...header } = timer.header;
  const { missed, overlap } = header.rule!;
  const overlaps = overlap && header.lastRun && effectsOf(state, timer, ...header.lastRun) > 0;
  if (overlaps && overlap === 'wait') {
    putDated(state, timer, state.leaderClock + RETRY.firstMs);
    state.commit();
    return false;
  }
  const after = missed === 'all' ? (due ?? state.date) : state.date;
  putDated(state, { ...timer, header: { ...header, after } }, undefined);
  state.commit();
  if (due === undefined || overlaps) return false;
  return missed !== 'skip' || attempts !== undefined || state.date - due <= MISSED_MS;
}

function effectsOf(state: RegistryState, timer: DueTimer, due: number, known: number): number {
  const run = callerOf({ ...timer, header: { ...timer.header, due } });
  return state.machines.known.get(timer.machine)?.effectsOf?.(run, known) ?? 0;
}

/** Remembers a run's effects for `overlap`. Its command may have replaced or ended the schedule. */
function noteRun(state: RegistryState, run: DueTimer): void {
  const entry = state.store.find(datedTimerKey(run.machine, run.id));
  const timer = entry?.live && readTimer(state, entry);
  if (timer?.header.rule?.overlap === undefined) return;
  const lastRun = [run.header.due!, effectsOf(state, run, run.header.due!, 0)] as const;
  putDated(state, { ...timer, header: { ...timer.header, lastRun } }, undefined);
  state.commit();
}

/** Only logged, and never stored. */
const NO_SPACE =
  'there is no space for a dead letter (the record of a failed timer): delete old ones with ' +
  '`holdfast machine discard`, or raise maxMachineTimers or the memory limit';

function keepFailed(state: RegistryState, timer: DueTimer, { code, message }: RegistryError): void {
  const { store, machines } = state;
  const { machine, header } = timer;
  const attempts = (header.attempts ?? 0) + 1;
  if (TEMPORARY.has(code) || !addDeadLetter(state, runOf(timer, attempts), message)) {
    const maxMs = Math.max(RETRY.firstMs, RETRY.perTimerMs * store.timers.of(machine));
    const pauseMs =
      code === 'locked' ? backoffMs({ firstMs: RETRY.firstMs, maxMs }, attempts - 1) : maxMs;
    // Only the error code is stored, because a full state has no memory for messages.
    const postponed = { ...timer, header: { ...header, attempts, error: code } };
    putDated(state, postponed, state.leaderClock + pauseMs);
    const why = TEMPORARY.has(code) ? message : `${message}; ${NO_SPACE}`;
    machines.observer?.timerPostponed(machine, why);
  }
  state.commit();
}

/**
 * Returns the failed run as it is stored in a dead letter. A schedule's run gets its own id, since
 * the schedule continues.
 */
function runOf(timer: DueTimer, attempts: number): DueTimer {
  const { rule, after: _after, ...header } = timer.header;
  const id = rule === undefined ? timer.id : `${header.due}${timer.id}`;
  return { ...timer, id, header: { ...header, attempts } };
}

/**
 * Stores a timer as a dead letter. Returns false if the machine has too many, or the state is full.
 */
function addDeadLetter(state: RegistryState, timer: DueTimer, error: ByteString): boolean {
  const { machine, id, header, body } = timer;
  const letters = new DeadLetters(leaderContext(state));
  const isAdded = letters.add(machine, id, { header: { ...header, error }, body });
  if (!isAdded || letters.addedBytes > state.budget.freeBytes()) return false;
  letters.keep();
  return true;
}

export function putDated(
  { store }: RegistryState,
  timer: DueTimer,
  expiresAt: number | undefined,
): void {
  const key = datedTimerKey(timer.machine, timer.id);
  const stored = store.values.store(encodeTimer(timer));
  store.put({ key, stored, session: NO_SESSION, expiresAt, node: '' });
}

/**
 * Stores the next runs of schedules as the leader computed them, so its time zone data apply to all
 * replicas. A rule without a next run becomes a dead letter, and the rule before it continues.
 */
export function planSchedules(
  { state }: ExecutionContext,
  { plans }: CommandOf<'planSchedules'>,
): RegistryResult {
  const { store } = state;
  for (const { key, revision, due, error } of plans) {
    const entry = store.unplanned.has(key) ? store.find(key) : undefined;
    // The schedule may have been replaced since the leader read it.
    if (entry?.live?.modRevision !== revision) continue;
    const timer = readTimer(state, entry);
    const { previous, ...header } = timer.header;
    if (error === '') putDated(state, { ...timer, header: { ...header, due } }, due);
    else if (previous !== undefined) {
      if (!addDeadLetter(state, timer, error))
        state.machines.observer?.timerLost(timer.machine, error);
      putDated(state, { ...timer, header: { ...header, ...previous } }, undefined);
    } else if (addDeadLetter(state, timer, error)) store.remove(entry, 'request', '');
    // No space for a dead letter: retry later. Without `due` in its header, the schedule does not
    // run at that time, and is only planned again.
    else putDated(state, timer, state.leaderClock + MISSED_MS);
  }
  return { type: 'done', revision: state.commit() };
}
