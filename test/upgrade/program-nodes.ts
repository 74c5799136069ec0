/** Nodes of one cluster, each in its own process, whose programs are replaced during the run. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Guard } from '../../jepsen-lite/real/guard.ts';
import { statusOf, type StatusReport } from '../../src/client/index.ts';
import { freePorts } from '../support/ports.ts';
import type { Ending } from './nodes.ts';
import type { ProgramSettings } from './node-program.ts';

const PATIENCE_MS = 30_000;
const POLL_MS = 50;

interface Running {
  readonly process: ChildProcess;
  /** What it wrote to stderr. */
  said: string;
}

export interface ProgramNodesOptions {
  readonly guard: Guard;
  readonly directory: string;
  /** The module that each process runs; it calls `runNode`. */
  readonly main: URL;
  readonly initialMembers: readonly string[];
  /** Nodes that may join later. */
  readonly later: readonly string[];
  /** Options of Node.js for each process. */
  readonly execArgv?: readonly string[];
  /** How long `until` waits. */
  readonly patienceMs?: number;
}

/** `Variant` is passed to the module, and says which program a node runs. */
export class ProgramNodes<Variant> {
  readonly #options: ProgramNodesOptions;
  readonly #addresses: ReadonlyMap<string, string>;
  readonly #running = new Map<string, Running>();

  private constructor(options: ProgramNodesOptions, addresses: ReadonlyMap<string, string>) {
    this.#options = options;
    this.#addresses = addresses;
  }

  /** No node runs yet. */
  static async prepare<Variant>(options: ProgramNodesOptions): Promise<ProgramNodes<Variant>> {
    const ids = [...options.initialMembers, ...options.later];
    const ports = await freePorts(ids.length);
    const addresses = new Map(ids.map((id, at) => [id, `127.0.0.1:${ports[at]}`]));
    return new ProgramNodes(options, addresses);
  }

  addressOf(id: string): string {
    return this.#addresses.get(id)!;
  }

  start(id: string, variant: Variant): void {
    const { guard, directory, main, initialMembers, execArgv = process.execArgv } = this.#options;
    const isInitialMember = initialMembers.includes(id);
    const settings: ProgramSettings<Variant> = {
      id,
      variant,
      listen: this.addressOf(id),
      peers: isInitialMember
        ? Object.fromEntries(initialMembers.map((one) => [one, this.addressOf(one)]))
        : {},
      path: join(directory, id),
    };
    // Linux shares the processor between sessions, and the nodes of other runs have their own too.
    const options = { silent: true, detached: true, execArgv: [...execArgv] };
    const child = fork(main, [JSON.stringify(settings)], options);
    const running: Running = { process: child, said: '' };
    const { pid } = child;
    if (pid !== undefined) {
      guard.begun(pid);
      child.once('exit', () => guard.ended(pid));
    }
    child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      running.said += text;
    });
    this.#running.set(id, running);
  }

  async end(id: string, ending: Ending = 'SIGTERM'): Promise<void> {
    const { process: child } = this.#running.get(id)!;
    this.#running.delete(id);
    if (child.exitCode !== null || child.signalCode !== null) return;
    const over = once(child, 'exit');
    child.kill(ending);
    await over;
  }

  async restart(id: string, variant: Variant, ending?: Ending): Promise<void> {
    await this.end(id, ending);
    this.start(id, variant);
    await this.ready(id);
  }

  signal(id: string, signal: NodeJS.Signals): void {
    this.#running.get(id)!.process.kill(signal);
  }

  async ready(id: string): Promise<void> {
    await this.until(`${id} to be ready`, async () => (await this.statusOf(id))?.ready === true);
  }

  /** Starts a node that has to exit by itself; resolves to its error output. */
  async lastWordsOf(id: string, variant: Variant): Promise<string> {
    this.start(id, variant);
    const running = this.#running.get(id)!;
    await this.until(`${id} to end`, () => running.process.exitCode !== null);
    this.#running.delete(id);
    return running.said;
  }

  /** What a node wrote to stderr, if it has ended by itself. */
  outputIfEnded(id: string): string | undefined {
    const { process: child, said } = this.#running.get(id)!;
    return child.exitCode === null && child.signalCode === null ? undefined : said;
  }

  async statusOf(id: string): Promise<StatusReport | undefined> {
    const [endpoint] = await statusOf({ endpoints: [this.addressOf(id)], requestTimeout: '2s' });
    return endpoint?.status;
  }

  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const endAt = performance.now() + (this.#options.patienceMs ?? PATIENCE_MS);
    while (!(await holds())) {
      if (performance.now() > endAt) throw new Error(`waited too long for ${what}${this.#ended()}`);
      await sleep(POLL_MS);
    }
  }

  /** The nodes that exited unexpectedly. */
  #ended(): string {
    return Array.from(this.#running)
      .filter(([id]) => this.outputIfEnded(id) !== undefined)
      .map(([id, { said }]) => `; ${id} has ended: ${said}`)
      .join('');
  }

  async stop(): Promise<void> {
    await Promise.all(Array.from(this.#running.keys(), (id) => this.end(id)));
  }
}
