/** A simulated run of identical replicas, which an orchestrator changes under faults. */
import { messageOf, unreachable } from '../../src/base/index.ts';
import type { Violation } from '../simulation/run-record.ts';
import { busyService, peakOf } from './busy/peak.ts';
import { BusyTrial } from './busy/trial.ts';
import { Clients } from './clients.ts';
import { injectFaults } from './faults.ts';
import { Fleet } from './fleet.ts';
import { copiesOf, hasLostMajority, membershipFault, recoveryFault, voteFault } from './health.ts';
import { isAvailable, Orchestrator, templateOf } from './orchestrator.ts';
import { HOLDER_TTL_MS, Holders } from './holders.ts';
import { badRelease, disaster, firstStart, hiddenPartition, reboot } from './mishaps.ts';
import { init, recover } from './operator.ts';
import { OUTAGES, scaleTo, type Stage } from './outages.ts';
import type { SimulatedReplica } from './fleet-view.ts';
import { BALLAST, drawScenario } from './scenario.ts';
import type { Change, Deploy, Peak, Scenario, Step } from './scenario.ts';
import { Site } from './site.ts';

const POLL_INTERVAL_MS = 200;
/** The time allowed per replica for a step to settle. A step gets this times the size plus two. */
const STEP_MS = 40_000;
/** The membership is stable if it has not changed for this long. */
const REST_MS = 2_000;
/** The extra standbys of a deploy are removed within this time. */
const IDLE_MS = 65_000;
/** A replica says what to type within this time. It first forgets the addresses of lost ones. */
const ADVICE_MS = 120_000;

export interface ReplicaRunOptions {
  readonly seed: number;
  /** Replaces parts of the scenario that the seed draws. */
  readonly scenario?: Partial<Scenario>;
  /** Gives the run the fault `busy` whatever its seed, and replaces drawn parts of it. */
  readonly busy?: Partial<Peak>;
  /** Receives the events of the run, and the log lines of all replicas. */
  readonly print?: ((line: string) => void) | undefined;
}

export interface ReplicaRunResult {
  readonly seed: number;
  readonly violation: Violation | undefined;
  readonly situations: Readonly<Record<string, number>>;
  /** The initial number of replicas. */
  readonly nodes: number;
  readonly faults: number;
  readonly operations: number;
  readonly durationMs: number;
  readonly traceHash: string;
}

/** Runs one seed. A violation is reported in the result, not as a rejection. */
export async function runReplicas(options: ReplicaRunOptions): Promise<ReplicaRunResult> {
  const { seed, print } = options;
  const peak = peakOf(seed, options.busy);
  const scenario = {
    ...drawScenario(seed),
    ...(peak && busyService(seed, peak)),
    ...options.scenario,
  };
  const site = new Site(seed, scenario, print);
  const fleet = new Fleet(site, scenario, 'r');
  const run = new ReplicaRun(fleet);
  await run.run().catch((error: unknown) => {
    const text = error instanceof Error ? error.stack : String(error);
    fleet.violations.report('harness', `the run was aborted: ${text}`);
  });
  const { violations, situations, world } = fleet;
  const { faults, operations } = run;
  const traceHash = site.trace.text();
  const result = { situations, faults, operations, durationMs: world.now, traceHash };
  return { seed, violation: violations.first, nodes: fleet.scenario.size, ...result };
}

/** Starts and stops the wanted replicas, and lets a service that has no cluster begin one. */
function operate(fleet: Fleet, orchestrator: Orchestrator): void {
  orchestrator.reconcile();
  if (fleet.safety.cluster.membership === undefined) init(fleet, orchestrator);
}

