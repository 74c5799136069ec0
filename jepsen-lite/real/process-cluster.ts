/** A cluster of real `holdfast serve` processes on loopback, to be killed, paused and restarted. */
import { spawn, type ChildProcess } from 'node:child_process';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ChildCommand } from './child-command.ts';
import type { Guard } from './guard.ts';
import { ManagedProcess } from './managed-process.ts';
import type { StoreChoice } from './store-module.ts';

/** The file of the command `holdfast`. */
export const CLI: string = fileURLToPath(new URL('../../../bin/holdfast.js', import.meta.url));
const STOP_TIMEOUT_MS = 10_000;
/** Log lines kept per node for the report of a failure. */
const KEPT_LINES = 200;

export interface ProcessClusterOptions {
  /** The number of initial members. */
  readonly nodes: number;
  /** Slots for further nodes, which do not bootstrap the cluster but join it. */
  readonly spares?: number;
  /** A module needs a `cliOf` that loads it, which `holdfast serve` does not. */
  readonly store: StoreChoice;
  /** The cluster's name; if absent, the default of `serve`. */
  readonly clusterName?: string;
  /** The parent of the nodes' data directories. */
  readonly directory: string;
  readonly onLog?: (id: string, line: string) => void;
  /** Called with each message that a process sends. */
  readonly onMessage?: (id: string, message: unknown) => void;
  /** Called when a process has ended, for any reason. */
  readonly onExit?: (id: string, code: number | null) => void;
  /** Registers every node's process, so that none outlives the harness, even if that is killed. */
  readonly guard?: Pick<Guard, 'begun' | 'ended'>;
  /** Whether to shield the nodes from Ctrl-C in the terminal. The caller must then stop them. */
  readonly isDetached?: boolean;
  /**
   * The command-line program that a node runs, evaluated at each of its starts; by default that of
   * this build.
   */
  readonly cliOf?: (id: string) => string;
  /** Further arguments for one node's `serve`, evaluated at each of its starts. */
  readonly argumentsOf?: (id: string) => readonly string[];
  /** Further environment variables for one node's process, evaluated at each of its starts. */
  readonly environmentOf?: (id: string) => Readonly<Record<string, string>>;
  /** Further arguments for every `serve`. */
  readonly serveArguments?: readonly string[];
  /** Arguments that follow and override `serveArguments`, evaluated at each start. */
  readonly lastArguments?: () => readonly string[];
  /** Further arguments for Node.js itself, for example `--cpu-prof`. */
  readonly nodeArguments?: readonly string[];
}

interface NodeSlot {
  readonly id: string;
  readonly isInitialMember: boolean;
  endpoint: string;
  child: ChildProcess | undefined;
  exited: Promise<void>;
  readonly log: string[];
}

/**
 * The ports are below the ephemeral range, so that no other process gets a node's port by chance
 * while the node is down, and responds in its place.
 */
const FIRST_PORT = 25_000;
const PORTS = 7_000;
const TRIES = 100;
/** The last ports that this process has handed out. Their nodes may not listen yet. */
let recentPorts: readonly number[] = [];
const RECENT_PORTS = 1_000;

/** Ports that were free a moment ago. */
export async function freePorts(count: number): Promise<number[]> {
  const servers: Server[] = [];
  for (let tries = 0; servers.length < count && tries < TRIES * count; tries++) {
    const port = FIRST_PORT + Math.floor(Math.random() * PORTS);
    if (recentPorts.includes(port)) continue;
    recentPorts = [...recentPorts, port].slice(-RECENT_PORTS);
    const server = await listening(port);
    if (server !== undefined) servers.push(server);
  }
  if (servers.length < count) throw new Error('no free port was found');
  const ports = servers.map((server) => {
    const address = server.address();
    if (address === null || typeof address === 'string') throw new Error('no port was given');
    return address.port;
  });
  await Promise.all(
    servers.map((server) => new Promise<void>((resolve) => server.close(() => resolve()))),
  );
  return ports;
}

/** Listens on a port; undefined if it is taken. */
function listening(port: number): Promise<Server | undefined> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined));
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}

export class ProcessCluster {
  readonly #options: ProcessClusterOptions;
  readonly #slots: ReadonlyMap<string, NodeSlot>;

