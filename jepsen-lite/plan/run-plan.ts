/** A run on any program: starts it as the plan says, and checks what clients see under faults. */
import { mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError, messageOf } from '../../src/base/index.ts';
import { parseDuration } from '../../src/client/index.ts';
import { DiskShim } from '../real/disk-shim/shim.ts';
import { DiskFaults } from '../real/disk-faults.ts';
import { FaultSchedule } from '../real/fault-schedule.ts';
import { Guard } from '../real/guard.ts';
import { Recorder } from '../real/recorder.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import type { Explanation, InjectedFault, Phase, RunRecord } from '../simulation/run-record.ts';
import { Violations } from '../simulation/violations.ts';
import { counted, secondsText } from '../report/numbers.ts';
import { hadEffect } from '../report/fault-text.ts';
import { reasonOf } from './caller.ts';
import { callsOf, type Calls } from './calls.ts';
import { Clients } from './clients.ts';
import { drawPlanFaults } from './draw-faults.ts';
import { HolderPauses } from './holder-pauses.ts';
import { Holders } from './holders.ts';
import { PlanInjector } from './injector.ts';
import { evaluateRun, withExplanations } from './evaluate-run.ts';
import { keepFiles } from './kept-files.ts';
import { PlanNetwork } from './network.ts';
import { findLocations, nodesOf } from './node-locations.ts';
import type { Plan, PlanNode } from './plan.ts';
import type { PlanOptions } from './plan-options.ts';
import { firstFault, probe, type ProbeRetries } from './probe.ts';
import { Programs } from './programs.ts';

const POLL_MS = 50;

export interface PlanResult {
  readonly record: RunRecord;
  /** The directory with the logs and the data of the nodes, after a violation. */
  readonly kept?: string | undefined;
}

/**
 * Runs a plan once.
 * @throws HoldfastError `invalid-argument` if the program does not start, or serves no client
 */
export async function runPlan(plan: Plan, options: PlanOptions): Promise<PlanResult> {
  const directory = await realpath(await mkdtemp(join(tmpdir(), 'jepsen-lite-')));
  const guard = Guard.start(directory);
  try {
    const locations = await findLocations(plan.nodes ?? 1, directory);
    const random = randomFor(options.seed, 'network');
    const network = await PlanNetwork.open(locations, random, (id) => run.pid(id));
    const nodes = nodesOf(locations, network);
    const run = new PlanRun(plan, options, { directory, guard, network, nodes });
    const record = await run.run();
    if (record.violation === undefined) return { record };
    const { path: kept, explanation } = await keepFiles(locations, options.save);
    const violation = withExplanations(record.violation, [explanation]);
    return { record: { ...record, violation }, kept };
  } finally {
    await rm(directory, { recursive: true, force: true, maxRetries: 3 });
    await guard.close();
  }
}

interface Parts {
  /** The temporary directory that holds the nodes' directories. */
  readonly directory: string;
  readonly guard: Guard;
  readonly network: PlanNetwork;
  readonly nodes: readonly PlanNode[];
}

class PlanRun {
  readonly #plan: Plan;
  readonly #options: PlanOptions;
  readonly #network: PlanNetwork;
  readonly #recorder = new Recorder();
  readonly #violations = new Violations(() => this.#recorder.now());
  /** The built-in call generator; undefined if the plan has its own workload. */
  readonly #calls: Calls | undefined;
  readonly #diskFaults: DiskFaults;
  readonly #holders = new Holders(() => this.#recorder.now());
  /** Undefined unless `pause-holder` is among the faults. */
  readonly #holderPauses: HolderPauses | undefined;
  readonly #programs: Programs;
  readonly #clients: Clients;
  readonly #injector: PlanInjector;
  readonly #schedule: FaultSchedule;
  readonly #phases: Phase[] = [];
  /**
   * For each node, an excerpt of its output from when it first exited unexpectedly, or failed to
   * serve.
   */
  readonly #outputs = new Map<string, Explanation>();
  /** Why a program ended before any fault. */
  #broken: string | undefined = undefined;

