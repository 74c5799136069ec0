/** What operators see of jobs: metrics, the routes of the live page, the log and the audit file. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, mock, test } from 'node:test';
import { connect, formatMetrics, Holdfast, MemoryLogStore } from '../../src/index.ts';
import type { HoldfastNode, RegistryNodeOptions } from '../../src/index.ts';
import type { QueueDetails, RegistryView, ScheduleDetails } from '../../src/registry/index.ts';
import { jobMetrics } from '../../src/server/monitoring/job-metrics.ts';
import { QueueWarnings } from '../../src/server/monitoring/queue-warnings.ts';
import { until } from '../support/until.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';

const password = 'a long password';
const mayReadQueue = (_login: number, name: string): boolean => !name.startsWith('hidden');
// In hooks, since other files may share this process.
before(() => void mock.method(process, 'emitWarning', () => undefined));
after(() => mock.restoreAll());

function start(options: Partial<RegistryNodeOptions> = {}): Promise<HoldfastNode> {
  const own = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), http: true };
  return Holdfast.start({ ...own, settings: SETTINGS, log: () => undefined, ...options });
}

/** Turns authentication on. The user `ada` may read the queue `mails`. */
async function closeAccess({ registry: { access } }: HoldfastNode): Promise<void> {
  await access.addUser('root', { password, roles: ['root'] });
  await access.addRole('reader', { auditsReads: true });
  await access.grant('reader', { kind: 'queues', key: 'mails', to: 'read' });
  await access.addUser('ada', { password, roles: ['reader'] });
  await access.enableAuth();
}

test('[JOB-41] metrics appear with the first job, and hide names from guests', async () => {
  await using node = await start();
  const scrape = async (): Promise<string> =>
    await (await fetch(`http://${node.address}/metrics`)).text();
  assert.doesNotMatch(await scrape(), /holdfast_(?:job|schedule)/);
  const mails = node.jobs.queue<boolean>('mails');
  mails.work((isGood) => assert.ok(isGood), { attempts: 1, onError: () => undefined });
  node.jobs.queue('idle').work(() => undefined);
  assert.match(await scrape(), /^holdfast_process_job_failures_total\{queue="idle"\} 0/m);
  for (const isGood of [true, true, false]) await mails.add(isGood);
  await mails.add(true, { delay: '1h' });
  await node.jobs.queue('bills').add(1);
  await until('three runs', async () => (await node.jobs.list()).length === 3);
  await until('a dead letter', async () => (await node.jobs.list({ state: 'dead' })).length > 0);
  const lines = (await scrape()).split('\n');
  for (const line of [
    'holdfast_jobs{queue="mails",state="waiting"} 1',
    'holdfast_jobs{queue="mails",state="dead"} 1',
    'holdfast_job_attempts_total{queue="mails",outcome="succeeded"} 2',
    'holdfast_job_attempts_total{queue="mails",outcome="failed"} 1',
    'holdfast_job_oldest_due_seconds{queue="mails"} 0',
  ])
    assert.ok(lines.includes(line), line);
  assert.match(await scrape(), /^holdfast_process_job_failures_total\{queue="mails"\} [1-9]/m);
  await closeAccess(node);
  assert.doesNotMatch(await scrape(), /mails|bills/);
  assert.match(await scrape(), /^holdfast_process_job_failures_total\{queue=""\} [1-9]/m);
  assert.match(await scrape(), /^holdfast_jobs\{queue="",state="waiting"\} 2$/m);
});

test('[JOB-41] a schedule is overdue from its first unmet date, unless it is retired', () => {
  const counts = { waiting: 0, running: 0, dead: 0, succeeded: 0, failed: 0, workers: 0 };
  const of = (name: string, schedule: Partial<ScheduleDetails>): QueueDetails => {
    const details = { isRetired: false, ...schedule } as ScheduleDetails;
    const more = { done: 0, overdue: 0, expired: 0 };
    return { name, ...counts, ...more, isWithheld: false, firstDue: 93_000, schedule: details };
  };
  const queues = [
    of('well', { next: 200_000 }),
    of('unplanned', {}),
    of('failing', { unmetSince: 10_000, next: 200_000 }),
    of('lost', { next: 40_000 }),
    of('retired', { unmetSince: 10_000, isRetired: true }),
    of('hidden/1', { next: 70_000 }),
    of('hidden/2', { next: 80_000 }),
  ];
  const view = { jobs: { queues: () => queues }, mayReadQueue } as unknown as RegistryView;
  const text = formatMetrics(jobMetrics(view, 100_000));
  const found = [...text.matchAll(/^holdfast_schedule_overdue_seconds.*"(.*)"\} (.*)/gm)];
  assert.deepEqual(
    found.map(([, name, seconds]) => `${name}=${seconds}`),
    ['well=0', 'unplanned=0', 'failing=90', 'lost=60', '=30'],
  );
  assert.match(text, /^holdfast_job_oldest_due_seconds\{queue="well"\} 7$/m);
});

