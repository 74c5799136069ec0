/** A Holdfast cluster of processes on loopback, as users run it: `holdfast serve`. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DiskShim, setShimFault } from '../../jepsen-lite/real/disk-shim/shim.ts';
import { ProcessCluster } from '../../jepsen-lite/real/process-cluster.ts';
import { statusOf, type EndpointStatus } from '../../src/client/index.ts';
import type { EarlierBuild } from '../earlier-build.ts';
import { setApart } from '../measure/cores.ts';
import { PROBING, StallReports } from '../measure/stalls.ts';
import { cpuMsOf, usageOf, type Usage } from '../measure/usage.ts';
import { measured } from '../package.ts';
import { makeWorkspace, removeWorkspace } from '../workspace.ts';

export type StoreKind = 'sqlite' | 'level' | 'file' | 'memory';

export interface BenchClusterOptions {
  readonly store: StoreKind;
  readonly nodes: number;
  /** By default the nodes run this checkout. */
  readonly build?: EarlierBuild | undefined;
  /** Values for `--set` of `holdfast serve`, as `name=value`. */
  readonly settings?: readonly string[];
  /** The directory in which every node writes a CPU profile when it ends. */
  readonly profileDirectory?: string | undefined;
  /**
   * Required for `longestStall`. The probe wakes a node a thousand times a second, so leave it out
   * of other rows.
   */
  readonly probesStalls?: boolean;
  /** Required for `slowSyncs`; needs a C compiler. */
  readonly hasSlowSyncs?: boolean;
  /** Stops a follower, and gives each of the other nodes a core of its own. */
  readonly isApart?: boolean;
  /** Gives the nodes a heap for 10^6 keys, which the default lacks on a small machine. */
  readonly hasLargeHeap?: boolean;
  /** Whether clients of etcd can use it. */
  readonly servesEtcd?: boolean;
}

const READY_PATIENCE_MS = 60_000;
const POLL_MS = 20;
const LARGE_HEAP = '--max-old-space-size=4096';

function troubleFile(directory: string): string {
  return join(directory, 'trouble');
}

function shimEnvironment(directory: string): Readonly<Record<string, string>> {
  const shim = DiskShim.build(directory);
  if (typeof shim === 'string') throw new Error(`syncs cannot be made slow: ${shim}`);
  return shim.environment({ directory, troubleFile: troubleFile(directory) });
}

type MemberStatus = NonNullable<EndpointStatus['status']>;

export class BenchCluster {
  readonly #cluster: ProcessCluster;
  readonly #directory: string;
  readonly #reports: StallReports;

  private constructor(cluster: ProcessCluster, directory: string, reports: StallReports) {
    this.#cluster = cluster;
    this.#directory = directory;
    this.#reports = reports;
  }