  constructor(plan: Plan, options: PlanOptions, { directory, guard, network, nodes }: Parts) {
    this.#plan = plan;
    this.#options = options;
    this.#network = network;
    this.#calls = callsOf(plan);
    const now = (): number => this.#recorder.now();
    const shim = options.faults.includes('disk') ? DiskShim.build(directory) : NOT_CHOSEN;
    this.#diskFaults = new DiskFaults(directory, shim);
    const holders = this.#holders;
    this.#holderPauses = this.#holderPausesOf(plan, options);
    const shared = { plan, nodes, cwd: dirname(resolve(options.file)), guard, holders };
    this.#programs = new Programs({
      ...shared,
      environmentOf: (id) => this.#diskFaults.environmentOf(id),
      now,
      isOver: this.#isOver,
      onDeath: (id, how) => this.#died(id, how),
    });
    this.#clients = new Clients({
      ...shared,
      seed: options.seed,
      calls: this.#calls,
      pauseMs: this.#holderPauses?.longestMs ?? 0,
      programs: this.#programs,
      recorder: this.#recorder,
      violations: this.#violations,
      isOver: this.#isOver,
    });
    this.#injector = new PlanInjector({
      programs: this.#programs,
      network,
      diskFaults: this.#diskFaults,
      clients: this.#clients,
      now,
    });
    const failed = (error: unknown): void => {
      const text = `a fault could not be carried out: ${messageOf(error)}`;
      this.#violations.report('harness', text);
    };
    this.#schedule = new FaultSchedule({ injector: this.#injector, now, failed });
  }

  #holderPausesOf({ lockTtl }: Plan, options: PlanOptions): HolderPauses | undefined {
    if (lockTtl === undefined || !options.faults.includes('pause-holder')) return undefined;
    return new HolderPauses({
      holders: this.#holders,
      dice: new RandomSource(randomFor(options.seed, 'holders')),
      ttlMs: parseDuration(lockTtl),
      everyMs: options.everyMs,
      now: () => this.#recorder.now(),
      isOver: this.#isOver,
    });
  }

  /** The process that leads the group of a node. */
  pid(id: string): number | undefined {
    return this.#programs.pid(id);
  }

  readonly #isOver = (): boolean => {
    const { signal } = this.#options;
    return this.#violations.first !== undefined || this.#broken !== undefined || signal.aborted;
  };

  get #probeRetries(): ProbeRetries {
    const { readyMs: forMs, onProgress } = this.#options;
    const onFailure = (reason: string): void => onProgress(`no call succeeds yet: ${reason}`);
    return { forMs, isOver: this.#isOver, onFailure };
  }

  async run(): Promise<RunRecord> {
    const begunAt = performance.now();
    try {
      await this.#phase('setup', () => this.#setUp());
      this.#clients.begin();
      await this.#phase('safety', () => this.#cause());
      await this.#phase('convergence', () => this.#heal());
      await this.#clients.end();
      await this.#phase('finish', () => this.#clients.finish());
    } finally {
      await this.#stop();
    }
    const durationMs = this.#recorder.now();
    const facts = {
      phases: this.#phases,
      faults: this.#faults(durationMs),
      holds: this.#holders.toRecord(durationMs),
      history: this.#recorder.history(),
      nodes: this.#programs.ids.map((id) => this.#programs.timeline(id).toRecord()),
      sometimes: this.#injector.sometimes,
      noDisks: this.#diskFaults.skipReason,
      outputs: [...this.#outputs.values()],
      durationMs,
      wallMs: performance.now() - begunAt,
    };
    return evaluateRun(this.#plan, this.#options, facts, this.#violations);
  }

  #faults(endMs?: number): InjectedFault[] {
    const faults = [...this.#schedule.records(endMs), ...(this.#holderPauses?.records ?? [])];
    return faults.toSorted((a, b) => a.fromMs - b.fromMs);
  }

  async #phase(name: Phase['name'], carryOut: () => Promise<void>): Promise<void> {
    if (this.#isOver()) return;
    const fromMs = this.#recorder.now();
    await carryOut();
    this.#phases.push({ name, fromMs, toMs: this.#recorder.now() });
  }

  async #setUp(): Promise<void> {
    const programs = this.#programs;
    this.#options.onProgress('the program starts');
    for (const id of programs.ids) programs.start(id);
    for (const id of programs.ids) await this.#untilListening(id);
    await this.#clients.open(this.#options.clients);
    this.#options.onProgress('the first calls');
    const [caller] = this.#clients.callers;
    if (caller === undefined || this.#isOver()) return;
    const fault = await firstFault(caller, this.#calls, this.#probeRetries);
    this.#mustRun();
    if (fault === undefined || this.#isOver()) return;
    throw wrong(`${fault}; ${programs.lastWords(caller.node)}`);
  }

  async #untilListening(id: string): Promise<void> {
    const { readyMs, onProgress } = this.#options;
    const deadline = performance.now() + readyMs;
    while (!this.#isOver() && !(await this.#programs.isListening(id))) {
      const text = `${id} does not listen at its port ($PORT)`;
      if (performance.now() > deadline) {
        const said = this.#programs.lastWords(id);
        throw wrong(`start: ${text} after ${readyMs / 1_000} s; ${said}`);
      }
      onProgress(`${text} yet`);
      await sleep(POLL_MS);
    }
    this.#mustRun();
  }

  #mustRun(): void {
    if (this.#broken !== undefined) throw wrong(this.#broken);
  }

  #died(id: string, how: string): void {
    const text = `${id} ended by itself (${how}); ${this.#programs.lastWords(id)}`;
    if (this.#phases.length === 0) {
      const hint = how === 'exit code 0' ? '; it has to stay in the foreground' : '';
      this.#broken ??= `start: ${text}${hint}`;
      return;
    }
    if (this.#injector.wasTroubled(id)) return;
    this.#keepOutput(id, `${id} ended by itself (${how}) at ${secondsText(this.#recorder.now())}`);
    this.#violations.report('node-died', text, [id]);
  }

  #keepOutput(id: string, event: string): void {
    if (this.#outputs.has(id)) return;
    const details = this.#programs.excerpt(id);
    const text = `${event}. ${details.length === 0 ? 'It printed nothing.' : 'It printed:'}`;
    this.#outputs.set(id, { text, details });
  }

  async #cause(): Promise<void> {
    const { seed, faultsMs, everyMs, faults, clients, onProgress } = this.#options;
    const groups = faults.filter((name) => name !== 'pause-holder');
    const dice = new RandomSource(randomFor(seed, 'faults'));
    const nodes = this.#programs.ids;
    this.#schedule.begin(drawPlanFaults(dice, { nodes, clients, faultsMs, everyMs, groups }));
    const endMs = this.#recorder.now() + faultsMs;
    const pausing = this.#holderPauses?.run(faultsMs);
    while (!this.#isOver()) {
      const leftMs = endMs - this.#recorder.now();
      if (leftMs <= 0) break;
      const count = this.#faults().filter(hadEffect).length;
      const left = Math.ceil(leftMs / 1_000);
      onProgress(`${left} s left, ${this.#recorder.size} calls, ${counted(count, 'fault')}`);
      await sleep(Math.min(POLL_MS, leftMs));
    }
    // The other faults still end at their times meanwhile, so that the lock can pass on.
    await pausing;
    await this.#schedule.end();
  }

  /** Heals all faults, and reports a violation unless every node serves clients again. */
  async #heal(): Promise<void> {
    this.#options.onProgress('everything is healed');
    this.#schedule.healed();
    this.#injector.heal();
    for (const caller of await this.#clients.oneForEachNode()) {
      const { node } = caller;
      try {
        await probe(caller, this.#calls, this.#probeRetries);
      } catch (error) {
        const text = `healed ${this.#options.readyMs / 1_000} s ago, ${node} serves no client`;
        const message = `${text}: ${reasonOf(error)}; ${this.#programs.lastWords(node)}`;
        this.#keepOutput(node, `${node} serves no client`);
        this.#violations.report('liveness', message, [node]);
      }
    }
  }

  async #stop(): Promise<void> {
    await this.#schedule.end();
    this.#schedule.healed();
    this.#injector.heal();
    await this.#clients.close();
    await this.#programs.stop();
    await this.#network.close();
  }
}

const NOT_CHOSEN = 'they were not chosen';

function wrong(message: string): HoldfastError {
  return new HoldfastError('invalid-argument', message);
}
