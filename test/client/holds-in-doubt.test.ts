/** A write with an unknown outcome neither releases a later hold nor leaves one unfenced. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Request } from '../../src/protocol/index.ts';
import { decodeCommand } from '../../src/registry/index.ts';
import type { Fate } from './support/fake-cluster.ts';
import { failure, harness, type Harness } from './support/harness.ts';
import { inOwnSession, running } from './support/holds.ts';

function isNoOp(request: Request): boolean {
  return request.type === 'propose' && decodeCommand(request.command).command.type === 'txn';
}

/** Runs a call that fails while proposals have this fate. Returns a function that applies them. */
async function inDoubt(
  { time, cluster }: Harness,
  fate: Fate,
  call: () => Promise<unknown>,
): Promise<() => void> {
  const commands: Uint8Array[] = [];
  cluster.fateOf = (request) => {
    if (request.type !== 'propose') return { type: 'served' };
    commands.push(request.command);
    return fate;
  };
  const error = await time.until(failure(call()));
  assert.equal(error.outcome, 'unknown');
  cluster.fateOf = () => ({ type: 'served' });
  return () => commands.forEach((command) => cluster.apply(command));
}

/** A client whose calls name the registry's own session, and so share its locks. */
type Sharing = Harness & { readonly own: { readonly session: number } };

async function sharing(): Promise<Sharing> {
  const one = harness();
  one.cluster.raise();
  return { ...one, own: await one.time.until(inOwnSession(one.registry)) };
}

/** A client whose put with `lock` in its own session has ended with an unknown outcome. */
async function putInDoubt(fate: Fate): Promise<Sharing & { readonly deliver: () => void }> {
  const one = await sharing();
  await one.time.until(one.registry.put('k', 'before'));
  const options = { ...one.own, lock: true, timeout: 100 };
  return {
    ...one,
    deliver: await inDoubt(one, fate, () => one.registry.put('k', 'mine', options)),
  };
}

test('[LOCK-184] an unlock that arrives late releases no later hold', async () => {
  for (const level of [4, 5]) {
    for (const kind of ['foreign', 'unnumbered', 'numbered']) {
      const one = harness({ exactlyOnce: kind !== 'unnumbered' });
      const { time, cluster, registry, another } = one;
      cluster.raise(level);
      await time.until(registry.put('other', ''));
      const opener = kind === 'foreign' ? another() : registry;
      const { id: session } = await time.until(opener.openSession());
      const first = await time.until(registry.lock('k', { session }));
      const ref = kind === 'foreign' ? first : { session, token: first.token };
      const unlock = (): Promise<void> => registry.unlock('k', ref, { timeout: 100 });
      const deliver = await inDoubt(one, { type: 'lost' }, unlock);
      const later = await time.until(running(registry, 'k', { session }));
      deliver();
      await time.advance(500);
      assert.equal(later.signal!.aborted, false, `${kind}, level ${level}`);
      await time.until(later.end());
    }
  }
});

test('[LOCK-203] a put in doubt that took the lock is fenced, from its rejection on', async () => {
  for (const waitMs of [0, 1_000]) {
    const { time, cluster, registry, another } = await putInDoubt({ type: 'held' });
    const other = another();
    // The client learns the token only after the break, or long before.
    if (waitMs === 0) cluster.fateOf = (request) => ({ type: isNoOp(request) ? 'lost' : 'served' });
    await time.advance(waitMs);
    const { lock } = (await time.until(other.get('k')))!;
    await time.until(other.breakLock('k', lock!.token, 'test'));
    await time.until(other.put('k', 'next'));
    const stale = failure(registry.put('k', 'stale', { timeout: '20s' }));
    cluster.fateOf = () => ({ type: 'served' });
    assert.equal((await time.until(stale)).code, 'not-held');
    assert.equal((await time.until(other.get('k')))!.text(), 'next');
  }
});

test('[LOCK-203] a put in doubt that took the lock is a hold until its unlock', async () => {
  const { time, registry, own } = await putInDoubt({ type: 'held' });
  await time.until(registry.put('k', 'at once'));
  await time.advance(1_000);
  await time.until((await time.until(registry.lock('k', own))).unlock());
  const { lock } = (await time.until(registry.get('k')))!;
  await time.until(registry.unlock('k', lock!));
  assert.equal((await time.until(registry.put('k', 'plain'))).lock, undefined);
});

test('[LOCK-203] a nested hold does not release the lock of a put in doubt', async () => {
  const { time, registry, own } = await putInDoubt({ type: 'held' });
  const inner = await time.until(registry.lock('k', own));
  await time.until(inner.unlock());
  await time.advance(1_000);
  const { lock } = (await time.until(registry.get('k')))!;
  assert.equal(lock?.token, inner.token);
  await time.until(registry.unlock('k', lock));
  assert.equal((await time.until(registry.put('k', 'plain'))).lock, undefined);
});

/** A put in doubt whose lock is broken after a nested hold, while the client's inquiry pauses. */
async function brokenInDoubt(): Promise<Sharing> {
  const one = await putInDoubt({ type: 'held' });
  const { time, cluster, registry, another, own } = one;
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'lost' : 'served' });
  await time.advance(20_200);
  cluster.fateOf = () => ({ type: 'served' });
  const inner = await time.until(registry.lock('k', own));
  await time.until(inner.unlock());
  await time.until(another().breakLock('k', inner.token, 'test'));
  return one;
}

