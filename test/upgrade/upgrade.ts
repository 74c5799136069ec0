/** Upgrades one cluster from one release to another under load, and checks the result. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Guard } from '../../jepsen-lite/real/guard.ts';
import { Recorder } from '../../jepsen-lite/real/recorder.ts';
import { clientEntryOf, type Build } from './builds.ts';
import { ClientProcess, type Stage } from './client-process.ts';
import { findingsIn, type Finding } from './findings.ts';
import { GuardedResource } from './guarded-resource.ts';
import { Nodes, type Store } from './nodes.ts';
import { replaceNodes } from './steps.ts';

export interface UpgradeOptions {
  readonly store: Store;
  readonly from: Build;
  readonly to: Build;
  /** The directory for all files. It is removed at the end, whatever the outcome. */
  readonly directory: string;
  readonly report: (finding: Finding) => void;
}

/** How long clients work between two steps. */
const CALM_MS = 1_000;
const READY_MS = 60_000;
const END_MS = 40_000;

export async function upgrade(options: UpgradeOptions): Promise<void> {
  const guard = Guard.start(options.directory);
  try {
    await new Upgrade(options, guard).run();
  } finally {
    await guard.close();
  }
}

class Upgrade {
  readonly #options: UpgradeOptions;
  readonly #guard: Guard;
  readonly #beganNs = process.hrtime.bigint();
  readonly #recorder = new Recorder(this.#beganNs);
  #clients: readonly ClientProcess[] = [];
  /** After a step that failed no other is tried. */
  #isBroken = false;

  constructor(options: UpgradeOptions, guard: Guard) {
    this.#options = options;
    this.#guard = guard;
  }

  async run(): Promise<void> {
    const { from, to } = this.#options;
    let nodes: Nodes | undefined;
    await this.#step(`three nodes found a cluster with ${from.name}`, async () => {
      nodes = await Nodes.start({ ...this.#options, guard: this.#guard });
    });
    if (nodes === undefined) return;
    try {
      await this.#step(`clients of ${from.name} and of ${to.name} begin`, () =>
        this.#begin(nodes!),
      );
      if (!this.#isBroken) await replaceNodes(nodes, from, to, this.#step);
      await this.#end(nodes);
    } finally {
      await Promise.all(this.#clients.map((client) => client.end()));
      await nodes.stop();
    }
  }

  readonly #step = async (what: string, act: () => Promise<unknown>): Promise<void> => {
    if (this.#isBroken) return;
    this.#isBroken = !(await this.#try(what, act));
    await sleep(CALM_MS);
  };

  async #try(what: string, act: () => Promise<unknown>): Promise<boolean> {
    const begunMs = performance.now();
    const { report } = this.#options;
    try {
      await act();
      const seconds = ((performance.now() - begunMs) / 1_000).toFixed(1);
      report({ what: `${what} (${seconds} s)`, isGood: true, why: '' });
      return true;
    } catch (error) {
      report({ what, isGood: false, why: String(error) });
      return false;
    }
  }

  /** Starts processes of both releases, each with clients that begin at every node. */
  async #begin({ cluster: { endpoints, clusterName } }: Nodes): Promise<void> {
    const { from, to, directory } = this.#options;
    const resource = new GuardedResource(this.#recorder);
    const builds = [from, to];
    const shared = { endpoints, clusterName, directory, beganNs: String(this.#beganNs) };
    this.#clients = builds.map((build, number) => {
      const own = { entry: clientEntryOf(build), number, processes: builds.length };
      return new ClientProcess({ ...shared, ...own }, resource, this.#guard);
    });
    await this.#reach('running', READY_MS);
  }

  async #reach(stage: Stage, patienceMs: number): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.reaches(stage, patienceMs)));
  }

  /** Also runs after a failed step, since the histories may show the reason. */
  async #end(nodes: Nodes): Promise<void> {
    const { directory, report } = this.#options;
    const stoppedNs = this.#recorder.nowNs();
    const haveEnded = await this.#try(
      'clients come to their end, and read what is there',
      async () => {
        for (const client of this.#clients) client.post({ type: 'stop' });
        await this.#reach('stopped', END_MS);
        for (const client of this.#clients) client.post({ type: 'finish' });
        await this.#reach('finished', END_MS);
      },
    );
    if (!haveEnded) return;
    await this.#try('all nodes hold the same', () => nodes.verify());
    await this.#try('no node ended by itself', async () => nodes.checkEnds());
    const [processes, guarded] = [this.#clients.length, this.#recorder.history()];
    for (const finding of await findingsIn({ directory, processes, guarded, stoppedNs }))
      report(finding);
  }
}
