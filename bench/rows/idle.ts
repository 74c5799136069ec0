/** Measures the processor time of nodes that have no client. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Figures } from '../measure/figures.ts';
import type { Contestant, Point } from '../measure/rounds.ts';
import { contest, type Bench, type Family } from './family.ts';
import { etcdAsPeer, systemsOf, type System } from './systems.ts';

const NODES = 3;
/** V8 shrinks its heap in the first seconds after a start, which is not part of being idle. */
const USUAL = { label: 'idle', settleMs: 15_000, windowMs: 4_000 };
const QUICK = { label: 'idle, just started', settleMs: 1_000, windowMs: 1_000 };

async function start(
  system: System,
  { settleMs, windowMs }: typeof USUAL,
): Promise<Contestant<Point>> {
  const servers = await system.start(NODES);
  const settled = sleep(settleMs);
  const measure = async (): Promise<Figures> => {
    await settled;
    const [before, began] = [await servers.cpuMs(), performance.now()];
    await sleep(windowMs);
    const cpuMs = (await servers.cpuMs()) - before;
    return { percent: (100 * cpuMs) / (performance.now() - began) / NODES };
  };
  return { name: system.name, measure, stop: () => servers.stop() };
}

function run(bench: Bench): Promise<void> {
  const point = bench.options.quick ? QUICK : USUAL;
  const entrants = systemsOf(bench).map((system) => () => start(system, point));
  return contest(bench, 'idle', [point], entrants);
}

export const idle: Family = {
  name: 'idle',
  about: 'processor time of an idle node, as the mean of three',
  columns: [{ figure: 'percent', title: '% of a core', digits: 2 }],
  headline: 'percent',
  peerOf: etcdAsPeer,
  run,
};
