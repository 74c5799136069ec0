/** The order of a stop. Each kind of node supplies its steps, and `stopPlan` their deadlines. */
import {
  abortedEffectsMs,
  lateFunctionsMs,
  planAfter,
  SharedCall,
  stopPlan,
} from '../base/index.ts';
import type { StopPlan, StopSettings } from '../base/index.ts';
import type { RegistryClient } from '../client/registry-client.ts';
import type { Leaderships } from './leaderships.ts';
import type { LocalMachines } from './local-machines.ts';

/** The work that a program does through its node. */
interface ProgramWork {
  /** `close` waits for jobs, and releases locks. */
  readonly client?: Pick<RegistryClient, 'jobs' | 'functions' | 'close'>;
  readonly effects: Pick<LocalMachines, 'stop'>;
  readonly leaderships: Pick<Leaderships, 'end'>;
}

export interface StopSteps {
  readonly now: () => number;
  /** Absent for a node without a registry. */
  readonly program?: ProgramWork;
  /** Has changes saved at once from now on, since a kill may cut the drains short. */
  readonly hurryBackups?: () => void;
  /** Asks the cluster to replace a replica, which keeps running until `leave`. */
  readonly announceLeaving?: (handOverMs: number) => void;
  /** Hands over or saves the state, and ends the node. Each `stop` calls it. */
  readonly leave: (plan: StopPlan) => Promise<void>;
}

/** A node with the member that the shutdown of its process uses, and no program. */
export interface Stoppable {
  readonly stopper: NodeStop;
}

export class NodeStop {
  readonly #settings: StopSettings;
  readonly #steps: StopSteps;
  readonly #closing = new SharedCall();
  /** Undefined until a stop begins. The supervisor's grace period runs from the first request. */
  #planned: { readonly plan: StopPlan; readonly atMs: number } | undefined;

  constructor(settings: StopSettings, steps: StopSteps) {
    this.#settings = settings;
    this.#steps = steps;
  }

  /** Whether the program's work is being finished, after which its client closes. */
  get isClosing(): boolean {
    return this.#closing.hasBegun;
  }

  /** Returns the plan for a signal that arrives now. */
  planAtSignal(serviceDrainMs: number): StopPlan {
    const jobsDrainMs = this.#steps.program?.client?.jobs.worker.drainMs;
    return stopPlan({ ...this.#settings, jobsDrainMs, serviceDrainMs });
  }

  /** Begins the steps that run while the service drains. The client works until `stop`. */
  prepare(plan: StopPlan): void {
    this.shorten(plan);
    const { program, hurryBackups } = this.#steps;
    hurryBackups?.();
    void program?.client?.jobs.stop();
    if (program !== undefined && plan.handOverMs > 0) void this.#beginHandOver(program);
  }

  /** After `prepare`: stops the calls of `Election.lead`, and gives any function `forMs`. */
  drainFunctions(forMs: number): void {
    this.#steps.program?.client?.functions.drain(forMs, lateFunctionsMs(this.#left));
  }

  /** @param handOverMs replaces a replica's option `handOver`, and bounds the drain of jobs */
  async stop(handOverMs?: number): Promise<void> {
    const { program, leave } = this.#steps;
    const { jobs, functions } = program?.client ?? {};
    if (handOverMs !== undefined) jobs?.worker.abortIn(handOverMs);
    const drained = jobs?.stop();
    const jobsDrainMs = jobs?.worker.isRunning === true ? jobs.worker.drainMs : undefined;
    const own = this.#settings.handOverMs;
    const given = { handOverMs: own === undefined ? own : (handOverMs ?? own), jobsDrainMs };
    const drainLeftMs = functions?.drainLeftMs ?? 0;
    const plan = this.shorten(stopPlan({ ...this.#settings, ...given, drainLeftMs }));
    // Await only if needed: after any `await`, the node would accept calls made right after `stop`.
    if (program !== undefined) {
      if (jobsDrainMs !== undefined) this.#steps.hurryBackups?.();
      const hasWork = jobsDrainMs !== undefined || functions?.isDraining === true;
      // Work drains beside the hand-over: in sequence, they would outlast the grace period.
      if (hasWork && plan.handOverMs > 0) {
        await Promise.all([drained, this.#beginHandOver(program)]);
      }
      await this.#close(program, this.#stopEffects(program));
    }
    await leave(this.#left);
  }

  /** Finishes the program's work as quickly as possible, since the node has ended. */
  async ended(): Promise<void> {
    const { program } = this.#steps;
    const { effectsMs } = stopPlan({ ...this.#settings, handOverMs: 0 });
    if (program !== undefined) await this.#close(program, program.effects.stop(effectsMs, 0));
  }

  /** Begins to follow a plan. If a stop has begun already, its deadlines can only come closer. */
  shorten(plan: StopPlan): StopPlan {
    const nowMs = this.#steps.now();
    const { plan: present = plan, atMs = nowMs } = this.#planned ?? {};
    this.#planned = { plan: planAfter(present, nowMs - atMs, plan), atMs: nowMs };
    return this.#planned.plan;
  }

  get #left(): StopPlan {
    const { plan, atMs } = this.#planned!;
    return planAfter(plan, this.#steps.now() - atMs);
  }

  #stopEffects({ effects }: ProgramWork): Promise<void> | undefined {
    const plan = this.#left;
    return effects.stop(plan.effectsMs, abortedEffectsMs(plan, this.#settings));
  }

  async #beginHandOver(program: ProgramWork): Promise<void> {
    // The hand-over moves the leadership, which would abort the running effects.
    await this.#stopEffects(program);
    program.leaderships.end();
    const { handOverMs } = this.#left;
    if (handOverMs > 0 && !this.isClosing) this.#steps.announceLeaving?.(handOverMs);
  }

  /** Closes the client before the node, so that its sessions end while it reaches the cluster. */
  #close(program: ProgramWork, effects: Promise<void> | undefined): Promise<void> {
    return this.#closing.run(async () => {
      if (effects !== undefined) await effects;
      program.leaderships.end();
      await program.client?.close();
    });
  }
}
