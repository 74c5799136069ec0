/** Jobs of a client that knows more than its cluster, or less than its producers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError, levelFor } from '../../src/base/index.ts';
import type { JobsHost } from '../../src/client/jobs/host.ts';
import { ClientJobs } from '../../src/client/jobs/jobs.ts';
import type { RejectedCall } from '../../src/registry/index.ts';
import { JOB_REQUESTS, type FieldTable } from '../../src/registry/schema/index.ts';
import { Rig } from './support/job-rig.ts';
import { until } from '../support/until.ts';

function levelsIn(table: FieldTable): number[] {
  return Object.values(table).flatMap((field) => {
    const [feature, parts = {}] = typeof field === 'string' ? [field] : field;
    return [levelFor(feature), ...levelsIn(Array.isArray(parts) ? parts[0] : parts)];
  });
}

test('[JOB-23] only the command of workers has fields that a level would ignore', () => {
  const mixed = Object.entries(JOB_REQUESTS).filter(([, table]) => {
    return levelFor(table.type) === 5 && levelsIn(table).some((level) => level > 5);
  });
  assert.deepEqual(Object.keys(Object.fromEntries(mixed)), ['sync']);
  // Level 6 rejects a later field, so a worker would have to leave that out.
  assert.equal(Math.max(...levelsIn(JOB_REQUESTS.sync)), 6);
});

const respond = async (call: () => unknown) => {
  try {
    return { payload: Buffer.from(JSON.stringify(await Promise.resolve().then(call))) };
  } catch (error) {
    const { code, message } = (error as RejectedCall).rejection;
    throw new HoldfastError(code, message, { outcome: 'not-applied' });
  }
};

/** A client without timers or events: its worker asks at its start, and when a run ends. */
function clientOf(rig: Rig): ClientJobs {
  const machine = {
    query: (body: Buffer) => respond(() => rig.query(JSON.parse(body.toString()))),
    propose: ({ body }: { body: Buffer }) => respond(() => rig.apply(body, 1)),
  };
  return new ClientJobs({
    machine,
    label: 'test',
    environment: { now: () => rig.date, random: () => 0, setTimer: () => () => undefined },
    level: () => rig.level,
    isInMemory: async () => false,
    openSession: async () => ({ id: 1, signal: new AbortController().signal }),
    watch: () => ({ [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => undefined) }) }),
  } as unknown as JobsHost);
}

test('[JOB-23] a call of level 6 has no effect at level 5, and names that level', async () => {
  const jobs = clientOf(new Rig(5));
  const queue = jobs.queue('q');
  const message = /^this call needs cluster level 6: every node must run 0\.6\.0 or later/;
  const early = { code: 'wrong-version', outcome: 'not-applied', message };
  const { id } = await queue.add(1, { key: 'k', replace: false });
  await assert.rejects(queue.add(2, { key: 'k', replace: true }), early);
  await assert.rejects(queue.add(2, { key: 'other', cron: '@daily' }), early);
  await assert.rejects(queue.op(2, { key: 'k', replace: true }), early);
  await assert.rejects(queue.get('k'), early);
  await assert.rejects(queue.discard('k'), early);
  await assert.rejects(jobs.get(id), early);
  assert.deepEqual(
    (await jobs.list()).map(({ data }) => data),
    [1],
  );
});

test('[JOB-23] a worker with `keep` runs at level 5, and keeps jobs from level 6 on', async () => {
  const rig = new Rig(5);
  const jobs = clientOf(rig);
  const ids = ['1', '2', '3'].map((data) => rig.add(data));
  const handler = (n: unknown) => (n === 3 && (rig.level = 6), n);
  jobs.queue('q').work(handler, { concurrency: 1, retryFor: '1h', keep: { done: '1h' } });
  await until('three runs', () => rig.queue.succeeded === 3);
  const kept = await jobs.list({ state: 'done' });
  assert.deepEqual(
    kept.map(({ id, result }) => [id, result]),
    [[ids[2], 3]],
  );
});

test('[JOB-29] a rule whose time zone the worker does not know holds up no other', async () => {
  const rig = new Rig();
  for (const [key, timeZone] of Object.entries({ a: 'Mars/Olympus', b: 'UTC' }))
    rig.apply({ type: 'addKeyed', queue: 'q', key, data: '', rule: { cron: '@daily', timeZone } });
  rig.add();
  clientOf(rig)
    .queue('q')
    .work(() => undefined);
  const isPlanned = (key: string) => !rig.query({ type: 'getKeyed', queue: 'q', key }).isUnplanned;
  await until('the date of the other rule', () => isPlanned('b'));
  assert.equal(isPlanned('a'), false);
});
