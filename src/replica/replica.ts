/**
 * One of many identical processes. It finds its cluster or bootstraps one, offers itself to the
 * leader, and runs a node while the leader wants it as a member.
 */
import { HoldfastError, messageOf, recoveryIn, unreachable } from '../base/index.ts';
import type { ReplicaStatus, ReplicaSummary } from '../base/index.ts';
import type { NodeId } from '../node/index.ts';
import type { Offer, OfferResponse, Placement } from '../transport/index.ts';
import { Affiliation, supersededError } from './affiliation.ts';
import { SETTLE_MS } from './bootstrap-rule.ts';
import { Closing } from './closing.ts';
import type { ReplicaHost, ReplicaSettings, StoreEdit } from './contract.ts';
import { hasEnoughCopies, lackOfCopies, lackOfVoters } from './copies.ts';
import { Initiative } from './initiative.ts';
import { leaveDecision } from './leave-decision.ts';
import { NodeSlot } from './node-slot.ts';
import { NO_FINAL_BACKUP, Notices, OTHER_OWNER } from './notices.ts';
import { IDLE_OFFER_MS, OFFER_MS, ownOffer, QUICK_OFFER_MS } from './own-offer.ts';
import { Passage } from './passage.ts';
import { dutyOf, FIRST_PHASE, nextPhase } from './phase.ts';
import type { HandOver, Phase, ReplicaEvent } from './phase.ts';
import type { Readiness, Wait } from './readiness.ts';
import { Search } from './leader-search.ts';

/**
 * A replica that is not ready, and got no data, gives up on its cluster after this long without a
 * response from the leader.
 */
const FORGET_CLUSTER_MS = 30_000;

export class Replica {
  readonly #ready = Promise.withResolvers<void>();
  /**
   * Resolves once this replica is ready, so that an orchestrator may stop another one. Rejects if
   * this replica ends first.
   */
  readonly ready: Promise<void> = this.#ready.promise;
  readonly #ended = Promise.withResolvers<HoldfastError | undefined>();
  /**
   * Resolves when the replica and its node have stopped for good: to undefined, or to the error
   * that ended the replica.
   */
  readonly ended: Promise<HoldfastError | undefined> = this.#ended.promise;
  readonly #settings: ReplicaSettings;
  readonly #host: ReplicaHost;
  readonly #slot: NodeSlot;
  readonly #search: Search;
  readonly #notices: Notices;
  readonly #cluster: Affiliation;
  readonly #initiative: Initiative;
  /** Both are undefined without backups. */
  readonly #passage: Passage | undefined;
  readonly #closing: Closing | undefined;
  readonly #startedAtMs: number;
  #phase: Phase = FIRST_PHASE;
  #placement: Placement | undefined;
  #placedAtMs: number;
  #hadOthersAtMs = -Infinity;
  /** Since when the replica has known no leader; undefined while it knows one. */
  #leaderlessSinceMs: number | undefined;
  #cancelTimer: () => void = () => undefined;

