/** Calls on a lock that overlap because the program does not await them, or blocks meanwhile. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { op, type Registry } from '../../src/client/index.ts';
import { encodeCommand, type RegistryCommand } from '../../src/registry/schema/index.ts';
import { failure, harness, type Harness } from './support/harness.ts';
import { HOLDS_IN_SESSION, running } from './support/holds.ts';

function raised(): Harness {
  const rig = harness();
  rig.cluster.raise();
  return rig;
}

/** Each put after the first names the session that holds the lock. */
const holders = new WeakMap<Registry, { session: number }>();

function putLock(registry: Registry, value: string): ReturnType<Registry['put']> {
  const put = registry.put('k', value, { ...holders.get(registry), lock: true });
  put.then(
    ({ lock }) => holders.set(registry, { session: lock!.session }),
    () => undefined,
  );
  return put;
}

async function tokensOf({ time, registry }: Harness): Promise<number[]> {
  return (await time.until(registry.lockQueue('k'))).map(({ token }) => token);
}

async function nextHolderWrites({ time, another }: Harness): Promise<void> {
  const other = another();
  await time.until(other.withLock('k', {}, ({ session }) => other.put('k', 'next', { session })));
}

async function afterMicrotasks<T>(count: number, call: () => Promise<T>): Promise<T> {
  for (let i = 0; i < count; i++) await Promise.resolve();
  return await call();
}

const WRITES: Record<string, (registry: Registry) => Promise<unknown>> = {
  putLock: (registry) => putLock(registry, 'stale'),
  put: (registry) => registry.put('k', 'stale'),
  delete: (registry) => registry.delete('k'),
  txn: (registry) => registry.txn().then(op.put('k', 'stale')).commit(),
  deletePrefix: (registry) => registry.deletePrefix('k'),
};

for (const [level, start] of Object.entries({ first: harness, newest: raised })) {
  test(`[LOCK-187] unlock ends the hold of puts in flight at the ${level} level`, async () => {
    const rig = start();
    const { time, registry, another } = rig;
    const { lock } = await time.until(putLock(registry, 'first'));
    const puts = Promise.all([putLock(registry, 'second'), putLock(registry, 'third')]);
    await time.until(registry.unlock('k', lock!));
    assert.deepEqual(await tokensOf(rig), []);
    assert.equal((await time.until(puts))[1].text(), 'third');
    // No fence is left.
    await time.until(registry.put('k', 'free'));
    await time.until(another().lock('k', { try: true }));
  });

  test(`[LOCK-187] a put after the unlock holds the lock at the ${level} level`, async () => {
    const rig = start();
    const { time, registry } = rig;
    const { lock } = await time.until(putLock(registry, 'first'));
    const calls = [putLock(registry, 'second'), registry.unlock('k', lock!)] as const;
    const [, , last] = await time.until(Promise.all([...calls, putLock(registry, 'third')]));
    assert.ok(last.lock!.token > lock!.token);
    assert.deepEqual(await tokensOf(rig), [last.lock!.token]);
    await time.until(registry.unlock('k', last.lock!));
    assert.deepEqual(await tokensOf(rig), []);
  });

  test(`[LOCK-188] only a delivered rejection lifts a fence at the ${level} level`, async () => {
    for (const [kind, write] of Object.entries(WRITES)) {
      const rig = start();
      const { time, registry, another } = rig;
      const { lock } = await time.until(putLock(registry, 'first'));
      // The signal of this hold lets the client know of the break.
      const watched = await time.until(registry.lock('k', { session: lock!.session }));
      await time.until(another().breakLock('k', lock!.token, 'test'));
      await time.advance(1_000);
      await time.until(Promise.resolve(watched[Symbol.asyncDispose]()));
      await nextHolderWrites(rig);
      const first = failure(write(registry));
      const later = [0, 1, 50].map((count) =>
        failure(afterMicrotasks(count, () => putLock(registry, 'stale'))),
      );
      const again = first.then(() => putLock(registry, 'again'));
      for (const { code } of await time.until(Promise.all([first, ...later]))) {
        assert.equal(code, 'not-held', kind);
      }
      assert.equal((await time.until(again)).text(), 'again', kind);
    }
  });
}

test('[LOCK-187] the unlock of puts in flight leaves the hold around them', async () => {
  for (const kind of ['withLock', 'lock', 'campaign']) {
    const rig = raised();
    const { time, registry } = rig;
    const { id: session } = await time.until(registry.openSession());
    const outer = await time.until(HOLDS_IN_SESSION[kind]!(registry, 'k', session));
    const put = () => registry.put('k', '', { session, lock: true });
    const { lock } = await time.until(put());
    await time.until(Promise.all([put(), registry.unlock('k', lock!)]));
    assert.deepEqual([await tokensOf(rig), outer.signal!.aborted], [[outer.token], false], kind);
    await time.until(outer.end());
    assert.deepEqual(await tokensOf(rig), [], kind);
  }
});

