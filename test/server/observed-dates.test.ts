import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  dateOf,
  decodeQueryResponse,
  encodeQuery,
  RegistryStateMachine,
  timeAt,
} from '../../src/registry/index.ts';
import { ObservedDates } from '../../src/server/lifecycle/observed-dates.ts';
import { WallClock } from '../../src/server/lifecycle/wall-clock.ts';

/** A clock whose entries are applied at dates that the test chooses. */
function clockWith(applied: readonly (readonly [time: number, date: number])[]): ObservedDates {
  let date = 0;
  const clock = new ObservedDates(() => date);
  for (const [time, at] of applied) {
    date = at;
    clock.reached(time);
  }
  return clock;
}

test('[PAST-7] dates go on over a time without a leader, when cluster time stood still', () => {
  const steps = clockWith([
    [0, 1_000_000],
    [5_000, 1_005_020],
    [10_000, 1_010_000],
    // An hour without a leader.
    [10_100, 4_610_100],
    [20_000, 4_620_000],
  ]).steps(20_000);
  const dates = [0, 5_000, 10_000, 10_050, 20_000, 30_000].map((time) => dateOf(steps, time));
  assert.deepEqual(dates, [1_000_000, 1_005_000, 1_010_000, 4_610_050, 4_620_000, 4_630_000]);
  const times = [1_005_000, 1_010_000, 2_000_000, 4_610_050, 4_630_000];
  assert.deepEqual(
    times.map((date) => timeAt(steps, date)),
    [5_000, 10_000, 10_000, 10_050, 30_000],
  );
});

test('[PAST-7] a leader that was asked for dates dates the entries of the next term right', () => {
  let date = 1_000_000;
  const clock = new ObservedDates(() => date);
  clock.reached(0);
  // The leader's clock runs on without entries. The next leader continues from the last entry.
  date += 150_000;
  assert.equal(dateOf(clock.steps(150_000), 150_000), date);
  clock.reached(100);
  assert.equal(dateOf(clock.steps(100), 100), date);
});

test('[PAST-7] entries that are replayed late get their dates from the next one', () => {
  const replayed = [
    [1_000, 9_000_000],
    [2_000, 9_000_010],
    [3_000, 9_000_020],
  ] as const;
  const late = clockWith(replayed).steps(3_000);
  assert.equal(dateOf(late, 3_000), 9_000_020);
  const corrected = clockWith([...replayed, [8_000_000, 9_000_500]]).steps(8_000_000);
  assert.equal(dateOf(corrected, 1_000), 1_001_500);
  assert.deepEqual(corrected.length, 1);
});

test('[PAST-5] the present goes on at a follower that has nothing to apply', () => {
  let date = 1_000_000;
  const registry = new RegistryStateMachine();
  const clock = new WallClock(() => date, registry);
  clock.reached(0);
  registry.datedBy(clock);
  date += 60_000;
  const query = encodeQuery({ type: 'timeline', time: undefined });
  const response = decodeQueryResponse(registry.query(query));
  assert.equal(response.type === 'timeline' && dateOf(response.clock, response.now), date);
});

test('[PAST-7] a clock that drifts for long makes few steps, all in order', () => {
  const drifting = Array.from({ length: 5_000 }, (_, i) => [i * 1_000, i * 1_010] as const);
  const steps = clockWith(drifting).steps(4_999_000);
  assert.ok(steps.length <= 64, `${steps.length} steps`);
  const last = [4_990_000, 4_999_000].map((time) => dateOf(steps, time) - time * 1.01);
  for (const difference of last) assert.ok(Math.abs(difference) <= 60, `${difference} ms off`);
  for (const [i, step] of steps.entries()) {
    if (i === 0) continue;
    assert.ok(step.until > steps[i - 1]!.until && step.origin > steps[i - 1]!.origin);
  }
});
