import { Holdfast, MemoryLogStore } from '../../../src/index.ts';
import type { HoldfastNode, ReplicaOptions } from '../../../src/index.ts';
import { freeAddresses } from '../../support/ports.ts';
import { withInit } from './init.ts';

/**
 * Replicas in this process, with a discovery that lists those that run or start. The first one gets
 * `holdfast init`, unless `init` is false. Fewer than three need `voters: 1` to accept writes.
 */
export class Service implements AsyncDisposable {
  readonly listed: Set<string> = new Set();
  readonly running: Set<HoldfastNode> = new Set();
  readonly log: string[] = [];
  readonly discover = (): string[] => [...this.listed];
  readonly #options: Partial<ReplicaOptions>;
  readonly #aborted = new AbortController();
  #needsInit: boolean;

  constructor(options: Partial<ReplicaOptions> = {}, { init = true }: { init?: boolean } = {}) {
    this.#needsInit = init;
    this.#options = options;
  }

  async start(more: Partial<ReplicaOptions> = {}): Promise<HoldfastNode> {
    const isFirst = this.#needsInit;
    this.#needsInit = false;
    const listen = more.listen ?? (await freeAddresses(1))[0]!;
    this.listed.add(listen);
    try {
      const options: ReplicaOptions = {
        discover: this.discover,
        store: new MemoryLogStore(),
        listen,
        log: (level, line) => {
          this.log.push(`${level} ${line}`);
          if (process.env['HOLDFAST_SHOW_LOG']) console.log(Date.now() % 1e5, listen, level, line);
        },
        signal: AbortSignal.any([this.#aborted.signal]),
        ...this.#options,
        ...more,
      };
      const starting = Holdfast.start(options);
      const node = await (isFirst ? withInit(starting, [listen], options) : starting);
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
