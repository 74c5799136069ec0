/** A run on real processes: the shipped command line, real sockets, files and signals. */
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fault } from '../faults/fault.ts';
import type { Operation } from '../history/operation.ts';
import { withFaultCounts } from '../report/coverage.ts';
import { hadEffect } from '../report/fault-text.ts';
import { counted } from '../report/numbers.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import { RUN_RECORD_VERSION } from '../simulation/run-record.ts';
import type { CheckResult, Phase, RunRecord } from '../simulation/run-record.ts';
import { checkNoStuckCalls } from '../simulation/stuck-calls.ts';
import { Violations } from '../simulation/violations.ts';
import { evaluate } from '../workloads/evaluate.ts';
import type { TokenLogin, Workload } from '../workloads/workload.ts';
import { ROUTES_VARIABLE } from './child-command.ts';
import { DiskShim } from './disk-shim/shim.ts';
import { DiskFaults } from './disk-faults.ts';
import { ALL_GROUPS, kindsForMachines, kindsOf } from './fault-groups.ts';
import { realEtcd } from './etcd-client.ts';
import { FaultSchedule } from './fault-schedule.ts';
import { FirstLevel } from './first-level.ts';
import { FullMemory } from './full-memory.ts';
import { Guard } from './guard.ts';
import { Healing } from './healing.ts';
import { FaultInjector } from './injector.ts';
import { ProcessSupervisor } from './process-supervisor.ts';
import { NetworkAccess } from './network-access.ts';
import { RealNodeConnections } from './node-connections.ts';
import { notTested } from './not-tested.ts';
import { Observer } from './observer.ts';
import { OldDisks } from './old-disks.ts';
import { Operator } from './operator.ts';
import type { RealOptions } from './options.ts';
import { ProcessCluster } from './process-cluster.ts';
import { OwnMachine, programOf } from './own-machine/own-machine.ts';
import { RollingUpgrade } from './own-machine/rolling-upgrade.ts';
import { PeerProxies } from './proxies.ts';
import { RealClient } from './real-client.ts';
import { Recorder, RecordingContext, type ContextParts } from './recorder.ts';
import { drawRound } from './round-faults.ts';
import { ELECTION_TIMEOUT_MS, settingsOf, TRAILING_ENTRIES } from './settings.ts';
import { SnapshotTrials } from './snapshot-trials.ts';
import { createChosenStore, isStoreModule } from './store-module.ts';

const DEFAULT_NODES = 3;
const DEFAULT_CLIENTS = 5;
const DEFAULT_ROUND_MS = 20_000;
const DEFAULT_PACE = 4;
const READY_MS = 60_000;
/** How long clients may take to finish, and the workload to make its final reads. */
const END_MS = 60_000;
/** After all faults are healed, a call that takes longer counts as stuck. */
const PATIENT_MS = 20_000;
const REQUEST_MS = 2_000;
const POLL_MS = 50;
/**
 * The minimum time that each leader keeps its role when faults remove leaders in succession: enough
 * for an election and some progress.
 */
const LEAST_REIGN_MS = 3 * ELECTION_TIMEOUT_MS;
const PRELOAD = new URL('./child-preload.js', import.meta.url).href;

/**
 * Runs a workload on real processes. It does not reject for failures in the run, which are in the
 * record.
 */
export async function runReal(options: RealOptions): Promise<RunRecord> {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-real-'));
  const guard = Guard.start(directory);
  try {
    const run = await RealRun.prepare(options, directory, guard);
    return await run.run();
  } finally {
    await rm(directory, { recursive: true, force: true });
    await guard.close();
  }
}

interface Parts {
  readonly cluster: ProcessCluster;
  readonly proxies: PeerProxies;
  readonly recorder: Recorder;
  readonly diskFaults: DiskFaults;
}

