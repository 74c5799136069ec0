/** The processes of a service, which an orchestrator starts, lists in discovery, and stops. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Guard } from '../../../jepsen-lite/real/guard.ts';
import { entryOf, needsInit, type Build } from '../builds.ts';
import type { Ending } from '../nodes.ts';
import { runInit, type InitTarget } from '../../support/init.ts';
import { freePorts } from '../../support/ports.ts';
import type { ReplicaSettings } from './settings.ts';

const PATIENCE_MS = 60_000;
const POLL_MS = 100;
const LINES_SHOWN = 20;

export interface Replica {
  readonly build: Build;
  readonly settings: ReplicaSettings;
  readonly process: ChildProcess;
  /** Set once the replica is ready. */
  id: string | undefined;
  /** What it wrote to stderr. */
  output: string;
  hasEnded: boolean;
}

export interface FleetOptions extends Pick<ReplicaSettings, 'holdLevel' | 'handOver'> {
  readonly guard: Guard;
  readonly directory: string;
  /** What each process runs. It gets its `ReplicaSettings` in JSON, and sends its id when ready. */
  readonly program: { readonly main: URL; readonly variables?: NodeJS.ProcessEnv };
}

/** `path` is the directory of an earlier replica. Without it the disk is empty. */
export type Placement = Partial<Pick<ReplicaSettings, 'path' | 'isOnThread'>>;

export class Fleet {
  readonly #options: FleetOptions;
  readonly #discoveryFile: string;
  readonly #replicas = new Set<Replica>();
  /** The replicas whose end is no failure. */
  readonly #ending = new Set<Replica>();
  #started = 0;

  constructor(options: FleetOptions) {
    this.#options = options;
    this.#discoveryFile = join(options.directory, 'discovery.json');
  }

  /** Oldest first. */
  get replicas(): readonly Replica[] {
    return [...this.#replicas];
  }

  get addresses(): readonly string[] {
    return this.replicas.map(({ settings }) => settings.listen);
  }

  /** Starts one replica for each placement at a new address, and waits until all are ready. */
  async start(build: Build, placements: readonly Placement[]): Promise<void> {
    await this.#untilReady(build, await this.#launch(build, placements));
  }

  /** Like `start`, for replicas that begin a cluster. */
  async bootstrap(
    build: Build,
    placements: readonly Placement[],
    access: Omit<InitTarget, 'discover'> = {},
  ): Promise<void> {
    const started = await this.#launch(build, placements, true);
    if (needsInit(build)) await runInit({ ...access, discover: this.addresses });
    await this.#untilReady(build, started);
  }

  async #untilReady(build: Build, started: readonly Replica[]): Promise<void> {
    await this.until(`replicas of ${build.name} to be ready`, () =>
      started.every(({ id }) => id !== undefined),
    );
  }

  /** Starts a replica that has to exit before it is ready. Resolves to its error output. */
  async lastWordsOf(build: Build, placement: Placement): Promise<string> {
    const replica = (await this.#launch(build, [placement]))[0]!;
    this.#ending.add(replica);
    await this.until(`the replica of ${build.name} to end`, () => {
      if (replica.id !== undefined) throw new Error(`a replica of ${build.name} became ready`);
      return replica.hasEnded;
    });
    this.#remove(replica);
    return replica.output;
  }

  /** @throws if the replica does not exit with code 0 after SIGTERM */
  async end(replica: Replica, ending: Ending): Promise<void> {
    this.#check();
    this.#ending.add(replica);
    replica.process.kill(ending);
    await this.until(`${replica.id} to end`, () => replica.hasEnded);
    this.#remove(replica);
    if (ending === 'SIGTERM' && replica.process.exitCode !== 0) {
      throw new Error(`a replica did not stop cleanly: ${describe(replica)}`);
    }
  }

  async #launch(
    build: Build,
    placements: readonly Placement[],
    create = false,
  ): Promise<readonly Replica[]> {
    const { directory, holdLevel, handOver } = this.#options;
    const ports = await freePorts(placements.length);
    const shared = {
      entry: entryOf(build),
      discoveryFile: this.#discoveryFile,
      holdLevel,
      handOver,
    };
    const started = placements.map((placement, at) => {
      const own = { listen: `127.0.0.1:${ports[at]}`, path: join(directory, `${this.#started++}`) };
      return this.#fork(build, {
        ...shared,
        ...own,
        ...(!needsInit(build) && { create }),
        isOnThread: false,
        ...placement,
      });
    });
    this.#publish();
    return started;
  }

  #fork(build: Build, settings: ReplicaSettings): Replica {
    const { guard, program } = this.#options;
    const options = { silent: true, detached: true, env: { ...process.env, ...program.variables } };
    const child = fork(program.main, [JSON.stringify(settings)], options);
    const initial = { id: undefined, output: '', hasEnded: false };
    const replica: Replica = { build, settings, process: child, ...initial };
    guard.begun(child.pid!);
    child.once('exit', () => guard.ended(child.pid!));
    child.once('close', () => (replica.hasEnded = true));
    child.once('message', (id: string) => (replica.id = id));
    child.stderr!.setEncoding('utf8').on('data', (text: string) => (replica.output += text));
    this.#replicas.add(replica);
    return replica;
  }

  #remove(replica: Replica): void {
    this.#replicas.delete(replica);
    this.#ending.delete(replica);
    this.#publish();
  }

  #publish(): void {
    const draft = `${this.#discoveryFile}.new`;
    writeFileSync(draft, JSON.stringify(this.addresses));
    renameSync(draft, this.#discoveryFile);
  }

  #check(): void {
    const ended = this.replicas.find((one) => one.hasEnded && !this.#ending.has(one));
    if (ended !== undefined) throw new Error(`a replica ended by itself: ${describe(ended)}`);
  }

  /** @throws when it takes too long, or a replica has ended by itself */
  readonly until = async (what: string, holds: () => boolean | Promise<boolean>): Promise<void> => {
    const endAt = performance.now() + PATIENCE_MS;
    for (this.#check(); !(await holds()); this.#check()) {
      if (performance.now() > endAt) {
        throw new Error(`waited too long for ${what}\n${this.replicas.map(describe).join('\n')}`);
      }
      await sleep(POLL_MS);
    }
  };

  /** Rejects as soon as a replica ends by itself, since `work` may then wait for a long time. */
  async during(work: Promise<unknown>): Promise<void> {
    const done = work.then(() => true);
    while (!(await Promise.race([done, sleep(POLL_MS, false)]))) this.#check();
  }

  /** Kills all replicas at once, so that none sees the others go. */
  async kill(): Promise<void> {
    const running = this.replicas.filter(({ hasEnded }) => !hasEnded);
    const closed = running.map((one) => once(one.process, 'close'));
    for (const replica of running) {
      this.#ending.add(replica);
      replica.process.kill('SIGKILL');
    }
    await Promise.all(closed);
    for (const replica of this.replicas) this.#remove(replica);
  }
}

function describe({ id, build, settings, output }: Replica): string {
  const lines = output.trimEnd().split('\n').slice(-LINES_SHOWN);
  return `${id ?? settings.listen}, ${build.name}:\n${lines.join('\n')}`;
}
