/** The deadlines of a stop, and the order of its steps. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { planAfter, stopPlan, workerLimitMs, abortedEffectsMs } from '../../src/base/index.ts';
import type { StopPlan, StopSettings } from '../../src/base/index.ts';
import type { ClientJobs } from '../../src/client/jobs/jobs.ts';
import { workSettings } from '../../src/client/jobs/options.ts';
import { NodeStop } from '../../src/embed/node-stop.ts';
import { resolveDiscovery } from '../../src/embed/setup/discovery.ts';
import { resolveShutdown } from '../../src/embed/shutdown/options.ts';
import { defaultSettings } from '../../src/node/index.ts';

const defaults = resolveDiscovery({ discover: 'dns:a:1' }, undefined);
const { stopTimeoutMs } = defaultSettings;
const REPLICA = { handOverMs: defaults.handOverMs, stopTimeoutMs };
const FIXED = { handOverMs: undefined, stopTimeoutMs };
const SIGNAL = { serviceDrainMs: resolveShutdown(true)!.drainTimeoutMs };
const JOBS = {
  jobsDrainMs: workSettings({ name: 'q', schema: undefined, handler() {} }, {}).drainMs,
};

const exit = (settings: StopSettings) => stopPlan({ ...SIGNAL, ...settings }).exitMs / 1000;
const effects = (settings: StopSettings) => stopPlan(settings).effectsMs / 1000;

test("[SHUTDOWN-9] the manual's times are those of the plan", () => {
  const instant = { ...FIXED, serviceDrainMs: 0 };
  const afterJobs = exit({ ...instant, jobsDrainMs: 0 }) - exit(instant);
  const reserve = 100 - effects({ ...FIXED, stopTimeoutMs: 100_000 });
  const closing = 100 - stopPlan({ ...FIXED, stopTimeoutMs: 100_000 }).snapshotMs / 1000;
  const sentences = {
    'reference/services.md': [
      `a replica ends within ${exit({ ...REPLICA, ...JOBS })} s.`,
      `fixed peers ends within ${exit(FIXED)} s, or ${exit({ ...FIXED, ...JOBS })} s with jobs.`,
      `for ${effects(REPLICA)} s in a replica and ${effects(FIXED)} s with fixed peers`,
    ],
    'internals/decisions/timers-and-effects.md': [
      `\`handOver\`, by default ${effects(REPLICA)} s.`,
      `\`stopTimeoutMs\` less ${reserve} s, by default ${effects(FIXED)} s.`,
      `for at least ${effects({ ...REPLICA, handOverMs: 0 })} s.`,
    ],
    'internals/decisions/shutdown.md': [
      `${afterJobs} s more than the \`drain\` of any job, plus ${exit(instant)} s for the stop.`,
      `both together all but ${closing} s`,
      `${workerLimitMs(stopPlan(FIXED), 0) / 1000} s after \`handOver\` and \`stopTimeoutMs\``,
    ],
    'reference/configuration.md': [`all but ${reserve} s of it to save its state`],
  };
  for (const [page, expected] of Object.entries(sentences)) {
    const text = readFileSync(`docs/${page}`, 'utf8');
    for (const sentence of expected) assert.ok(text.includes(sentence), `${page}: ${sentence}`);
  }
});

function* allSettings(): Generator<StopSettings> {
  const times = [0, 1, 1_999, 4_000, 10_000, 30_000, 3_600_000];
  for (const handOverMs of [undefined, ...times])
    for (const timeoutMs of times.slice(1))
      for (const jobsDrainMs of [undefined, ...times])
        for (const serviceDrainMs of times)
          yield { handOverMs, stopTimeoutMs: timeoutMs, jobsDrainMs, serviceDrainMs };
}

test('[SHUTDOWN-9] no deadline precedes that of an earlier step', () => {
  for (const settings of allSettings()) {
    const { effectsMs, handOverMs, snapshotMs, exitMs } = stopPlan(settings);
    const earlier = [effectsMs, handOverMs, settings.jobsDrainMs ?? 0, settings.serviceDrainMs!];
    assert.ok(Math.max(...earlier) <= snapshotMs && snapshotMs < exitMs, JSON.stringify(settings));
  }
});

test('[SHUTDOWN-9] slow effects leave time for the snapshot, within any stopTimeoutMs', () => {
  for (const timeoutMs of [6_000, 10_000, 30_000, 600_000]) {
    const { effectsMs, snapshotMs } = stopPlan({ ...FIXED, stopTimeoutMs: timeoutMs });
    assert.deepEqual([effectsMs, snapshotMs], [timeoutMs - 4_000, timeoutMs - 2_000]);
  }
});

test('[SHUTDOWN-31] aborted effects get only the time that later steps can spare', () => {
  const all = [FIXED, REPLICA, { ...REPLICA, handOverMs: 8_000 }, { ...REPLICA, handOverMs: 0 }];
  const times = all.map((settings) => abortedEffectsMs(stopPlan(settings), settings));
  assert.deepEqual(times, [1_500, 2_000, 0, 0]);
});

test('[SHUTDOWN-9] time and a later plan only shorten a plan', () => {
  const plan = { effectsMs: 10, handOverMs: 20, snapshotMs: 30, exitMs: 40 };
  const other = { effectsMs: 99, handOverMs: 99, snapshotMs: 5, exitMs: 99 };
  const expected = { effectsMs: 0, handOverMs: 5, snapshotMs: 5, exitMs: 25 };
  assert.deepEqual(planAfter(plan, 15, other), expected);
});

const settled = () => new Promise((resolve) => setImmediate(resolve));

/** A node with a running effect, whose steps only take notes. */
function notedNode(settings: StopSettings, hasJob = false, isDraining = false) {
  const [effect, job] = [0, 1].map(() => {
    let end!: () => void;
    return { ended: new Promise<void>((resolve) => (end = resolve)), end: () => end() };
  });
  const steps: string[] = [];
  const note = (step: string) => void (steps.includes(step) || steps.push(step));
  const abortIn = (ms: number) => note(`abort jobs in ${ms}`);
  const worker = { isRunning: hasJob, drainMs: JOBS.jobsDrainMs, abortIn };
  const jobs = { worker, stop: () => (note('drain jobs'), job!.ended) } as unknown as ClientJobs;
  const close = async () => (hasJob && (await job!.ended), note('close client'));
  const clock = { ms: 0 };
  const stopper = new NodeStop(settings, {
    now: () => clock.ms,
    program: {
      client: { jobs, close, functions: { isDraining } as never },
      effects: { stop: (ms) => (note(`effects ${ms}`), effect!.ended) },
      leaderships: { end: () => note('end leaderships') },
    },
    announceLeaving: (ms) => note(`announce ${ms}`),
    leave: async (plan: StopPlan) => note(`leave ${plan.handOverMs} ${plan.snapshotMs}`),
  });
  const endAt = async (work: typeof job, ms: number) => {
    clock.ms = ms;
    work!.end();
    await settled();
  };
  return { stopper, steps, clock, effect, job, endAt };
}

