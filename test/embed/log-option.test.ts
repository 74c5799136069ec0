/** What the option `log` and the metrics of a process show of its jobs and locks. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatMetrics, Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { callLog } from '../../src/node/runtime/log-option.ts';
import { warnOnce } from '../../src/system/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';
import { counter } from './support/counter.ts';
import { nodeWorker } from './support/thread-parts.ts';
import { collecting, VirtualService, type Warning } from './support/virtual-service.ts';
import { startWithInit } from './support/init.ts';

const LONE = { id: 'a', listen: '127.0.0.1:0', settings: SETTINGS };
const machines = { counter };
const fail = () => Promise.reject(new Error('no template'));

function valueOf(node: Pick<HoldfastNode, 'metrics'>, series: string): number {
  const lines = formatMetrics(node.metrics()).split('\n');
  return Number(
    lines.find((line) => line.startsWith(`holdfast_process_${series} `))?.split(' ')[1],
  );
}

for (const kind of ['node', 'thread', 'replica', 'service'] as const) {
  test(`[METRIC-30] [METRIC-32] failures reach the logger and metrics of a ${kind}`, async (t) => {
    const printed = t.mock.method(process, 'emitWarning', () => undefined);
    const data = mkdtempSync(join(tmpdir(), 'holdfast-log-'));
    t.after(() => rmSync(data, { recursive: true }));
    const warnings: Warning[] = [];
    const log = collecting(warnings);
    const common = { log, machines, settings: SETTINGS, store: new MemoryLogStore() };
    const starts = {
      node: () => Holdfast.start({ ...LONE, ...common }),
      thread: () => Holdfast.start({ thread: nodeWorker(LONE), log }),
      async replica() {
        const discover = await freeAddresses(1);
        return startWithInit({
          ...common,
          discover,
          listen: discover[0]!,
          voters: 1,
          handOver: 0,
        });
      },
      async service() {
        const service = Holdfast.service('logged', { log, machines, data, shutdown: false });
        await service.start();
        return service;
      },
    };
    await using node = await starts[kind]();
    void node.machine(counter).effects(fail, { retryDelay: 1, attempts: 3 });
    await node.machine(counter).propose(null);
    const queue = node.jobs.queue(kind);
    queue.work(fail, { attempts: 1 });
    const added = await Promise.all(Array.from({ length: 25 }, (_, n) => queue.add(n)));
    await until('25 failures', () => valueOf(node, `job_failures_total{queue="${kind}"}`) === 25);
    await until('the effect', () => warnings.some((one) => one.machine && one.effect && one.error));
    await node.stop();
    const [first, last] = warnings.filter((one) => one.queue === kind);
    assert.equal(first?.job, added[0]!.id);
    assert.match(JSON.stringify(first.error), /"message":"no template","stack":"Error/);
    assert.equal(last?.suppressed, 23);
    assert.match(last.line, /no template .*23 more like it suppressed/);
    assert.equal(printed.mock.callCount(), 0);
  });
}

test('[METRIC-30] a service takes a circular logger, and copies process warnings', async () => {
  const warnings: Warning[] = [];
  const log = collecting(warnings);
  Object.assign(log, { self: log });
  const listeners = process.listenerCount('warning');
  const service = Holdfast.service('copying', { log });
  warnOnce('HOLDFAST_OF_A_TEST', 'a mistake');
  await until('the copy', () => warnings.some(({ line }) => line === 'a mistake'));
  await service.stop();
  assert.equal(process.listenerCount('warning'), listeners);
});

test('[METRIC-30] a logger without `child` gets the fields second, and a function none', () => {
  const calls: unknown[] = [];
  const note = (...args: unknown[]) => void calls.push(args);
  const logger = { debug: note, info: note, warn: note, error: note };
  callLog(logger, 'info', 'a');
  callLog(logger, 'warn', 'b', { lock: 'l', error: 7 });
  callLog(note, 'warn', 'c', { lock: 'l' });
  assert.deepEqual(calls, [['a'], ['b', { lock: 'l', error: { message: '7' } }], ['warn', 'c']]);
  assert.throws(() => callLog({} as never, 'info', 'd'), /methods debug, info, warn and error/);
});

test('[METRIC-31] each queue logs one failure a minute, and counts the others', async () => {
  const { service, time, warnings } = new VirtualService();
  await time.until(service.start());
  for (const name of 'ab') service.jobs.queue(name).work(fail, { attempts: 1 });
  const logged = async (names: string, forMs: number): Promise<string[]> => {
    for (const name of names) await time.until(service.jobs.queue(name).add(1));
    await time.advance(forMs);
    return warnings.splice(0).map(({ queue, suppressed = 0 }) => `${queue} ${suppressed}`);
  };
  assert.deepEqual(await logged('aaaab', 59_000), ['a 0', 'b 0']);
  assert.deepEqual(await logged('', 2_000), ['a 2']);
  assert.deepEqual(await logged('ab', 58_000), ['b 0']);
  assert.deepEqual(await logged('', 120_000), ['a 0']);
});

test('[METRIC-32] a process without a node measures its jobs and its waits', async () => {
  const rig = new VirtualService();
  const { other, time } = rig;
  const waits = () =>
    ['waiters', 'wait_seconds_count', 'wait_seconds_sum'].map((name) =>
      valueOf(other, `lock_${name}`),
    );
  const before = waits();
  const added = () => waits().map((value, i) => Math.round(value - before[i]!));
  await time.until(other.start());
  other.jobs.queue('timed').work(() => rig.sleep(2_000));
  void other.jobs.queue('timed').add(1);
  for (const value of 'ab') {
    void other.registry.withLock('l', { wait: '1m' }, () => rig.sleep(3_000));
    void other.registry.election('e').campaign(value);
  }
  await time.advance(1_000);
  assert.deepEqual(added(), [1, 0, 0]);
  await time.advance(9_000);
  assert.deepEqual(added(), [0, 1, 3]);
  assert.equal(valueOf(other, 'job_duration_seconds_sum{queue="timed"}'), 2);
  assert.equal(valueOf(other, 'job_failures_total{queue="timed"}'), 0);
});