test('[LOCK-203] a put in doubt stays fenced after a nested hold', async () => {
  const { time, registry } = await brokenInDoubt();
  assert.equal((await time.until(failure(registry.put('k', 'stale')))).code, 'not-held');
});

test('[LOCK-203] the late result of a put in doubt replaces no later hold', async () => {
  const { time, registry, own } = await brokenInDoubt();
  const { lock } = await time.until(registry.put('k', 'again', { ...own, lock: true }));
  await time.advance(2_000);
  await time.until((await time.until(registry.lock('k', own))).unlock());
  await time.advance(500);
  assert.deepEqual((await time.until(registry.put('k', 'still mine'))).lock, lock);
});

/** Leaves a put with `lock` in doubt, and returns while the client's inquiry pauses. */
async function pausedInDoubt(one: Sharing): Promise<void> {
  const { time, cluster, registry, own } = one;
  await inDoubt(one, { type: 'held' }, () =>
    registry.put('k', 'v', { ...own, lock: true, timeout: 100 }),
  );
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'lost' : 'served' });
  await time.advance(20_200);
  cluster.fateOf = () => ({ type: 'served' });
}

test('[LOCK-203] the unlock of an older token leaves a put in doubt fenced', async () => {
  for (const waitMs of [0, 2_000]) {
    const one = await sharing();
    const { time, registry, another, own } = one;
    const older = (await time.until(registry.put('k', 'first', { ...own, lock: true }))).lock!;
    await time.until(another().breakLock('k', older.token, 'test'));
    await time.until(failure(registry.put('k', 'reports the loss')));
    await pausedInDoubt(one);
    await time.until(failure(registry.unlock('k', older)));
    await time.advance(waitMs);
    const { lock } = (await time.until(registry.get('k')))!;
    await time.until(another().breakLock('k', lock!.token, 'test'));
    assert.equal((await time.until(failure(registry.put('k', 'stale')))).code, 'not-held');
  }
});

test('[LOCK-203] the unlock of a put in doubt ends only its hold', async () => {
  for (const hasFunction of [true, false]) {
    const one = await sharing();
    const { time, registry } = one;
    await time.until(registry.put('k', 'before'));
    await pausedInDoubt(one);
    const lock = (await time.until(registry.get('k')))!.lock!;
    const options = { session: lock.session };
    const inner = hasFunction ? await time.until(running(registry, 'k', options)) : undefined;
    await time.until(registry.unlock('k', lock));
    await time.advance(2_000);
    assert.equal(inner?.signal!.aborted ?? false, false);
    if (inner !== undefined) await time.until(inner.end());
    assert.equal((await time.until(registry.put('k', 'plain'))).lock, undefined);
  }
});

test('[LOCK-203] a put in doubt that did not arrive is cancelled', async () => {
  const { time, registry, deliver } = await putInDoubt({ type: 'lost' });
  await time.advance(1_000);
  deliver();
  assert.equal((await time.until(registry.get('k')))!.text(), 'before');
  assert.equal((await time.until(registry.put('k', 'plain'))).lock, undefined);
});

test('[LOCK-203] a put in doubt can be repeated at once, and one unlock ends both', async () => {
  for (const type of ['lost', 'held'] as const) {
    const { time, registry, own } = await putInDoubt({ type });
    const { lock } = await time.until(registry.put('k', 'again', { ...own, lock: true }));
    await time.until(registry.unlock('k', lock!));
    await time.advance(1_000);
    assert.equal((await time.until(registry.put('k', 'plain'))).lock, undefined, type);
  }
});

test('[LOCK-203] a put in doubt inside another put has an unlock of its own', async () => {
  const one = await sharing();
  const { time, registry, own } = one;
  const lock = (await time.until(registry.put('k', 'outer', { ...own, lock: true }))).lock!;
  const inner = await time.until(running(registry, 'k', { session: lock.session }));
  await inDoubt(one, { type: 'held' }, () =>
    registry.put('k', 'v', { ...own, lock: true, timeout: 100 }),
  );
  for (const pair of ['inner', 'outer']) {
    await time.until(registry.unlock('k', lock));
    await time.advance(2_000);
    assert.equal(inner.signal!.aborted, false, pair);
  }
  await time.until(inner.end());
  assert.equal((await time.until(registry.put('k', 'plain'))).lock, undefined);
});

test('[LOCK-203] an older token does not end the fence after the session has ended', async () => {
  const one = await sharing();
  const { time, registry, another, own } = one;
  const older = (await time.until(registry.put('k', 'first', { ...own, lock: true }))).lock!;
  await time.until(another().breakLock('k', older.token, 'test'));
  await time.until(failure(registry.put('k', 'reports the loss')));
  await pausedInDoubt(one);
  await time.until(another().closeSession(older.session));
  await time.advance(6_000);
  await time.until(failure(registry.unlock('k', older)));
  assert.equal((await time.until(failure(registry.put('k', 'stale')))).code, 'session-expired');
});

test('[LOCK-341] a put in doubt that names no session gives its lock back', async () => {
  const one = await sharing();
  const { time, registry } = one;
  await inDoubt(one, { type: 'held' }, () => registry.put('k', 'v', { lock: true, timeout: 100 }));
  const { modRevision } = (await time.until(one.another().get('k')))!;
  assert.ok((await time.until(registry.lock('k'))).token > modRevision);
  await time.until(registry.unlock('k'));
  assert.deepEqual(await time.until(registry.lockQueue('k')), []);
});
