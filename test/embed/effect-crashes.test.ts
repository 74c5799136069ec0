/** Handlers of effects that end their process, and calls that a leader gives up. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../src/index.ts';
import { thirdOf } from '../support/thirds.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';
import { counter } from './support/counter.ts';
import { Program } from './support/signalled-program.ts';
import { withInit } from './support/init.ts';

const PARTS = new URL('support/thread-parts.js', import.meta.url).href;

const CRASHES = {
  during: 'process.exit(7)',
  after: "{ setTimeout(() => process.exit(7), 300); throw new Error('it failed'); }",
};

/** A replica whose handler ends its process at the first attempt of the first effect. */
function replica(listen: string, discover: string[], attempts: number, crash: string): Program {
  return new Program(`
    import { counterOf } from '${PARTS}';
    const counter = counterOf(defineStateMachine);
    const node = await Holdfast.start({
      ...${JSON.stringify({ listen, discover })},
      store: new MemoryLogStore(), machines: { counter }, log: (_, line) => say(line),
    });
    void node.machine(counter).effects((count, { attempt }) => {
      say('call ' + count + '.' + attempt);
      if (count === 1 && attempt === 1) ${crash};
    }, { attempts: ${attempts}, retryDelay: '1h' });
    say('started');`);
}

const CASES = [
  [1, 'during'],
  [Infinity, 'during'],
  [2, 'after'],
] as const;

for (const [attempts, when] of thirdOf(CASES)) {
  test(`[SM-902] [SM-903] a crash ${when} call 1 of ${attempts} costs one replica`, async () => {
    const addresses = await freeAddresses(3);
    const all = addresses.map((listen) => replica(listen, addresses, attempts, CRASHES[when]));
    const said = (part: string): string[] =>
      all.flatMap(({ lines }) => lines.filter((line) => line.includes(part)));
    const calls = (): string[] =>
      said('call ')
        .filter((line) => line.startsWith('call'))
        .toSorted();
    try {
      await withInit(Promise.all(all.map((one) => one.said('started'))), addresses);
      await using client = await connect({ endpoints: addresses });
      const machine = client.machine(counter);
      await machine.propose(null, { timeout: '30s' });
      const crashed = await Promise.race(all.map(({ ended }, i) => ended.then(() => i)));
      await until('the warning', () => said('until all voters are back').length > 0);
      await machine.propose(null, { timeout: '30s' });
      await sleep(500);
      assert.deepEqual(calls(), ['call 1.1']);

      all.push(replica(addresses[crashed]!, addresses, attempts, CRASHES[when]));
      await all.at(-1)!.said('started');
      const expected = ['call 1.1', ...(attempts === 1 ? [] : ['call 1.2']), 'call 2.1'];
      await until('the other calls', () => calls().length === expected.length);
      assert.deepEqual(calls(), expected);
      if (attempts > 1) return;
      await until('the dead letter', async () => {
        for await (const { error } of machine.deadLetters()) return /leader was lost/.test(error);
        return false;
      });
    } finally {
      await Promise.all(all.map((one) => one[Symbol.asyncDispose]()));
    }
  });
}

test('[SM-902] a call that a transfer or a stop aborts uses up no attempt', async () => {
  const settings = { ...SETTINGS, electionTimeoutMs: 1000, stopTimeoutMs: 5000 };
  await using cluster = await startCluster(() => ({ machines: { counter }, settings }));
  const attempts: number[] = [];
  for (const node of cluster.nodes) {
    const hang = (attempt: number): unknown => attempts.push(attempt) > 2 || new Promise(() => {});
    void node.machine(counter).effects((_count, { attempt }) => hang(attempt), { attempts: 1 });
  }
  const first = await cluster.leader();
  const second = cluster.nodes.find((node) => node !== first)!;
  await first.machine(counter).propose(null);
  await until('the first call', () => attempts.length === 1);
  await first.transfer(second.id);
  await until('the second call', () => attempts.length === 2);
  await second.stop();
  await until('the third call', () => attempts.length === 3);
  assert.deepEqual(attempts, [1, 1, 1]);
});

test('[SM-903] a stop during the delay of a retry holds no effect back', async () => {
  await using cluster = await startCluster(() => ({ machines: { counter } }));
  const attempts: number[] = [];
  for (const node of cluster.nodes) {
    void node.machine(counter).effects(
      (_count, { attempt }) => {
        if (attempts.push(attempt) === 1) throw new Error('it failed');
      },
      { retryDelay: '1h' },
    );
  }
  const first = await cluster.leader();
  await first.machine(counter).propose(null);
  await until('the first call', () => attempts.length === 1);
  await first.stop();
  await until('the second call', () => attempts.length === 2);
  assert.deepEqual(attempts, [1, 2]);
});
