/** The processes of a plan: starts, kills and pauses them, and restarts those that end. */
import { spawn, type SpawnOptions } from 'node:child_process';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Guard } from '../real/guard.ts';
import { ManagedProcess } from '../real/managed-process.ts';
import { Timeline } from '../simulation/timeline.ts';
import type { Holder, Holders } from './holders.ts';
import { logOf } from './node-locations.ts';
import type { Plan, PlanNode } from './plan.ts';
import { processesWith, sendSignal, signalAll } from './processes.ts';
import { ProgramLog } from './program-log.ts';
import { youngerListener } from './sockets.ts';

/** A program that ended by itself is started again after this time. */
const RESTART_MS = 800;
/** How long a daemonized program may take until it listens. */
const HIDDEN_MS = 500;
const POLL_MS = 20;

export interface ProgramsParts {
  readonly plan: Plan;
  readonly nodes: readonly PlanNode[];
  /** The directory of the plan file, in which commands run. */
  readonly cwd: string;
  readonly guard: Pick<Guard, 'begun' | 'ended'>;
  /** Further environment variables, evaluated at each start. */
  readonly environmentOf: (id: string) => Readonly<Record<string, string>>;
  readonly now: () => number;
  /** Gets each line that a program prints, and its end. */
  readonly holders?: Pick<Holders, 'printed' | 'ended'>;
  /**
   * Whether the run is over. No program starts after that, since it would change the data kept as
   * evidence.
   */
  readonly isOver?: () => boolean;
  /** Called when a program has ended by itself; `how` is `exit code 1` or `signal SIGSEGV`. */
  readonly onDeath: (id: string, how: string) => void;
}

interface Program {
  readonly node: PlanNode;
  readonly timeline: Timeline;
  readonly log: ProgramLog;
  process: ManagedProcess | undefined;
  isPaused: boolean;
  /** Whether the program exited with code 0, and so may have daemonized. */
  mayHide: boolean;
}

export class Programs {
  readonly #parts: ProgramsParts;
  readonly #programs: ReadonlyMap<string, Program>;
  #isOver = false;

  constructor(parts: ProgramsParts) {
    this.#parts = parts;
    this.#programs = new Map(
      parts.nodes.map((node) => {
        const timeline = new Timeline(node.id);
        const fresh = { process: undefined, isPaused: false, mayHide: false };
        const log = new ProgramLog(logOf(node), parts.now);
        return [node.id, { node, timeline, log, ...fresh }];
      }),
    );
  }

  get ids(): readonly string[] {
    return [...this.#programs.keys()];
  }

  timeline(id: string): Timeline {
    return this.#program(id).timeline;
  }

  isRunning(id: string): boolean {
    return this.#program(id).process !== undefined;
  }

  /** The process that leads the node's group. */
  pid(id: string): number | undefined {
    return this.#program(id).process?.pid;
  }

  /** The output around a node's last error. */
  excerpt(id: string): readonly string[] {
    return this.#program(id).log.excerpt;
  }

  /** The last error that a node printed, or else its last lines. */
  lastWords(id: string): string {
    const said = this.#program(id).log.lastWords;
    return said === '' ? `${id} printed nothing` : `${id} printed last: ${said}`;
  }

  start(id: string): void {
    const program = this.#program(id);
    if (this.#isOver || this.#parts.isOver?.() === true || program.process !== undefined) return;
    const { plan, cwd, guard, environmentOf, now, holders, onDeath } = this.#parts;
    const { node, log, timeline } = program;
    const line = typeof plan.start === 'string' ? plan.start : plan.start(node);
    const env = { ...process.env, ...variablesOf(node), ...environmentOf(id) };
    const options: SpawnOptions = { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] };
    const child =
      typeof line === 'string'
        ? spawn(line, { ...options, shell: true })
        : spawn(line[0] ?? '', line.slice(1), options);
    log.started();
    const holder = this.#holderOf(id, () => program.process === started);
    const started: ManagedProcess = new ManagedProcess(child, {
      guard,
      leadsGroup: true,
      onLine: (text) => {
        log.printed(text);
        holders?.printed(holder, text);
      },
      onExit: (code) => {
        holders?.ended(holder);
        // The harness killed this process, so its exit is expected.
        if (program.process !== started) return;
        program.process = undefined;
        program.mayHide ||= code === 0;
        timeline.life(now(), 'down');
        if (this.#isOver) return;
        const how = code === null ? `signal ${started.signal}` : `exit code ${code}`;
        log.note(`ended by itself (${how})`);
        onDeath(id, how);
        setTimeout(() => this.start(id), RESTART_MS).unref();
      },
    });
    program.process = started;
    program.isPaused = false;
    timeline.life(now(), 'up');
  }

  /** One process of a node, which a later start replaces. */
  #holderOf(id: string, isCurrent: () => boolean): Holder {
    return {
      id,
      pause: () => isCurrent() && this.pause(id),
      resume: () => {
        if (isCurrent()) this.endPause(id);
      },
    };
  }

  async kill(id: string): Promise<void> {
    const program = this.#program(id);
    const killed = program.process;
    if (killed === undefined) return;
    program.process = undefined;
    program.timeline.life(this.#parts.now(), 'down');
    program.log.note(this.#isOver ? 'killed, since the run is over' : 'killed');
    signalAll(killed, 'SIGKILL');
    await killed.exited;
  }

  /** Returns false if the node is paused already. */
  pause(id: string): boolean {
    const program = this.#program(id);
    if (program.isPaused) return false;
    program.isPaused = true;
    // Stop the group first: a short hold of a lock may end during the search for descendants.
    program.process?.kill('SIGSTOP');
    program.timeline.life(this.#parts.now(), 'paused');
    program.log.note('paused');
    signalAll(program.process, 'SIGSTOP');
    return true;
  }

  endPause(id: string): void {
    const program = this.#program(id);
    if (!program.isPaused) return;
    program.isPaused = false;
    program.timeline.life(this.#parts.now(), 'up');
    program.log.note('resumed');
    signalAll(program.process, 'SIGCONT');
  }

  /** Whether something listens at the node's port for clients. */
  isListening(id: string): Promise<boolean> {
    const { port } = this.#program(id).node;
    return new Promise((resolve) => {
      const socket = connect({ port, host: '127.0.0.1' });
      const end = (found: boolean): void => {
        socket.destroy();
        resolve(found);
      };
      socket.once('connect', () => end(true)).once('error', () => end(false));
    });
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.ids.map((id) => this.kill(id)));
    await Promise.all([...this.#programs.values()].map((program) => this.#endHidden(program)));
    for (const { log } of this.#programs.values()) log.close();
  }

  /** Kills daemonized processes, which no signal to the group reaches. */
  async #endHidden({ node: { id, port, data }, mayHide }: Program): Promise<void> {
    const hidden = processesWith('DATA', data);
    for (const pid of hidden) sendSignal(pid);
    // Programs such as Redis overwrite their environment, so look for them by port instead.
    const deadline = performance.now() + (mayHide && hidden.length === 0 ? HIDDEN_MS : 0);
    while (performance.now() < deadline) {
      const pid = (await this.isListening(id)) ? youngerListener(port) : undefined;
      if (pid !== undefined) return sendSignal(pid);
      await sleep(POLL_MS);
    }
  }

  #program(id: string): Program {
    const program = this.#programs.get(id);
    if (program === undefined) throw new Error(`there is no node ${id}`);
    return program;
  }
}

function variablesOf({ id, port, peerPort, data }: PlanNode): Record<string, string> {
  return { ID: id, PORT: String(port), PEER_PORT: String(peerPort), DATA: data };
}