class RealRun {
  /** The parts for a user's state machine; undefined if the nodes run the registry. */
  readonly own: OwnMachine | undefined;
  /** Bootstraps the cluster at level 1; undefined if it begins at the newest level. */
  readonly firstLevel: FirstLevel | undefined;
  /** The rolling upgrade; undefined unless the user's test has an earlier version of its code. */
  readonly #upgrade: RollingUpgrade | undefined;
  readonly #options: RealOptions;
  readonly #workload: Workload;
  readonly #cluster: ProcessCluster;
  readonly #proxies: PeerProxies;
  readonly #recorder: Recorder;
  readonly #violations: Violations;
  readonly #observer: Observer;
  readonly #diskFaults: DiskFaults;
  readonly #supervisor: ProcessSupervisor;
  readonly #operator: Operator;
  readonly #memory: FullMemory;
  readonly #connections: RealNodeConnections;
  readonly #schedule: FaultSchedule;
  readonly #healing: Healing;
  readonly #snapshotTrials: SnapshotTrials;
  readonly #networkClients: RealClient[] = [];
  readonly #contexts: RecordingContext[] = [];
  readonly #phases: Phase[] = [];
  #stopped = false;
  #clients = 0;
  #clientsDone = 0;
  /** Whether the workload has made its final reads. */
  #hasLastCalls = false;

  private constructor(options: RealOptions, parts: Parts) {
    const { cluster, proxies, recorder, diskFaults } = parts;
    this.#options = options;
    this.#workload = options.workload();
    this.firstLevel = this.#workload.hasLogins && new FirstLevel();
    this.#cluster = cluster;
    this.#proxies = proxies;
    this.#recorder = recorder;
    const now = (): number => recorder.now();
    const violations = new Violations(now);
    const initialMembers = options.nodes ?? DEFAULT_NODES;
    const { machine, besides } = options;
    const ids = cluster.ids.slice(0, initialMembers);
    this.#upgrade = (machine ?? besides)?.test.earlier && new RollingUpgrade(ids, now);
    const isUpgraded = (): boolean => this.#upgrade?.isDone ?? machine !== undefined;
    this.own =
      machine && new OwnMachine(machine, { cluster, initialMembers: ids, now, isUpgraded });
    const access = this.own?.access ?? new NetworkAccess(cluster, isUpgraded);
    const observer = new Observer(cluster.ids, access, now);
    const random = randomFor(options.seed, 'operator');
    const living = { cluster, initialMembers, observer, diskFaults, violations, now, random };
    const supervisor = new ProcessSupervisor(living);
    const oldDisks = new OldDisks(options.store, observer);
    const operator = new Operator({
      ...living,
      access,
      supervisor,
      oldDisks,
      store: options.store,
    });
    const clients = this.#networkClients;
    const memory = new FullMemory({ cluster, observer, violations });
    const shared = {
      cluster,
      access,
      proxies,
      clients,
      observer,
      supervisor,
      operator,
      diskFaults,
      memory,
    };
    this.#diskFaults = diskFaults;
    this.#supervisor = supervisor;
    this.#violations = violations;
    this.#observer = observer;
    recorder.onUnknown = () => observer.sometimes.met('unknownOutcome');
    this.#operator = operator;
    this.#memory = memory;
    this.#connections = new RealNodeConnections(cluster, supervisor.initialMembers, oldDisks);
    const failed = (error: unknown): void => {
      violations.report('harness', `a fault could not be carried out: ${String(error)}`);
    };
    const injector = new FaultInjector({ ...shared, now });
    this.#schedule = new FaultSchedule({ injector, now, failed });
    const dice = new RandomSource(randomFor(options.seed, 'healing'));
    this.#healing = new Healing({ ...shared, violations, dice, isOver: this.#isOver });
    const trailingEntries = TRAILING_ENTRIES;
    const trials = { supervisor, observer, dice, trailingEntries, isOver: this.#isOver };
    this.#snapshotTrials = new SnapshotTrials(trials);
  }

  static async prepare(options: RealOptions, directory: string, guard: Guard): Promise<RealRun> {
    const { nodes = DEFAULT_NODES, store, seed } = options;
    // Check that the driver is installed before a node fails without it.
    await createChosenStore(store, join(directory, 'driver'));
    let proxies: PeerProxies | undefined;
    let run: RealRun | undefined;
    const diskFaults = new DiskFaults(directory, DiskShim.build(directory));
    const cluster = await ProcessCluster.prepare({
      nodes,
      spares: 1,
      store,
      clusterName: `jepsen-lite-${randomUUID()}`,
      directory,
      guard,
      isDetached: true,
      serveArguments: [
        // Workloads enable authentication on these nodes, which have no certificates.
        '--insecure',
        ...settingsOf(options).flatMap((setting) => ['--set', setting]),
        ...(options.workload().speaksEtcd === true ? ['--etcd', 'on'] : []),
      ],
      lastArguments: () => run?.firstLevel?.arguments ?? [],
      nodeArguments: ['--import', PRELOAD],
      environmentOf: (id) => ({
        ...diskFaults.environmentOf(id),
        [ROUTES_VARIABLE]: JSON.stringify(proxies?.routesOf(id) ?? {}),
      }),
      onExit: (id, code) => run?.exited(id, code),
      ...programOf(options, () => run),
    });
    const endpoints = new Map(cluster.ids.map((id) => [id, cluster.endpoint(id)]));
    proxies = await PeerProxies.open(endpoints, randomFor(seed, 'network'));
    run = new RealRun(options, { cluster, proxies, recorder: new Recorder(), diskFaults });
    return run;
  }

  startsEarlier(id: string): boolean {
    return this.#upgrade?.startsNewer(id, this.#supervisor.slot(id).isJoining) === false;
  }

  exited(id: string, code: number | null): void {
    this.own?.exited(id);
    this.#supervisor.exited(id, code);
  }

  readonly #isOver = (): boolean => {
    return this.#violations.first !== undefined || this.#options.signal?.aborted === true;
  };