  constructor(settings: ReplicaSettings, host: ReplicaHost) {
    this.#settings = settings;
    this.#host = host;
    this.#startedAtMs = this.#placedAtMs = this.#leaderlessSinceMs = host.environment.now();
    this.#slot = new NodeSlot(host, (error) => this.fail(error));
    this.#notices = new Notices(host.environment, settings);
    this.#search = new Search(settings, host, {
      offer: () => this.#offer(),
      responded: (response) => this.#responded(response),
      progressed: () => this.#tick(),
    });
    const { environment, backups } = host;
    this.#closing = backups && new Closing(backups, environment);
    const parts = { settings, environment, slot: this.#slot, search: this.#search };
    this.#cluster = new Affiliation({
      ...parts,
      notices: this.#notices,
      hasGate: backups !== undefined,
      superseded: (by, reason) => {
        this.#end(supersededError(by, reason), true, { type: 'outdated', by });
      },
    });
    const hooks = {
      addresses: () => [...new Set([settings.address, ...this.#memberAddresses()])],
      isReady: () => this.#phase.readiness.type === 'ready',
      fail: (error: unknown) => this.fail(error),
    };
    this.#passage = backups && new Passage({ ...parts, ...hooks, cluster: this.#cluster, backups });
    this.#initiative = new Initiative({ ...parts, passage: this.#passage });
    this.ready.catch(() => undefined);
  }

  /** Starts the replica. Call it once the replica's port is open. */
  start(): void {
    this.#tick();
  }

  /** The id of this replica's cluster; '' while it has none. */
  get clusterId(): string {
    return this.#cluster.clusterId;
  }

  /** The address of the leader, if this replica knows it. */
  get leaderAddress(): string | undefined {
    return this.#slot.status()?.leaderAddress ?? this.#search.leader;
  }

  /** The members, as the leader last reported them. */
  get members(): readonly ReplicaSummary[] {
    return this.#placement?.members ?? [];
  }

  status(): ReplicaStatus {
    const { id, zone, voters } = this.#settings;
    const replicas = this.#slot.raft?.autopilot?.replicas() ?? this.members;
    const membership = this.#slot.status()?.membership;
    const votes = [...(membership?.voters ?? []), ...(membership?.outgoing ?? [])];
    const asMember = votes.includes(id as NodeId) ? 'voter' : 'standby';
    const hasRival = Boolean(this.#host.backups?.status()?.otherCluster);
    return {
      role: this.#slot.raft === undefined ? 'spare' : asMember,
      zone,
      waitsFor: this.#notices.describe(this.#phase.readiness),
      otherCluster: this.#notices.otherCluster || (hasRival ? OTHER_OWNER : ''),
      wantedVoters: this.#placement?.wantedVoters ?? voters,
      replicas,
      ...recoveryIn(this.clusterId),
    };
  }

  /** Says what a person must do for this replica to serve; '' if nothing. */
  get advice(): string {
    return this.#notices.advice;
  }

  /** Responds to the offer of another replica, or of an operator's command. */
  respond(offer: Offer): OfferResponse {
    const response = this.#describe();
    const { id, clusterId, hasCluster } = response;
    if (offer.abandon !== undefined) return this.#obey(offer, response);
    if (!hasCluster) {
      const nowMs = this.#host.environment.now();
      const { neighbors } = this.#search;
      neighbors.called(offer.address, nowMs);
      return { ...response, known: neighbors.known(nowMs) };
    }
    if (offer.id === id) return response;
    if (offer.clusterId !== '' && offer.clusterId !== clusterId) {
      return { ...response, listsSender: this.#search.listsSender(offer) };
    }
    return { ...response, ...this.#admit(offer) };
  }

  #obey({ abandon, init }: Offer, response: OfferResponse): OfferResponse {
    const { clusterId, hasCluster, leader } = response;
    // A leaving replica must not recover: it would end after the others gave up their data.
    if (this.#phase.handOver !== undefined) return { ...response, startId: undefined };
    if (init === true && !hasCluster) this.#initiative.permit();
    if (abandon !== '' && abandon === clusterId && leader === undefined && !this.#hasEnded) {
      this.#host.backups?.admit(false);
      this.#cluster.recover();
    }
    return { ...response, waitsFor: this.status().waitsFor };
  }

  #describe(): OfferResponse {
    const { id, address } = this.#settings;
    const { knownId: clusterId, hasCluster, startId } = this.#cluster;
    const own = { id, address, hasCluster, clusterId, ...(this.#hasEnded ? {} : { startId }) };
    const node = this.#cluster.position();
    const mayCreate = !hasCluster && this.#initiative.isPermitted;
    return { ...own, mayCreate, node, leader: this.leaderAddress, known: [] };
  }

  /**
   * Handles the offer of a replica of this cluster, or of none. A new replica is placed only if
   * each one's discovery lists the other: one stale record must not put it into another service.
   */
  #admit(offer: Offer): Pick<OfferResponse, 'known' | 'placement' | 'listsSender'> {
    const { id, address, clusterId, listed = 'fixed' } = offer;
    const known = this.#memberAddresses().map((member) => ({ address: member, silentMs: 0 }));
    const autopilot = this.#slot.raft?.autopilot;
    if (clusterId !== '') autopilot?.peerAt(id, address);
    const replicas = autopilot?.replicas();
    if (replicas === undefined || offer.isLeader === true) return { known };
    if (clusterId === '' && listed !== 'fixed' && !replicas.some((one) => one.id === id)) {
      if (listed === 'no') return { known };
      if (!this.#search.listsSender(offer)) return { known, listsSender: false };
    }
    // A cluster that has not served since its start may yet have to yield.
    const isUnproven = this.#phase.type === 'waiting' && this.#host.backups?.isAdmitted === false;
    if (clusterId === '' && isUnproven) return { known };
    this.#closing?.noteOffer(offer);
    const closing = this.#closing?.step;
    // After the final backup, a new replica belongs to the next cluster.
    const isLate = closing === 'saved' && offer.state === 'up';
    const placement = isLate
      ? { ...this.#placement!, waitsFor: 'the cluster has stopped' }
      : this.#place(offer);
    return { known, placement: placement && closing ? { ...placement, closing } : placement };
  }

  /** Returns undefined unless this replica leads. */
  #place(offer: Offer): Placement | undefined {
    const placement = this.#slot.raft?.autopilot?.place(offer);
    return placement && (this.#passage?.limit(placement) ?? placement);
  }

  /**
   * Begins the hand-over, but does not end before `leave`. The program's client needs the current
   * members until then, and the node too if no other replica takes over.
   */
  announceLeaving(handOverMs: number): void {
    if (this.#beginHandOver('announce', handOverMs)) this.#tick();
  }

  /**
   * Waits until other replicas have taken over this replica's role, and then ends the replica. It
   * ends after `handOverMs` at the latest.
   */
  leave(handOverMs: number): void {
    const { type, handOver } = this.#phase;
    const nowMs = this.#host.environment.now();
    const hasRunOut = type === 'draining' && nowMs >= handOver.sinceMs + handOver.forMs - 1;
    this.#closing?.drained();
    const isShorter = this.#beginHandOver('leave', handOverMs);
    // A drain that has used up the time must not cost the final backup.
    if (!isShorter || (hasRunOut && this.#closing !== undefined)) return;
    // Without time to hand over, send no `leaving` offer: it would start a membership change, which
    // may not finish without this replica.
    if (handOverMs === 0) this.#end(undefined);
    else this.#tick();
  }

  /** Ends at once, since the replica cannot continue. */
  fail(error: unknown): void {
    const isOurs = error instanceof HoldfastError;
    this.#end(isOurs ? error : new HoldfastError('internal', messageOf(error), { cause: error }));
  }

  #on(event: ReplicaEvent): void {
    this.#phase = nextPhase(this.#phase, event);
  }

  /** Returns whether this has begun or shortened the hand-over. */
  #beginHandOver(type: 'announce' | 'leave', forMs: number): boolean {
    const handOver = { sinceMs: this.#host.environment.now(), forMs };
    this.#on({ type, handOver });
    this.#passage?.withdraw();
    return this.#phase.handOver === handOver;
  }

  #report(readiness: Readiness): void {
    this.#on({ type: 'readiness', readiness });
  }

  get #hasEnded(): boolean {
    return this.#phase.type === 'ended';
  }

  /** Whether it is certain that no other replica runs, so that none is worth waiting for. */
  #isAlone(sinceMs: number): boolean {
    if (this.#settings.fixedList === undefined) return false;
    const replicas = this.status().replicas.map(({ address }) => address);
    return this.#search.isAlone(sinceMs, [...replicas, ...this.#memberAddresses()]);
  }

  #memberAddresses(): string[] {
    const logged = Object.values(this.#slot.raft?.members ?? {});
    return (logged.length > 0 ? logged : this.members).map(({ address }) => address);
  }

  #offer(): Offer {
    const { clusterId } = this;
    const times = { nowMs: this.#host.environment.now(), startedAtMs: this.#startedAtMs };
    const parts = { phase: this.#phase, slot: this.#slot, closing: this.#closing };
    return ownOffer(this.#settings, { clusterId, ...times, ...parts });
  }

  #tick(): void {
    this.#cancelTimer();
    if (this.#hasEnded) return;
    const nowMs = this.#host.environment.now();
    if (this.#memberAddresses().length > 1) this.#hadOthersAtMs = nowMs;
    const follows = this.#isCalm && this.#search.leader !== undefined;
    const isIdle = follows && this.#slot.raft?.isIdle === true;
    if (!isIdle || nowMs - this.#placedAtMs >= IDLE_OFFER_MS) this.#advance(nowMs);
    if (this.#hasEnded) return;
    const pauseMs = this.#isCalm ? OFFER_MS : QUICK_OFFER_MS;
    this.#cancelTimer = this.#host.environment.setTimer(pauseMs, () => this.#tick());
  }

  get #isCalm(): boolean {
    const isLed = this.#leaderlessSinceMs === undefined;
    return this.#phase.type === 'ready' && this.#placement?.waitsFor === '' && isLed;
  }

  #advance(nowMs: number): void {
    const placement = this.#place(this.#offer());
    if (placement === undefined) this.#offerToLeader();
    else this.#lead(placement);
    if (placement === undefined && this.#phase.handOver === undefined) this.#closing?.stay();
    const survey = this.#cluster.isSurveying ? this.#survey() : undefined;
    const hasLeader = placement !== undefined || this.#search.leader !== undefined;
    const sinceMs = this.#leaderlessSinceMs ?? nowMs;
    this.#leaderlessSinceMs = hasLeader ? undefined : sinceMs;
    if (hasLeader) this.#initiative.led();
    this.#passage?.tick(hasLeader);
    const wait = hasLeader ? undefined : (survey ?? this.#actWithoutLeader());
    this.#notices.advise(wait ?? this.#passage?.leaderWait ?? lackOfVoters(this.#placement));
    if (!hasLeader) this.#lacksLeader(wait, nowMs - sinceMs);
    this.#doDuty(wait);
  }

  #survey(): Wait | undefined {
    const wait = this.#cluster.survey();
    if (this.#passage !== undefined) return this.#passage.beforeResuming(wait);
    if (wait === undefined) this.#cluster.resume();
    return wait;
  }

  #offerToLeader(): void {
    const leader = this.#slot.status()?.leaderAddress;
    if (leader !== undefined) this.#search.leader = leader;
    this.#search.offer([...this.#memberAddresses(), ...(leader === undefined ? [] : [leader])]);
  }

  #lead(placement: Placement): void {
    const { handOver } = this.#phase;
    const autopilot = this.#slot.raft?.autopilot;
    const replicas = autopilot?.replicas() ?? [];
    const addresses = replicas.map(({ address }) => address);
    this.#search.scan(addresses, handOver !== undefined);
    const isAlone = handOver !== undefined && this.#isAlone(handOver.sinceMs);
    this.#closing?.lead(this.#offer(), replicas, isAlone);
    // Without backups, the start has checked the seal: see `checkUnsealed`.
    if (!this.#closing && autopilot?.seal === 'closed') autopilot.setSeal('open');
    this.#notices.copies(lackOfCopies(replicas, placement.wantedVoters));
    this.#placed(placement, this.clusterId);
  }

  #lacksLeader(wait: Wait | undefined, forMs: number): void {
    const { type } = this.#phase;
    if (type === 'ready' && wait !== undefined) this.#notices.lacksLeader(wait, forMs);
    if (type === 'leaving') void this.#closing?.lookForFinal(forMs);
  }

  #doDuty(wait: Wait | undefined): void {
    const isOver = this.#closing?.isOver === true;
    const duty = dutyOf(this.#phase, { isOver, isSurveying: this.#cluster.isSurveying });
    switch (duty.type) {
      case 'leave':
        return this.#endIfDue(duty.handOver);
      case 'closeNode':
        return void this.#slot.close(false).catch(() => undefined);
      case 'wait':
        return this.#wait(wait);
      case 'rememberCluster':
        return void this.#slot.remember(this.clusterId);
      case 'none':
        return undefined;
      default:
        return unreachable(duty);
    }
  }

  #responded(response: OfferResponse): boolean {
    const { placement, clusterId } = response;
    if (this.#hasEnded || !this.#cluster.meet(response) || placement === undefined) return false;
    if (placement.closing === 'saved' && this.#phase.handOver === undefined) {
      // The copy of a late successor would keep the next cluster from beginning.
      if (this.#cluster.boundId === '' && !this.#slot.isEmpty) this.#slot.discard();
      return false;
    }
    this.#cluster.resume();
    this.#closing?.follow(this.#phase.handOver && placement.closing);
    this.#passage?.follow(placement);
    this.#placed(placement, clusterId);
    return true;
  }

  #placed(placement: Placement, clusterId: string): void {
    const { environment } = this.#host;
    const { members, removedAt, lacks, waitsFor: reason } = placement;
    const { type, readiness, handOver } = this.#phase;
    this.#placement = placement;
    this.#placedAtMs = environment.now();
    if (reason !== '') this.#report({ type: 'placing', reason });
    if (readiness.type === 'ready') this.#cluster.boundId = clusterId;
    if (handOver !== undefined) {
      // A leaving replica ends once it is removed. It keeps its store, from which the next start on
      // this host learns that a cluster exists.
      const isRemoved = removedAt > 0 && (!this.#slot.hasData || this.#slot.endsBy(removedAt));
      if (isRemoved && type === 'leaving') this.#end(undefined, true);
      else if (placement.keepsVote === true && type === 'leaving') this.#end(undefined);
      return;
    }
    if (lacks !== '') {
      const text = `this replica cannot hold the cluster's data: ${lacks}`;
      const code = placement.lacksMemory === true ? 'state-full' : 'wrong-version';
      if (type === 'waiting') return this.fail(new HoldfastError(code, text));
      this.#notices.repeat('error', text);
    }
    if (members.some(({ id }) => id === this.#settings.id)) {
      const addresses = new Map(members.map(({ id, address }) => [id as NodeId, address]));
      this.#slot.start({ type: 'join', cluster: { clusterId, members: addresses } });
    } else if (removedAt > 0) {
      this.#slot.drop(removedAt, !hasEnoughCopies(placement));
    }
    if (reason === '') this.#becomeReady(clusterId);
  }

  #becomeReady(clusterId: string): void {
    if (this.#phase.type !== 'waiting') return;
    if (!this.#slot.remember(clusterId)) return this.#report({ type: 'recording' });
    this.#report({ type: 'ready', atMs: this.#host.environment.now() });
    this.#cluster.boundId = clusterId;
    this.#host.environment.log('info', `ready as a ${this.status().role}`);
    this.#ready.resolve();
  }

  /**
   * Whether the leader rejects offers, because the cluster is still migrating from a fixed peer
   * list to discovery. The rejections must have lasted for `SETTLE_MS`, since a proxy in front of a
   * leader that has just died closes connections too.
   */
  get #hasFixedLeader(): boolean {
    if (this.#host.environment.now() - this.#placedAtMs <= SETTLE_MS) return false;
    const { ready, leaderAddress = '' } = this.#slot.status() ?? {};
    const result = this.#search.neighbors.get(leaderAddress)?.result;
    return ready === true && result !== undefined && 'reason' in result && result.isRejected;
  }

  /** @param wait what the replica waits for; undefined if it has a leader */
  #wait(wait: Wait | undefined): void {
    const nowMs = this.#host.environment.now();
    const { boundId, hasData } = this.#cluster;
    const { role, ready } = this.#slot.status() ?? {};
    const serves = role === 'leader' && ready === true && this.#host.backups?.isAdmitted !== false;
    const leadsAlone = serves && this.#isAlone(this.#startedAtMs);
    if (leadsAlone || this.#hasFixedLeader) return this.#becomeReady(this.clusterId);
    if (wait !== undefined) {
      this.#report(wait);
      const isForgotten = boundId === '' && nowMs - this.#placedAtMs > FORGET_CLUSTER_MS;
      if (isForgotten && !hasData) this.#slot.drop(0);
    }
    this.#notices.waits(this.#phase.readiness, nowMs - this.#startedAtMs);
  }

  /** Bootstraps the cluster if that is due. Returns what the replica waits for. */
  #actWithoutLeader(): Wait | undefined {
    const { handOver } = this.#phase;
    if (this.#cluster.hasCluster) return this.#initiative.awaitLeader(this.#describe(), !handOver);
    if (handOver !== undefined) return undefined;
    this.#placement = undefined;
    const wait = this.#initiative.bootstrapIfDue(this.#describe(), this.#isAlone(-Infinity));
    if (this.#cluster.hasCluster) this.#placedAtMs = this.#host.environment.now();
    return wait;
  }

  #endIfDue(handOver: HandOver): void {
    const { type, notice } = leaveDecision({
      nowMs: this.#host.environment.now(),
      handOver,
      hasData: this.#cluster.hasData,
      knowsLeader: Boolean(this.#search.leader),
      hasFixedLeader: this.#hasFixedLeader,
      isAlone: this.#isAlone(handOver.sinceMs),
      hadOthersAtMs: this.#hadOthersAtMs,
      closing: this.#closing?.view(handOver),
    });
    if (notice !== undefined) this.#notices[notice](handOver.forMs);
    if (notice === 'finalBackupFailed') this.#end(new HoldfastError('timeout', NO_FINAL_BACKUP));
    else if (type === 'end') this.#end(undefined);
  }

  /** @param edit a last change of the store */
  #end(why: HoldfastError | undefined, isRemoved = false, edit?: StoreEdit): void {
    if (this.#hasEnded) return;
    this.#on({ type: 'end' });
    this.#passage?.withdraw();
    this.#closing?.end();
    this.#cancelTimer();
    const settle = (): void => {
      this.#ready.reject(
        why ?? new HoldfastError('stopped', 'this replica was stopped before it was ready'),
      );
      this.#ended.resolve(why);
    };
    const closed = this.#slot.close(isRemoved).then(() => edit && this.#host.editStore(edit));
    closed.then(settle, settle);
  }
}