class ReplicaRun {
  faults = 0;
  operations = 0;
  readonly #fleet: Fleet;
  readonly #orchestrator: Orchestrator;
  /** The orchestrator of the second service, which deploys during each step of the first. */
  readonly #neighbor: Orchestrator | undefined;
  readonly #holders: Holders;
  #clients: Clients | undefined = undefined;
  /** The highest fencing token so far, in any cluster. */
  #token = 0;
  /** Whether the current step may destroy the stores of a majority. A person then acts. */
  #mayLoseMajority = false;
  /** Whether the current step cuts off replicas, which the leader then passes over. */
  #isPartitioned = false;
  #faultsEndAtMs = 0;
  /**
   * During a deploy, the log index up to which two replicas must hold the log; undefined if that is
   * not guaranteed now.
   */
  #copiedIndex: number | undefined = undefined;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.#orchestrator = new Orchestrator(fleet);
    this.#holders = new Holders(fleet);
    const { neighborSize: size } = fleet.scenario;
    if (size > 0) {
      const other = new Fleet(
        fleet.site,
        { ...fleet.scenario, size, voters: size < 3 ? 1 : 3, fillMs: 0 },
        'n',
      );
      [fleet.neighbor, other.neighbor] = [other, fleet];
      // A new replica follows the majority of its records, which reused addresses rarely reach.
      fleet.discovery.strays = () => {
        // Without backups, only discovery shows a returning disk that a person has replaced it.
        if (this.#orchestrator.expectsOutdated) return undefined;
        const leader = other.all().find(({ view }) => view.mayLead);
        return leader && fleet.all().some(({ isReady }) => isReady) ? [leader.address] : undefined;
      };
      this.#neighbor = Object.assign(new Orchestrator(other), { size, surge: 1 });
    }
    fleet.onReady = (replica) => this.#checkReady(replica);
    fleet.safety.onCommitted = (before, after) => {
      if (this.#mayLoseMajority || this.#isPartitioned) return;
      const fault = voteFault(fleet, before, after);
      if (fault !== undefined) fleet.violations.report('proven-votes', fault);
    };
    fleet.safety.onNewCluster = (survivor) => {
      const fault = survivor && recoveryFault(fleet, survivor);
      if (fault !== undefined) fleet.violations.report('recovers-well', fault);
      if (this.#clients !== undefined && !this.#mayLoseMajority) {
        fleet.violations.report('no-loss', 'the cluster is lost in a step without crashes');
      }
      this.#endClients();
      this.#holders.clusterEnds(survivor);
    };
  }

  get #isOver(): boolean {
    return this.#fleet.violations.isOver || this.#isBeyondAssumption;
  }

