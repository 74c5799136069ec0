/** Clusters with jobs in every state, and with locks that have fences and a running lock-delay. */
import { join } from 'node:path';
import { connect, Holdfast, MemoryLogStore, op, PermanentError } from 'holdfast';
import { restoreBackup, saveBackup } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { deepEqual, equal, ok, refused, until } from '../checks.mjs';
import { JOBS, peersOf, placeOf, stopTogether, WITHOUT_SNAPSHOT, withNodes } from './clusters.mjs';
import { withoutPaths } from './stacks.mjs';

/** Takes no snapshot, so all commands are read from its log. */
const FROM_LOG = 'jobs-log';
const TRACE = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
const FAR_RULE = { cron: '0 2 29 2 *', timeZone: 'Europe/Berlin' };
const KEPT = { drain: 0, retryDelay: '1d', lostDelay: '1d', onError: () => undefined };

const backupOf = (name, directory) => join(directory, `${name}.hfb`);
const never = () => new Promise(() => undefined);
const pick = (names) => (object) =>
  Object.fromEntries(names.split(' ').map((name) => [name, object[name] ?? null]));
const untilJob = (node, queue, state) =>
  until(`a ${state} job of ${queue}`, async () => (await node.jobs.list({ queue, state }))[0]);

function start(name, directory) {
  const founders = JOBS[name];
  const limits = { maxLockDelayMs: 86_400_000 };
  const options = { limits, settings: WITHOUT_SNAPSHOT, log: () => undefined };
  return Promise.all(
    Object.entries(founders).map(([id, how]) =>
      Holdfast.start({ ...placeOf(name, id, directory, how, peersOf(founders)), ...options }),
    ),
  );
}

/** A worker whose session outlasts the time until the data is opened. */
function connectWorker({ address }, name, label) {
  const times = { sessionTtl: '1d', requestTimeout: '5s' };
  return connect({ endpoints: [address], clusterName: `compat-${name}`, name: label, ...times });
}

async function closeSessionsOf({ registry }, label) {
  for (const { id, client } of await registry.sessions()) {
    if (client?.name === label) await registry.closeSession(id);
  }
}

/** Leaves jobs that wait, one that has failed, a dead letter, and a retired schedule. */
async function fillIdle(node, name) {
  const worker = await connectWorker(node, name, 'stopped');
  const mails = worker.jobs.queue('mails');
  mails.work((to) => {
    if (to === 'dead') throw withoutPaths(new PermanentError('no address'));
    if (to === 'failed') throw withoutPaths(new Error('try again'));
  }, KEPT);
  worker.jobs.cron('retired', { ...FAR_RULE, ...KEPT, attempts: 1 }, () => Promise.reject('no'));
  for (const to of ['done', 'dead', 'failed']) await mails.add(to);
  await worker.jobs.runNow('retired');
  await until('the attempts', async () =>
    (await node.jobs.queues()).some(({ failed, succeeded }) => failed + succeeded === 3),
  );
  await untilJob(node, 'retired', 'dead');
  await worker.close();
  const queue = node.jobs.queue('mails');
  await queue.add({ to: 'é' }, { key: 'k', at: new Date('2150-01-01T00:00Z'), traceparent: TRACE });
  await node.jobs.discard((await queue.add('discarded', { delay: '1d' })).id);
  await node.jobs.retry((await queue.add('retried', { delay: '1d' })).id);
  // oxlint-disable-next-line unicorn/no-thenable -- a method of transactions
  await node.registry
    .txn()
    .then(op.put('k', 'v'), await queue.op(undefined))
    .commit();
}

