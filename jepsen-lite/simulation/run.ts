/**
 * A simulated run: a cluster is bootstrapped, clients work while faults occur, and the results are
 * checked.
 */
import type { Fault } from '../faults/fault.ts';
import { simulatedWorkloads } from '../workloads/index.ts';
import type { CreateWorkload, Workload, WorkloadContext } from '../workloads/workload.ts';
import { ClientNetwork, type SimulatedClient } from './client-network.ts';
import { nodeName, SimulatedCluster, type ClusterParts } from './cluster.ts';
import { drawConfiguration, type Configuration, type RunOverrides } from './configuration.ts';
import { DialingTrial } from './dialing/trial.ts';
import { tryEditedCode } from './edited-code-trial.ts';
import { faultsOf } from './fault-plan.ts';
import { tryFlood } from './flood-trial.ts';
import { FaultInjector } from './injector.ts';
import { Healing } from './healing.ts';
import { HolderPauses } from './holder-pauses.ts';
import { Neighbour } from './neighbour.ts';
import { NodeCalls } from './node-calls.ts';
import { Operator } from './operator.ts';
import { OwnPauses } from './own-pauses.ts';
import { ProgramLauncher } from './programs/launcher.ts';
import { randomByTime } from './random.ts';
import { RestartTrial } from './restart-trial.ts';
import { NS_PER_MS, Recorder, RecordingContext } from './recorder.ts';
import type { ContextParts, ScheduledOperation } from './recorder.ts';
import type { UseRestored } from './restores.ts';
import { RUN_RECORD_VERSION } from './run-record.ts';
import type { CheckResult, Phase, Restore, RunRecord } from './run-record.ts';
import {
  evaluateAll,
  partsOf,
  situationsOf,
  titleOf,
  untestedOf,
  recordedIn,
  workloadsOf,
  type RecordedWorkload,
} from './run-workloads.ts';
import { trySlowRead } from './slow-read-trial.ts';
import { checkSnapshots } from './snapshot-replay.ts';
import { checkNoStuckCalls } from './stuck-calls.ts';
import { WITH_PROGRAMS } from './workload-mix.ts';

/** Everything that determines a run, as plain JSON. Absent values are drawn from the seed. */
export interface Schedule {
  readonly seed: number;
  readonly configuration?: Configuration;
  readonly faults?: readonly Fault[];
  /** The calls that clients make; all if absent. */
  readonly operations?: readonly ScheduledOperation[];
}

/** A schedule that leaves nothing to be drawn. */
export type WholeSchedule = Required<Schedule>;

export interface SimulationOptions extends Schedule {
  /** Configuration values that override what the seed would draw. */
  readonly overrides?: RunOverrides;
  /** The run ends, without a verdict, at this simulated time. */
  readonly endsAtMs?: number;
  /** Replaces the workload that the configuration names. */
  readonly workload?: CreateWorkload;
  /** Replacements for parts of the cluster. */
  readonly parts?: ClusterParts;
}

/** A run with its complete schedule, so that it can be repeated and shrunk. */
export interface SimulationResult {
  readonly record: RunRecord;
  readonly schedule: WholeSchedule;
  /** The latest log lines of all nodes. */
  readonly lines: readonly string[];
  readonly restores: readonly Restore[];
  /** By node, the log index of the last command in its state. */
  readonly positions: ReadonlyMap<string, number>;
}

/** The time allowed for bootstrapping a cluster, in election timeouts. */
const SETUP_TIMEOUTS = 100;
/**
 * Additional time allowed for a workload's setup and final calls, which may wait for fixed
 * durations.
 */
const ALONE_MS = 120_000;
/** How many times per election timeout the nodes' states are sampled. */
const SAMPLES_PER_TIMEOUT = 10;

/** Runs a simulation. Violations are returned in the record, and do not reject the promise. */
export async function runSimulation(options: SimulationOptions): Promise<SimulationResult> {
  return await new SimulationRun(options).run();
}

