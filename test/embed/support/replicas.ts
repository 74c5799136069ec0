import { Holdfast, MemoryLogStore } from '../../../src/index.ts';
import type { HoldfastNode, ReplicaOptions } from '../../../src/index.ts';
import { freeAddresses } from '../../support/ports.ts';

/** Replicas in this process, with a discovery that lists those that run or start. */
export class Service implements AsyncDisposable {
  readonly listed: Set<string> = new Set();
  readonly running: Set<HoldfastNode> = new Set();
  readonly log: string[] = [];
  readonly discover = (): string[] => [...this.listed];
  readonly #options: Partial<ReplicaOptions>;
  readonly #aborted = new AbortController();

  constructor(options: Partial<ReplicaOptions> = {}) {
    this.#options = options;
  }

  async start(more: Partial<ReplicaOptions> = {}): Promise<HoldfastNode> {
    const listen = more.listen ?? (await freeAddresses(1))[0]!;
    this.listed.add(listen);
    try {
      const node = await Holdfast.start({
        discover: this.discover,
        create: true,
        store: new MemoryLogStore(),
        listen,
        log: (level, line) => {
          this.log.push(`${level} ${line}`);
          if (process.env['HOLDFAST_SHOW_LOG']) console.log(Date.now() % 1e5, listen, level, line);
        },
        signal: AbortSignal.any([this.#aborted.signal]),
        ...this.#options,
        ...more,
      });
      this.running.add(node);
      return node;
    } catch (error) {
      this.listed.delete(listen);
      throw error;
    }
  }

  startMany(
    count: number,
    more = (_i: number): Partial<ReplicaOptions> => ({}),
  ): Promise<HoldfastNode[]> {
    return Promise.all(Array.from({ length: count }, (_, i) => this.start(more(i))));
  }

  /** With `handOver: 0` it is gone as after a crash. */
  async stop(nodes: Iterable<HoldfastNode>, options?: { handOver: 0 }): Promise<void> {
    const stopOne = async (node: HoldfastNode): Promise<void> => {
      await node.stop(options);
      this.running.delete(node);
      this.listed.delete(node.address);
    };
    await Promise.all([...nodes].map(stopOne));
  }

  withRole(role: string): HoldfastNode[] {
    return [...this.running].filter((node) => node.status().replica?.role === role);
  }

  get leader(): HoldfastNode | undefined {
    return [...this.running].find((node) => node.status().role === 'leader');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#aborted.abort();
    await Promise.all([...this.running].map((node) => node.registry.close()));
    await this.stop(this.running, { handOver: 0 });
  }
}
