/** What the steps of one run share. Each step starts what it needs and does not find running. */
import { ControlPlane } from './control-plane.ts';
import type { Programs } from './programs.ts';
import { Nodes } from './stores.ts';

export class Lab {
  readonly programs: Programs;
  readonly plane: ControlPlane;
  /** The nodes that were started last. */
  current: Nodes | undefined;
  #clusters = 0;

  private constructor(programs: Programs, plane: ControlPlane) {
    this.programs = programs;
    this.plane = plane;
  }

  static async prepare(programs: Programs): Promise<Lab> {
    return new Lab(programs, await ControlPlane.prepare(programs));
  }

  /** Stops everything, and prepares three nodes without data. */
  async newNodes(): Promise<Nodes> {
    await this.stop();
    this.current = await Nodes.prepare(this.programs, `nodes-${++this.#clusters}`);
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
