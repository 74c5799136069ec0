/** What a program does with the handle of a hold, and in the listeners of its signal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failure, harness } from './support/harness.ts';

test('[LOCK-207] a close in the listener of a lock joins the close that aborts it', async () => {
  const { time, registry, another } = harness();
  const lock = await time.until(registry.lock('k'));
  let inner: Promise<void> | undefined;
  lock.signal.addEventListener('abort', () => void (inner = registry.close()));
  const write = registry.put('last', '1');
  const outer = registry.close();
  await time.until(Promise.all([write, outer]));
  assert.equal(inner, outer);
  assert.deepEqual(await time.until(another().lockQueue('k')), []);
});

test('[LOCK-207] a resign in the listener of a broken leadership frees no inner lock', async () => {
  const { time, registry, another } = harness({ sessionTtl: '9s' });
  const other = another();
  const leadership = await time.until(registry.election('e').campaign('v'));
  await time.until(registry.put('inner', '1', { lock: true, session: leadership.session }));
  leadership.signal.addEventListener('abort', () => void leadership.resign().catch(() => {}));
  await time.until(other.breakLock('e', leadership.token, 'stuck'));
  await time.advance(1_000);
  assert.equal(leadership.signal.aborted, true);
  assert.equal((await time.until(other.lockQueue('inner'))).length, 1);
  await time.advance(10_000);
  assert.equal((await time.until(other.lockQueue('inner'))).length, 0);
});

test('[LOCK-208] a handle is cloned with its public fields', async () => {
  const { time, registry } = harness();
  const lock = await time.until(registry.lock('a'));
  const { session, token } = lock;
  assert.deepEqual(structuredClone(lock), { name: 'a', session, token, mode: 'exclusive' });
  const acquired = await time.until(registry.acquire('b'));
  assert.deepEqual(Object.keys(acquired), ['name', 'session', 'token', 'mode', 'signal']);
});

test('[LOCK-209] a failed proclaim does not let a former leader delete a later value', async () => {
  let isCutOff = false;
  const { time, registry, another } = harness({
    requestTimeout: '1s',
    // The leader hears of no break, and its first attempt to withdraw is lost.
    through: (open) => (address, events) => {
      const channel = open(address, events);
      return {
        send: (request) => void (isCutOff || request.type === 'watch' || channel.send(request)),
        close: () => channel.close(),
      };
    },
  });
  const other = another();
  const session = await time.until(registry.openSession());
  const leadership = await time.until(registry.election('k').campaign('old', { session }));
  await time.until(other.breakLock('k', leadership.token, 'stuck'));
  await time.until(other.put('k', 'later'));
  assert.equal(leadership.signal.aborted, false);
  leadership.signal.addEventListener('abort', () => (isCutOff = true));
  assert.equal((await time.until(failure(leadership.proclaim('again')))).code, 'not-held');
  await time.advance(1_500);
  isCutOff = false;
  await time.advance(3_000);
  assert.equal((await time.until(other.get('k')))?.text(), 'later');
});

test('[LOCK-210] the outcome of a call that ends its hold is true', async () => {
  const { time, registry } = harness();
  const lock = await time.until(registry.acquire('a'));
  const error = await time.until(failure(lock.unlock({ signal: AbortSignal.abort() })));
  assert.deepEqual([error.code, error.outcome], ['aborted', 'unknown']);

  const session = await time.until(registry.openSession());
  const options = { wait: '1s', timeout: '5s' };
  const leadership = await time.until(registry.election('e').campaign('v', { session }));
  await time.until(leadership.resign(options));
  assert.deepEqual((await time.until(registry.locks())).locks, []);
});
