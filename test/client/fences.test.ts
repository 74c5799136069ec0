/** A former holder cannot change the key of its lock, however it lost that lock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { branches, compare, op, type Registry, type WriteOptions } from '../../src/client/index.ts';
import { failure, harness, type Harness, type HarnessOptions } from './support/harness.ts';
import { type Held, HOLDS_IN_SESSION, HOLDS_WITH_SESSION, running } from './support/holds.ts';

const NAME = 'stock/rope';

type Write = (registry: Registry, options: WriteOptions) => Promise<unknown>;

const WRITES: Record<string, Write> = {
  put: (registry, options) => registry.put(NAME, '9', options),
  persist: (registry, options) => registry.persist(NAME, options),
  swap: (registry, options) => registry.compareAndSwap(NAME, '500', '9', options),
  increment: (registry, options) => registry.increment(NAME, 1, options),
  delete: (registry, options) => registry.delete(NAME, options),
  deletePrefix: (registry, options) => registry.deletePrefix('stock/', options),
  nested: (registry, options) =>
    registry
      .txn()
      .if(compare.exists('nothing'))
      .else(op.put('other', 'v'), op.txn(branches().then(op.put(NAME, '9'))))
      .commit(options),
};

function raised(options?: HarnessOptions): Harness {
  const rig = harness(options);
  rig.cluster.raise();
  return rig;
}

/** Another client waits for the lock, writes 500, and releases the lock. */
async function nextHolderWrites({ time, another }: Harness): Promise<void> {
  const other = another();
  await time.until(other.withLock(NAME, {}, ({ session }) => other.put(NAME, '500', { session })));
}

async function breakAndPassOn(rig: Harness, { token }: Pick<Held, 'token'>): Promise<void> {
  await rig.time.until(rig.another().breakLock(NAME, token, 'test'));
  await nextHolderWrites(rig);
}

/** Keeps the holder from noticing a loss: the nodes send no events to its watches. */
function hideLosses({ cluster }: Harness): void {
  for (const node of cluster.nodes.values()) node.heldBackAt = 0;
}

/** Lets the client lose its own session, whose locks then pass on. */
async function loseOwnSession(rig: Harness): Promise<void> {
  const { time, cluster } = rig;
  cluster.fateOf = ({ type }) => ({ type: type === 'leaderQuery' ? 'lost' : 'served' });
  await time.advance(16_000);
  cluster.fateOf = () => ({ type: 'served' });
  await nextHolderWrites(rig);
}

async function assertFenced(rig: Harness, options: WriteOptions, code: string): Promise<void> {
  const { time, registry } = rig;
  const revision = (await time.until(registry.get(NAME)))!.modRevision;
  for (const [kind, write] of Object.entries(WRITES)) {
    const error = await failure(time.until(write(registry, options)));
    assert.deepEqual([error.code, error.outcome], [code, 'not-applied'], kind);
    assert.match(error.message, /lock .stock\/rope. is lost.*take it again/, kind);
  }
  assert.equal((await time.until(registry.get(NAME)))?.modRevision, revision);
  assert.equal(await time.until(registry.get('other')), undefined);
}

const HOLDS: Record<string, (registry: Registry) => Promise<Held>> = {
  withLock: (registry) => HOLDS_WITH_SESSION['withLock']!(registry, NAME),
  acquire: (registry) => HOLDS_WITH_SESSION['acquire']!(registry, NAME),
};
for (const [kind, take] of Object.entries(HOLDS_IN_SESSION)) {
  HOLDS[`${kind} in a session`] = async (registry) =>
    await take(registry, NAME, (await registry.openSession()).id);
}

for (const [kind, take] of Object.entries(HOLDS)) {
  test(`[LOCK-178] the cluster rejects the writes of ${kind} after an unseen break`, async () => {
    const rig = raised();
    const { time, registry } = rig;
    hideLosses(rig);
    const held = await time.until(take(registry));
    const { session } = held;
    await time.until(registry.put(NAME, '500', { session }));
    const writes = Object.values(WRITES).map((write) => write(registry, { session }));
    await time.until(Promise.all(writes));
    await time.until(registry.delete('other'));
    await breakAndPassOn(rig, held);
    assert.notEqual(held.signal?.aborted, true);
    await assertFenced(rig, { session }, 'not-held');
    await time.until(registry.put('elsewhere', 'v', { session }));
  });

  test(`[LOCK-179] the fence of ${kind} lasts until its caller ends the hold`, async () => {
    // At the first level the client must notice the loss, which the hold of a put cannot.
    for (const rig of kind.startsWith('put') ? [raised()] : [raised(), harness()]) {
      const { time, registry } = rig;
      const held = await time.until(take(registry));
      const { session } = held;
      await breakAndPassOn(rig, held);
      await time.advance(1_000);
      await assertFenced(rig, { session }, 'not-held');
      await time.until(held.end().catch(() => undefined));
      const writing = registry.put(NAME, 'free', kind.endsWith('session') ? { session } : {});
      assert.equal((await time.until(writing)).text(), 'free');
    }
  });
}

