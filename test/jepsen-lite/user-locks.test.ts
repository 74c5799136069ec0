/** `simulate` with a user's workload that takes locks. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { simulate } from '../../jepsen-lite/index.ts';
import type { ClusterClient, Operation, RegistryTest } from '../../jepsen-lite/index.ts';
import {
  drawConfiguration,
  type RunOverrides,
} from '../../jepsen-lite/simulation/configuration.ts';
import { faultsOf } from '../../jepsen-lite/simulation/fault-plan.ts';
import { clusterWorkloadOf } from '../../jepsen-lite/user/cluster-test.ts';
import { defineStateMachine } from '../../src/index.ts';
import { Counters } from './support/counters.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const save = mkdtempSync(join(tmpdir(), 'holdfast-locks-'));
after(() => rmSync(save, { recursive: true, force: true }));
const small = { seeds: 1, time: '500ms', nodes: 1, clients: 2, shrink: 0, save } as const;
const onlyHolders = { ...small, faults: ['pause-holder'] } as const;
const own = { hasRegistry: true, hasSetup: false, trustsClocks: true };

type UnderLock = (client: ClusterClient, work: () => Promise<void>) => Promise<unknown>;

/** Clients increment a counter without a token. The work is shorter than a call to the cluster. */
function counterTest(underLock: UnderLock): RegistryTest<{ value: number; writes: number }> {
  return {
    setup: () => ({ value: 0, writes: 0 }),
    async workload(client, counter) {
      const work = async (): Promise<void> => {
        await client.pause(0.01);
        const { value } = counter;
        await client.pause(0.5);
        counter.value = value + 1;
        counter.writes += 1;
      };
      while (!client.stopped()) {
        await client.invoke('increment', {}, () => underLock(client, work));
        await client.pause(100);
      }
    },
    check: (_, { value, writes }) => (value < writes ? 'an update was lost' : undefined),
  };
}

const withLock =
  (options: object): UnderLock =>
  ({ registry }, work) =>
    registry.withLock('job', { wait: '1s', ...options }, work);

function drawn(seed: number, overrides: RunOverrides) {
  const configuration = drawConfiguration(seed, { workload: 'yours', nodes: 3, ...overrides });
  const workload = clusterWorkloadOf({ machines: {}, workload: async () => {} });
  return { ...configuration, faults: faultsOf(seed, configuration, workload) };
}
const SEEDS = Array.from({ length: 40 }, (_, i) => i + 1);

test('[KIT-650] each run has its own setup, and needs no state machine', async () => {
  const checked: string[][] = [];
  const { passed, summary, lostLocks } = await simulate({
    ...small,
    seeds: '1..2',
    faults: ['clock'],
    async setup({ registry }) {
      await registry.put('greeting', 'hello');
      return ['setup'];
    },
    async workload({ registry, invoke }, steps) {
      steps.push((await registry.get('greeting'))!.text());
      await invoke('put', {}, () => registry.put('a', 'b'));
    },
    finish: async (_, steps) => void steps.push('finish'),
    check: (_, steps) => void checked.push(steps),
  });
  assert.equal(passed, true, summary);
  const steps = ['setup', 'hello', 'hello', 'finish'];
  assert.deepEqual(checked, [steps, steps]);
  assert.equal(lostLocks, undefined);
  assert.doesNotMatch(summary, /holder/);
});

test('[KIT-650] a state machine in place of the registry has a setup, too', async () => {
  const { failure } = await simulate({
    ...small,
    stateMachine: () => new Counters(),
    setup: () => 'from the setup',
    workload: async ({ note }) => note('ran', {}),
    check: (_, text) => text,
  });
  assert.equal(failure?.violation.message, 'from the setup');
});

test('[KIT-650] an error of setup or finish is a violation', async () => {
  for (const step of ['setup', 'finish']) {
    const broken = { [step]: () => Promise.reject(new Error('no database')) };
    const { failure } = await simulate({ ...onlyHolders, workload: async () => {}, ...broken });
    assert.equal(failure?.violation.check, 'workload');
    assert.match(failure.violation.message, /of the workload failed: Error: no database/);
  }
});

test('[KIT-651] a pause takes as long as it says', async () => {
  const times: number[] = [];
  await simulate({
    ...onlyHolders,
    seeds: '1..3',
    clients: 1,
    async workload({ note, pause }) {
      note('before', {});
      await pause(200);
      note('after', {});
    },
    check: ([from, to]) => void times.push(Math.round((to!.call - from!.call) / 1e6)),
  });
  assert.deepEqual(times, [200, 200, 200]);
});