  private constructor(options: ProcessClusterOptions, ports: readonly number[]) {
    this.#options = options;
    this.#slots = new Map(
      ports.map((port, i) => {
        const id = String.fromCharCode('a'.charCodeAt(0) + i);
        const endpoint = `127.0.0.1:${port}`;
        const isInitialMember = i < options.nodes;
        const exited = Promise.resolve();
        return [id, { id, isInitialMember, endpoint, child: undefined, exited, log: [] }];
      }),
    );
  }

  /** Starts all initial members. They bootstrap by themselves; use a client to wait until ready. */
  static async start(options: ProcessClusterOptions): Promise<ProcessCluster> {
    const cluster = await ProcessCluster.prepare(options);
    for (const { id, isInitialMember } of cluster.#slots.values())
      if (isInitialMember) cluster.startNode(id);
    return cluster;
  }

  /** Chooses the ports without starting a node. */
  static async prepare(options: ProcessClusterOptions): Promise<ProcessCluster> {
    return new ProcessCluster(options, await freePorts(options.nodes + (options.spares ?? 0)));
  }

  get options(): ProcessClusterOptions {
    return this.#options;
  }

  get ids(): readonly string[] {
    return [...this.#slots.keys()];
  }

  get endpoints(): readonly string[] {
    return [...this.#slots.values()].map((slot) => slot.endpoint);
  }

  /** The cluster name that clients must give, so that no other cluster serves them. */
  get clusterName(): string {
    return this.#options.clusterName ?? '';
  }

  endpoint(id: string): string {
    return this.#slot(id).endpoint;
  }

  pid(id: string): number | undefined {
    return this.#slot(id).child?.pid;
  }

  isRunning(id: string): boolean {
    return this.#slot(id).child !== undefined;
  }

  /** Chooses another address for a node that is down. */
  async move(id: string): Promise<void> {
    const [port] = await freePorts(1);
    this.#slot(id).endpoint = `127.0.0.1:${port}`;
  }

  /** The newest log lines of a node. */
  log(id: string): readonly string[] {
    return this.#slot(id).log;
  }

  /** The directory of a node. */
  directory(id: string): string {
    return join(this.#options.directory, this.#slot(id).id);
  }

  /** @param isJoining the node waits to be added instead of bootstrapping; spare nodes always do */
  startNode(id: string, isJoining = false): void {
    const slot = this.#slot(id);
    if (slot.child !== undefined) throw new Error(`node ${id} runs already`);
    const { store, argumentsOf, serveArguments = [], nodeArguments = [] } = this.#options;
    const { isDetached: detached = false } = this.#options;
    const env = { ...process.env, ...this.#options.environmentOf?.(id) };
    const { clusterName } = this.#options;
    const name = clusterName === undefined ? [] : ['--cluster', clusterName];
    const nodeFlags = store === 'memory' ? [] : ['--data', this.directory(id)];
    const others = isJoining || !slot.isInitialMember ? ['--join'] : ['--peers', this.#peers()];
    const child = spawn(
      process.execPath,
      [
        ...nodeArguments,
        this.#options.cliOf?.(id) ?? CLI,
        'serve',
        '--id',
        id,
        '--listen',
        slot.endpoint,
        ...others,
        ...name,
        '--store',
        store,
        ...nodeFlags,
        ...(argumentsOf?.(id) ?? []),
        ...serveArguments,
        ...(this.#options.lastArguments?.() ?? []),
      ],
      // Advanced serialization, because commands for users' state machines contain bytes.
      { stdio: ['ignore', 'pipe', 'pipe', 'ipc'], serialization: 'advanced', env, detached },
    );
    slot.child = child;
    child.on('message', (message) => {
      // A message may still arrive after the process has ended.
      if (slot.child === child) this.#options.onMessage?.(id, message);
    });
    const kept = new ManagedProcess(child, {
      guard: this.#options.guard,
      onLine: (line) => {
        slot.log.push(line);
        if (slot.log.length > KEPT_LINES) slot.log.shift();
        this.#options.onLog?.(id, line);
      },
      onExit: (code) => {
        if (slot.child === child) slot.child = undefined;
        this.#options.onExit?.(id, code);
      },
    });
    slot.exited = kept.exited;
  }

  /** Sends a command to the process. */
  send(id: string, message: ChildCommand): void {
    const { child } = this.#slot(id);
    // Ignore send errors: the process may be about to exit.
    if (child?.connected === true) child.send(message, () => undefined);
  }

  /** Sends a signal. If it ends the process, waits for that. */
  async signal(id: string, signal: 'SIGKILL' | 'SIGTERM' | 'SIGSTOP' | 'SIGCONT'): Promise<void> {
    const slot = this.#slot(id);
    slot.child?.kill(signal);
    if (signal === 'SIGKILL' || signal === 'SIGTERM') await slot.exited;
  }

  /** Stops every process, gracefully at first. */
  async stop(): Promise<void> {
    await Promise.all(
      [...this.#slots.values()].map(async (slot) => {
        const child = slot.child;
        if (child === undefined) return;
        child.kill('SIGCONT');
        child.kill('SIGTERM');
        const timer = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
        await slot.exited;
        clearTimeout(timer);
      }),
    );
  }

  /** The initial members with their current addresses. */
  #peers(): string {
    return [...this.#slots.values()]
      .filter(({ isInitialMember }) => isInitialMember)
      .map(({ id, endpoint }) => `${id}=${endpoint}`)
      .join(',');
  }

  #slot(id: string): NodeSlot {
    const slot = this.#slots.get(id);
    if (slot === undefined) throw new Error(`there is no node ${id}`);
    return slot;
  }
}