test('[SHUTDOWN-10] with fixed peers, the snapshot gets what effects have left', async () => {
  const { stopper, steps, effect, endAt } = notedNode({ ...FIXED, stopTimeoutMs: 30_000 });
  void stopper.stop();
  await settled();
  assert.deepEqual(steps, ['drain jobs', 'effects 26000']);
  await endAt(effect, 26_000);
  assert.deepEqual(steps.slice(2), ['end leaderships', 'close client', 'leave 0 2000']);
});

test('[SHUTDOWN-10] with fixed peers, effects go on until the service has drained', async () => {
  const { stopper, steps, clock, effect, endAt } = notedNode(FIXED);
  stopper.prepare(stopper.planAtSignal(10_000));
  assert.deepEqual(steps, ['drain jobs']);
  clock.ms = 9_000;
  void stopper.stop();
  await endAt(effect, 10_000);
  const rest = ['effects 6000', 'end leaderships', 'close client', 'leave 0 7000'];
  assert.deepEqual(steps.slice(1), rest);
});

test('[SHUTDOWN-10] a replica hands over after its effects, beside its jobs', async () => {
  const { stopper, steps, effect, job, endAt } = notedNode(REPLICA, true);
  void stopper.stop();
  await endAt(effect, 1_000);
  assert.deepEqual(steps, ['drain jobs', 'effects 15000', 'end leaderships', 'announce 19000']);
  await endAt(job, 16_000);
  assert.deepEqual(steps.slice(4), ['effects 0', 'close client', 'leave 4000 12000']);
});

test('[SHUTDOWN-10] the time of a stop runs from the signal, and only gets shorter', async () => {
  const { stopper, steps, clock, effect, endAt } = notedNode(REPLICA);
  stopper.prepare(stopper.planAtSignal(10_000));
  await endAt(effect, 0);
  assert.equal(steps.at(-1), 'announce 20000');
  clock.ms = 8_000;
  await stopper.stop(60_000);
  assert.equal(steps.at(-1), 'leave 12000 20000');
  await stopper.stop(0);
  assert.deepEqual(steps.slice(-3), ['abort jobs in 0', 'effects 2000', 'leave 0 8000']);
});

test('[SHUTDOWN-30] a replica hands over while its client waits for a function', async () => {
  const { stopper, steps, effect, endAt } = notedNode(REPLICA, false, true);
  stopper.prepare(stopper.planAtSignal(10_000));
  void stopper.stop();
  await endAt(effect, 1_000);
  assert.equal(steps.at(-1), 'announce 19000');
});
