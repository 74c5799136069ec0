import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type AppliedCommand } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';
import { failure } from './support/failure.ts';
import { startMachines, Texts } from './support/machines.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const text = (data: Uint8Array): string => Buffer.from(data).toString();

/** Rejects `no` in a batch, and aborts batches with `all`. */
class Batching extends Texts {
  readonly sizes: number[] = [];

  override apply(command: Uint8Array): Uint8Array {
    if (text(command) === 'no') throw new Error('refused');
    return super.apply(command);
  }

  applyBatch(commands: readonly AppliedCommand[]): (Uint8Array | Error)[] {
    if (commands.some(({ command }) => text(command) === 'all')) throw new Error('taken back');
    this.sizes.push(commands.length);
    return commands.map(({ command }) =>
      text(command) === 'no' ? new Error('refused') : super.apply(command),
    );
  }
}

test('[OWN-12] a machine gets several commands at once, with equal results', async () => {
  const machines: Batching[] = [];
  const settings = { snapshotEveryEntries: 30, trailingEntries: 1 };
  await using cluster = await startMachines(() => machines[machines.push(new Batching()) - 1]!, {
    settings,
  });
  const leader = await cluster.leader();
  const results: (string | undefined)[] = [];
  for (let round = 0; round < 10; round++) {
    const names = Array.from({ length: 20 }, (_, i) => ({ 7: 'no', 13: 'all' })[i] ?? `${i}`);
    const responses = names.map(async (name) => {
      if (name !== 'no') return text(await leader.propose(bytes(name)));
      assert.match((await failure(leader.propose(bytes(name)))).message, /refused/);
      return undefined;
    });
    results.push(...(await Promise.all(responses)));
  }
  const numbers = results.filter((result) => result !== undefined);
  assert.deepEqual(
    numbers,
    numbers.map((_, i) => String(i + 1)),
  );
  assert.ok(machines.every(({ sizes }) => Math.max(...sizes) > 1));
  // Snapshots that were due within a batch show the state at its end.
  const { diverged, members } = await leader.verify({ timeout: '30s' });
  assert.equal(diverged, false);
  assert.ok(members.every(({ hash }) => hash !== undefined));
  const away = await cluster.follower();
  assert.ok(away.status().snapshotIndex > 0);
});

test('[OWN-12] a snapshot that is due within a batch shows no command twice', async () => {
  const store = new MemoryLogStore();
  const settings = { ...SETTINGS, snapshotEveryEntries: 7, trailingEntries: 1 };
  const start = () =>
    Holdfast.start({
      id: 'a',
      listen: '127.0.0.1:0',
      store,
      settings,
      stateMachine: new Batching(),
    });
  const all = Array.from({ length: 100 }, (_, i) => String(i));
  const node = await start();
  await Promise.all(all.map((name) => node.propose(bytes(name))));
  await until('a snapshot', () => node.status().snapshotIndex > 0);
  await node.stop();
  await using again = await start();
  assert.deepEqual(text(await again.query(bytes(''))).split(' '), all);
});
