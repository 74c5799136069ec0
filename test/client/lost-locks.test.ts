/** However a lost lock is released, its lock-delay stays active. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AcquireOptions, Lock, Registry } from '../../src/client/index.ts';
import { harness } from './support/harness.ts';

const options: AcquireOptions = { lockDelay: '20s' };

/** Resolves when the holder learns that the lock is lost. */
function lossOf({ signal }: Pick<Lock, 'signal'>): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve()));
}

/** Each takes the lock, works until it is lost, and then releases it in its own way. */
const HOLDERS: Readonly<Record<string, (registry: Registry) => Promise<unknown>>> = {
  withLock: (registry) => registry.withLock('job', { ...options, ttl: '3s' }, lossOf),
  'withLock with a session': async (registry) => {
    const session = await registry.openSession({ ttl: '3s' });
    await registry.withLock('job', { ...options, session }, lossOf).catch(() => undefined);
    await session.close();
  },
  'acquire and unlock': async (registry) => {
    const lock = await registry.acquire('job', { ...options, ttl: '3s' });
    await lossOf(lock);
    await lock.unlock();
  },
  'acquire and dispose': async (registry) => {
    await using lock = await registry.acquire('job', { ...options, ttl: '3s' });
    await lossOf(lock);
  },
  'lock and dispose': async (registry) => {
    await using lock = await registry.lock('job', options);
    await lossOf(lock);
  },
  'lock and unlock by its token': async (registry) => {
    const lock = await registry.lock('job', options);
    await lossOf(lock);
    await registry.unlock('job', lock);
  },
  'an election and resign': async (registry) => {
    const leadership = await registry.election('job').campaign('a', { ...options, ttl: '3s' });
    await lossOf(leadership);
    await leadership.resign();
  },
};

test('[LOCK-121] a lock that was lost keeps its lock-delay, however its holder ends', async () => {
  for (const [how, hold] of Object.entries(HOLDERS)) {
    const { time, cluster, registry, another } = harness({ sessionTtl: '3s' });
    let hasEnded = false;
    void hold(registry)
      .catch(() => undefined)
      .finally(() => (hasEnded = true));
    await time.advance(1_000);
    // Drop renewals, and deliver all other requests.
    cluster.fateOf = ({ type }) => (type === 'leaderQuery' ? { type: 'lost' } : { type: 'served' });
    await time.advance(6_000);
    assert.ok(hasEnded, how);
    const [place] = await time.until(another().lockQueue('job'));
    assert.equal(place?.delayed, true, how);
  }
});

test('[LOCK-121] a lost session without lock-delays is closed at once', async () => {
  const { time, cluster, registry, another } = harness();
  const lock = await time.until(registry.acquire('job', { ttl: '3s' }));
  // The client considers the lock lost a little earlier than the cluster does.
  cluster.fateOf = ({ type }) => (type === 'leaderQuery' ? { type: 'lost' } : { type: 'served' });
  await time.advance(2_960);
  assert.ok(lock.signal.aborted);
  await time.until(lock.unlock());
  assert.deepEqual(await time.until(another().lockQueue('job')), []);
});

/** Each works until its lock is lost, and leaves the release to the end of its scope. */
const SCOPES: Readonly<Record<string, (registry: Registry, work: typeof lossOf) => Promise<void>>> =
  {
    withLock: (registry, work) => registry.withLock('job', {}, work),
    'withLock with a session': async (registry, work) => {
      await using session = await registry.openSession();
      await registry.withLock('job', { session }, work);
    },
    acquire: async (registry, work) => {
      await using lock = await registry.acquire('job');
      await work(lock);
    },
    lock: async (registry, work) => {
      await using lock = await registry.lock('job');
      await work(lock);
    },
    campaign: async (registry, work) => {
      await using leadership = await registry.election('job').campaign('a');
      await work(leadership);
    },
  };

test('[LOCK-170] the scope of a lost lock ends without waiting for the cluster', async () => {
  for (const [how, hold] of Object.entries(SCOPES)) {
    const { time, cluster, registry } = harness({ sessionTtl: '3s' });
    let lostAt = 0;
    const work: typeof lossOf = async (lock) => {
      for (const node of cluster.nodes.values()) node.goDown();
      await lossOf(lock);
      lostAt = time.now();
    };
    const ended = hold(registry, work).catch(() => undefined);
    assert.equal(await time.until(ended.then(() => time.now())), lostAt, how);
  }
});