test('[LOCK-171] a put in flight may have an unlock of its own', async () => {
  const rig = raised();
  const { time, registry } = rig;
  const { session, token, signal } = await time.until(running(registry, 'k', {}));
  const put = () => registry.put('k', '', { session, lock: true });
  const { lock } = await time.until(put());
  const [second] = await time.until(Promise.all([put(), registry.unlock('k', lock!)]));
  await time.until(registry.unlock('k', second.lock!));
  assert.deepEqual([await tokensOf(rig), signal!.aborted], [[token], false]);
});

test("[LOCK-188] the cluster's rejection lifts a fence only once it is delivered", async () => {
  for (let count = 0; count < 12; count++) {
    const rig = raised();
    const { time, registry, another } = rig;
    const { lock } = await time.until(putLock(registry, 'first'));
    await time.until(another().breakLock('k', lock!.token, 'test'));
    await nextHolderWrites(rig);
    // The results of these two writes arrive together.
    const stale = () => failure(putLock(registry, 'stale'));
    const following = registry.put('other', '').then(() => afterMicrotasks(count, stale));
    await time.until(Promise.all([stale(), following]));
    assert.equal((await time.until(registry.get('k')))?.text(), 'next');
  }
});

/** Runs `withLock`, and removes its lock or session while the function blocks for `blockMs`. */
async function lostUnseen(
  rig: Harness,
  options: { session?: number },
  blockMs: number,
  how: 'breakLock' | 'closeSession',
): Promise<string> {
  const { time, cluster, registry } = rig;
  const call = registry.withLock('k', options, async ({ session, token }) => {
    for (const node of cluster.nodes.values()) node.heldBackAt = 0;
    const command =
      how === 'breakLock' ? { type: how, name: 'k', token, reason: '' } : { type: how, session };
    const header = { session: 0, sequence: 0, acknowledged: 0, node: '' };
    cluster.apply(
      encodeCommand(header as Parameters<typeof encodeCommand>[0], command as RegistryCommand),
    );
    time.stall(blockMs);
  });
  const { code, message } = await failure(time.until(call));
  assert.match(message, /lost while its callback ran/);
  return code;
}

test('[LOCK-189] withLock rejects after a loss while its function blocked', async () => {
  assert.equal(await lostUnseen(harness(), {}, 100, 'breakLock'), 'not-held');
  assert.equal(await lostUnseen(harness(), {}, 100, 'closeSession'), 'session-expired');
  const rig = raised();
  const { session } = await rig.time.until(running(rig.registry, 'k', {}));
  assert.equal(await lostUnseen(rig, { session }, 100, 'breakLock'), 'not-held');
});

test('[LOCK-189] withLock rejects if its release finds the lock gone', async () => {
  const rig = raised();
  const { id: session } = await rig.time.until(rig.registry.openSession());
  assert.equal(await lostUnseen(rig, { session }, 0, 'breakLock'), 'not-held');
});

test('[LOCK-189] a release that is repeated or gets no response reports no loss', async () => {
  for (const type of ['cutAfter', 'doubted', 'lost'] as const) {
    for (const opener of ['none', 'same', 'other']) {
      for (const blockMs of [0, 100]) {
        const { time, cluster, registry, another } = raised();
        const { id } = await time.until((opener === 'other' ? another() : registry).openSession());
        let endedAtMs = 0;
        const call = registry.withLock('k', opener === 'none' ? {} : { session: id }, async () => {
          time.stall(blockMs);
          endedAtMs = time.now();
          let count = 0;
          cluster.fateOf = (request) => {
            const isHit = type === 'lost' || (request.type === 'propose' && count++ === 0);
            return isHit ? { type } : { type: 'served' };
          };
          return 'done';
        });
        assert.equal(await time.until(call), 'done');
        assert.ok(time.now() - endedAtMs <= 500);
      }
    }
  }
});

test('[LOCK-189] a function that does not block costs no read', async () => {
  const { time, cluster, registry } = raised();
  let reads = 0;
  cluster.fateOf = ({ type }) => ((reads += Number(type === 'query')), { type: 'served' });
  const body = () => new Promise<void>((resolve) => time.setTimer(1_000, resolve));
  await time.until(registry.withLock('k', {}, body));
  assert.equal(reads, 0);
});
