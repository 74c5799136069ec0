/** The clock of a machine that sleeps, and alarms that ring after it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Alarms, elapsedMs, machineClock, MachineClock } from '../../src/system/index.ts';

/** The clocks of a Linux machine: its monotonic clock stands still while it sleeps. */
class Machine {
  awakeMs = 5_000;
  asleepMs = 0;
  wallStepMs = 1_700_000_000_000;
  uptimeStepMs = 0;
  uptimeReadings = 0;
  readonly clock: MachineClock = new MachineClock({
    monotonic: () => this.awakeMs,
    wall: () => Math.floor(this.awakeMs + this.asleepMs + this.wallStepMs),
    uptime: () => {
      this.uptimeReadings++;
      return Math.floor((this.awakeMs + this.asleepMs + this.uptimeStepMs) / 10) * 10;
    },
  });

  /** Processes are stopped a little before the clocks, and resume a little after them. */
  sleep(ms: number): void {
    this.awakeMs += 2;
    this.asleepMs += ms;
  }
}

test('[SESS-100] the first reading after a sleep counts all of it', () => {
  const machine = new Machine();
  const { clock } = machine;
  let expected = clock.now();
  for (const ms of [60_000, 200, 9_000]) {
    machine.sleep(ms);
    expected += ms + 2;
    assert.ok(Math.abs(clock.now() - expected) <= 10, `${clock.now()}, not ${expected}`);
    expected = clock.now();
    machine.awakeMs += 700;
    expected += 700;
    assert.equal(clock.now(), expected);
  }
  assert.equal(clock.jumpedAtMs, -Infinity);
});

test('[SESS-100] setting the wall clock moves no deadline, and is reported as a leap', () => {
  const machine = new Machine();
  const { clock } = machine;
  const before = clock.now();
  machine.awakeMs += 10;
  machine.wallStepMs += 3_600_000;
  assert.equal(clock.now(), before + 10);
  assert.equal(clock.jumpedAtMs, before + 10);
  machine.awakeMs += 10;
  machine.wallStepMs -= 7_200_000;
  assert.equal(clock.now(), before + 20);
  assert.equal(clock.jumpedAtMs, before + 10);
});

test('[SESS-102] an uptime that leaps alone is no sleep, and a sleep after it still counts', () => {
  const machine = new Machine();
  const { clock } = machine;
  const expect = (ms: number): void => {
    assert.ok(Math.abs(clock.now() - ms) <= 10, `${clock.now()}, not ${ms}`);
  };
  let expected = clock.now();
  // `/proc/uptime` shows the container's uptime, then the host's, then the container's again.
  for (const leapMs of [1_200_000, -1_200_000, 90 * 86_400_000]) {
    machine.uptimeStepMs += leapMs;
    machine.awakeMs += 150;
    expected += 150;
    expect(expected);
    assert.equal(clock.jumpedAtMs, leapMs > 0 ? expected : 5_150, 'leases are confirmed again');
    machine.sleep(30_000);
    expected += 30_002;
    expect(expected);
    expected = clock.now();
  }
});

test('[SESS-102] of a sleep in which the wall clock is set, the smaller step counts', () => {
  const machine = new Machine();
  const before = machine.clock.now();
  machine.sleep(30_000);
  machine.wallStepMs -= 20_000;
  assert.equal(machine.clock.now(), before + 10_002);
  assert.equal(machine.clock.jumpedAtMs, before + 10_002);
});

test('the clock never goes back, whatever the other clocks do', () => {
  const machine = new Machine();
  let last = machine.clock.now();
  for (let i = 0; i < 2_000; i++) {
    machine.awakeMs += (i * 7) % 13;
    if (i % 97 === 0) machine.wallStepMs += i % 2 === 0 ? -5_000 : 5_000;
    if (i % 331 === 0) machine.sleep(1_000);
    const now = machine.clock.now();
    assert.ok(now >= last);
    last = now;
  }
});

test('most readings ask only the monotonic clock', () => {
  const machine = new Machine();
  const before = machine.uptimeReadings;
  for (let i = 0; i < 10_000; i++) {
    machine.awakeMs += 0.1;
    machine.clock.now();
  }
  assert.ok(machine.uptimeReadings - before <= 12, `${machine.uptimeReadings} readings`);
});

test('[SESS-100] an alarm rings soon after a sleep that it was due in', async () => {
  let asleepMs = 0;
  const clock = {
    now: (): number => machineClock.now() + asleepMs,
    jumpedAtMs: -Infinity,
  };
  const alarms = new Alarms(clock);
  let woken = 0;
  const ignore = alarms.onWake(() => void woken++);
  const late = alarms.set(7_200_000, () => assert.fail('it was not due'));
  const rung = new Promise<void>((resolve) => alarms.set(3_600_000, resolve));
  asleepMs = 3_600_000;
  await rung;
  assert.equal(woken, 1);
  ignore();
  late();
});

test('[SESS-101] listeners learn that the machine may have stood still', async () => {
  const clock = { now: machineClock.now, jumpedAtMs: -Infinity };
  const alarms = new Alarms(clock);
  const keepAlive = setTimeout(() => undefined, 60_000);
  const woken = new Promise<void>((resolve) => {
    const ignore = alarms.onWake(() => {
      ignore();
      resolve();
    });
  });
  await new Promise((resolve) => setTimeout(resolve, 1));
  clock.jumpedAtMs = clock.now();
  await woken;
  clearTimeout(keepAlive);
});

test('[BUSY-13] two long iterations in a row make a process busy, unlike one pause', async () => {
  const clock = { nowMs: 0, now: () => clock.nowMs, jumpedAtMs: -Infinity };
  const alarms = new Alarms(clock);
  const ignore = alarms.onWake(() => undefined);
  const gaps = [100, 900, 100, 600, 700, 100];
  const seen: number[] = [];
  // Each poll reads the clock once.
  await new Promise<void>((resolve) => {
    const keepAlive = setTimeout(resolve, 60_000);
    clock.now = () => {
      seen.push(alarms.iterationMs());
      if (seen.length > gaps.length) resolve(clearTimeout(keepAlive));
      return (clock.nowMs += gaps[seen.length - 1] ?? 0);
    };
  });
  ignore();
  assert.deepEqual(seen, [0, 0, 0, 0, 0, 600, 0]);
});

test('[SESS-102] another process counts what has passed, and no leap of one clock', () => {
  const since = { monotonicMs: 5_000, wallMs: 1_700_000_000_000, uptimeMs: 90_000 };
  const after = (monotonicMs: number, wallMs: number, uptimeMs: number): number =>
    elapsedMs(since, {
      monotonicMs: since.monotonicMs + monotonicMs,
      wallMs: since.wallMs + wallMs,
      uptimeMs: since.uptimeMs + uptimeMs,
    });
  assert.equal(after(2_000, 2_000, 2_000), 2_000);
  assert.equal(after(2, 60_002, 60_000), 60_000, 'asleep');
  assert.equal(after(2_000, 2_000, 7_200_000), 2_000, 'the uptime has leapt');
  assert.equal(after(2_000, 7_200_000, 2_000), 2_000, 'the wall clock was set');
  assert.equal(after(2_000, -7_200_000, -7_200_000), 2_000);
});
