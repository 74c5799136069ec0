/**
 * Measures clusters with much state: how snapshots delay clients, and how a node recovers. On few
 * cores, three nodes and their client mostly wait for a free core, so a single node is measured
 * too.
 */
import { readdir, rm } from 'node:fs/promises';
import { BenchCluster } from '../clusters/bench-cluster.ts';
import { ClientProcess } from '../load/client-handle.ts';
import type { Figures } from '../measure/figures.ts';
import { IdleProcess } from '../measure/stalls.ts';
import type { DurableStore } from '../options.ts';
import { VALUE_BYTES } from './contestants.ts';
import { contest, stateless, type Bench, type Entrant, type Family } from './family.ts';
import type { KeysPoint } from './keys.ts';

const SIZES = [1_000, 1_000_000];
const QUICK_SIZES = [1_000, 10_000];
const QUICK_SETTINGS = ['snapshotEveryBytes=4194304'];
const IN_FLIGHT = 100;
const MAX_SECONDS = 600;
const SNAPSHOT_FILE = /snapshot-\d+$/;

interface Second {
  readonly stallMs: number;
  readonly idleStallMs: number;
  readonly putP99Ms: number;
}

class Subject {
  readonly #cluster: BenchCluster;
  readonly #client = new ClientProcess();
  readonly #idle = new IdleProcess();

  constructor(cluster: BenchCluster) {
    this.#cluster = cluster;
  }

  async measure({ keys }: KeysPoint): Promise<Figures> {
    const before = performance.now();
    await this.#client.fill(this.#cluster.endpoints, keys);
    const fillSeconds = (performance.now() - before) / 1000;
    const leader = await this.#cluster.leader();
    const stall = await this.#stallDuringSnapshot(leader, keys);
    const usage = await this.#cluster.usage(leader);
    const figures = { fillSeconds, ...stall, ...(usage && { residentMiB: usage.residentMiB }) };
    if (this.#cluster.endpoints.length === 1) return figures;
    // In this order, since a node that is stopped saves its state, and later has little to apply.
    const afterKillMs = await this.#comeBack('killed');
    const restartMs = await this.#comeBack('stopped');
    return { ...figures, afterKillMs, restartMs, catchUpMs: await this.#comeBack('emptied') };
  }

  async stop(): Promise<void> {
    await this.#client.stop();
    await this.#idle.stop();
    await this.#cluster.stop();
  }

  /** The longest stall in any second of load during which a snapshot was being saved. */
  async #stallDuringSnapshot(leader: string, keys: number): Promise<Figures> {
    // A snapshot that began while the keys were put does not count.
    await this.#secondsUntilSnapshot(leader, keys);
    const seconds = await this.#secondsUntilSnapshot(leader, keys);
    const most = (figure: keyof Second): number => {
      return Math.max(...seconds.map((second) => second[figure]));
    };
    return {
      stallMs: most('stallMs'),
      idleStallMs: most('idleStallMs'),
      putP99Ms: most('putP99Ms'),
    };
  }

  /** Runs load until the next snapshot is current; returns the seconds since it began. */
  async #secondsUntilSnapshot(leader: string, keys: number): Promise<Second[]> {
    const snapshotIndex = async (): Promise<number> =>
      (await this.#cluster.statusOf(leader))?.snapshotIndex ?? 0;
    const since = await snapshotIndex();
    const saving: Second[] = [];
    for (let i = 0; i < MAX_SECONDS; i++) {
      const second = await this.#second(leader, keys);
      const isOver = (await snapshotIndex()) !== since;
      if (isOver || (await this.#isSaving(leader))) saving.push(second);
      if (isOver) return saving;
    }
    throw new Error('no snapshot was taken under load');
  }

  async #second(leader: string, keys: number): Promise<Second> {
    await Promise.all([this.#cluster.longestStall(leader), this.#idle.longestStall()]);
    const figures = await this.#client.load({
      operation: 'put',
      endpoints: this.#cluster.endpoints,
      route: 'leader',
      inFlight: IN_FLIGHT,
      valueBytes: VALUE_BYTES,
      keys,
      warmUpMs: 0,
      measureMs: 1000,
    });
    return {
      stallMs: await this.#cluster.longestStall(leader),
      idleStallMs: await this.#idle.longestStall(),
      putP99Ms: figures['p99Ms'] ?? 0,
    };
  }

  /** Whether the file of the next snapshot exists beside the current one. */
  async #isSaving(node: string): Promise<boolean> {
    const names = await readdir(this.#cluster.directory(node), { recursive: true });
    return names.filter((name) => SNAPSHOT_FILE.test(name)).length > 1;
  }

  /** The time from a follower's start until it has applied everything that the leader had. */
  async #comeBack(after: 'killed' | 'stopped' | 'emptied'): Promise<number> {
    const follower = await this.#cluster.follower();
    if (after === 'stopped') await this.#cluster.stopNode(follower);
    else await this.#cluster.kill(follower);
    if (after === 'emptied')
      await rm(this.#cluster.directory(follower), { recursive: true, force: true });
    const leader = await this.#cluster.leader();
    const status = await this.#cluster.statusOf(leader);
    const begun = performance.now();
    this.#cluster.startNode(follower);
    await this.#cluster.caughtUp(follower, status?.commitIndex ?? 0);
    return performance.now() - begun;
  }
}

/** Runs alone: on few cores, even idle nodes with much state delay others. */
function alone(bench: Bench, store: DurableStore, nodes: 1 | 3): Entrant<KeysPoint> {
  const { profileDirectory, quick } = bench.options;
  const settings = quick ? QUICK_SETTINGS : [];
  const options = { store, nodes, settings, profileDirectory, probesStalls: true };
  return stateless(nodes === 1 ? `${store}, one node` : store, async (point) => {
    const subject = new Subject(await BenchCluster.start({ ...options, hasLargeHeap: true }));
    try {
      return await subject.measure(point);
    } finally {
      await subject.stop();
    }
  });
}

export const recovery: Family = {
  name: 'recovery',
  about:
    'for a number of keys of 256 B: stalls during a snapshot, of the leader and of a ' +
    'process that does nothing, restarts after SIGKILL and SIGTERM, an emptied disk',
  columns: [
    { figure: 'stallMs', title: 'stall ms', digits: 1 },
    { figure: 'idleStallMs', title: 'idle process', digits: 1 },
    { figure: 'putP99Ms', title: 'put p99 ms', digits: 1 },
    { figure: 'afterKillMs', title: 'SIGKILL ms', digits: 0 },
    { figure: 'restartMs', title: 'SIGTERM ms', digits: 0 },
    { figure: 'catchUpMs', title: 'catch-up ms', digits: 0 },
    { figure: 'residentMiB', title: 'leader MiB', digits: 0 },
  ],
  headline: 'stallMs',
  drawn: 'size',
  run: (bench) => {
    const { quick, stores } = bench.options;
    const points = (quick ? QUICK_SIZES : SIZES).map((keys): KeysPoint => {
      return { label: `${keys.toLocaleString('en')} keys`, x: keys, keys };
    });
    const entrants = stores.flatMap((store) => [alone(bench, store, 1), alone(bench, store, 3)]);
    return contest(bench, 'recovery', points, entrants);
  },
};
