/**
 * Whatever a node responds, the client's calls end with a documented error. A failure names its
 * seed. To run only that one: `HOSTILE_SEED=17 node test/run.mjs hostile-responses`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError, type Registry } from '../../src/client/index.ts';
import { Garbler } from './support/garbler.ts';
import { harness } from './support/harness.ts';
import type { VirtualTime } from './support/virtual-time.ts';

const SEEDS = 60;
const CALLS = 40;
/** A call whose responses are all damaged connects often, but never in a tight loop. */
const MAX_DIALS = 400;

type Call = (registry: Registry, time: VirtualTime) => Promise<unknown>;

const wait = (time: VirtualTime, ms: number): Promise<void> =>
  new Promise((resolve) => void time.setTimer(ms, resolve));

/** Returns the first item if one arrives in time. */
async function firstOf(
  stream: AsyncIterable<unknown> & { close(): Promise<void> },
  time: VirtualTime,
): Promise<void> {
  const first = stream[Symbol.asyncIterator]().next();
  try {
    await Promise.race([first, wait(time, 2_000)]);
  } finally {
    await stream.close();
    await first.catch(() => undefined);
  }
}

const CALL: readonly Call[] = [
  (r) => r.put('k', 'v', { ttl: '5s' }),
  (r) => r.get('k'),
  (r) => r.list({ prefix: 'k' }),
  (r) => r.count(),
  (r) => r.delete('k'),
  (r) => r.increment('n'),
  (r) => r.revision(),
  (r) => r.limits.get(),
  (r) => r.sessions(),
  (r) => r.locks(),
  (r) => r.lockQueue('l'),
  async (r) => {
    await using lock = await r.lock('l', { wait: '1s' });
    await r.put('guarded', 'v', { session: lock.session });
  },
  async (r) => {
    await using session = await r.openSession({ ttl: '5s' });
    await session.keepAlive();
  },
  (r, time) => firstOf(r.watch({ from: 1 }), time),
  (r, time) => firstOf(r.notices(), time),
  (r) => r.maps(),
  async (r) => {
    const map = await r.map<number>('m');
    await map.put('a', 1);
    await map.fetchAll();
    await map.detach();
  },
  (r) => r.tables(),
  async (r) => {
    const table = await r.table('t');
    await table.store('a', 'v');
    await table.connect('link', 1, 'a');
    await table.toList();
  },
  async (r) => {
    const election = r.election('e');
    await using leadership = await election.campaign('me', { wait: '1s' });
    await election.leader();
    await leadership.resign();
  },
];

async function run(seed: number): Promise<void> {
  const { time, cluster, garbler, registry } = garbled(seed);
  await time.until(registry.put('k', 'v'));
  garbler.share = 0.3;
  for (let i = 0; i < CALLS; i++) {
    const number = Math.floor(time.random() * CALL.length);
    const dialed = garbler.dials;
    const what = `seed ${seed}, call ${i}: ${String(CALL[number])}`;
    await time.until(CALL[number]!(registry, time)).catch((error: unknown) => {
      const shown = error instanceof Error ? error.stack : String(error);
      assert.ok(error instanceof HoldfastError, `${what} failed with ${shown}`);
    });
    assert.ok(garbler.dials - dialed < MAX_DIALS, `${what} dialed ${garbler.dials - dialed} times`);
  }
  garbler.share = 0;
  assert.equal((await time.until(registry.list())).revision, cluster.registry.view.revision);
  await time.until(registry.close());
}

function garbled(seed: number): ReturnType<typeof harness> & { readonly garbler: Garbler } {
  let garbler: Garbler | undefined;
  const parts = harness({
    seed,
    through: (open) => {
      garbler ??= new Garbler(open, seed);
      return garbler.open;
    },
  });
  assert.ok(garbler !== undefined);
  return { ...parts, garbler };
}

test('[API-140] damaged responses end calls with a documented error', async () => {
  const only = Number(process.env['HOSTILE_SEED'] ?? 0);
  const seeds = only > 0 ? [only] : Array.from({ length: SEEDS }, (_, i) => i + 1);
  for (const seed of seeds) await run(seed);
});

test('[API-141] a client connects to few of the leaders that a node names', async () => {
  const { time, cluster, garbler, registry } = garbled(1);
  await time.until(registry.put('k', 'v'));
  const node = cluster.node(cluster.leader);
  const dialed = garbler.dials;
  for (let i = 0; i < 1_000; i++) {
    cluster.leader = `elsewhere-${i}:1`;
    node.announceLeader();
    await time.advance(1);
  }
  assert.ok(garbler.dials - dialed <= 10, `it dialed ${garbler.dials - dialed} times`);
  cluster.elect(node.address);
  assert.equal((await time.until(registry.get('k')))?.text(), 'v');
  await time.until(registry.close());
});