function worstClocks(trustsClocks: boolean): { drift: number; leaps: boolean } {
  const runs = SEEDS.map((seed) => drawn(seed, { own: { ...own, trustsClocks } }));
  const faults = runs.flatMap((run) => run.faults);
  const changed = faults.flatMap((one) => ('rate' in one ? one.rate : []));
  const rates = [...runs.flatMap(({ clockRates }) => clockRates), ...changed];
  const drift = Math.max(...rates.map((rate) => Math.abs(rate - 1)));
  return { drift, leaps: faults.some(({ type }) => type === 'clockLeap') };
}

test('[KIT-651] clocks are as good as sessions assume, unless bad ones are chosen', () => {
  const [good, bad] = [worstClocks(true), worstClocks(false)];
  assert.ok(good.drift < 1 / 64 && bad.drift > 0.4);
  assert.deepEqual([good.leaps, bad.leaps], [false, true]);
});

const WAYS: Readonly<Record<string, UnderLock>> = {
  withLock: withLock({ ttl: '1s' }),
  async lock({ registry }, work) {
    const lock = await registry.lock('job', { wait: '1s' });
    await work();
    await lock.unlock();
  },
  async campaign({ registry }, work) {
    const leadership = await registry.election('job').campaign('me', { ttl: '1s', wait: '1s' });
    // A leader holds the lock while it proclaims its value, too, which takes a round trip.
    for (let round = 0; round < 100; round++) await work();
    await leadership.resign();
  },
  async put({ registry }, work) {
    const { lock } = await registry.put('job', 'mine', { lock: true });
    await work();
    await registry.unlock('job', lock!);
  },
};

for (const [name, underLock] of Object.entries(WAYS)) {
  test(`[KIT-652] a holder by ${name} is paused in the middle of its short work`, async () => {
    const options = { ...counterTest(underLock), ...onlyHolders, seeds: '1..5' };
    const { failure, summary } = await simulate(options);
    assert.equal(failure?.violation.message, 'an update was lost', summary);
  });
}

test('[KIT-652] a pause outlasts TTL, lock delay and the time of faults, and replays', async () => {
  const options = { ...counterTest(withLock({ ttl: '3s', lockDelay: '3s' })), ...onlyHolders };
  const { failure, summary } = await simulate({ ...options, seeds: '3' });
  assert.equal(failure?.violation.message, 'an update was lost', summary);
  const [pause, ...others] = failure.record.faults;
  assert.deepEqual([pause?.fault.type, others], ['holderPause', []]);
  // The TTL counts from the last renewal, which is at most a third of it before the pause.
  const renewedMs = Math.max(failure.record.history[0]!.call / 1e6, pause!.fromMs - 1_000);
  assert.ok(pause!.toMs - renewedMs > 6_000);
  const again = await simulate({ ...options, replay: failure.path });
  assert.equal(again.failure?.record.traceHash, failure.record.traceHash);
});

test('[KIT-652] a holder goes on between the read and the write of the next one', async () => {
  const { failure, summary } = await simulate({
    ...onlyHolders,
    seeds: '1..12',
    setup: () => ({ value: 0, token: 0, writes: 0 }),
    async workload({ registry, invoke, pause, stopped }, row) {
      const fencesOnlyItsWrite = async ({ token }: { token: number }): Promise<void> => {
        await pause(5);
        const { value } = row;
        await pause(5);
        if (token < row.token) return;
        Object.assign(row, { token, value: value + 1, writes: row.writes + 1 });
      };
      const increment = () => registry.withLock('job', { ttl: '1s' }, fencesOnlyItsWrite);
      for (; !stopped(); await pause(100)) await invoke('increment', {}, increment);
    },
    check: (_, { value, writes }) => (value < writes ? 'an update was lost' : undefined),
  });
  assert.equal(failure?.violation.message, 'an update was lost', summary);
});

const idling: UnderLock = (client, work) =>
  withLock({ ttl: '1s' })(client, () => work().then(() => client.pause(200)));

test('[KIT-652] a holder that is idle nearly all the time is paused in its work', async () => {
  const options = { ...counterTest(idling), ...onlyHolders, seeds: '1..8' };
  const { failure, summary } = await simulate(options);
  assert.equal(failure?.violation.message, 'an update was lost', summary);
});

/** One long job for each client, under a lock. */
function slowJobs(job: (client: ClusterClient) => Promise<void>) {
  return simulate({
    ...onlyHolders,
    workload: (client) => client.registry.withLock('job', { ttl: '1h' }, () => job(client)),
  });
}

