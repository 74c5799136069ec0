/** Dates of cluster times, as leaders note them in the log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { dateOf, RegistryStateMachine, timeAt } from '../../src/registry/index.ts';
import { WallClock } from '../../src/server/lifecycle/wall-clock.ts';

const NOON = 1_700_000_000_000;
const HOUR = 3_600_000;
const DAY = 24 * HOUR;

/** A replica of the registry, and the clock of its machine. */
class Replica {
  readonly registry: RegistryStateMachine = new RegistryStateMachine();
  readonly clock: WallClock;
  date = NOON;

  constructor() {
    this.clock = new WallClock(() => this.date, this.registry);
    this.registry.levelRaised(NEWEST_LEVEL, { index: 1, term: 1, time: 0 });
  }

  /** A leader whose clock shows `after` ms past noon logs that date. */
  note(time: number, after: number): void {
    const leader = new WallClock(() => NOON + after, this.registry);
    this.clock.read(leader.write(time), time);
  }

  /** In ms past noon. */
  dates(...times: number[]): number[] {
    const steps = this.clock.steps(times.at(-1)!);
    return times.map((time) => dateOf(steps, time) - NOON);
  }
}

test('[PAST-7] the log dates what was written before quiet hours and outages', () => {
  const replica = new Replica();
  replica.note(1, 0);
  replica.note(4_001, 5 * HOUR);
  replica.note(9_001, 7 * HOUR);
  const expected = [0, 3_999, 5 * HOUR, 5 * HOUR + 4_999, 7 * HOUR];
  assert.deepEqual(replica.dates(1, 4_000, 4_001, 9_000, 9_001), expected);
});

test('[PAST-7] a snapshot has the dates, and a restored replica shows the same', async () => {
  const replica = new Replica();
  replica.note(1, 0);
  replica.note(4_001, 5 * HOUR);
  const restored = new Replica();
  restored.date += 9 * HOUR;
  await restored.registry.restore(replica.registry.snapshot());
  const times = [1, 4_000, 4_001, 9_000] as const;
  assert.deepEqual(restored.dates(...times), replica.dates(...times));
  const seeded = new Replica();
  await seeded.registry.restore(await replica.registry.beginAt(100, replica.registry.snapshot()));
  assert.deepEqual(seeded.dates(...times), replica.dates(...times));
});

test('[PAST-7] dates stand still until a clock that is behind has caught up', () => {
  const replica = new Replica();
  replica.note(1, 0);
  replica.note(10_001, 4_000);
  assert.deepEqual(
    replica.dates(10_000, 10_001, 15_000, 16_000, 17_000),
    [9_999, 9_999, 9_999, 9_999, 10_999],
  );
  const steps = replica.clock.steps(20_000);
  const times = [9_998, 9_999, 10_999].map((after) => timeAt(steps, NOON + after));
  assert.deepEqual(times, [9_999, 16_000, 17_000], 'the last change of a date counts');
});

test('[PAST-7] a clock that was days ahead is corrected once another one is right', () => {
  const replica = new Replica();
  replica.note(1, 0);
  replica.note(1_001, 300 * DAY);
  assert.deepEqual(replica.dates(1_000, 1_001), [999, 300 * DAY]);
  replica.note(2_001, 2_000);
  assert.deepEqual(replica.dates(1_000, 1_001, 2_001), [999, 1_000, 2_000]);
  replica.note(3_001, -300 * DAY);
  assert.deepEqual(replica.dates(1_000, 3_001), [999, 2_999], 'one that is behind corrects none');
});

test('[PAST-7] a leader notes the date again when its clock was set, and keeps few notes', () => {
  const replica = new Replica();
  assert.equal(replica.clock.isOutdated(1), true);
  replica.note(1, 0);
  replica.date = NOON + 10_080;
  assert.equal(replica.clock.isOutdated(10_001), false);
  replica.note(10_001, 10_040);
  assert.equal(replica.registry.dates.spans.length, 1, 'the clocks of nodes differ a little');
  replica.date += 100;
  assert.equal(replica.clock.isOutdated(10_001), true);
  for (let i = 0; i < 200; i++) replica.note(20_000 + i, i * HOUR);
  assert.equal(replica.registry.dates.spans.length, 64);
});

test('[PAST-7] below the level that notes dates they are observed', () => {
  const registry = new RegistryStateMachine();
  let date = NOON;
  const clock = new WallClock(() => date, registry);
  clock.reached(4_000);
  date += HOUR;
  clock.reached(4_001);
  const steps = clock.steps(4_001);
  assert.deepEqual([dateOf(steps, 4_000), dateOf(steps, 4_001)], [NOON, NOON + HOUR]);
});