  /** Resolves when the cluster has a leader. */
  static async start(options: BenchClusterOptions): Promise<BenchCluster> {
    const { store, nodes, settings = [], profileDirectory, probesStalls = false } = options;
    const directory = await makeWorkspace();
    const profiling =
      profileDirectory === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profileDirectory}`];
    const probing = probesStalls ? PROBING : [];
    const heap = options.hasLargeHeap === true ? [LARGE_HEAP] : [];
    const reports = new StallReports();
    const environment = options.hasSlowSyncs === true ? shimEnvironment(directory) : {};
    const cluster = await ProcessCluster.start({
      nodes,
      store,
      directory,
      serveArguments: [
        // Some rows enable authentication, and measure it without TLS.
        '--insecure',
        ...settings.flatMap((setting) => ['--set', setting]),
        ...(options.servesEtcd === true ? ['--etcd', 'on'] : []),
      ],
      cliOf: () => (options.build ?? measured()).cli,
      nodeArguments: [...heap, ...probing, ...profiling],
      environmentOf: () => environment,
      onLog: (id, line) => reports.read(`node ${id}`, line),
    });
    const started = new BenchCluster(cluster, directory, reports);
    const leader = await started.leader();
    if (options.isApart === true) {
      const [spare, ...followers] = cluster.ids.filter((id) => id !== leader);
      await started.stopNode(spare!);
      await setApart([leader, ...followers].map((id) => cluster.pid(id)));
    }
    return started;
  }

  get ids(): readonly string[] {
    return this.#cluster.ids;
  }

  get endpoints(): readonly string[] {
    return this.#cluster.endpoints;
  }

  /** Undefined for nodes that do not run. */
  get pids(): readonly (number | undefined)[] {
    return this.#cluster.ids.map((id) => this.#cluster.pid(id));
  }

  /** The id of the leader; waits until all running nodes agree on it. */
  async leader(): Promise<string> {
    return await this.#eventually('a leader', async () => {
      const known = (await this.statuses()).filter((status) => status !== undefined);
      const running = this.#cluster.ids.filter((id) => this.#cluster.isRunning(id));
      const leader = known.find(({ role }) => role === 'leader');
      const agreed = known.every((status) => status.leader === leader?.id);
      return leader !== undefined && agreed && known.length === running.length
        ? leader.id
        : undefined;
    });
  }

  async follower(): Promise<string> {
    const leader = await this.leader();
    return this.#cluster.ids.find((id) => id !== leader)!;
  }

  async statuses(): Promise<readonly (MemberStatus | undefined)[]> {
    const all = await statusOf({ endpoints: this.endpoints });
    return all.map(({ status }) => status);
  }

  async statusOf(id: string): Promise<MemberStatus | undefined> {
    const [first] = await statusOf({ endpoints: [this.#cluster.endpoint(id)] });
    return first?.status;
  }

  /** Waits until a node has applied entries up to `index`, and serves clients. */
  async caughtUp(id: string, index: number): Promise<void> {
    await this.#eventually(`${id} at ${index}`, async () => {
      const status = await this.statusOf(id);
      return status !== undefined && status.appliedIndex >= index ? true : undefined;
    });
    // A node that is still restoring its snapshot already reports that snapshot's index.
    await this.#eventually(`${id} ready`, async () => {
      const { ok } = await fetch(`http://${this.endpoint(id)}/readyz`);
      return ok ? true : undefined;
    });
  }

  usage(id: string): Promise<Usage | undefined> {
    return usageOf(this.#cluster.pid(id));
  }

  /** CPU time of all nodes that run. */
  cpuMs(): Promise<number | undefined> {
    return cpuMsOf(this.pids.filter((pid) => pid !== undefined));
  }

  /** The longest stall of a node's event loop since the last call, in ms. */
  longestStall(id: string): Promise<number> {
    return this.#reports.ask(`node ${id}`, this.#cluster.pid(id));
  }

  /** Makes every fsync of every node take this much longer from now on; 0 ends that. */
  slowSyncs(latencyMs: number): void {
    const how = latencyMs === 0 ? undefined : ({ type: 'slow', latencyMs } as const);
    setShimFault(troubleFile(this.#directory), how);
  }

  async kill(id: string): Promise<void> {
    await this.#cluster.signal(id, 'SIGKILL');
  }

  async stopNode(id: string): Promise<void> {
    await this.#cluster.signal(id, 'SIGTERM');
  }

  startNode(id: string): void {
    this.#cluster.startNode(id);
  }

  directory(id: string): string {
    return this.#cluster.directory(id);
  }

  endpoint(id: string): string {
    return this.#cluster.endpoint(id);
  }

  async stop(): Promise<void> {
    await this.#cluster.stop();
    await removeWorkspace(this.#directory);
  }

  async #eventually<T>(what: string, look: () => Promise<T | undefined>): Promise<T> {
    const deadline = performance.now() + READY_PATIENCE_MS;
    for (;;) {
      const found = await look();
      if (found !== undefined) return found;
      if (performance.now() > deadline) {
        const lines = this.#cluster.ids.flatMap((id) => this.#cluster.log(id).slice(-3));
        throw new Error(`waited in vain for ${what}; nodes said: ${lines.join(' | ')}`);
      }
      await sleep(POLL_MS);
    }
  }
}
