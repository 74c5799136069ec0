/** Measures what monitoring costs: metrics read each second, and open pages of the cluster. */
import { Agent, get as getOver } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { BenchCluster } from '../clusters/bench-cluster.ts';
import type { Contestant, Point } from '../measure/rounds.ts';
import { usageOf } from '../measure/usage.ts';
import { contest, type Bench, type Entrant, type Family } from './family.ts';

const PAGES = 5;
/** What an open page asks for each second. */
const PAGE_ROUTES = ['/ui/cluster', '/ui/pulse?after=', '/ui/changes?limit=12'] as const;
/** What it asks for every other second. */
const SLOW_ROUTES = ['/ui/timeline', '/ui/locks?waited=1', '/ui/locks?limit=100'] as const;
const SLOWLY = 2;

/** Reads the metrics of all nodes, and loads one node as five open pages do. */
class Audience {
  readonly #agent = new Agent({ keepAlive: true });
  readonly #timer: NodeJS.Timeout;
  #seconds = 0;
  #fault: Error | undefined = undefined;

  constructor(endpoints: readonly string[]) {
    this.#timer = setInterval(() => {
      this.#seconds++;
      for (const endpoint of endpoints) this.#ask(endpoint, '/metrics');
      for (let page = 0; page < PAGES; page++) this.#load(endpoints[0]!);
    }, 1000);
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#agent.destroy();
    if (this.#fault !== undefined) throw this.#fault;
  }

  #load(endpoint: string): void {
    const isSlowRound = this.#seconds % SLOWLY === 0;
    const after = Date.now() - 1000;
    for (const route of [...PAGE_ROUTES, ...(isSlowRound ? SLOW_ROUTES : [])]) {
      this.#ask(endpoint, route.endsWith('=') ? `${route}${after}` : route);
    }
  }

  #ask(endpoint: string, path: string): void {
    const request = getOver(`http://${endpoint}${path}`, { agent: this.#agent }, (response) => {
      response.resume();
      if (response.statusCode !== 200) {
        this.#fault = new Error(`${path} returned status ${response.statusCode}`);
      }
    });
    // The last requests end with the agent.
    request.on('error', () => undefined);
  }
}

/** All contestants are the same cluster, so that nothing else differs. */
function entrants(bench: Bench): Entrant<Point>[] {
  const { measureMs, profileDirectory } = bench.options;
  let cluster: BenchCluster | undefined;
  const contestant = (name: string, isWatched: boolean): Contestant<Point> => ({
    name,
    measure: async () => {
      const { endpoints, pids } = cluster!;
      const audience = isWatched ? new Audience(endpoints) : undefined;
      try {
        const before = await Promise.all(pids.map(usageOf));
        await setTimeout(measureMs);
        const after = await Promise.all(pids.map(usageOf));
        const used = after.map((usage, i) => {
          return ((usage!.cpuMs - before[i]!.cpuMs) * 1000) / measureMs;
        });
        return { askedMs: used[0]!, otherMs: Math.max(...used.slice(1)) };
      } finally {
        audience?.stop();
      }
    },
    stop: async () => {
      const running = cluster;
      cluster = undefined;
      await running?.stop();
    },
  });
  return [
    async () => {
      cluster = await BenchCluster.start({ store: 'sqlite', nodes: 3, profileDirectory });
      return contestant('unwatched', false);
    },
    async () => contestant('watched', true),
  ];
}

/**
 * Processor time shows a cost of 1%, which throughput does not: it varies by more from run to run.
 */
export const watched: Family = {
  name: 'watched',
  about: `processor time of a second that /metrics and ${PAGES} open live pages take, without load`,
  columns: [
    { figure: 'askedMs', title: 'node with the pages, ms/s', digits: 1 },
    { figure: 'otherMs', title: 'the others, ms/s', digits: 1 },
  ],
  headline: 'askedMs',
  run: (bench) => {
    const point = { label: 'at rest' };
    return contest(bench, 'watched', [point], entrants(bench), { rehearsal: point });
  },
};
