/** The outcome and the trace of an `invoke` that makes several calls. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { simulate } from '../../jepsen-lite/index.ts';
import type { ClusterClient, Operation } from '../../jepsen-lite/index.ts';
import { defineStateMachine, HoldfastError } from '../../src/index.ts';
import type { HoldfastClient, Registry, StateMachine } from '../../src/index.ts';

const save = mkdtempSync(join(tmpdir(), 'holdfast-inner-'));
after(() => rmSync(save, { recursive: true, force: true }));
const calm = { seeds: 1, time: '300ms', nodes: 1, clients: 1, shrink: 0, save } as const;
const faults = ['pause-holder'] as const;

const visits = defineStateMachine({
  name: 'visits',
  state: () => ({ count: 0 }),
  apply: (state) => ++state.count,
  query: (state) => state.count,
});

/** A write that the cluster rejects, since the session does not exist. */
const rejected = ({ registry }: ClusterClient): Promise<unknown> =>
  registry.put('k', 'v', { session: 999_999 });

async function idle({ pause, stopped }: Pick<ClusterClient, 'pause' | 'stopped'>): Promise<void> {
  while (!stopped()) await pause(100);
}

/** A program in JavaScript reaches these through `registry`, although its type lacks them. */
const untyped = ({ registry }: ClusterClient) =>
  registry as unknown as Pick<HoldfastClient, 'jobs' | 'machine'>;

type Steps = (client: ClusterClient) => Promise<unknown>;

/** What each `invoke` does before a rejected write, and the type that it must get. */
const CASES: Readonly<Record<string, readonly [Operation['type'], Steps]>> = {
  nothing: ['fail', async () => {}],
  reads: ['fail', ({ registry }) => Promise.all([registry.get('a'), registry.list()])],
  rejection: ['fail', (client) => rejected(client).catch(() => undefined)],
  session: ['fail', async ({ registry }) => (await registry.openSession()).close()],
  query: ['fail', ({ machine }) => machine(visits).query(undefined)],
  put: ['info', ({ registry }) => registry.put('a', '1')],
  txn: ['info', ({ registry }) => registry.txn().if().commit()],
  command: ['info', ({ machine }) => machine(visits).propose(null)],
  holder: ['info', (client) => client.registry.withLock('job', () => rejected(client))],
  unlock: ['info', async ({ registry }) => (await registry.acquire('door')).unlock()],
  jobReads: [
    'fail',
    (client) => {
      const { jobs } = untyped(client);
      const mail = jobs.queue('mail');
      return Promise.all([jobs.list(), jobs.queues(), jobs.schedules(), mail.get('a'), mail.op(1)]);
    },
  ],
  job: ['info', (client) => untyped(client).jobs.queue('mail').add(1)],
  discard: ['info', (client) => untyped(client).jobs.discard('mail:1')],
  work: ['info', async (client) => untyped(client).jobs.queue('idle').work(String)],
  cron: ['info', async (client) => untyped(client).jobs.cron('yearly', '0 0 1 1 *', String)],
  ownCommand: ['info', (client) => untyped(client).machine(visits).propose(null)],
};

test('[KIT-61] an invoke fails only if none of its calls had an effect', async () => {
  const types: Record<string, string> = {};
  const { summary } = await simulate({
    ...calm,
    faults,
    machines: { visits },
    workload: idle,
    async finish(client) {
      const { invoke, registry } = client;
      // The invokes overlap, so each call must be assigned to its own.
      const all = Object.entries(CASES).map(([f, [, steps]]) =>
        invoke(f, {}, () => steps(client).then(() => rejected(client))),
      );
      await Promise.all(all);
      const map = await registry.map<number>('sizes');
      await invoke('handle', {}, () => map.put('s', 1).then(() => rejected(client)));
      const invalid = (): Promise<unknown> => registry.get('');
      await invoke('pending', {}, () => Promise.all([registry.put('b', '1'), invalid()]));
    },
    check(history) {
      for (const { f, type } of history) types[f] = type;
      return 'show the trace';
    },
  });
  assert.match(summary, /violation of check: show the trace/);
  const expected = Object.entries(CASES).map(([f, [type]]) => [f, type]);
  assert.deepEqual(types, { ...Object.fromEntries(expected), handle: 'info', pending: 'info' });
  assert.match(summary, /put by process .*\n {18}put a: ok\n {18}put k: session-expired\n/);
  assert.match(summary, /\n {18}withLock job: token \d+, then session-expired\n {18}put k: /);
  assert.match(summary, /\n {18}acquire door: token \d+\n {18}unlock door: ok\n/);
  assert.match(summary, /\n {18}propose visits: ok\n {18}put k: /);
  assert.match(summary, /\n {18}add mail: ok\n {18}put k: /);
});

class Echo implements StateMachine {
  apply(command: Uint8Array): Uint8Array {
    return command;
  }
  query(): Uint8Array {
    throw new HoldfastError('invalid-argument', 'no queries');
  }
  async *snapshot(): AsyncIterable<Uint8Array> {
    yield Uint8Array.of(0);
  }
  async restore(): Promise<void> {
    // There is no state.
  }
}

test("[KIT-61] that holds for the commands of a user's own state machine", async () => {
  const bytes = Uint8Array.of(1);
  let types: readonly string[] = [];
  const { summary } = await simulate({
    ...calm,
    stateMachine: () => new Echo(),
    workload: idle,
    async finish({ invoke, propose, query }) {
      await invoke('one', {}, () => propose(bytes));
      await invoke('read', {}, () => query(bytes));
      await invoke('both', {}, () => propose(bytes).then(() => query(bytes)));
    },
    check(history) {
      types = history.map(({ type }) => type);
      return 'show the trace';
    },
  });
  assert.match(summary, /violation of check: show the trace/);
  assert.deepEqual(types, ['ok', 'fail', 'info']);
  assert.match(summary, /both by process .*\n {18}propose: ok\n {18}query: invalid-argument\n/);
  assert.match(summary, /one by process .*: ok\)\n +[\d.]+ ms /);
});

async function countRun(registry: Registry, onPut: () => void): Promise<number> {
  const session = await registry.openSession();
  try {
    const lock = await registry.lock('runs', { session, wait: '5s' });
    const count = Number((await registry.get('runs'))?.text() ?? 0) + 1;
    await registry.put('runs', String(count), { session, ttl: '1h' });
    onPut();
    await registry.persist('runs', { session });
    await lock.unlock();
    return count;
  } finally {
    await session.close();
  }
}

test('[KIT-61] a correct holder that loses its session after a put is not accused', async () => {
  let puts = 0;
  let successes = 0;
  const { passed, summary } = await simulate({
    ...calm,
    faults,
    time: '3s',
    nodes: 3,
    clients: 3,
    async workload({ registry, invoke, pause, stopped }) {
      const run = (): Promise<number> => countRun(registry, () => puts++);
      while (!stopped()) {
        const count = await invoke('run', {}, run, (output) => ({ output }));
        if (count !== undefined) successes++;
        await pause(100);
      }
    },
    check(history) {
      const calls = history.filter(({ type }) => type !== 'fail');
      const count = Math.max(0, ...calls.map(({ output }) => Number(output)));
      return count > calls.length ? `${count} after ${calls.length} calls` : undefined;
    },
  });
  assert.ok(passed, summary);
  assert.ok(puts > successes, 'a call fails after its put');
});
