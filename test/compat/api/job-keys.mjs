/** The keys of jobs as handles, retries for a time, and kept results, on a node and in a client. */
import { connect, Holdfast, MemoryLogStore } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { check, deepEqual, equal, finish, match, until } from '../checks.mjs';

const [listen] = await claimAddresses(1);
const store = new MemoryLogStore();
const node = await Holdfast.start({ id: 'a', listen, store, http: true, log: () => undefined });
const client = await connect({ endpoints: [listen] });
const only = { timeout: '20s', signal: new AbortController().signal };

const untilState = (queue, key, state) =>
  until(`${key} is ${state}`, async () => (await queue.get(key))?.state === state);

const double = (number, { key }) => {
  if (key === 'bad') throw new Error('no luck');
  return 2 * number;
};

for (const [where, { jobs }] of Object.entries({ node, client })) {
  await check(`${where}: replace, cron, get and discard by key`, async () => {
    const queue = jobs.queue(`${where}/keys`);
    await queue.add('old', { key: 'k', delay: '1h' });
    const at = new Date('2150-01-01T00:00Z');
    const { id, added } = await queue.add('new', { key: 'k', at, replace: true });
    const job = await queue.get('k', only);
    deepEqual([added, job.id, job.data, job.due], [true, id, 'new', at.getTime()]);
    deepEqual(await jobs.get(id, only), job);
    const rule = { cron: '0 8 1 1 *', timeZone: 'Asia/Tokyo' };
    await queue.add('yearly', { key: 'k', replace: true, ...rule, traceparent: null });
    deepEqual((await queue.get('k')).rule, rule);
    deepEqual([await queue.discard('k', only), await queue.discard('k')], [true, false]);
    deepEqual([await queue.get('k'), await jobs.get(id)], [undefined, undefined]);
  });

  await check(`${where}: retryFor, keep, onError, and the handle of a handler`, async () => {
    const [queue, failures] = [jobs.queue(`${where}/kept`), []];
    const handler = queue.work(double, {
      retryFor: '200ms',
      retryDelay: '50ms',
      keep: { done: '1h', dead: '14d' },
      onError: (_error, { data, key, isLast }) => failures.push([data, key, isLast]),
    });
    await queue.add(21, { key: 'good', delay: -1 });
    await queue.add(1, { key: 'bad' });
    await untilState(queue, 'good', 'done');
    await untilState(queue, 'bad', 'dead');
    equal((await jobs.list({ queue: queue.name, state: 'done' }))[0].result, 42);
    match((await queue.get('bad')).stack, /no luck\n +at double /);
    deepEqual(failures[0], [1, 'bad', false]);
    deepEqual(failures.at(-1), [1, 'bad', true]);
    const { done, overdue, expired } = (await jobs.queues()).find((one) => one.name === queue.name);
    deepEqual([done, overdue, expired], [1, 0, 0]);
    await handler.stop({ drain: '1s' });
    await jobs.cron(`${where}/yearly`, '@yearly', () => undefined)[Symbol.asyncDispose]();
  });
}

await check('the metrics of finished, overdue and expired jobs, and of full queues', async () => {
  const text = await (await fetch(`http://${listen}/metrics`)).text();
  match(text, /^holdfast_jobs_done\{queue="node\/kept"\} 1$/m);
  match(text, /^holdfast_jobs_overdue\{queue="node\/kept"\} 0$/m);
  match(text, /^holdfast_jobs_expired_total\{queue="node\/kept"\} 0$/m);
  match(text, /^holdfast_near_limits\{limit="queue"\} 0$/m);
});

await client.close();
await node.stop();
finish();