  async run(): Promise<RunRecord> {
    const begunAt = performance.now();
    const working: Promise<void>[] = [];
    let history: Operation[];
    try {
      await this.#phase('setup', () => this.#setUp());
      working.push(...this.#contexts.map((_context, client) => this.#work(client)));
      await this.#rounds();
      await this.#phase('finish', () => this.#finish(working));
      if (this.#violations.first?.check === 'state-equal') await this.own?.inspectStates();
    } finally {
      // After an interruption clients still work, and the stop makes their calls fail.
      history = this.#recorder.history();
      await this.#stop();
    }
    const record = this.#record(history, this.#check(history), performance.now() - begunAt);
    return (await this.own?.explained(record)) ?? record;
  }

  async #phase(name: Phase['name'], carryOut: () => Promise<void>): Promise<void> {
    if (this.#isOver()) return;
    const fromMs = this.#recorder.now();
    try {
      await carryOut();
    } catch (error) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      this.#violations.report('harness', `the run was aborted: ${text}`);
    }
    this.#phases.push({ name, fromMs, toMs: this.#recorder.now() });
  }

  async #setUp(): Promise<void> {
    await this.firstLevel?.bootstrap(this.#supervisor, this.#observer);
    for (const id of this.#supervisor.initialMembers) this.#supervisor.start(id);
    const hasLeader = (): boolean => this.#observer.leader() !== undefined;
    if (!(await this.#until(READY_MS, hasLeader))) {
      this.#violations.report('liveness', 'a cluster without any fault has no leader');
      return;
    }
    const { clients = DEFAULT_CLIENTS } = this.#options;
    for (let client = 0; client < clients; client++) this.#contexts.push(await this.#addClient());
    const [first] = this.#contexts;
    if (first !== undefined) await this.#workload.setup?.(first);
  }

  async #addClient(requestTimeout = REQUEST_MS): Promise<RecordingContext> {
    const { seed, pace = DEFAULT_PACE } = this.#options;
    const { initialMembers } = this.#supervisor;
    const number = this.#clients++;
    const home = number % initialMembers.length;
    const names = [...initialMembers.slice(home), ...initialMembers.slice(0, home)];
    const parts: Omit<ContextParts, 'client'> = {
      recorder: this.#recorder,
      node: names[0]!,
      random: randomFor(seed, `workload of client ${number}`),
      // Once the run is stopping, the workload's pauses are no longer stretched.
      pace: () => (this.#stopped ? 1 : pace),
      stopped: () => this.#stopped || this.#isOver(),
    };
    if (this.own !== undefined) return this.own.context(parts, requestTimeout);
    const client = await RealClient.create({
      endpoints: [...names, ...this.#cluster.ids.filter((id) => !names.includes(id))].map((id) =>
        this.#cluster.endpoint(id),
      ),
      clusterName: this.#cluster.clusterName,
      options: { requestTimeout, sessionTtl: '3s' },
      random: randomFor(seed, `client ${number}`),
    });
    this.#networkClients.push(client);
    const retries = { timeoutMs: requestTimeout, pause: () => sleep(POLL_MS) };
    const etcd = this.#workload.speaksEtcd && realEtcd(this.#cluster, names, retries);
    const actAs = ({ token }: TokenLogin): void => client.useToken(token);
    const logins = { actAs, connections: this.#connections };
    return new RecordingContext({ ...parts, client, etcd, logins });
  }

  async #work(client: number): Promise<void> {
    try {
      await this.#workload.run(this.#contexts[client]!, client);
    } catch (error) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      this.#violations.report('workload', `client ${client} failed: ${text}`);
    }
    this.#clientsDone += 1;
  }

  async #rounds(): Promise<void> {
    const { faultsMs, roundMs = DEFAULT_ROUND_MS, onProgress } = this.#options;
    for (let round = 0, left = faultsMs; left > 0 && !this.#isOver(); round++, left -= roundMs) {
      const forMs = Math.min(left, roundMs);
      await this.#phase('safety', async () => {
        this.#schedule.begin(this.#faultsOf(round, forMs));
        const until = this.#recorder.now() + forMs;
        await this.#until(forMs + READY_MS, () => this.#recorder.now() >= until);
        await this.#schedule.end();
      });
      await this.#phase('liveness', () => this.#healing.healCore());
      await this.#phase('convergence', async () => {
        this.#schedule.healed();
        await this.#healing.healAll();
      });
      await this.#startAgain(left <= roundMs);
      const count = this.#schedule.records().filter(hadEffect).length;
      onProgress?.(`round ${round + 1}: ${this.#recorder.size} calls, ${counted(count, 'fault')}`);
    }
    this.#schedule.healed();
  }

  /** Restarts every node from a snapshot. After the last round this completes an upgrade, too. */
  async #startAgain(isLast: boolean): Promise<void> {
    const { faults = ALL_GROUPS } = this.#options;
    const upgrade = isLast ? this.#upgrade : undefined;
    upgrade?.finish();
    if (upgrade === undefined && !faults.includes('kill')) return;
    await this.#phase('snapshots', async () => {
      await this.#snapshotTrials.run();
      await this.#healing.healAll();
    });
  }

  #faultsOf(round: number, faultsMs: number): Fault[] {
    const { seed, faults = ALL_GROUPS, clients = DEFAULT_CLIENTS } = this.#options;
    const { faultsMs: allMs, roundMs = DEFAULT_ROUND_MS } = this.#options;
    const targets = {
      nodes: this.#supervisor.initialMembers,
      clients,
      faultsMs,
      electionTimeoutMs: ELECTION_TIMEOUT_MS,
      leastReignMs: LEAST_REIGN_MS,
      kinds: this.#kinds,
      clocksMayPart: this.#workload.trustsClocks !== true && this.#options.besides === undefined,
    };
    const restarts = this.#upgrade?.restarts(round * roundMs, faultsMs, allMs) ?? [];
    const can = {
      fillMemory: this.own === undefined,
      reinstall: this.#workload.hasLogins === true,
      loseJournal: !isStoreModule(this.#options.store),
    };
    const mixed = drawRound(seed, round, targets, faults, can);
    return [...mixed, ...restarts].toSorted((a, b) => a.atMs - b.atMs);
  }

  async #finish(working: readonly Promise<void>[]): Promise<void> {
    this.#stopped = true;
    const areDone = (): boolean => this.#clientsDone === working.length;
    if (!(await this.#until(END_MS, areDone))) {
      this.#violations.report('liveness', 'a client did not finish');
      return;
    }
    if (this.#workload.finish === undefined) return;
    const before = this.#recorder.size;
    // No faults are left, so use a long timeout: only other load on the machine can delay the
    // cluster.
    const context = await this.#addClient(PATIENT_MS);
    const finish = async (): Promise<void> => {
      await this.#workload.finish?.(context);
      this.#hasLastCalls = true;
    };
    await Promise.race([finish(), this.#until(Infinity, () => this.#hasLastCalls)]);
    if (!this.#isOver()) checkNoStuckCalls(this.#recorder.history(), before, this.#violations);
  }

  async #until(timeoutMs: number, ask: () => boolean): Promise<boolean> {
    const deadline = performance.now() + timeoutMs;
    while (!ask()) {
      if (this.#isOver()) return true;
      if (performance.now() > deadline) return false;
      await sleep(POLL_MS);
    }
    return true;
  }

  async #stop(): Promise<void> {
    this.#stopped = true;
    await this.#schedule.end();
    this.#proxies.healAll();
    await Promise.all(this.#networkClients.map((client) => client.close()));
    await this.#operator.stop();
    await this.#memory.stop();
    await this.#observer.stop();
    this.own?.end();
    await this.#connections.stop();
    await this.#cluster.stop();
    await this.#proxies.close();
  }

  #check(history: Operation[]): readonly CheckResult[] {
    const { name: checker, promise } = this.#workload;
    const lacksCalls = this.#workload.finish !== undefined && !this.#hasLastCalls;
    // Skip a user's check if the final calls are missing, since it may depend on them.
    if (this.own !== undefined && lacksCalls) {
      const why = 'the run ended before the last calls, so its history was not checked';
      return [{ checker, promise, verdict: { type: 'unknown', why } }];
    }
    const { results, broken } = evaluate(this.#workload, history);
    if (broken !== undefined) {
      this.#violations.report(broken.checker, broken.message, [], broken.operations);
    }
    return results;
  }

  #record(history: Operation[], results: readonly CheckResult[], wallMs: number): RunRecord {
    const { seed, store, faultsMs, faults = ALL_GROUPS } = this.#options;
    const { nodes = DEFAULT_NODES, clients = DEFAULT_CLIENTS, machine, besides } = this.#options;
    const { name, promise, writes } = this.#workload;
    const durationMs = this.#recorder.now();
    const happened = this.#schedule.records(durationMs).toSorted((a, b) => a.fromMs - b.fromMs);
    const sizes = `--time ${faultsMs}ms --nodes ${nodes} --clients ${clients}`;
    const file = (machine ?? besides)?.file;
    const what = file === undefined ? `--workload ${name}` : `--machine ${file}`;
    const kinds = `${what} --faults ${faults.join()}`;
    return {
      version: RUN_RECORD_VERSION,
      harness: 'real',
      seed,
      workload: { name, promise },
      configuration: {
        store,
        nodes,
        clients,
        faultsMs,
        faults: [...faults],
        settings: settingsOf(this.#options),
      },
      replay: `npx jepsen-lite real --seed ${seed} --store ${store} ${sizes} ${kinds}`,
      phases: this.#phases,
      faults: happened,
      history,
      ...(writes !== undefined && { writes }),
      nodes: this.#observer.timelines(),
      messages: {
        sent: 0,
        kept: [],
        choice: 'none: the contents of real sockets are not recorded',
      },
      sometimes: withFaultCounts(this.#observer.sometimes.counts(), happened),
      results,
      ...(this.#violations.first !== undefined && { violation: this.#violations.first }),
      possibleFaults: [...this.#kinds],
      notTested: notTested(this.#options, this.#diskFaults.skipReason),
      traceHash: null,
      durationMs,
      wallMs,
    };
  }

  /** The kinds of faults that the run may have. */
  get #kinds(): ReadonlySet<Fault['type']> {
    const { faults = ALL_GROUPS } = this.#options;
    return this.own === undefined ? kindsOf(faults) : kindsForMachines(faults);
  }
}
