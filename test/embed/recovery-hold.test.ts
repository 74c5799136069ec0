/** What holders, workers and operators see of a recovery. The tests mostly wait for the hold. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { openOperatorLink } from '../../src/embed/backends/replica/operator-link.ts';
import { connect, statusOf, type HoldfastNode, type JobRun } from '../../src/index.ts';
import type { WatchOptions } from '../../src/index.ts';
import { recoveryNote } from '../../src/system/index.ts';
import { inThird } from '../support/thirds.ts';
import { untilWith } from '../support/until.ts';
import { emitting } from './support/orders.ts';
import { Service } from './support/replicas.ts';

const until = untilWith({ withinMs: 100_000, everyMs: 20 });
const DAY_MS = 24 * 3_600_000;

const aborted = (signal: AbortSignal) =>
  new Promise((resolve) => signal.addEventListener('abort', resolve));

const follows = (run: JobRun, former: JobRun) => former.signal.aborted && run.token > former.token;

async function withRoles(service: Service, role: string, count: number): Promise<HoldfastNode[]> {
  await until(`${count} of ${role}`, () => service.withRole(role).length === count);
  return service.withRole(role);
}

/**
 * Ends all other replicas as a crash does, and has the survivor recover the cluster. Resolves to
 * its successors, which start first, since the hold runs while the cluster waits for their votes.
 */
async function recover(service: Service, survivor: HoldfastNode, successors = 2) {
  const { clusterId } = survivor.status();
  const others = [...service.running].filter((one) => one !== survivor);
  await service.stop(others, { handOver: 0 });
  await until('no leader', () => survivor.status().leader === undefined);
  const starting = service.startMany(successors);
  const link = openOperatorLink('holdfast', undefined);
  await until('the recovery', async () => {
    await link.ask(survivor.address, clusterId);
    return survivor.status().role === 'leader' && survivor.status().clusterId !== clusterId;
  }).finally(() => link[Symbol.dispose]());
  return await starting;
}

/** A client that does not follow a recovery, and so trusts its sessions until their TTL ends. */
async function cutOffHolder(node: HoldfastNode, name = 'mail', sessionTtl = 15_000) {
  const { address, clusterId } = node.status();
  const client = await connect({ endpoints: [address], clusterId, sessionTtl });
  const lock = await client.registry.acquire(name, {});
  const runs: JobRun[] = [];
  const queue = client.jobs.queue(name);
  queue.work((_, run) => runs.push(run) && aborted(run.signal), { lostDelay: 1, drain: 0 });
  await queue.add('first');
  const run = await until('the run', () => runs[0]);
  return { lock, run, [Symbol.asyncDispose]: () => client.close() };
}

async function waitsForFormerHolders(): Promise<void> {
  await using service = new Service();
  await service.startMany(3);
  await withRoles(service, 'voter', 3);
  const survivor = [...service.running].find((one) => one !== service.leader)!;
  const { registry, jobs } = survivor;
  await using former = await cutOffHolder(service.leader!);
  await using slow = await cutOffHolder(service.leader!, 'slow', DAY_MS);
  const own = await registry.acquire('own', {});
  const ticks: number[] = [];
  jobs.cron('tick', '* * * * * *', () => ticks.push(Date.now()));
  const runs: [data: unknown, follows: boolean][] = [];
  jobs.queue('mail').work((data, run) => runs.push([data, follows(run, former.run)]));
  await until('the schedule', () => ticks.length > 0);
  await registry.get('caught up');
  const successors = await recover(service, survivor);

  const taken = ['mail', 'unrelated', 'own'].map(async (name) => {
    const { token } = await registry.acquire(name, {});
    return { token, hasFormerEnded: former.lock.signal.aborted && own.signal.aborted };
  });
  const elected = registry.election('leader').campaign('me');
  const recovering = { code: 'locked', fields: { reason: 'recovering' } };
  await assert.rejects(registry.lock('other', { try: true }), recovering);
  await assert.rejects(registry.lock('other', { wait: 700 }), { code: 'lock-timeout' });
  // Keys, new jobs and new schedules do not wait, also behind waiting locks.
  await registry.put('k', 'written');
  await jobs.queue('mail').add('second');
  jobs.cron('new', '0 0 1 1 *', () => undefined);
  await jobs.runNow('new');
  await assert.rejects(successors[0]!.registry.lock('other', { try: true }), recovering);
  ticks.length = 0;

  for (const { token, hasFormerEnded } of await Promise.all(taken)) {
    assert.ok(hasFormerEnded);
    assert.ok(token > Math.max(former.lock.token, own.token));
  }
  assert.ok((await elected).token > own.token);
  await until('both jobs and the schedule', () => runs.length === 2 && ticks.length > 0);
  assert.deepEqual(Object.fromEntries(runs), { first: true, second: true });
  // A long TTL delays only its own lock and job.
  assert.ok(!slow.lock.signal.aborted && !slow.run.signal.aborted);
  await assert.rejects(registry.lock('slow', { try: true }), { code: 'locked' });
  const [lost] = await jobs.list({ queue: 'slow' });
  assert.ok(lost!.due >= survivor.status().replica!.recovery!.date + DAY_MS);
}

