/** What the steps of one run share. Each step starts what it needs and does not find running. */
import type { InstalledEtcd } from '../../bench/peers/newest-etcd.ts';
import { ControlPlane } from './control-plane.ts';
import type { Programs } from './programs.ts';
import { Nodes } from './stores.ts';

export interface EtcdReleases {
  readonly oldest: InstalledEtcd;
  readonly newest: InstalledEtcd;
}

export class Lab {
  readonly programs: Programs;
  readonly etcds: EtcdReleases;
  readonly plane: ControlPlane;
  /** The nodes that were started last. */
  current: Nodes | undefined;
  #clusters = 0;

  private constructor(programs: Programs, etcds: EtcdReleases, plane: ControlPlane) {
    this.programs = programs;
    this.etcds = etcds;
    this.plane = plane;
  }

  static async prepare(programs: Programs, etcds: EtcdReleases): Promise<Lab> {
    return new Lab(programs, etcds, await ControlPlane.prepare(programs));
  }

  /** Stops everything, and prepares nodes without data. */
  async newNodes(count = 3): Promise<Nodes> {
    await this.stop();
    this.current = await Nodes.prepare(this.programs, `nodes-${++this.#clusters}`, count);
    return this.current;
  }

  async nodes(): Promise<Nodes> {
    if (this.current === undefined) await (await this.newNodes()).start();
    return this.current!;
  }

  /** Resolves to the nodes once the whole control plane has been started on them. */
  async running(): Promise<Nodes> {
    const nodes = await this.nodes();
    await this.plane.startApiserver(nodes);
    this.plane.startControllers();
    return nodes;
  }

  async stop(): Promise<void> {
    await this.plane.stop();
    const cluster = this.current?.cluster;
    for (const id of cluster?.ids ?? []) await cluster?.signal(id, 'SIGKILL');
    this.current = undefined;
  }
}

/** Resolves to a note for the log. */
export type Step = (lab: Lab) => Promise<string>;
