/** Plain calls of locks do what they say, through every handle. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { op, type Registry } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { HANDLES, type Cleanup } from './support/handles.ts';

const RULES: Record<string, (registry: Registry) => Promise<void>> = {
  async '[LOCK-341] forty callers count to 40'(registry) {
    const count = async (): Promise<number> => {
      const { token } = await registry.lock('runs');
      try {
        const next = Number((await registry.get('runs'))?.text() ?? 0) + 1;
        await registry
          .txn()
          .then(op.put('runs', String(next), { ttl: '1h' }))
          .commit();
        await registry.persist('runs');
        return token;
      } finally {
        await registry.unlock('runs');
      }
    };
    const tokens = await Promise.all(Array.from({ length: 40 }, count));
    assert.equal((await registry.get('runs'))!.text(), '40');
    assert.ok(tokens.every((token, at) => at === 0 || token > tokens[at - 1]!));
  },

  async '[LOCK-348] callers that lock inside the try, and time out, leave the holder'(registry) {
    const done = Promise.withResolvers<void>();
    const work = async (wait: number): Promise<void> => {
      try {
        await registry.lock('inside', { wait });
        await done.promise;
      } finally {
        await registry.unlock('inside');
      }
    };
    const [holder, ...late] = [30_000, 500, 600].map(work);
    await Promise.all(late.map((one) => assert.rejects(one, { code: 'not-held' })));
    await until('the holder', async () => (await registry.lockQueue('inside')).length === 1);
    await assert.rejects(registry.acquire('inside', { try: true }), { code: 'locked' });
    done.resolve();
    await holder;
  },

  async '[LOCK-343] a semaphore counts each caller'(registry) {
    const take = () => registry.lock('seats', { limit: 2, try: true });
    await Promise.all([take(), take()]);
    await assert.rejects(take(), { code: 'locked' });
    await registry.unlock('seats');
    await take();
  },

  async '[LOCK-344] an unlock that fails still releases'(registry) {
    const lock = await registry.lock('aborted');
    await assert.rejects(lock.unlock({ signal: AbortSignal.abort() }), { code: 'aborted' });
    await registry.acquire('aborted', { wait: '10s' });
  },

  async '[LOCK-345] a timeout limits the wait'(registry) {
    await registry.acquire('taken');
    await assert.rejects(registry.lock('taken', { timeout: 300 }), { code: /timeout$/ });
    await until('it has left', async () => (await registry.lockQueue('taken')).length === 1);
  },

  async '[LOCK-346] the session of a broken lock ends'(registry) {
    const { session, token } = await registry.acquire('broken', { ttl: '4s' });
    await registry.breakLock('broken', token, 'stuck');
    await until('its end', async () => (await registry.session(session)) === undefined);
  },

  async '[LOCK-347] a campaign keeps an ordinary key'(registry) {
    await registry.put('office', 'settings');
    await assert.rejects(registry.election('office').campaign('me'), /is an ordinary key/);
    assert.equal((await registry.get('office'))!.text(), 'settings');
  },

  async '[LOCK-122] a withLock inside its own function is rejected'(registry) {
    const inner = async (): Promise<void> => {
      await sleep(5);
      return registry.withLock('nested', async () => undefined);
    };
    await assert.rejects(registry.withLock('nested', inner), { code: 'lock-conflict' });
  },
};

for (const [kind, open] of Object.entries(HANDLES)) {
  describe(kind, { concurrency: true }, () => {
    const cleanup: Cleanup = [];
    let registry: Registry;
    before(async () => ({ registry } = await open(cleanup)));
    after(async () => {
      for (const end of cleanup.toReversed()) await end();
    });
    for (const [name, rule] of Object.entries(RULES)) test(name, () => rule(registry));
  });
}