async function reportsTheLoss(): Promise<void> {
  await using service = new Service({ http: true });
  const [survivor] = (await service.startMany(3)) as [HoldfastNode];
  await withRoles(service, 'voter', 3);
  assert.equal(survivor.status().replica!.recovery, undefined);
  const beforeWrite = Date.now();
  await survivor.registry.put('k', 'kept');
  const { modRevision } = (await survivor.registry.get('k'))!;
  await until('the survivor has it', async () => {
    const [own] = await statusOf({ endpoints: [survivor.address] });
    return own!.status!.revision >= modRevision;
  });
  const [heir] = (await recover(service, survivor)) as [HoldfastNode];
  const recovery = survivor.status().replica!.recovery!;
  assert.equal(recovery.keptRevision, modRevision);
  assert.ok(recovery.keptDate > beforeWrite - 1_000 && recovery.keptDate < recovery.date);
  assert.ok(recovery.date <= Date.now());
  const note = recoveryNote(recovery, Date.now());
  assert.match(note, RegExp(`writes acknowledged between revision ${modRevision} \\(20`));
  assert.ok(service.log.some((line) => line.includes(`${note}. Locks and jobs wait 15 s`)));
  assert.equal(recoveryNote(recovery, recovery.date + DAY_MS), '');

  await service.stop([survivor]);
  assert.deepEqual(heir.status().replica!.recovery, recovery);
  // The hold has passed to the new leader.
  await assert.rejects(heir.registry.lock('other', { try: true }), { code: 'locked' });
  const metric = heir.metrics().find(({ name }) => name.includes('recovered_timestamp'));
  assert.equal(metric?.samples[0]?.value, recovery.date / 1_000);
  const [remote] = await statusOf({ endpoints: [heir.address] });
  assert.deepEqual(remote?.status?.replica?.recovery, recovery);
  const page = await fetch(`http://${heir.address}/ui/cluster`);
  assert.equal(((await page.json()) as { replicas: { recovery: string } }).replicas.recovery, note);
}

async function waitsForUnknownHolders(): Promise<void> {
  await using service = new Service({ voters: 1 });
  await service.startMany(3);
  const [spare] = (await withRoles(service, 'spare', 1)) as [HoldfastNode];
  await using former = await cutOffHolder(service.leader!);
  await recover(service, spare, 0);
  assert.match(recoveryNote(spare.status().replica!.recovery, Date.now()), /all earlier data/);
  const runs: boolean[] = [];
  spare.jobs.queue('mail').work((_, run) => runs.push(follows(run, former.run)));
  await spare.jobs.queue('mail').add('first');
  const { token } = await spare.registry.acquire('mail', {});
  assert.ok(former.lock.signal.aborted);
  assert.ok(token > former.lock.token);
  await until('the job', () => runs.length > 0);
  assert.deepEqual(runs, [true]);
}

async function releasesKeptLocks(): Promise<void> {
  await using service = new Service();
  const [survivor] = (await service.startMany(3)) as [HoldfastNode];
  await withRoles(service, 'voter', 3);
  const { registry } = survivor;
  const ttl = DAY_MS;
  const queued = async (name: string) => (await registry.lockQueue(name)).length;
  const [busy, early] = [new AbortController(), new AbortController()];
  const endsWith = (name: string, end?: AbortSignal, options = {}) =>
    registry.withLock(name, { ttl, ...options }, ({ signal }) => aborted(end ?? signal));
  const busyEnded = assert.rejects(endsWith('busy', busy.signal), { code: 'session-expired' });
  await until('the holder', async () => (await queued('busy')) === 1);
  const ended = Promise.allSettled([
    endsWith('busy'),
    endsWith('prompt'),
    endsWith('early', early.signal),
    endsWith('delayed', undefined, { lockDelay: 1_000 }),
  ]);
  const handle = await registry.lock('handle', { session: await registry.openSession({ ttl }) });
  const names = ['busy', 'prompt', 'early', 'delayed', 'handle'];
  const queuesAre = (counts: string) =>
    until(counts, async () => (await Promise.all(names.map(queued))).join() === counts);
  await queuesAre('2,1,1,1,1');
  const others = [...service.running].filter((one) => one !== survivor);
  await service.stop(others, { handOver: 0 });
  early.abort();
  await recover(service, survivor);
  await ended;

  await queuesAre('2,0,0,1,1');
  await assert.rejects(handle.unlock(), { code: 'session-expired' });
  await queuesAre('2,0,0,1,0');
  busy.abort();
  await busyEnded;
  await queuesAre('0,0,0,1,0');
  await registry.acquire('busy', { wait: 60_000 });
  assert.ok(service.log.some((line) => line.includes('wait up to their own TTL')));
}