test('[LOCK-178] a write that is made without a connection carries its token', async () => {
  const rig = raised();
  const { time, cluster, registry, another } = rig;
  const { id: session } = await time.until(another().openSession());
  const lock = await time.until(registry.lock(NAME, { session }));
  hideLosses(rig);
  await breakAndPassOn(rig, lock);
  for (const node of cluster.nodes.values()) node.cutAll();
  const { code } = await failure(time.until(registry.put(NAME, '9', { session })));
  assert.equal(code, 'not-held');
});

test('[LOCK-178] a put with lock does not revive a hold that is lost', async () => {
  const rig = raised();
  hideLosses(rig);
  const held = await rig.time.until(running(rig.registry, NAME, {}));
  await breakAndPassOn(rig, held);
  const putting = rig.registry.put(NAME, '9', { session: held.session, lock: true });
  assert.equal((await failure(rig.time.until(putting))).code, 'not-held');
});

for (const [level, start] of Object.entries({ first: harness, newest: raised })) {
  test(`[LOCK-180] a lost own session fences its locks' keys at the ${level} level`, async () => {
    for (const byPut of [false, true]) {
      const rig = start();
      const { time, registry } = rig;
      const take = (): Promise<unknown> =>
        time.until<unknown>(byPut ? registry.put(NAME, '1', { lock: true }) : registry.lock(NAME));
      await take();
      await loseOwnSession(rig);
      await time.until(registry.put('elsewhere', 'v'));
      await assertFenced(rig, {}, 'session-expired');
      const { code } = await failure(time.until(registry.unlock(NAME)));
      assert.equal(code, byPut ? 'not-held' : 'session-expired');
      await take();
      const { lock } = await time.until(registry.put(NAME, 'again'));
      await time.until(registry.unlock(NAME, lock!));
      await time.until(registry.put(NAME, 'free'));
    }
  });

  test(`[LOCK-179] compare.held decides for a lost lock at the ${level} level`, async () => {
    const rig = start();
    const { time, registry } = rig;
    const lock = await time.until(registry.lock(NAME));
    await breakAndPassOn(rig, lock);
    await time.advance(100);
    const guarded = registry.txn().if(compare.held(lock)).then(op.put(NAME, '9'));
    assert.equal((await time.until(guarded.else(op.get(NAME)).commit())).succeeded, false);
    const { code } = await failure(time.until(guarded.else(op.delete(NAME)).commit()));
    assert.equal(code, 'not-held');
  });
}

test('[LOCK-180] below level 5 the client rejects what it knows to be lost', async () => {
  const rig = harness();
  const { time, registry } = rig;
  const held = await time.until(running(registry, NAME, {}));
  await time.until(registry.put(NAME, '1', { session: held.session }));
  await breakAndPassOn(rig, held);
  await time.advance(100);
  await assertFenced(rig, { session: held.session }, 'not-held');
});

test('[LOCK-181] another caller of the client does not lift a fence, nor meet it', async () => {
  const rig = raised();
  const { time, registry } = rig;
  await time.until(registry.lock(NAME));
  await loseOwnSession(rig);
  await time.until(
    registry.withLock(NAME, {}, ({ session }) => registry.put(NAME, '500', { session })),
  );
  await assertFenced(rig, {}, 'session-expired');
});

test('[LOCK-181] a nested call does not lift the fence of withLock or acquire', async () => {
  for (const kind of ['withLock', 'acquire', 'withLock in a session']) {
    const rig = raised();
    const { time, registry } = rig;
    hideLosses(rig);
    const outer = await time.until(HOLDS[kind]!(registry));
    const { session } = outer;
    await breakAndPassOn(rig, outer);
    const inner = await time.until(registry.lock(NAME, { session }));
    await assertFenced(rig, { session }, 'not-held');
    await time.until(outer.end().catch(() => undefined));
    const { lock } = await time.until(registry.put(NAME, 'mine', { session }));
    assert.equal(lock?.token, inner.token, kind);
  }
});

test('[LOCK-182] locks that end with their closed session leave no fence', async () => {
  const { time, registry } = raised();
  const first = await time.until(registry.openSession());
  await time.until(registry.lock(NAME, { session: first }));
  await time.until(first.close());
  const write = () => failure(time.until(registry.put(NAME, '9', { session: first })));
  assert.match((await write()).message, /is lost/);
  for (let i = 0; i < 64; i++) await time.until(registry.lock(`other/${i}`));
  assert.match((await write()).message, /^session \d+ is not open/);
});
