/** Checks that three replicas outlast the loss of any one, however busy their processes are. */
import { messageOf } from '../../../src/base/index.ts';
import type { NodeId } from '../../../src/raft/index.ts';
import type { SimulatedReplica } from '../fleet-view.ts';
import type { Fleet } from '../fleet.ts';
import { copiesOf, membershipFault } from '../health.ts';
import { templateOf } from '../orchestrator.ts';
import type { Stage } from '../outages.ts';
import type { Peak } from '../scenario.ts';
import { Counters } from './counters.ts';

/** The time allowed for a replacement, a deploy or a change of scale. */
const SETTLE_MS = 300_000;
/** The clients write for this long before the load begins. */
const WARM_UP_MS = 2_000;
/** The longest load after a kill. */
const MAX_LOAD_AFTER_KILL_MS = 90_000;

type BusyStage = Pick<Stage, 'fleet' | 'orchestrator' | 'until'>;

export class BusyTrial {
  readonly #stage: BusyStage;
  readonly #fleet: Fleet;
  readonly #peak: Peak;
  /** The processes for which it is decided whether they are busy. */
  readonly #decided = new Set<SimulatedReplica>();
  #isLoaded = false;
  /** The replicas that must keep their votes and their data now. */
  #keepers: readonly SimulatedReplica[] = [];
  /** The cluster before the load, and an index that all three replicas had then. */
  #before: { readonly clusterId: string | undefined; readonly index: number } | undefined;

  constructor(stage: BusyStage, peak: Peak) {
    this.#stage = stage;
    this.#fleet = stage.fleet;
    this.#peak = peak;
  }

  async run(): Promise<void> {
    const fleet = this.#fleet;
    const { event, forMs } = this.#peak;
    await this.#settle('at-rest');
    const { membership, commitIndex: index } = fleet.safety.cluster;
    const counters = new Counters(fleet);
    await this.#pass(WARM_UP_MS);
    this.#before = { clusterId: membership?.clusterId, index };
    this.#keepers = fleet.all();
    this.#isLoaded = true;
    await this.#pass(forMs);
    if (fleet.violations.isOver) return;
    fleet.met(event);
    if (event === 'deploy' || event === 'scale') await this.#change();
    else await this.#loseOne();
    this.#endLoad();
    await this.#settle('heals');
    if (!fleet.violations.isOver) await this.#verify(counters);
  }

  async #change(): Promise<void> {
    const { orchestrator } = this.#stage;
    const { dice } = this.#fleet;
    this.#keepers = [];
    if (this.#peak.event === 'deploy') {
      orchestrator.surge = dice.pick([0, 0.25, 1]);
      orchestrator.template = templateOf(false);
    } else {
      orchestrator.size = dice.pick([2, 4, 5]);
    }
    await this.#settle('deploy-ends');
  }

  async #loseOne(): Promise<void> {
    const { orchestrator } = this.#stage;
    const { dice, safety, violations } = this.#fleet;
    if (this.#peak.event === 'killAfter') {
      this.#endLoad();
      await this.#pass(dice.magnitude(200, 10_000));
    }
    if (violations.isOver) return;
    const victim = dice.chance(0.5) ? safety.cluster.leader! : dice.pick(this.#keepers);
    const pod = orchestrator.pods.find(({ process }) => process === victim)!;
    this.#fleet.note(`SIGKILL for ${victim.id}`);
    this.#keepers = this.#keepers.filter((one) => one !== victim);
    if (dice.chance(0.7)) orchestrator.destroy(pod, dice.chance(0.5));
    else victim.kill(false);
    if (this.#isLoaded) await this.#pass(dice.magnitude(2_000, MAX_LOAD_AFTER_KILL_MS));
  }

  async #verify(counters: Counters): Promise<void> {
    const { violations } = this.#fleet;
    let isVerified = false;
    counters.verify().then(
      () => (isVerified = true),
      (error: unknown) => violations.report('liveness', `a call fails: ${messageOf(error)}`),
    );
    if ((await this.#until(() => isVerified, SETTLE_MS)) || violations.isOver) return;
    violations.report('liveness', 'the cluster does not serve');
  }

  /** Reports a violation of `check` unless all become ready, with the desired membership. */
  async #settle(check: string): Promise<void> {
    const fleet = this.#fleet;
    const isSettled = (): boolean => this.#stage.orchestrator.isDone && !membershipFault(fleet);
    if ((await this.#until(isSettled, SETTLE_MS)) || fleet.violations.isOver) return;
    const waits = fleet.all().map(({ id, waitsFor }) => `${id}: ${waitsFor || 'ready'}`);
    const fault = membershipFault(fleet) ?? 'the orchestrator waits';
    fleet.violations.report(check, `${fault}. ${waits.join('; ')}`);
  }

  async #pass(ms: number): Promise<void> {
    await this.#until(() => false, ms);
  }

  #until(isMet: () => boolean, withinMs: number): Promise<boolean> {
    return this.#stage.until(() => {
      if (this.#isLoaded) this.#spreadLoad();
      const fault = this.#redundancyFault();
      if (fault !== undefined) this.#fleet.violations.report('outlasts-one', fault);
      return isMet();
    }, withinMs);
  }

  /** A process gets its load when it is ready, as behind a load balancer. */
  #spreadLoad(): void {
    const { dice, safety } = this.#fleet;
    const { iterationMs, on } = this.#peak;
    for (const replica of this.#fleet.all()) {
      if (!replica.isReady || this.#decided.has(replica)) continue;
      const leads = replica === safety.cluster.leader;
      const some = this.#decided.size === 0 || dice.chance(0.5);
      const isBusy = { all: true, leader: leads, followers: !leads, some }[on];
      this.#decided.add(replica);
      if (!isBusy) continue;
      this.#fleet.note(`${replica.id} is busy, with iterations of ${iterationMs} ms`);
      replica.incarnation.beginLoad({ iterationMs, untilMs: Infinity, dice });
    }
  }

  #endLoad(): void {
    if (this.#isLoaded) this.#fleet.note('the load ends');
    this.#isLoaded = false;
    for (const { incarnation } of this.#decided) incarnation.endLoad();
  }

  /** Which vote or copy the service has given up; undefined if it has kept all. */
  #redundancyFault(): string | undefined {
    if (this.#before === undefined) return undefined;
    const { clusterId, index } = this.#before;
    const { membership } = this.#fleet.safety.cluster;
    if (membership?.clusterId !== clusterId) return 'a new cluster has replaced the first';
    for (const { id, view, incarnation } of this.#keepers) {
      if (incarnation.over) return `${id} has ended by itself`;
      if (!membership?.voters.includes(id as NodeId)) return `${id} lives, and has lost its vote`;
      if (view.lastIndex < index) return `${id} has emptied its store`;
    }
    return copiesOf(this.#fleet, index) < 2 ? 'fewer than two replicas hold the data' : undefined;
  }
}