class SimulationRun {
  readonly #schedule: Required<Omit<Schedule, 'operations'>>;
  readonly #workloads: readonly RecordedWorkload[];
  readonly #cluster: SimulatedCluster;
  readonly #clients: ClientNetwork;
  readonly #operator: Operator;
  readonly #injector: FaultInjector;
  readonly #programs: ProgramLauncher;
  readonly #neighbour: Neighbour | undefined;
  readonly #recorder: Recorder;
  readonly #afterWorkload: ClusterParts['afterWorkload'];
  readonly #phases: Phase[] = [];
  /** By the number of the client; a client without a workload has none. */
  readonly #contexts = new Map<number, WorkloadContext>();
  /** Absent for the built-in workloads, whose pauses are short. */
  readonly #ownPauses: OwnPauses | undefined;
  #clientsAtWork: number;
  #restored = 0;
  #stopped = false;
  #faultsFromMs = Infinity;

  constructor(options: SimulationOptions) {
    const { seed } = options;
    const configuration = options.configuration ?? drawConfiguration(seed, options.overrides);
    const workloads = workloadsOf(configuration, options.workload);
    const all = workloads.map(({ workload }) => workload);
    const trustsClocks = all.some((workload) => workload.trustsClocks === true);
    const isBuiltIn =
      configuration.mix !== undefined || configuration.workload in simulatedWorkloads;
    this.#ownPauses = isBuiltIn ? undefined : new OwnPauses();
    this.#clientsAtWork = workloads.flatMap(({ clients }) => clients).length;
    const needs = partsOf(all);
    this.#schedule = {
      seed,
      configuration,
      faults:
        options.faults ??
        faultsOf(seed, configuration, {
          trustsClocks,
          ...(needs.machines && { machines: needs.machines }),
        }),
    };
    const parts = { ...needs, ...options.parts };
    this.#afterWorkload = parts.afterWorkload;
    this.#cluster = new SimulatedCluster(seed, configuration, parts);
    this.#cluster.violations.endsAtMs = options.endsAtMs ?? Infinity;
    if (trustsClocks) this.#cluster.acknowledgements.freshReads.add('lease');
    this.#cluster.acknowledgements.leases.trustsClocks = trustsClocks;
    const pausesHolders = this.#schedule.faults.some(({ type }) => type === 'holderPause');
    const holderPauses = pausesHolders ? new HolderPauses(this.#cluster) : undefined;
    this.#clients = new ClientNetwork(this.#cluster, holderPauses);
    this.#operator = new Operator(this.#cluster, this.#clients);
    this.#programs = new ProgramLauncher(this.#cluster, this.#operator);
    const { members } = this.#operator;
    // Only the registry can have a neighbouring cluster: the neighbour runs the registry, and its
    // hosts move to this cluster.
    const isRegistry = this.#cluster.createApplication().backup !== undefined;
    if (isRegistry && configuration.extras?.includes('neighbour') === true) {
      this.#neighbour = new Neighbour(this.#cluster, (host) => members.admit(host));
    }
    this.#injector = new FaultInjector(
      this.#cluster,
      this.#clients,
      this.#operator,
      this.#neighbour,
    );
    this.#recorder = new Recorder(this.#cluster.world, options.operations);
    this.#recorder.onUnknown = () => this.#cluster.sometimes.met('unknownOutcome');
    this.#workloads = workloads.map((one) => recordedIn(this.#recorder, one));
  }

  get #timeoutMs(): number {
    return this.#schedule.configuration.settings.electionTimeoutMs ?? 1_000;
  }

  async run(): Promise<SimulationResult> {
    const begunAt = performance.now();
    const { violations } = this.#cluster;
    const { faultsMs } = this.#schedule.configuration;
    this.#recordNodes();
    this.#programs.areActive = true;
    const hasBootstrapFaults = this.#schedule.configuration.extras?.includes('founding') === true;
    if (hasBootstrapFaults) this.#startAll();
    else await this.#phase('setup', () => this.#setUp());
    const healing = new Healing(this.#cluster, this.#clients, this.#operator);
    await this.#phase('safety', async () => {
      this.#faultsFromMs = this.#cluster.world.now;
      if (hasBootstrapFaults) this.#addClients();
      for (const one of this.#workloads) {
        if (hasBootstrapFaults) void this.#beginWithSetup(one);
        else this.#begin(one);
      }
      this.#programs.areDrillsOver = !hasBootstrapFaults;
      this.#injector.begin(this.#schedule.faults);
      await this.#cluster.world.runUntil(this.#cluster.world.now + faultsMs, this.#isOver);
      this.#programs.areActive = false;
      this.#injector.end();
    });
    await this.#phase('liveness', () => healing.healCore());
    await this.#phase('convergence', async () => {
      this.#stopped = true;
      this.#injector.healed();
      this.#neighbour?.heal();
      const isDone = (): boolean => this.#neighbour?.isDone !== false;
      await healing.healAll(() => this.#clientsAtWork === 0 && isDone(), this.#ownPauses);
    });
    await this.#phase('finish', async () => {
      await this.#finish(this.#workloads.filter((one) => !stopsNodes(one)));
      await this.#finish(this.#workloads.filter(stopsNodes));
      this.#cluster.replay.endRecording();
      await this.#afterWorkload?.(this.#cluster);
      await new DialingTrial(this.#cluster, this.#clients).run();
      await trySlowRead(this.#cluster);
      await new RestartTrial(this.#cluster, this.#clients).run();
      await this.#operator.restores.run(this.#useRestored);
      for (const { workload } of this.#workloads) {
        if (workload.endsInFlood === true) await tryFlood(this.#cluster);
        if (workload.editedCode === undefined) continue;
        await tryEditedCode(this.#cluster, this.#clients, workload.editedCode);
      }
    });
    const results = violations.isOver ? [] : this.#check();
    if (this.#ownPauses === undefined) await checkSnapshots(this.#cluster);
    const record = this.#record(results, performance.now() - begunAt);
    const operations = this.#recorder.scheduled;
    return {
      record,
      schedule: { ...this.#schedule, operations },
      lines: this.#cluster.world.lines,
      restores: this.#cluster.state.restores,
      positions: this.#cluster.state.positions,
    };
  }

  readonly #isOver = (): boolean => this.#cluster.violations.isOver;

  async #phase(name: Phase['name'], carryOut: () => Promise<void>): Promise<void> {
    if (this.#isOver()) return;
    const { world, violations } = this.#cluster;
    const fromMs = world.now;
    try {
      await carryOut();
    } catch (error) {
      violations.report('harness', `the run was aborted: ${stackOf(error)}`);
    }
    this.#phases.push({ name, fromMs, toMs: world.now });
  }

  #recordNodes(): void {
    this.#cluster.recordNodes();
    this.#neighbour?.cluster.recordNodes();
    // Run any promise callbacks left pending by an event that did not call `wake`.
    this.#cluster.world.wakeFully();
    this.#cluster.world.after(this.#timeoutMs / SAMPLES_PER_TIMEOUT, () => this.#recordNodes());
  }

  #startAll(): void {
    this.#neighbour?.start();
    for (const id of this.#cluster.hosts.keys()) this.#cluster.start(id);
  }

  async #setUp(): Promise<void> {
    const { world, violations } = this.#cluster;
    this.#startAll();
    const deadline = world.now + SETUP_TIMEOUTS * this.#timeoutMs;
    await world.runUntil(deadline, () => this.#cluster.leader() !== undefined || this.#isOver());
    if (this.#cluster.leader() === undefined) {
      violations.report('liveness', 'a cluster without any fault has no leader');
      return;
    }
    this.#addClients();
    for (const { workload, clients } of this.#workloads) {
      const first = this.#contexts.get(clients[0] ?? -1);
      if (first === undefined || workload.setup === undefined || this.#isOver()) continue;
      await this.#carriedOut('the setup of the workload', workload.setup(first));
    }
  }

  #addClients(): void {
    for (let client = 0; client < this.#schedule.configuration.clients; client++) {
      const owner = this.#workloads.find(({ clients }) => clients.includes(client));
      if (owner === undefined) this.#addClient();
      else this.#contexts.set(client, this.#newContext(owner));
    }
  }

  /**
   * Runs the workload's setup and then its clients, without waiting for a leader. Used when faults
   * hit the bootstrap.
   */
  async #beginWithSetup(one: RecordedWorkload): Promise<void> {
    const first = this.#contexts.get(one.clients[0] ?? -1);
    this.#cluster.world.wake();
    if (first !== undefined) await one.workload.setup?.(first);
    this.#begin(one);
  }

  get #initialMembers(): readonly string[] {
    return Array.from({ length: this.#schedule.configuration.nodes }, (_, i) => nodeName(i));
  }

  #addClient(): SimulatedClient {
    return this.#clients.addForWorkload(this.#initialMembers);
  }

  #newContext({
    recorder: history,
    pace,
    rate,
    untilMs = Infinity,
  }: RecordedWorkload): WorkloadContext {
    const number = this.#clients.size;
    const parts = this.#contextParts(this.#addClient(), number, this.#initialMembers);
    const { world } = this.#cluster;
    const sharesCluster = this.#schedule.configuration.mix !== undefined;
    const stopped = (): boolean => parts.stopped() || world.now >= this.#faultsFromMs + untilMs;
    return new RecordingContext({ ...parts, history, pace, rate, stopped, sharesCluster });
  }

  readonly #useRestored: UseRestored = async (cluster, name, backupMs) => {
    for (const { workload, recorder: history } of this.#workloads) {
      if (workload.restored === undefined) continue;
      const names = [...cluster.hosts.keys()];
      const client = new ClientNetwork(cluster).add(names);
      // No fault is active any more, so these programs never call the operator.
      const programs = new ProgramLauncher(cluster, this.#operator, `${name}-p`).of(client);
      const parts = this.#contextParts(client, this.#clients.size + this.#restored++, names);
      const calls = new NodeCalls(cluster, client.incarnation);
      const context = new RecordingContext({ ...parts, history, calls, programs, pace: 1 });
      const doing = workload.restored(context, Math.round(backupMs * NS_PER_MS));
      await this.#carriedOut(`the work in the restored cluster ${name}`, doing);
    }
  };

  #contextParts(
    client: SimulatedClient,
    number: number,
    names: readonly string[],
  ): Omit<ContextParts, 'pace' | 'history'> {
    const { seed } = this.#schedule;
    const { incarnation, registry } = client;
    return {
      recorder: this.#recorder,
      registry,
      calls: new NodeCalls(this.#cluster, incarnation),
      incarnation,
      client: number,
      node: names[number % names.length]!,
      randomBy: (calls) => randomByTime(seed, `workload of client ${number}`, calls),
      initialMembers: names,
      timeoutMs: 4 * this.#timeoutMs,
      fallAsleep: (ms) => this.#clients.pause(number, this.#cluster.world.now + ms, true),
      onPause: (ms) => {
        this.#clients.holderPauses?.eventsOf(incarnation).awaits(ms);
        this.#ownPauses?.add(this.#cluster.world.now + ms, this.#stopped);
      },
      stopped: () => this.#stopped && this.#clients.holderPauses?.isPausing !== true,
      actAs: (login) => {
        client.login = login;
      },
      programs: this.#programs.of(client),
      connections: {
        ids: names,
        environment: incarnation,
        hasPrograms: true,
        hasTrueDates: !this.#schedule.faults.some(falsifiesDate),
        open: client.openTo,
        rollbacksOf: (id) => this.#operator.oldDisks.rollbacksOf(id),
      },
    };
  }

  /** Starts the workload's clients as soon as its time has come. */
  #begin({ workload, clients, rate, atMs = 0 }: RecordedWorkload): void {
    const { world } = this.#cluster;
    const begin = (): void => {
      rate?.begin();
      for (const [position, client] of clients.entries()) {
        world.wake();
        void this.#work(workload, client, position);
      }
    };
    const dueMs = this.#faultsFromMs + Math.min(atMs, this.#schedule.configuration.faultsMs);
    if (dueMs > world.now) world.at(dueMs, begin);
    else begin();
  }

  /** @param position the client's number among the clients of its workload */
  async #work(workload: Workload, client: number, position: number): Promise<void> {
    try {
      await workload.run(this.#contexts.get(client)!, position);
    } catch (error) {
      this.#cluster.violations.report('workload', `client ${client} failed: ${stackOf(error)}`);
    }
    this.#clientsAtWork -= 1;
  }

  /**
   * Makes the final calls. Workloads that rely on clocks mostly wait for TTLs, so they do that side
   * by side. The others take turns, so that no call times out because the cluster is busy.
   */
  async #finish(workloads: readonly RecordedWorkload[]): Promise<void> {
    const finishing = workloads.filter(({ workload }) => workload.finish !== undefined);
    if (finishing.length === 0) return;
    const before = this.#recorder.history().length;
    let turn: Promise<void> | undefined;
    const all = finishing.map((one) => {
      const context = this.#newContext({ ...one, pace: 1, rate: undefined });
      const finish = (): Promise<void> => one.workload.finish!(context);
      if (one.workload.trustsClocks === true) return finish();
      turn = turn?.then(finish) ?? finish();
      return turn;
    });
    await this.#carriedOut('the end of the workload', Promise.all(all));
    // The final calls come from few clients on a healed cluster, so each must get a result.
    checkNoStuckCalls(this.#recorder.history(), before, this.#cluster.violations);
  }

  /**
   * Runs the simulation until `doing` has finished, and reports a liveness violation if it takes
   * too long.
   */
  async #carriedOut(what: string, doing: Promise<unknown>): Promise<void> {
    const { world, violations } = this.#cluster;
    let isDone = false;
    const watch = async (): Promise<void> => {
      try {
        await doing;
      } catch (error) {
        violations.report('workload', `${what} failed: ${stackOf(error)}`);
      }
      isDone = true;
    };
    void watch();
    world.wake();
    const deadline = world.now + ALONE_MS + SETUP_TIMEOUTS * this.#timeoutMs;
    await world.runUntil(deadline, () => isDone || this.#isOver());
    if (!isDone) violations.report('liveness', `${what} did not finish`);
  }

  #check(): readonly CheckResult[] {
    const { results, broken } = evaluateAll(this.#workloads, this.#recorder.history());
    if (broken !== undefined) {
      const { violations } = this.#cluster;
      violations.report(broken.checker, broken.message, [], broken.operations);
    }
    return results;
  }

  #record(results: readonly CheckResult[], wallMs: number): RunRecord {
    const { world, violations, sometimes, trace, hosts, messages } = this.#cluster;
    const { seed, configuration } = this.#schedule;
    const history = this.#recorder.history();
    const besides = this.#neighbour?.cluster.hosts.values() ?? [];
    return {
      version: RUN_RECORD_VERSION,
      harness: 'simulation',
      seed,
      workload: titleOf(this.#workloads.map(({ workload }) => workload)),
      configuration: { ...configuration },
      replay: `npx jepsen-lite replay --seed ${seed}`,
      phases: this.#phases,
      faults: this.#injector.records().toSorted((a, b) => a.fromMs - b.fromMs),
      history,
      ...(this.#workloads.length > 1 && {
        untestedWorkloads: untestedOf(this.#workloads, this.#phases),
      }),
      nodes: [...hosts.values(), ...besides].map(({ timeline }) => timeline.toRecord()),
      holds: this.#cluster.holds.toRecord(world.now, (session) => this.#clients.userOf(session)),
      ...(this.#clients.holderPauses?.sawRealTime === true && { holderUsedRealTime: true }),
      messages: messages.sample(),
      sometimes: { ...sometimes.counts(), ...situationsOf(this.#workloads) },
      results,
      ...(violations.first !== undefined && { violation: violations.first }),
      notTested: NOT_TESTED,
      traceHash: trace.text(),
      durationMs: world.now,
      wallMs,
    };
  }
}

function stopsNodes({ workload }: RecordedWorkload): boolean {
  return WITH_PROGRAMS.includes(workload.name);
}

function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

function falsifiesDate(fault: Fault): boolean {
  return fault.type === 'clockLeap' && fault.clock === 'wall' && typeof fault.machine !== 'number';
}

const NOT_TESTED = [
  'real sockets, files and drivers: they are replaced by simulated ones',
  'TLS, and the hello of connections',
  'nodes of other releases: an older one is this one, held to the levels that it knew',
];