test('[KIT-651] holders have time to finish long jobs', async () => {
  const { failure, summary } = await slowJobs(({ pause }) => pause(40_000));
  assert.equal(failure, undefined, summary);
});

test('[KIT-651] a workload that never returns is a violation with a remedy', async () => {
  const { failure } = await slowJobs(async ({ pause }) => {
    for (;;) await pause(5);
  });
  assert.match(failure?.violation.message ?? '', /not finished: a workload must return once stop/);
});

test('[KIT-651] waiters have time to outlast a lock-delay', async () => {
  const { failure, summary } = await simulate({
    ...small,
    faults: ['clock'],
    async setup({ registry }) {
      const session = await registry.openSession({ ttl: '1s', keepAlive: false });
      await registry.lock('job', { session, lockDelay: '2m' });
    },
    workload: ({ registry }) => registry.withLock('job', {}, async () => {}),
  });
  assert.equal(failure, undefined, summary);
});

test('[KIT-651] a pause takes a duration, and rejects what is none', async () => {
  const { summary } = await simulate({
    ...small,
    faults: ['clock'],
    async workload({ note, pause }) {
      await pause('50ms' as never);
      note('went on', {});
      await pause(Number.NaN);
    },
  });
  assert.match(summary, /pause is NaN: a duration is/);
});

test('[KIT-653] a failed run counts its lost locks, and reports BigInts', async () => {
  const report = join(save, 'bigint.html');
  const { failure, lostLocks } = await simulate({
    ...small,
    faults: ['clock'],
    report,
    workload: ({ registry, note }) =>
      registry.withLock('job', {}, async () => note('step', { value: 2n ** 64n })),
    check: () => 'planted',
  });
  assert.deepEqual([failure?.violation.message, lostLocks], ['planted', 0]);
  assert.match(readFileSync(report, 'utf8'), /18446744073709551616/);
});

test('[KIT-652] a pause ends although another client renews the session', async () => {
  const { passed, lostLocks, summary } = await simulate({
    ...onlyHolders,
    setup: ({ registry }) => registry.openSession({ ttl: '1s' }),
    async workload({ client, registry, invoke, pause, stopped }, { id }) {
      if (client === 0) return;
      await invoke('lock', {}, () => registry.lock('job', { session: id }));
      while (!stopped()) await pause(100);
    },
  });
  assert.deepEqual([passed, lostLocks], [true, 0], summary);
});

test('[KIT-652] only the workloads of users have pauses of holders by default', () => {
  const pauses = (overrides: RunOverrides): number =>
    SEEDS.filter((seed) => drawn(seed, overrides).faults.some(({ type }) => type === 'holderPause'))
      .length;
  assert.deepEqual([pauses({ own }), pauses({ workload: 'lock' })], [SEEDS.length, 0]);
});

const unchecked = (ttl: string) => ({ ...counterTest(withLock({ ttl })), check: () => undefined });

test('[KIT-653] the summary says whether holders lost their locks', async () => {
  const lost = await simulate({ ...unchecked('1s'), ...onlyHolders });
  assert.equal(lost.lostLocks, 1);
  assert.match(lost.summary, /\nholders lost 1 lock, in 1 of 1 run$/);
  const kept = await simulate({ ...unchecked('1h'), ...onlyHolders });
  assert.equal(kept.lostLocks, 0);
  assert.match(kept.summary, /\nnot tested: no holder ever lost its lock\. .* 120 s at most/);
});

const sleeping: UnderLock = (client, work) =>
  withLock({ ttl: '1s' })(client, () => work().then(() => sleep(0)));

test('[KIT-653] lost locks do not count if a holder awaits a real timer', async () => {
  const options = { ...counterTest(sleeping), ...onlyHolders, check: () => undefined };
  const { lostLocks, summary } = await simulate({ ...options, time: '5s' });
  assert.equal(lostLocks, 0);
  assert.match(summary, /\nnot tested: in 1 run a holder awaited a real timer/);
});

test('[KIT-653] a call that never succeeds is named with its error', async () => {
  const { warnings } = await simulate({ ...unchecked('5 sec'), ...onlyHolders });
  assert.match(
    warnings?.join() ?? '',
    /^'increment' never succeeded, and failed \d+ times with invalid-argument: .*5 sec/,
  );
  assert.equal((await simulate({ ...unchecked('1s'), ...onlyHolders })).warnings, undefined);
});

