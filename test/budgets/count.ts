/**
 * Prints what each operation costs, as JSON. `node dist/test/budgets/count.js 'put, alone'` lists
 * the functions that one case calls most often instead.
 */
import { Session } from 'node:inspector/promises';
import type { Registry } from '../../src/client/index.ts';
import type { CountedCluster } from './counted-cluster.ts';
import { totals } from './totals.ts';

const LOADS = {
  alone: { inFlight: 1, rounds: 100 },
  'under load': { inFlight: 100, rounds: 5 },
};
let value = new Uint8Array(256);
const OPERATIONS: Record<string, (registry: Registry, key: string) => Promise<unknown>> = {
  put: (registry, key) => registry.put(key, value),
  get: (registry, key) => registry.get(key),
  lock: async (registry, key) => await (await registry.lock(key)).unlock(),
};
/** A hundredth of the default history and log, so that compaction and snapshots run often. */
const OVERWRITING = {
  limits: { historyRevisions: 1_000 },
  settings: { snapshotEveryEntries: 1_000, trailingEntries: 100 },
};
const IDLE_SECONDS = 20;
const LISTED = 40;
const NEVER_MS = 2 ** 31 - 1;

// No real timer fires, since a slow machine would add its calls to the counts.
for (const name of ['setTimeout', 'setInterval'] as const) {
  const original = globalThis[name];
  Reflect.set(globalThis, name, (callback: () => void) => original(callback, NEVER_MS).unref());
}

// V8 counts the calls only of code that is loaded afterwards.
const inspector = new Session();
inspector.connect();
await inspector.post('Profiler.enable');
await inspector.post('Profiler.startPreciseCoverage', { callCount: true });
const { startCluster } = await import('./counted-cluster.ts');
const { measureFileStore, measureTcp } = await import('./real-io.ts');

/** Returns the calls of each function in `src` since the last time. */
async function takeCalls(): Promise<(readonly [name: string, calls: number])[]> {
  const { result } = await inspector.post('Profiler.takePreciseCoverage');
  return result.flatMap(({ url, functions }) => {
    const [, file] = url.split('/dist/src/');
    if (file === undefined) return [];
    return functions.map((one) => [`${one.functionName} ${file}`, one.ranges[0]!.count] as const);
  });
}

async function run(
  { world, registry }: CountedCluster,
  operation: string,
  inFlight: number,
  rounds: number,
  lagMs = 0,
): Promise<void> {
  let running = inFlight;
  const workers = Array.from({ length: inFlight }, async (_, worker) => {
    for (let i = 0; i < rounds; i++) {
      const lags = lagMs > 0 && worker === 0 && i > 0;
      if (lags) await new Promise<void>((resolve) => world.after(lagMs, resolve));
      await OPERATIONS[operation]!(registry, `key/${worker}`);
    }
    running -= 1;
  });
  await Promise.all([...workers, world.until('all calls end', () => running === 0)]);
}

const costs: Record<string, Record<string, number>> = {};

/** Records what one of `count` operations costs, which `work` carries out. */
async function measure(name: string, count: number, work: () => Promise<unknown>): Promise<void> {
  await takeCalls();
  for (const figure of Object.keys(totals)) Reflect.set(totals, figure, 0);
  await work();
  const functions = await takeCalls();
  const each = (total: number): number => Number((total / count).toPrecision(3));
  const calls = functions.reduce((sum, [, times]) => sum + times, 0);
  const figures = Object.entries({ calls, ...totals });
  costs[name] = Object.fromEntries(figures.map(([figure, total]) => [figure, each(total)]));
  if (name !== process.argv[2]) return;
  const most = functions.toSorted((a, b) => b[1] - a[1]).slice(0, LISTED);
  for (const [what, times] of most) console.log(each(times), what);
}

const cluster = await startCluster();
for (const operation of Object.keys(OPERATIONS)) {
  for (const [load, { inFlight, rounds }] of Object.entries(LOADS)) {
    await run(cluster, operation, inFlight, 2);
    await measure(`${operation}, ${load}`, inFlight * rounds, () =>
      run(cluster, operation, inFlight, rounds),
    );
  }
}
await cluster.world.run(5_000);
await measure('idle second', IDLE_SECONDS, () => cluster.world.run(1_000 * IDLE_SECONDS));

// Two of the callers send one batch, and the third follows within a disk write.
const few = await startCluster();
await run(few, 'put', 1, 20);
await measure('put, one of three callers lags', 300, () => run(few, 'put', 3, 100, 0.1));

// With the larger values the state exceeds 1 MiB, from where on snapshots are spaced by its size.
for (const [name, bytes] of Object.entries({
  'steady overwriting': 256,
  'overwriting 2 MiB': 2048,
})) {
  value = new Uint8Array(bytes);
  const overwritten = await startCluster(OVERWRITING);
  await run(overwritten, 'put', 100, 15);
  await measure(`put, ${name}`, 100 * 30, () => run(overwritten, 'put', 100, 30));
}

await measureFileStore(measure);
await measureTcp(measure);
if (process.argv[2] === undefined) console.log(JSON.stringify(costs));