test('[JOB-47] finished, overdue and expired jobs have series of their own', () => {
  const counts = { waiting: 1, running: 2, dead: 3, done: 4, overdue: 1, expired: 5 };
  const queues = ['mails', 'hidden/1', 'hidden/2'].map((name) => ({ name, ...counts }));
  const view = { jobs: { queues: () => queues }, mayReadQueue } as unknown as RegistryView;
  const lines = formatMetrics(jobMetrics(view)).split('\n');
  assert.deepEqual(
    lines.filter((line) => /^holdfast_jobs(?:_|\{queue="mails")/.test(line)),
    [
      'holdfast_jobs{queue="mails",state="waiting"} 1',
      'holdfast_jobs{queue="mails",state="running"} 2',
      'holdfast_jobs{queue="mails",state="dead"} 3',
      'holdfast_jobs_done{queue="mails"} 4',
      'holdfast_jobs_done{queue=""} 8',
      'holdfast_jobs_overdue{queue="mails"} 1',
      'holdfast_jobs_overdue{queue=""} 2',
      'holdfast_jobs_expired_total{queue="mails"} 5',
      'holdfast_jobs_expired_total{queue=""} 10',
    ],
  );
});

test('[JOB-45] a queue warns before it is full, and only its readers get its name', async () => {
  const warnings: string[] = [];
  await using node = await start({
    settings: { ...SETTINGS, maxStateBytes: 16 * 2 ** 20 },
    log: (_level, line) => void (/nearly full/.test(line) && warnings.push(line)),
  });
  const get = (path: string, user?: string): Promise<Response> => {
    const headers = user ? { authorization: `Basic ${btoa(`${user}:${password}`)}` } : {};
    return fetch(`http://${node.address}/${path}`, { headers });
  };
  const metric = async (): Promise<string | undefined> =>
    /^holdfast_near_limits\{limit="queue"\} (.*)/m.exec(await (await get('metrics')).text())?.[1];
  const mails = node.jobs.queue('mails');
  const add = (): Promise<unknown> => mails.add('x'.repeat(20_000));
  mails.work(() => assert.fail(), { attempts: 1, onError: () => undefined });
  for (let i = 0; i < 60; i++) await add();
  assert.deepEqual([warnings, await metric()], [[], '0']);
  while (warnings.length === 0) await add();
  assert.match(warnings[0]!, /^queue mails .* dead letters take 8\d% .*discard --all mails.*keep/);
  await assert.rejects(
    async () => {
      for (;;) await add();
    },
    { code: 'state-full' },
  );
  assert.deepEqual([warnings.length, await metric()], [1, '1']);

  const { access } = node.registry;
  await access.addRole('watcher');
  await access.grant('watcher', 'sessions');
  await access.addUser('wanda', { password, roles: ['watcher'] });
  await access.addUser('nobody', { password, roles: [] });
  await closeAccess(node);
  const expected = {
    ada: /^bytes of queue 'mails': \d+ of \d+$/,
    wanda: /^bytes of a queue that you may not read: \d+ of \d+$/,
    nobody: /^$/,
  };
  for (const [user, pattern] of Object.entries(expected)) {
    await using client = await connect({ endpoints: [node.address], user, password });
    assert.match((await client.status())[0]!.status!.nearLimits?.join() ?? '', pattern, user);
    const page = await get('ui/cluster', user);
    const text = await page.text();
    assert.equal(page.status, 200);
    assert.match(JSON.parse(text).nearLimits?.join() ?? '', pattern, user);
    assert.equal(text.includes('mails'), user === 'ada', user);
  }
  assert.doesNotMatch(await (await get('metrics')).text(), /mails/);

  for (const { id } of await node.jobs.list({ state: 'dead' })) await node.jobs.discard(id);
  assert.equal(await metric(), '0');
});

test('[JOB-45] each warning returns after ten minutes, and at most three queues have one', () => {
  let [now, lines] = [0, [] as string[]];
  const warnings = new QueueWarnings({ now: () => now, log: (_, line) => void lines.push(line) });
  const all = [79, 80, 85, 90, 95].map((used) => {
    return { name: `q${used}`, used, limit: 100, waiting: 2, dead: 1 };
  });
  const namesAt = (time: number, queues = all): unknown[] => {
    [now, lines] = [time, []];
    warnings.check({
      jobs: { use: () => queues, queues: () => queues },
    } as unknown as RegistryView);
    return lines.map((line) => /^queue (\w+) .*Run more workers/.exec(line)?.[1]);
  };
  assert.deepEqual(namesAt(0), ['q95', 'q90', 'q85']);
  assert.deepEqual(namesAt(599_000), []);
  assert.deepEqual(namesAt(600_000), ['q95', 'q90', 'q85']);
  assert.deepEqual(namesAt(601_000, all.slice(0, 2)), ['q80']);
  namesAt(602_000, [{ name: 'idle', used: 1, limit: 1, waiting: 0, dead: 0 }]);
  assert.match(lines.join(), /Delete other data, or give/);
});

test('[JOB-42] the page gets only the queues that its user may read', async () => {
  await using node = await start();
  const headers = { authorization: `Basic ${btoa(`ada:${password}`)}` };
  const ask = (route: string, init: RequestInit = {}): Promise<Response> =>
    fetch(`http://${node.address}/ui/${route}`, { headers, ...init });
  await node.jobs.queue('bills').add('secret');
  const { id } = await node.jobs.queue('mails').add('hello');
  await closeAccess(node);
  const { queues } = (await (await ask('cluster')).json()) as { queues: QueueDetails[] };
  assert.deepEqual(
    queues.map(({ name }) => name),
    ['mails'],
  );
  assert.match(await (await ask('queue?queue=mails&part=waiting')).text(), /hello/);
  assert.equal((await ask('queue?queue=bills&part=waiting')).status, 403);
  for (const query of ['', 'queue=mails&part=none', 'queue=mails&after=x'])
    assert.equal((await ask(`queue?${query}`)).status, 400, query);
  const json = { ...headers, 'content-type': 'application/json' };
  const body = JSON.stringify({ id, action: 'discard' });
  assert.equal((await ask('dead-letter', { method: 'PUT', headers: json, body })).status, 403);
});

test('[JOB-43] the log and the audit file name queues, and changes no machine', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-jobs-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const [audit, logged] = [join(directory, 'audit'), [] as string[]];
  await using node = await start({
    audit,
    log: (_level, line) => void logged.push(line),
    serviceLimits: { slowRequestMs: 0.0001 },
  });
  const { jobs, registry } = node;
  const mails = jobs.queue('mails');
  const { id } = await mails.add('secret', { delay: '1h' });
  await jobs.retry(id);
  await jobs.discard(id);
  await mails.add('secret', { key: 'k', replace: true });
  await mails.discard('k');
  await registry
    .txn()
    .then(await mails.op('secret'))
    .commit();
  jobs.cron('report', '0 2 1 1 *', () => undefined);
  while ((await jobs.schedules())[0]?.next === undefined);
  await jobs.runNow('report');
  assert.deepEqual((await registry.changes({})).revisions, []);
  await closeAccess(node);
  await using client = await connect({ endpoints: [node.address], user: 'ada', password });
  await client.jobs.list();
  await client.jobs.get(id);
  await client.jobs.queue('mails').get('k');
  await assert.rejects(client.jobs.queue('mails').add('secret'), { code: 'denied' });
  await node.stop();

  const text = readFileSync(audit, 'utf8');
  assert.doesNotMatch(text + logged.join(), /#jobs|secret/);
  assert.match(logged.join('\n'), /denied: jobs\.add 'mails'/);
  assert.match(text, /let role 'reader' only read queue 'mails'/);
  const lines = text.trimEnd().split('\n');
  assert.deepEqual(
    lines
      .map((line) => JSON.parse(line))
      .filter(({ queues }) => queues !== undefined)
      .map(
        ({ request, queues, jobKey = '', job = jobKey, result }) =>
          `${request} ${queues} ${job} ${result}`,
      ),
    [
      'jobs.add mails  done',
      `jobs.retry mails ${id} done`,
      `jobs.discard mails ${id} done`,
      'jobs.add mails k done',
      'jobs.discard mails k done',
      'txn mails  done',
      'jobs.runNow report  done',
      'jobs.list *  done',
      `jobs.get mails ${id} done`,
      'jobs.get mails k done',
      'jobs.add mails  denied',
    ],
  );
});

test('[JOB-43] verify names the jobs in which replicas differ', async (t) => {
  await using cluster = await startCluster();
  const leader = await cluster.leader();
  // One replica reads other data from the command. The data is parsed only where it is applied.
  const { parse } = JSON;
  let count = 0;
  t.mock.method(JSON, 'parse', (json: string) => {
    const isAdd = json.startsWith('{"type":"add"');
    return parse(isAdd && ++count === 3 ? json.replace('north', 'south') : json);
  });
  await leader.jobs.queue('mails').add('north');
  await until('all have applied it', () => count === 3);
  const { machines } = await leader.verify();
  assert.match(machines!.differences[0]!.text, /^jobs: data, key "?mails:\d+/);
});