/** Notes all that a loop over `items` sees, also its end. */
function follow<T>(items: AsyncIterable<T>, show: (item: T) => string): string[] {
  const seen: string[] = [];
  const loop = async () => {
    for await (const item of items) seen.push(show(item));
  };
  void loop().then(
    () => seen.push('ended'),
    (error: { code: string }) => seen.push(error.code),
  );
  return seen;
}

async function watchesGoOn(): Promise<void> {
  await using service = new Service({ machines: { orders: emitting } });
  const [survivor] = (await service.startMany(3)) as [HoldfastNode];
  await withRoles(service, 'voter', 3);
  const { registry } = survivor;
  const keys = (options: WatchOptions) =>
    follow(registry.watch(options), ({ type, key }) => `${type} ${key}`);
  await registry.put('a/old', '');
  const from = (await registry.revision()) + 1;
  const [all, deletes] = [keys({ prefix: 'a/', from }), keys({ from, events: 'delete' })];
  const slow = registry.watch({ prefix: 'big/', from });
  const map = await registry.map('map', { persist: true, prune: true });
  const subscription = map.subscribe();
  await subscription.started;
  const entries = follow(subscription, ({ type, key }) => `${type} ${key}`);
  await registry.election('boss').campaign('me');
  const leaders = follow(registry.election('boss').observe(), ({ type }) => type);
  const orders = survivor.machine(emitting);
  const events = follow(orders.watch({ from }), ({ event }) => JSON.stringify(event));
  await orders.propose(1);
  await map.put('entry', 1);
  await registry.put('a/ephemeral', '', { ephemeral: true });
  for (let i = 0; i < 16; i++) await registry.put(`big/${i}`, 'x'.repeat(200_000));
  await until('the events', () => all.length + entries.length + leaders.length === 3);
  await recover(service, survivor);

  await until('a write', () => registry.put('a/new', '').catch(() => undefined));
  await until('the next event', () => all.length > 2 || all.includes('compacted'));
  // The second put is the recovery's: it has replaced the key's session by an expiry.
  assert.deepEqual(all, ['put a/ephemeral', 'put a/ephemeral', 'put a/new']);
  await orders.propose(2);
  await until('the event of the machine', () => events.length > 1);
  assert.deepEqual(events, ['1', '2']);
  await until('the observer', () => leaders.length > 1);
  assert.deepEqual(leaders, ['elected', 'vacant']);
  const [behind, old] = [follow(slow, () => 'put'), keys({ prefix: 'a/', from })];
  await until('both end', () => behind.at(-1) === 'compacted' && old.at(-1) === 'compacted');
  await until('the expiry', () => all.length > 3 && deletes.length > 1 && entries.length > 2);
  assert.deepEqual(all.slice(3), ['delete a/ephemeral']);
  assert.deepEqual(deletes.toSorted(), ['delete a/ephemeral', 'delete boss']);
  assert.deepEqual(entries, ['put entry', 'put entry', 'remove entry']);
}

void describe('a recovered cluster', { concurrency: true, timeout: 200_000 }, () => {
  void test('[REPLICA-140] [REPLICA-141] it waits for former holders', waitsForFormerHolders);
  void test(
    '[REPLICA-140] a spare waits for holders it never knew',
    inThird(3),
    waitsForUnknownHolders,
  );
  void test('[REPLICA-142] it reports what may be lost, also without the survivor', reportsTheLoss);
  void test('[REPLICA-143] watches that kept up go on', watchesGoOn);
  void test('[REPLICA-141] a holder or waiter gives its kept entry back', releasesKeptLocks);
});
