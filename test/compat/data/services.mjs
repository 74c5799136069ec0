/** The folder of a service on one machine and its storage of backups, after a stop and a crash. */
import { cpSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Holdfast, PermanentError } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { deepEqual, equal, ok, scratch, until } from '../checks.mjs';
import { SECRET } from '../secrets.mjs';
import { readRecords } from './read.mjs';
import { withoutPaths } from './stacks.mjs';

const ADDRESS = 'data/holdfast-holder/address';
const STOPPED = 'data/holdfast-holder/stopped';
const FIRST_OWNER = 'backups/owner-1.json';
const JOB_KEYS = ['done', 'dead', 'failed', 'moved', 'repeats'];
const JOB_FIELDS = ['id', 'state', 'data', 'attempt', 'due', 'error', 'stack', 'result', 'rule'];

export const jsonIn = (folder, file) => JSON.parse(readFileSync(join(folder, file), 'utf8'));
const ownersIn = (folder) =>
  readdirSync(join(folder, 'backups')).filter((name) => name.startsWith('owner'));
const isCopyable = (path) => !statSync(path).isSocket();
const holderOf = async ({ registry }, lock) => (await registry.lockQueue(lock))[0]?.token;

/** Keeps the dates of files, since that of a lock is its holder's last heartbeat. */
export function copy(from, to) {
  cpSync(from, to, { recursive: true, preserveTimestamps: true, filter: isCopyable });
  return to;
}

export function serviceIn(folder, options) {
  return Holdfast.service('compat-service', {
    discover: 'local',
    data: join(folder, 'data'),
    backups: join(folder, 'backups'),
    backupInterval: '1s',
    secret: SECRET,
    shutdown: false,
    log: () => undefined,
    ...options,
  });
}

export async function withService(folder, options, use) {
  const service = serviceIn(folder, options);
  try {
    await service.start();
    return await use(service);
  } finally {
    await service.stop();
  }
}

function untilSaved(service) {
  const since = Date.now();
  return until('a backup', async () => {
    await service.registry.put('unsaved', '');
    await service.registry.delete('unsaved');
    return service.status().node.backups?.savedAt > since;
  });
}

function send(to) {
  if (to === 'done') return { sent: true };
  throw withoutPaths(to === 'dead' ? new PermanentError('no address') : new Error('try again'));
}

async function fillJobs({ jobs }) {
  const mails = jobs.queue('mails');
  const terms = { keep: { done: '1d', dead: '14d' }, retryFor: '7d', retryDelay: '1d' };
  const handler = mails.work(send, { ...terms, onError: () => undefined });
  for (const key of ['done', 'dead', 'failed']) await mails.add(key, { key });
  await until('the attempts', async () =>
    (await jobs.queues()).some(({ failed, succeeded }) => failed + succeeded === 3),
  );
  await handler.stop();
  await mails.add('old', { key: 'moved', delay: '1d' });
  await mails.add('new', { key: 'moved', at: new Date('2150-01-01T00:00Z'), replace: true });
  await mails.add('leap', { key: 'repeats', cron: '0 2 29 2 *', timeZone: 'Asia/Tokyo' });
}

/** Takes a lock that is named after its TTL. The data is opened an hour later. */
async function lockFor({ registry }, ttl) {
  const session = await registry.openSession({ ttl, keepAlive: false });
  return (await session.lock(ttl)).token;
}

export async function read({ registry, jobs }) {
  const found = await Promise.all(JOB_KEYS.map((key) => jobs.queue('mails').get(key)));
  return {
    records: await readRecords(registry),
    jobs: found.map((job) => JOB_FIELDS.map((name) => job[name] ?? null)),
  };
}

/** The files of a running service that is idle are those that its crash would leave. */
export function makeServices(directory) {
  const folder = join(directory, 'service-stopped');
  mkdirSync(join(folder, 'backups'), { recursive: true });
  return withService(folder, {}, async (service) => {
    await service.registry.put('in every backup', 'yes');
    await fillJobs(service);
    await lockFor(service, '30m');
    const token = await lockFor(service, '1d');
    await untilSaved(service);
    await service.registry.withLock('freed', () => service.registry.put('written last', 'yes'));
    const facts = { token, clusterId: service.status().node.clusterId, state: await read(service) };
    copy(folder, join(directory, 'service-crashed'));
    return { 'service-stopped': facts, 'service-crashed': facts };
  });
}

/** The recording release reads what this build writes, so each field has to keep its type. */
export function keepsFields(now, before, path) {
  equal(typeof now, typeof before, `the type of ${path}`);
  if (typeof before !== 'object') return;
  const names = Array.isArray(before) && Array.isArray(before[0]) ? [0] : Object.keys(before);
  for (const name of names) keepsFields(now[name], before[name], `${path}.${name}`);
}

/** The service goes on with its data and its backups, and the time since its end has counted. */
export async function checkService(name, directory, { token, clusterId, state }) {
  const stored = join(directory, name);
  const folder = copy(stored, scratch());
  const hasCrashed = name === 'service-crashed';
  const compare = (file, now = file) => keepsFields(jsonIn(folder, now), jsonIn(stored, file), now);
  await withService(folder, {}, async (service) => {
    equal(service.status().node.clusterId, clusterId);
    deepEqual(await read(service), state);
    equal(await holderOf(service, '1d'), token);
    await until('the expiry', async () => (await holderOf(service, '30m')) === undefined, 10_000);
    await untilSaved(service);
    equal(jsonIn(folder, ADDRESS).pid, process.pid);
    if (hasCrashed) compare(ADDRESS);
  });
  if (!hasCrashed) compare(STOPPED);
  // Only a final backup ends an epoch.
  const owners = hasCrashed ? ['owner-1.json'] : ['owner-1.json', 'owner-2.json'];
  deepEqual(ownersIn(folder), owners);
  compare(FIRST_OWNER, `backups/${owners.at(-1)}`);
}

/** A process of one machine, and a replica, begin from the final backup. */
export async function checkFinalBackup(directory, { token, state }) {
  const [listen] = await claimAddresses(1);
  for (const options of [{}, { discover: [listen], listen, voters: 1, handOver: 0 }]) {
    const folder = scratch();
    copy(join(directory, 'service-stopped/backups'), join(folder, 'backups'));
    await withService(folder, options, async (service) => {
      deepEqual(await read(service), state);
      equal(await holderOf(service, '1d'), token);
      // After any other backup, the cluster would grant no lock at first.
      ok((await service.registry.lock('new', { try: true })).token > token);
      // Replicas claim one epoch to begin, and another before their first write.
      const second = options.listen === undefined ? [] : ['owner-3.json'];
      deepEqual(ownersIn(folder), ['owner-1.json', 'owner-2.json', ...second]);
    });
  }
}