test('[KIT-653] a lock that is held all the time does not hide another', async () => {
  const counter = unchecked('1s');
  const { summary } = await simulate({
    ...counter,
    ...onlyHolders,
    seeds: '1..6',
    clients: 3,
    async workload(client, shared) {
      if (client.client === 0) await client.registry.acquire('leader', { ttl: '1s' });
      else await counter.workload(client, shared);
    },
  });
  // No client waits for the lock `leader`, so its losses do not count.
  assert.match(
    summary,
    /\nholders lost \d locks?, .*\nnot tested: no holder ever lost 'leader'\nwarning: .*held.*$/,
  );
});

test('[KIT-650] a run that takes locks has written, whatever its calls are named', async () => {
  const { passed, summary } = await simulate({
    ...onlyHolders,
    async workload({ registry, invoke, pause, stopped }) {
      const take = () => registry.withLock('job', { ttl: '1s' }, () => pause(10));
      while (!stopped()) await invoke('getTicket', {}, take);
    },
  });
  assert.ok(passed, summary);
});

test('[KIT-654] every run has faults of the chosen groups, and no others', () => {
  for (const workload of ['yours', 'lock']) {
    const runs = SEEDS.map((seed) => drawn(seed, { workload, faults: ['kill', 'pause'] }));
    assert.ok(runs.every(({ faults, extras }) => faults.length > 0 && extras === undefined));
    const kinds = new Set(runs.flatMap(({ faults }) => faults.map(({ type }) => type)));
    assert.deepEqual([...kinds].toSorted(), ['clientPause', 'crash', 'pause', 'powerLoss']);
  }
});

test('[KIT-654] the command takes --faults, also for a built-in workload', async () => {
  const flags = '--workload lock --time 1s --nodes 1 --clients 2 --faults pause-holder';
  const { code, stdout } = await runJepsenLite(
    'replay',
    '--seed',
    '1',
    ...flags.split(' '),
    '--log',
  );
  assert.equal(code, 0, stdout);
  assert.deepEqual([...new Set(stdout.match(/(?<=FAULT \{"type":")\w+/g))], ['holderPause']);
});

test('[KIT-654] unknown faults and clocks are rejected with the known ones', async () => {
  for (const [message, wrong] of [
    [/a list with some of kill, pause, pause-holder, /, { faults: ['pause-holders'] }],
    [/faults: a list with some of /, { faults: [] }],
    [/clocks: good or bad/, { clocks: 'wild' }],
    [/setup: a function/, { setup: {} }],
  ] as const) {
    const options = { workload: async () => {}, ...wrong } as unknown as RegistryTest;
    await assert.rejects(simulate(options), { code: 'invalid-argument', message });
  }
  for (const [message, ...flags] of [
    [/--faults takes all, or some of kill,pause,pause-holder,/, '--faults', 'holder'],
    [/--clocks needs --machine/, '--clocks', 'bad'],
  ] as const) {
    const { code, stderr } = await runJepsenLite('simulate', ...flags);
    assert.equal(code, 2);
    assert.match(stderr, message);
  }
});

test('[KIT-655] a replay file of 0.4.0 keeps its faults, clocks and pace', async () => {
  const replay = readFileSync('test/jepsen-lite/support/replay-0.4.0.json', 'utf8');
  const { failure, summary } = await simulate({
    machines: { unused: defineStateMachine({ name: 'unused', state: () => ({}), apply() {} }) },
    replay,
    save,
    async workload({ registry, invoke, note, pause, stopped }) {
      while (!stopped()) {
        await invoke('hold', { key: 'job' }, async () => {
          const session = await registry.openSession({ ttl: '2s', keepAlive: false });
          const { token } = await registry.lock('job', { session, wait: '1s' });
          while (!session.signal.aborted && !stopped()) {
            note('work', { key: 'job', value: token });
            await pause(20);
          }
        });
        await pause(20);
      }
    },
    check(history: readonly Operation[]) {
      const tokens = history.filter(({ f }) => f === 'work').map(({ value }) => Number(value));
      return tokens.some((token, i) => token < tokens[i - 1]!) ? 'two holders' : undefined;
    },
  });
  assert.equal(failure?.violation.message, 'two holders', summary);
  const [saved, repeated] = [replay, failure.replay].map((text) => JSON.parse(text));
  assert.deepEqual([repeated.configuration, repeated.faults], [saved.configuration, saved.faults]);
  assert.match(summary, /\nclocks jumped in this run: sessions assume a drift /);
});
