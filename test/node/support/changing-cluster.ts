/** A cluster whose nodes are restarted with other election timeouts. */
import { Cluster, resultOf, type Instance, type StartOverrides } from './cluster.ts';

export class ChangingCluster extends Cluster {
  readonly timeouts: Map<string, number>;
  readonly #overrides: StartOverrides;

  constructor(
    names: readonly string[],
    timeoutMs: number,
    { lines = [], ...overrides }: StartOverrides & { readonly lines?: string[] } = {},
  ) {
    const timeouts = new Map(names.map((name) => [name, timeoutMs]));
    super(names, {
      settingsOf: (name) => ({ electionTimeoutMs: timeouts.get(name)! }),
      log: (level, line) => void lines.push(`${level} ${line}`),
    });
    this.timeouts = timeouts;
    this.#overrides = overrides;
  }

  override start(name: string): Instance {
    return super.start(name, this.peers, this.#overrides);
  }

  async change(name: string, timeoutMs: number): Promise<void> {
    await this.crash(name);
    this.timeouts.set(name, timeoutMs);
    this.start(name);
  }

  async lead(name: string): Promise<Instance> {
    let done = this.status(name).role === 'leader';
    if (!done)
      void this.at(name)
        .node.transfer(name as never)
        .then(() => (done = true));
    await this.world.until(`${name} leads`, () => done);
    return this.leader();
  }

  /** The result of a lease read on the old leader, after a new leader has written x again. */
  async readAfterNextWrite(old: Instance): Promise<string> {
    const successor = (): Instance | undefined =>
      this.running().find(({ id, node }) => id !== old.id && node.status().role === 'leader');
    await this.world.until('another leads', () => successor() !== undefined);
    await this.write(successor()!, 'x');
    const read = this.read(old, 'x', 'lease', 100);
    await this.settled(read);
    return resultOf(read);
  }
}