/** Leaves a lost run, and one that runs. Returns the worker, and the token of that run. */
async function fillRuns(node, name) {
  const doomed = await connectWorker(node, name, 'lost');
  doomed.jobs.queue('lost').work(never, KEPT);
  await node.jobs.queue('lost').add('lost');
  await untilJob(node, 'lost', 'running');
  await closeSessionsOf(node, 'lost');
  await untilJob(node, 'lost', 'waiting');
  await doomed.close();
  const worker = await connectWorker(node, name, 'running');
  for (const [missed, overlap] of Object.entries({ once: 'skip', all: 'wait', skip: 'allow' })) {
    worker.jobs.cron(missed, { ...FAR_RULE, missed, overlap }, never);
  }
  const token = await new Promise((resolve) => {
    const handler = (_, run) => (resolve(run.token), never());
    worker.jobs.queue('running').work(handler, { ...KEPT, limit: 1 });
    void node.jobs.queue('running').add('running');
  });
  await until('the dates', async () => (await node.jobs.schedules()).every(({ next }) => next));
  return { worker, token };
}

/** Writes a key with a fence, and leaves its lock in a lock-delay. */
async function fillLock({ registry }) {
  const session = await registry.openSession({ ttl: '2s', keepAlive: false });
  const { token } = await session.lock('fenced', { lockDelay: '1d' });
  await registry.put('fenced', 'by the holder', { session });
  await until('the delay', async () => (await registry.lockQueue('fenced'))[0].delayed);
  return { session: session.id, token };
}

async function read({ jobs }) {
  const counts = 'name waiting running dead succeeded failed lastSuccess firstDue workers';
  const dates = 'next last unmetSince skipped isDormant isRetired';
  return {
    jobs: (await jobs.list()).map(pick('id queue state data key attempt due worker error')),
    queues: (await jobs.queues()).map(pick(counts)),
    schedules: (await jobs.schedules()).map(pick(`name cron timeZone missed overlap ${dates}`)),
  };
}

/** Writes the cluster's stores and its backup. Returns what the checks compare them with. */
export async function makeJobs(name, directory) {
  const nodes = await start(name, directory);
  const [node] = nodes;
  await fillIdle(node, name);
  const lock = await fillLock(node);
  const { worker, token } = await fillRuns(node, name);
  const state = await read(node);
  if (name !== FROM_LOG) await Promise.all(nodes.map((one) => one.saveSnapshot()));
  await saveBackup(node.backup(), backupOf(name, directory));
  await stopTogether(nodes);
  await worker.close();
  return { facts: { lock, token }, state };
}

/** Every stored job runs under its id, with its data, and with a greater token than before. */
async function jobsGoOn(node, { token }, { jobs }) {
  const keyed = jobs.find(({ key }) => key === 'k');
  deepEqual(await node.jobs.queue('mails').add(1, { key: 'k' }), { id: keyed.id, added: false });
  await untilJob(node, 'running', 'waiting');
  for (const { id } of jobs) equal(await node.jobs.retry(id), true, id);
  const runs = new Map();
  const note = (data, run) => runs.set(run.id, { data: data ?? null, ...run });
  for (const queue of ['mails', 'lost', 'running']) node.jobs.queue(queue).work(note);
  node.jobs.cron('retired', FAR_RULE, (run) => note(undefined, run));
  await until('all jobs', async () => (await node.jobs.list()).length === 0);
  for (const { id, data } of jobs) deepEqual(runs.get(id).data, data, id);
  ok([...runs.values()].every((run) => run.token > token));
  equal(runs.get(keyed.id).traceparent, TRACE);
  equal(await node.jobs.discard('once'), true);
}

export async function checkJobs(name, directory, { facts, state }) {
  await withNodes(await start(name, directory), async (node) => {
    deepEqual(await read(node), state);
    equal((await node.registry.get('fenced')).text(), 'by the holder');
    await refused('not-held', () => node.registry.unlock('fenced', facts.lock));
    await node.registry.breakLock('fenced', facts.lock.token, 'its holder has stopped');
    await closeSessionsOf(node, 'running');
    await jobsGoOn(node, facts, state);
    equal((await node.verify()).diverged, false);
  });
}

/** A restore ends all sessions, so the run that was going on is lost. */
export async function checkJobsBackup(name, directory, { facts, state }) {
  const [listen] = await claimAddresses(1);
  const place = { id: 'r', peers: { r: listen }, store: new MemoryLogStore(), clusterName: name };
  await restoreBackup({ ...place, file: backupOf(name, directory) });
  await withNodes([await Holdfast.start(place)], (node) => jobsGoOn(node, facts, state));
}
