/** Timers of state machines on nodes that come and go. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, defineStateMachine, FileLogStore, Holdfast, StateMap } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';

interface Alarm {
  readonly dueAt: number;
  /** When it rang, in cluster time. */
  readonly rang: readonly number[];
}

/** Records when each alarm should ring, and when it does. */
const alarms = defineStateMachine({
  name: 'alarms',
  state: () => ({ all: new StateMap<string, Alarm>() }),
  apply(
    { all },
    command: { readonly set: string; readonly ms: number } | { readonly ring: string },
    { time, after },
  ) {
    if ('ring' in command) {
      const alarm = all.get(command.ring)!;
      all.set(command.ring, { ...alarm, rang: [...alarm.rang, time] });
      return;
    }
    all.set(command.set, { dueAt: time + command.ms, rang: [] });
    after(command.ms, { ring: command.set });
  },
  query: ({ all }) => [...all.values()],
});
const machines = { alarms };

function checkOnce(all: readonly Alarm[]): void {
  for (const { dueAt, rang } of all) {
    assert.equal(rang.length, 1);
    assert.ok(rang[0]! >= dueAt, `it rang ${dueAt - rang[0]!} ms early`);
  }
}

test('[SM-93] timers fire once and never early while leaders change', async () => {
  await using cluster = await startCluster(() => ({ machines }));
  await using client = await connect({ endpoints: cluster.endpoints });
  const calls = client.machine(alarms);
  for (let i = 0; i < 60; i++) {
    await calls.propose({ set: `${i}`, ms: 1 + ((i * 37) % 400) });
    if (i % 20 === 19) await (await cluster.leader()).transfer();
  }
  await until('all to ring', async () =>
    (await calls.query()).every(({ rang }) => rang.length > 0),
  );
  checkOnce(await calls.query());
});

test('[SM-93] a timer outlives a restart of all nodes', async () => {
  const path = await mkdtemp(join(tmpdir(), 'holdfast-timers-'));
  try {
    const [listen = ''] = await freeAddresses(1);
    const start = () => {
      const store = new FileLogStore({ path: join(path, 'a') });
      return Holdfast.start({ id: 'a', listen, settings: SETTINGS, machines, store });
    };
    {
      await using node = await start();
      const calls = node.machine(alarms);
      await calls.propose({ set: 'early', ms: 1 });
      await until('the first', async () => (await calls.query())[0]!.rang.length > 0);
      await calls.propose({ set: 'late', ms: 300 });
    }
    await using node = await start();
    const calls = node.machine(alarms);
    assert.equal((await calls.query()).length, 2);
    await until('the second', async () => (await calls.query())[1]!.rang.length > 0);
    checkOnce(await calls.query());
  } finally {
    await rm(path, { recursive: true });
  }
});
