/** `unlock(name)` ends the client's own hold, and no other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codecs, type Registry } from '../../src/client/index.ts';
import { failure, harness, type Harness } from './support/harness.ts';
import { HOLDS_IN_SESSION, HOLDS_WITH_SESSION, inOwnSession, running } from './support/holds.ts';

const LOCKING = { lock: true, ephemeral: true };
const OWN_HOLDS: Record<string, (registry: Registry) => Promise<unknown>> = {
  lock: (registry) => registry.lock('k'),
  'a put': (registry) => registry.put('k', 'v', LOCKING),
  'a typed put': (registry) => registry.as(codecs.json).put('k', 1, LOCKING),
};

function raised(): Harness {
  const rig = harness();
  rig.cluster.raise();
  return rig;
}

async function isLocked({ time, registry }: Harness): Promise<boolean> {
  await time.advance(100);
  return (await time.until(registry.lockQueue('k'))).length > 0;
}

async function assertNotHeld({ time, registry }: Harness): Promise<void> {
  const error = await time.until(failure(registry.unlock('k')));
  assert.deepEqual([error.code, error.outcome], ['not-held', 'not-applied']);
}

async function loseOwnSession({ time, cluster }: Harness): Promise<void> {
  cluster.fateOf = ({ type }) => ({ type: type === 'leaderQuery' ? 'lost' : 'served' });
  await time.advance(16_000);
  cluster.fateOf = () => ({ type: 'served' });
}

async function breakLock({ time, registry }: Harness): Promise<void> {
  const [holder] = await time.until(registry.lockQueue('k'));
  await time.until(registry.breakLock('k', holder!.token, 'test'));
}

for (const [kind, take] of Object.entries(OWN_HOLDS)) {
  test(`[LOCK-212] of two concurrent unlocks after ${kind}, one releases the lock`, async () => {
    const rig = raised();
    const { time, registry } = rig;
    await time.until(take(registry));
    const first = registry.unlock('k');
    await assertNotHeld(rig);
    await time.until(first);
    assert.equal(await isLocked(rig), false);
  });

  for (const lose of [loseOwnSession, breakLock]) {
    test(`[LOCK-212] after ${kind} and ${lose.name}, unlock ends the fence`, async () => {
      const rig = raised();
      const { time, registry } = rig;
      await time.until(take(registry));
      await lose(rig);
      const next = await time.until(rig.another().lock('k'));
      await time.until(registry.lock('another name'));
      const { code } = await time.until(failure(registry.unlock('k')));
      assert.match(code, /^(not-held|session-expired)$/);
      await assertNotHeld(rig);
      await time.until(next.unlock());
      await time.until(registry.put('k', 'not fenced'));
      await time.until(take(registry));
      await time.until(registry.unlock('k'));
      assert.equal(await isLocked(rig), false);
    });
  }

  test(`[LOCK-212] an unlock after ${kind} resolves in an outage, and goes on`, async () => {
    const rig = raised();
    const { time, cluster, registry } = rig;
    await time.until(take(registry));
    cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'lost' : 'served' });
    await time.until(registry.unlock('k'));
    await assertNotHeld(rig);
    cluster.fateOf = () => ({ type: 'served' });
    await time.advance(10_000);
    assert.equal(await isLocked(rig), false);
  });

  test(`[LOCK-213] withLock and a campaign in the session of ${kind} keep the lock`, async () => {
    const rig = raised();
    const { time, registry } = rig;
    await time.until(take(registry));
    const { session } = (await time.until(registry.lockQueue('k')))[0]!;
    const inner = await time.until(running(registry, 'k', { session }));
    const leadership = await time.until(registry.election('k').campaign('me', { session }));
    await time.until(registry.unlock('k'));
    await assertNotHeld(rig);
    await time.until(inner.end());
    assert.equal(await isLocked(rig), true);
    await time.until(leadership.resign());
    assert.equal(await isLocked(rig), false);
  });
}

test('[LOCK-212] each lock needs one unlock, and all puts need one together', async () => {
  const rig = raised();
  const { time, registry } = rig;
  const own = await time.until(inOwnSession(registry));
  const put = () => registry.put('k', 'v', { ...own, lock: true });
  await time.until(Promise.all([registry.lock('k', own), put(), put(), registry.lock('k', own)]));
  await time.until(Promise.all([registry.unlock('k'), registry.unlock('k')]));
  assert.equal(await isLocked(rig), true);
  await time.until(registry.unlock('k'));
  assert.equal(await isLocked(rig), false);
});

test('[LOCK-212] an inner pair leaves the hold of an outer handle', async () => {
  const rig = raised();
  const { time, registry } = rig;
  const outer = await time.until(registry.lock('k'));
  await time.until(registry.lock('k', { session: outer.session }));
  await time.until(registry.unlock(new TextEncoder().encode('k')));
  assert.equal(await isLocked(rig), true);
  await time.until(outer.unlock());
  assert.equal(await isLocked(rig), false);
});

test('[LOCK-213] holds in other sessions stay', async () => {
  const rig = raised();
  const { time, registry } = rig;
  const { id } = await time.until(registry.openSession());
  for (const take of [...Object.values(HOLDS_IN_SESSION), ...Object.values(HOLDS_WITH_SESSION)]) {
    const held = await time.until(take(registry, 'k', id));
    await assertNotHeld(rig);
    assert.equal(await isLocked(rig), true);
    await time.until(held.end());
  }
});

test("[LOCK-213] another client's hold stays, and so does a wait for it", async () => {
  const rig = raised();
  const { time, registry } = rig;
  const other = rig.another();
  await time.until(other.lock('k'));
  const waiting = registry.lock('k');
  await time.advance(100);
  await assertNotHeld(rig);
  await time.until(other.unlock('k'));
  assert.equal((await time.until(waiting)).signal.aborted, false);
});

test('[LOCK-213] an undefined second argument is not the short form', async () => {
  const rig = raised();
  await rig.time.until(rig.registry.lock('k'));
  const unlocking = rig.time.until(rig.registry.unlock('k', undefined as never));
  await assert.rejects(unlocking, { code: 'invalid-argument' });
  assert.equal(await isLocked(rig), true);
});

test('[LOCK-212] a closed client rejects with closed', async () => {
  const { time, registry } = raised();
  await time.until(registry.close());
  await assert.rejects(registry.unlock('k'), { code: 'closed' });
});
