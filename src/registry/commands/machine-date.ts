/**
 * Resets the date that hosted state machines see. That date never decreases on its own, so it stays
 * in the future after a leader's clock has been far ahead.
 */
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { datedTimerKey } from '../schema/reserved-keys.ts';
import { registryError } from '../limit-checks.ts';
import type { RegistryState } from '../state.ts';
import { after, ITEMS_PER_STEP, type Progress, type Steps } from '../steps.ts';
import type { KeyEntry } from '../store/key-version.ts';
import { liveWithPrefix } from './live-keys.ts';
import { putDated, readTimer } from './timer-firing.ts';

/**
 * The largest difference between the leader's and the operator's clock at which a reset is allowed.
 */
const TOLERANCE_MS = 60_000;

/**
 * Sets the machines' date back to the leader's clock, if the operator's clock agrees with it.
 * Without that check, a leader whose clock is far behind would make schedules repeat all their runs
 * since that date.
 */
export function resetMachineDate(
  { state }: ExecutionContext,
  { clientDate }: CommandOf<'resetMachineDate'>,
): Progress {
  const aheadMs = state.leaderClock - clientDate;
  if (Math.abs(aheadMs) > TOLERANCE_MS) {
    const by = `${Math.round(Math.abs(aheadMs) / 1000)} s ${aheadMs > 0 ? 'ahead of' : 'behind'}`;
    const rule = `they have to agree within ${TOLERANCE_MS / 1000} s. Correct the clocks first`;
    return registryError('invalid-argument', `the leader's clock is ${by} this client's: ${rule}`);
  }
  state.machines.lastDate = Math.min(state.machines.lastDate, state.leaderClock);
  return after(resetTimers(state), () => ({ type: 'done', revision: state.commit() }));
}

function* resetTimers(state: RegistryState): Steps<void> {
  for (const machine of Array.from(state.machines.inForce.versions.keys()).toSorted()) {
    const entries = yield* liveWithPrefix(state.store, datedTimerKey(machine, ''));
    for (const [i, entry] of entries.entries()) {
      resetTimer(state, entry);
      if (i % ITEMS_PER_STEP === ITEMS_PER_STEP - 1) state.commit();
      yield;
    }
  }
}

/**
 * Reschedules a timer that was planned or postponed while the clock was ahead. A timer that still
 * waits for the date that its machine set is left unchanged.
 */
function resetTimer(state: RegistryState, entry: KeyEntry): void {
  const now = state.leaderClock;
  const timer = readTimer(state, entry);
  const { attempts, due, error: _error, ...header } = timer.header;
  const { rule, after: plannedAfter = now } = header;
  const isPostponedEarly = attempts !== undefined && due !== undefined && due > now;
  const { expiresAt = now } = entry.latest;
  if (rule !== undefined && (plannedAfter > now || isPostponedEarly)) {
    const unplanned = { ...header, after: Math.min(plannedAfter, now) };
    putDated(state, { ...timer, header: unplanned }, undefined);
  } else if (expiresAt > now && expiresAt !== due) {
    putDated(state, timer, now + 1);
  }
}
