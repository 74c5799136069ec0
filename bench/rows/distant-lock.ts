/** Measures `withLock` where round trips take most of its time. */
import { pathToFileURL } from 'node:url';
import type * as Library from '../../src/index.ts';
import { Link } from '../distant/relay.ts';
import { RelayedReplicas, VOTERS } from '../distant/replicas.ts';
import type { Figures } from '../measure/figures.ts';
import type { Contestant, Point } from '../measure/rounds.ts';
import { median } from '../measure/statistics.ts';
import { measured } from '../package.ts';
import { contest, nameOfEarlier, type Family } from './family.ts';

interface LockPoint extends Point {
  readonly until: 'function' | 'end';
}

const ROUND_TRIP_MS = 30;
const CALLS = 11;
const POINTS: readonly LockPoint[] = [
  { label: 'to the function', until: 'function' },
  { label: 'to the end', until: 'end' },
];

async function measure(registry: Library.Registry, { until }: LockPoint): Promise<Figures> {
  const times: number[] = [];
  for (let call = 0; call < CALLS; call++) {
    const begunAt = performance.now();
    const heldAt = await registry.withLock('distant', {}, async () => performance.now());
    times.push((until === 'function' ? heldAt : performance.now()) - begunAt);
  }
  return { p50Ms: median(times) };
}

async function start(name: string, library: string): Promise<Contestant<LockPoint>> {
  const { connect }: typeof Library = await import(pathToFileURL(library).href);
  const link = new Link();
  const replicas = await RelayedReplicas.create(library, link, link);
  try {
    await replicas.bootstrap(0);
    const client = await connect({ endpoints: replicas.addresses });
    link.delayMs = ROUND_TRIP_MS / 2;
    const stop = async (): Promise<void> => {
      await client.close();
      await replicas.stop();
    };
    return { name, measure: (point) => measure(client.registry, point), stop };
  } catch (error) {
    await replicas.stop();
    throw error;
  }
}

export const distantLock: Family = {
  name: 'distant-lock',
  about: `withLock at a round trip of ${ROUND_TRIP_MS} ms among a client and ${VOTERS} voters`,
  columns: [{ figure: 'p50Ms', title: 'p50 ms', digits: 1 }],
  headline: 'p50Ms',
  run: (bench) => {
    const { earlier } = bench;
    const entrants = [() => start('file', measured().library)];
    if (earlier)
      entrants.push(() => start(nameOfEarlier('file', earlier.version), earlier.library));
    // The links decide the times, so one start of each build is enough.
    return contest({ ...bench, earlier: undefined }, 'distant-lock', POINTS, entrants);
  },
};
