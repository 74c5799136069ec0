/** Measures the processor time of nodes that have no client. */
import { setTimeout as sleep } from 'node:timers/promises';
import { startEmbedded } from '../clusters/embedded-cluster.ts';
import type { Figures } from '../measure/figures.ts';
import type { Contestant, Point } from '../measure/rounds.ts';
import { contest, type Bench, type Family } from './family.ts';
import { etcdAsPeer, systemsOf, type Servers } from './systems.ts';

const NODES = 3;
/** V8 shrinks its heap in the first seconds after a start, which is not part of being idle. */
const USUAL = { label: 'idle', settleMs: 15_000, windowMs: 4_000 };
/** A heartbeat is so rare that V8 takes minutes to optimize its code. */
const AGED = { label: 'idle for 10 minutes', settleMs: 600_000, windowMs: 4_000 };
const QUICK = { label: 'idle, just started', settleMs: 1_000, windowMs: 1_000 };

function contestant(
  name: string,
  servers: Pick<Servers, 'cpuMs' | 'stop'>,
  { settleMs, windowMs }: typeof USUAL,
): Contestant<Point> {
  const settled = sleep(settleMs);
  const measure = async (): Promise<Figures> => {
    await settled;
    const [before, began] = [await servers.cpuMs(), performance.now()];
    await sleep(windowMs);
    const cpuMs = (await servers.cpuMs()) - before;
    return { percent: (100 * cpuMs) / (performance.now() - began) / NODES };
  };
  return { name, measure, stop: () => servers.stop() };
}

function run(bench: Bench, family: string, usual: typeof USUAL): Promise<void> {
  const point = bench.options.quick ? QUICK : usual;
  const embedded = async (): Promise<Contestant<Point>> =>
    contestant('file', await startEmbedded(), point);
  const servers = systemsOf(bench).map((system) => async () => {
    const name = system.name === 'etcd' ? 'etcd' : `${system.name}, serve`;
    return contestant(name, await system.start(NODES), point);
  });
  return contest(bench, family, [point], [embedded, ...servers]);
}

export const idle: Family = {
  name: 'idle',
  about: 'processor time of an idle node, embedded or as `holdfast serve`, as the mean of three',
  columns: [{ figure: 'percent', title: '% of a core', digits: 2 }],
  headline: 'percent',
  peerOf: etcdAsPeer,
  run: (bench) => run(bench, 'idle', USUAL),
};

export const idleAged: Family = {
  ...idle,
  name: 'idle-aged',
  about: 'the same for nodes that have been idle for 10 minutes',
  run: (bench) => run(bench, 'idle-aged', AGED),
};