  get #isBeyondAssumption(): boolean {
    const { safety, neighbor } = this.#fleet;
    return safety.isBeyondAssumption || neighbor?.safety.isBeyondAssumption === true;
  }

  async run(): Promise<void> {
    const { steps, ...service } = this.#fleet.scenario;
    this.#fleet.note(JSON.stringify(service));
    for (const step of steps) if (!this.#isOver) await this.#step(step);
    if (this.#isBeyondAssumption) this.#fleet.met('beyondAssumption');
    this.#endClients();
  }

  /**
   * Checks that some replica of a deploy holds the data once two of them are ready, since the
   * orchestrator may then stop all old ones. The first ready replica is exempt: the leader cannot
   * distinguish it from the last one of the previous deploy, and it replaces only one old replica.
   */
  #checkReady(replica: SimulatedReplica): void {
    const index = this.#copiedIndex;
    const { pods, template } = this.#orchestrator;
    const current = pods.flatMap((pod) => (pod.template === template ? (pod.process ?? []) : []));
    if (index === undefined || !current.includes(replica)) return;
    if (current.filter(({ isReady }) => isReady).length < 2) return;
    if (current.some(({ view }) => Math.max(view.lastIndex, view.askedIndex) >= index)) return;
    const text = `${replica.id} is ready, though no replica of its deploy holds the data`;
    this.#fleet.violations.report('ready-with-data', text, [replica.id]);
  }

  #endClients(): void {
    this.operations += this.#clients?.history().length ?? 0;
    this.#clients?.end();
    this.#clients = undefined;
  }

  /** Lets time pass until the condition holds. Returns false if it does not within that time. */
  async #until(isMet: () => boolean, withinMs: number): Promise<boolean> {
    const fleet = this.#fleet;
    const { world, safety, violations } = fleet;
    for (const endMs = world.now + withinMs; world.now < endMs && !this.#isOver;) {
      operate(fleet, this.#orchestrator);
      if (this.#neighbor !== undefined) operate(fleet.neighbor!, this.#neighbor);
      await world.run(POLL_INTERVAL_MS);
      safety.observeAll();
      fleet.neighbor?.safety.observeAll();
      if (this.#copiedIndex !== undefined && copiesOf(fleet, this.#copiedIndex) < 2) {
        violations.report('two-copies', 'fewer than two replicas hold the data in a deploy');
      }
      if (isMet()) return true;
    }
    return false;
  }

  async #pass(ms: number): Promise<void> {
    await this.#until(() => false, ms);
  }

  async #step({ change, faultsMs }: Step): Promise<void> {
    const fleet = this.#fleet;
    const orchestrator = this.#orchestrator;
    this.#faultsEndAtMs = fleet.world.now + faultsMs;
    fleet.note(`step: ${JSON.stringify(change)}, faults for ${faultsMs} ms`);
    fleet.met(change.type);
    if (this.#neighbor?.isDone === true) this.#neighbor.template = templateOf(false);
    this.#mayLoseMajority = orchestrator.expectsFailures = faultsMs > 0;
    this.#isPartitioned = change.type === 'hiddenPartition';
    if (faultsMs > 0) this.faults += injectFaults(fleet, orchestrator, faultsMs);
    const before = this.#clients?.history().length;
    await this.#change(change);
    await this.#pass(this.#faultsEndAtMs - fleet.world.now);
    await this.#settle();
    this.#copiedIndex = undefined;
    const isSmooth =
      !this.#mayLoseMajority && ['deploy', 'smallDeploy', 'scale'].includes(change.type);
    const failed = isSmooth ? this.#clients?.firstFailure(before ?? 0) : undefined;
    if (failed !== undefined) {
      fleet.violations.report('calls-succeed', `a call fails with ${failed.error} without a fault`);
    }
    if (!this.#isOver) await this.#probe();
  }

  #waits(): string {
    const all = this.#fleet.all();
    return all.flatMap(({ id, waitsFor }) => (waitsFor ? `${id}: ${waitsFor}` : [])).join('; ');
  }

  async #change(change: Change): Promise<void> {
    const { scenario } = this.#fleet;
    const orchestrator = this.#orchestrator;
    switch (change.type) {
      case 'create':
        return await firstStart(this.#stage(), change.obstacle);
      case 'badRelease':
        return await badRelease(this.#stage(), change);
      case 'busy':
        this.faults += 1;
        return await new BusyTrial(this.#stage(), change).run();
      case 'reboot':
        return await reboot(this.#stage());
      case 'scale':
        return scaleTo(this.#stage(), change.size);
      case 'deploy':
        return await this.#deploy(change);
      case 'restart':
        return await this.#restart(change.how);
      case 'smallDeploy':
        if (scenario.fillMs === 0) return;
        orchestrator.surge = 1;
        orchestrator.template = { ...templateOf(false), stateBytes: BALLAST.bytes };
        return;
      case 'killLeader':
        return this.#killLeader();
      case 'blackout':
      case 'copy':
      case 'restore':
        return await OUTAGES[change.type](this.#stage());
      case 'disaster':
        return disaster(this.#stage(), change);
      case 'hiddenPartition':
        return await hiddenPartition(this.#stage());
      case 'idle':
        return await this.#idle();
      default:
        return unreachable(change);
    }
  }

  #stage(): Stage {
    return {
      fleet: this.#fleet,
      orchestrator: this.#orchestrator,
      pass: (ms) => this.#pass(ms),
      until: (isMet, withinMs) => this.#until(isMet, withinMs),
      riskMajority: () => (this.#mayLoseMajority = true),
      isMajorityAtRisk: () => this.#mayLoseMajority || this.#isOver,
      isOver: () => this.#isOver,
      faultsEndInMs: () => Math.max(0, this.#faultsEndAtMs - this.#fleet.world.now),
      settle: () => this.#settle(),
      endClients: () => this.#endClients(),
    };
  }

  #killLeader(): void {
    const { safety, dice } = this.#fleet;
    const { pods } = this.#orchestrator;
    this.#mayLoseMajority ||= !this.#canSpareOne;
    const pod = pods.find(({ process }) => process === safety.cluster.leader);
    if (pod !== undefined) this.#orchestrator.destroy(pod, dice.chance(0.5));
  }

  /** Whether the other voters that run are a majority without any one of them. */
  get #canSpareOne(): boolean {
    const { voters } = this.#fleet.scenario;
    return 2 * (Math.min(this.#orchestrator.size, voters) - 1) > voters;
  }

  /** A replica that stops in order may also hand its vote to a standby. */
  get #canStopOne(): boolean {
    return this.#canSpareOne || this.#orchestrator.size > this.#fleet.scenario.voters;
  }

  async #deploy({ surge, isOlder, rollbackMs }: Deploy): Promise<void> {
    const orchestrator = this.#orchestrator;
    const { template: before, size } = orchestrator;
    // Without surge, the cluster must be able to do without the replica that stops first.
    orchestrator.surge = this.#canStopOne ? surge : 1;
    orchestrator.template = templateOf(isOlder);
    const copies = this.#fleet.scenario.voters === 1 ? 1 : size;
    const keepsTwo = copies - (orchestrator.surge === 0 ? 1 : 0) >= 2;
    if (keepsTwo && !this.#mayLoseMajority)
      this.#copiedIndex = this.#fleet.safety.cluster.commitIndex;
    if (rollbackMs === undefined) return;
    await this.#pass(rollbackMs);
    this.#fleet.met('rollback');
    this.#fleet.note('the deploy is rolled back');
    orchestrator.template = before;
  }

  async #restart(how: Extract<Change, { type: 'restart' }>['how']): Promise<void> {
    const orchestrator = this.#orchestrator;
    const isAllAtOnce = how !== 'rolling' || !this.#canStopOne;
    this.#mayLoseMajority ||= this.#fleet.scenario.isInMemory && isAllAtOnce;
    for (const pod of orchestrator.pods) {
      const { process } = pod;
      pod.moves = this.#fleet.dice.chance(0.7);
      if (how === 'powerLoss') process?.kill(true);
      else orchestrator.terminate(pod);
      const isBack = (): boolean => pod.isDeleted || (pod.process !== process && isAvailable(pod));
      if (how === 'rolling' && !(await this.#until(isBack, STEP_MS))) return;
    }
  }

  async #idle(): Promise<void> {
    const { safety, violations, world } = this.#fleet;
    await this.#pass(IDLE_MS);
    const sinceMs = world.now;
    await this.#pass(5 * REST_MS);
    const standbys = safety.cluster.membership?.learners.length ?? 0;
    if (safety.cluster.changedAtMs > sinceMs || standbys > 1) {
      violations.report('at-rest', `an idle cluster changes its members, or has two standbys`);
    }
  }

  /** Waits until the orchestrator is done, and the membership is the desired one and stable. */
  async #settle(): Promise<void> {
    const fleet = this.#fleet;
    const { world, safety, violations } = fleet;
    const orchestrator = this.#orchestrator;
    let wholeAtMs = world.now;
    const isBlocked = (): boolean => world.now - wholeAtMs >= fleet.scenario.patienceMs;
    const isSettled = (): boolean => {
      if (orchestrator.isRejected) orchestrator.template = templateOf(false);
      orchestrator.isRejected = false;
      if (this.#mayLoseMajority && hasLostMajority(fleet)) return isBlocked();
      wholeAtMs = world.now;
      const isAtRest = world.now - safety.cluster.changedAtMs >= REST_MS;
      return orchestrator.isDone && isAtRest && !membershipFault(fleet);
    };
    const isInTime = await this.#until(isSettled, STEP_MS * (orchestrator.size + 2) + IDLE_MS);
    if (isBlocked() && !this.#isOver) return await this.#repair();
    if (isInTime || this.#isOver) return;
    if (orchestrator.isDone) {
      violations.report('at-rest', membershipFault(fleet) ?? 'the membership keeps changing');
    } else {
      violations.report('deploy-ends', `the step does not end. ${this.#waits()}`);
    }
  }

  /** After the loss of a majority, an operator recovers, or replaces all replicas by empty ones. */
  async #repair(): Promise<void> {
    const fleet = this.#fleet;
    const orchestrator = this.#orchestrator;
    fleet.met('majorityLost');
    const isAdvised = (): boolean => fleet.all().some(({ advice }) => advice.includes('`holdfast'));
    if (!(await this.#until(isAdvised, ADVICE_MS)) && !this.#isOver)
      return fleet.violations.report('says-why', `no replica names a command. ${this.#waits()}`);
    orchestrator.size = Math.max(orchestrator.size, fleet.scenario.voters);
    if (fleet.scenario.recovers && recover(fleet)) {
      await this.#pass(REST_MS);
      return await this.#settle();
    }
    fleet.note('the majority is lost: all replicas are replaced');
    for (const pod of orchestrator.pods) orchestrator.destroy(pod, false);
    fleet.safety.forget();
    await this.#settle();
  }

  async #probe(): Promise<void> {
    const { violations, network, scenario } = this.#fleet;
    // The ballast would take too long to write to all members over one link.
    network.uplinks = undefined;
    this.#clients ??= new Clients(this.#fleet);
    let token: number | undefined;
    this.#clients.probe().then(
      (given) => (token = given),
      (error: unknown) => violations.report('liveness', `a call fails: ${messageOf(error)}`),
    );
    if (scenario.recovers) this.#holders.acquire();
    // After a recovery, locks wait for their former holders.
    const isDone = (): boolean => token !== undefined && !this.#holders.isWaiting;
    await this.#until(isDone, STEP_MS + HOLDER_TTL_MS);
    if (this.#isOver) return;
    if (token === undefined || this.#holders.isWaiting)
      return violations.report('liveness', 'the cluster does not serve');
    if (token <= this.#token) {
      violations.report('tokens-grow', `the token ${token} follows the token ${this.#token}`);
    }
    this.#token = token;
    if (scenario.sharesUplink) network.uplinks = new Map();
  }
}
