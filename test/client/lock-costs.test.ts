/** What `withLock` and held locks send, and what they still notice. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { decodeCommand, decodeResult, encodeCommand } from '../../src/registry/index.ts';
import type { FencingToken, SessionId } from '../../src/registry/schema/index.ts';
import { failure, harness, type Harness } from './support/harness.ts';
import { running } from './support/holds.ts';

/** A connected client, and the types of the commands and queries that it sends from now on. */
async function recorded(level?: number): Promise<Harness & { readonly sent: string[] }> {
  const one = harness();
  one.cluster.raise(level);
  await one.time.until(one.registry.put('warm', ''));
  const sent: string[] = [];
  one.cluster.fateOf = (request) => {
    if (request.type === 'propose') sent.push(decodeCommand(request.command).command.type);
    if (request.type === 'query') sent.push('query');
    return { type: 'served' };
  };
  return { ...one, sent };
}

test('[LOCK-321] withLock sends one command before its function, and one after it', async () => {
  for (const [level, blockMs, expected] of [
    [6, 0, 'lock function closeSession'],
    [6, 100, 'lock function closeSession'],
    [5, 100, 'openSession lock function query closeSession'],
  ] as const) {
    const { time, registry, sent } = await recorded(level);
    await time.until(
      registry.withLock('k', async () => (time.stall(blockMs), sent.push('function'))),
    );
    await time.advance(20_000);
    assert.equal(sent.join(' '), expected);
  }
});

test('[LOCK-321] in a given session, the release replaces the read at every level', async () => {
  const { time, registry, sent } = await recorded(5);
  const session = await time.until(registry.openSession());
  await time.until(registry.withLock('k', { session }, async () => time.stall(100)));
  assert.deepEqual(sent, ['openSession', 'lock', 'unlock']);
});

test('[LOCK-321] the release reports a loss that no event has, and ends the session', async () => {
  for (const code of ['not-held', 'session-expired']) {
    const { time, cluster, registry, another } = await recorded();
    for (const node of cluster.nodes.values()) node.heldBackAt = 0;
    const held = await time.until(running(registry, 'k', {}));
    if (code === 'not-held') await time.until(another().breakLock('k', held.token, 'test'));
    else await time.until(another().closeSession(held.session));
    assert.equal(held.signal!.aborted, false);
    const error = await time.until(failure(held.end()));
    assert.deepEqual([error.code, error.outcome], [code, 'unknown']);
    await time.advance(100);
    assert.equal(await time.until(registry.session(held.session)), undefined);
  }
});

test('[LOCK-321] only a short function that ignores its signal goes unwatched', async () => {
  for (const [level, readsSignal, forMs, expected] of [
    [6, false, 40, 0],
    [6, false, 80, 1],
    [6, true, 40, 1],
    [5, false, 40, 1],
  ] as const) {
    const { time, cluster, registry } = await recorded(level);
    let watches = 0;
    cluster.fateOf = ({ type }) => {
      if (type === 'watch') watches++;
      return { type: 'served' };
    };
    const done = registry.withLock('k', async (lock) => {
      if (readsSignal) assert.ok({ ...lock }.signal instanceof AbortSignal);
      await new Promise<void>((resolve) => time.setTimer(forMs, resolve));
    });
    await time.until(done);
    assert.equal(watches, expected, `level ${level}, signal ${readsSignal}, ${forMs} ms`);
  }
});

test('[LOCK-321] withLock reports a break if its signal is read late, or never', async () => {
  for (const readsSignal of [false, true]) {
    const { time, registry, another } = await recorded();
    const done = registry.withLock('k', async (lock) => {
      await another().breakLock('k', lock.token, 'test');
      if (readsSignal && !lock.signal.aborted) await once(lock.signal, 'abort');
    });
    const error = await time.until(failure(done));
    assert.deepEqual([error.code, error.outcome], ['not-held', 'unknown']);
  }
});

test('[LOCK-321] a conditional close needs level 6, and a lock of that same session', async () => {
  for (const level of [5, 6]) {
    const { time, cluster, registry } = await recorded(level);
    const [holder, other] = await time.until(
      Promise.all([registry.acquire('k'), registry.acquire('b')]),
    );
    const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: '' };
    const ifHeld = { name: 'k', token: holder.token as FencingToken };
    const results = [other, holder].map(({ session }) => {
      const command = { type: 'closeSession', session: session as SessionId, ifHeld } as const;
      return decodeResult(cluster.apply(encodeCommand(header, command))).type;
    });
    assert.deepEqual(results, ['error', level === 6 ? 'done' : 'error']);
  }
});

test('[LOCK-322] held locks share a probe, and notice a break that their node hides', async () => {
  const { time, cluster, registry, another, sent } = await recorded();
  const locks = await time.until(
    Promise.all(Array.from({ length: 200 }, (_, i) => registry.lock(`k${i}`))),
  );
  sent.length = 0;
  await time.advance(31_000);
  assert.equal(sent.length, 3 * 17);
  for (const node of cluster.nodes.values()) node.heldBackAt = cluster.registry.view.revision;
  await time.until(another().breakLock('k150', locks[150]!.token, 'test'));
  await time.advance(11_100);
  assert.deepEqual(
    locks.filter(({ signal }) => signal.aborted).map(({ name }) => name),
    ['k150'],
  );
});
