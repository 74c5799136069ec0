/**
 * What a replica does by itself while it has no leader: it bootstraps or recovers a cluster. With
 * backups it only reports what it has found, and the gate decides.
 */
import type { Environment, NodeId } from '../node/index.ts';
import type { OfferResponse, Stance } from '../transport/index.ts';
import type { Affiliation } from './affiliation.ts';
import { bootstrapBlocker, evidenceGap, SETTLE_MS, slackMsOf } from './bootstrap-rule.ts';
import type { BootstrapView } from './bootstrap-rule.ts';
import type { ReplicaBackups, ReplicaSettings } from './contract.ts';
import { Absence, Abstention } from './doubts.ts';
import type { Search } from './leader-search.ts';
import { isVacant } from './neighbors.ts';
import type { NodeSlot } from './node-slot.ts';
import type { Passage } from './passage.ts';
import { named, type Outage, type Wait } from './readiness.ts';
import { partnersOf, recoveryBlocker, survivorGap } from './recovery-rule.ts';

/** How long the others wait for a replica that has a fault of its own, such as in its discovery. */
const OWN_FAULT_MS = 10_000;
/** And for one that waits for silent addresses. Those of ended replicas are gone by then. */
const SILENCE_MS = 45_000;
/** The longest wait of a spare for members whose containers restart, and are unlisted meanwhile. */
const RESTART_MS = 75_000;

export interface InitiativeParts {
  readonly settings: ReplicaSettings;
  readonly environment: Environment;
  readonly slot: NodeSlot;
  readonly search: Search;
  readonly cluster: Affiliation;
  readonly backups: ReplicaBackups | undefined;
  readonly passage: Passage | undefined;
}

export class Initiative {
  readonly #parts: InitiativeParts;
  readonly #absence = new Absence();
  readonly #abstention = new Abstention();
  /** Since when nothing has kept this replica from acting; Infinity while something does. */
  #unblockedSinceMs = Infinity;
  #ledAtMs: number;

  constructor(parts: InitiativeParts) {
    this.#parts = parts;
    this.#ledAtMs = this.#nowMs;
    // While its port was closed, the others may have recovered the cluster.
    if (parts.cluster.isSurveying && parts.cluster.mayRecover) this.#absence.doubt(this.#nowMs);
  }

  get #nowMs(): number {
    return this.#parts.environment.now();
  }

  /** The option `create` is about an empty cluster, and not one from a backup. */
  get #mayCreate(): boolean {
    return this.#parts.cluster.mayCreate || this.#parts.backups?.hasBackup === true;
  }

  tick(hasLeader: boolean): void {
    this.#absence.tick(this.#nowMs, hasLeader);
    // The membership in a kept copy is out of date, also just after a node has started on it.
    if (this.#parts.slot.kept !== undefined) this.#absence.doubt(this.#nowMs);
    if (hasLeader) [this.#unblockedSinceMs, this.#ledAtMs] = [Infinity, this.#nowMs];
  }

  /** What the other replicas may expect of this one. */
  intent(): Pick<OfferResponse, 'mayCreate' | 'stance'> {
    const { hasCluster } = this.#parts.cluster;
    const abstains = this.#abstention.abstains(this.#nowMs);
    if (!hasCluster) return { mayCreate: this.#mayCreate && !abstains };
    const stance = this.#stance();
    return { stance: abstains && stance !== 'manual' ? 'abstains' : stance };
  }

  /** Call it whenever another replica gets the result of `intent`. */
  responded(): void {
    this.#abstention.responded(this.#nowMs);
  }

  /**
   * Returns what the replica waits for.
   * @param own what it responds to the others
   * @param isAlone whether it is certain that no other replica runs
   */
  bootstrapIfDue(own: OfferResponse, isAlone: boolean): Wait {
    const view = { ...this.#view(), slackMs: slackMsOf(this.#parts.settings.electionTimeoutMs) };
    this.#noteGap(evidenceGap(view));
    const blocker = bootstrapBlocker(view) ?? this.#ownBlocker();
    // On one machine each replica listens before it asks all others, so one of any two sees the
    // other at once.
    const isCertain = view.expected !== undefined || isAlone;
    const isDue = this.#isUnblocked(blocker, isCertain ? 0 : SETTLE_MS + view.slackMs);
    const wait = blocker ?? { type: 'bootstrapping' };
    const findings = { view, own, wait, isDue, isAble: true, isHalf: false };
    if (this.#parts.passage !== undefined) return this.#parts.passage.withoutLeader(findings);
    if (isDue) {
      this.#unblockedSinceMs = Infinity;
      this.#parts.slot.start({ type: 'bootstrap' });
      this.#warnOfVacancies(view);
    }
    return wait;
  }

  /** Returns what the replica waits for. `response` is what it responds to the others. */
  recoverIfDue(response: OfferResponse, isStaying: boolean): Wait {
    const { slot, search, cluster, passage } = this.#parts;
    const { clusterId } = response;
    if (this.#isOvertaken(clusterId)) this.#absence.doubt(this.#nowMs);
    const own = { ...response, ...this.intent() };
    const leaderless = (outage: Outage): Wait => ({ type: 'leaderless', clusterId, outage });
    const base = this.#view();
    const view = {
      ...base,
      own,
      isGone: (address: string) => search.listing.isGone(address),
      // Only a replica that may give up data takes a store that may return for lost.
      vacantAfterMs: cluster.mayRecover ? base.vacantAfterMs : undefined,
    };
    // One that has neither data nor served will forget its cluster, and may bootstrap then.
    const isInvolved = cluster.hasData || cluster.boundId !== '' || slot.raft === undefined;
    const isAble = isStaying && isInvolved && slot.raft?.hasStoreFailed !== true;
    const gap = survivorGap(view);
    // At the gate, a silent address holds all survivors up alike.
    if (isAble) this.#noteGap(passage && gap?.type === 'silent' ? undefined : gap);
    else this.#abstention.hindered(view.nowMs, OWN_FAULT_MS);
    const outage = recoveryBlocker(view);
    const blocker = outage ? leaderless(outage) : this.#ownBlocker(isAble);
    // A recovery by a spare keeps nothing, and the members that return would give up their data.
    const patienceMs = cluster.hasData ? 0 : Math.min(view.vacantAfterMs ?? 0, RESTART_MS);
    const forMs = view.nowMs - this.#ledAtMs < patienceMs ? Infinity : SETTLE_MS;
    const isDue = this.#isUnblocked(blocker, forMs);
    const wait = blocker ?? leaderless({ type: 'recovers', address: own.address });
    if (passage !== undefined && isStaying) {
      // A record of this release would show if the other voter had gone on.
      const isRecorded = this.#parts.backups?.owner !== undefined;
      const isHalf = isRecorded ? this.#isHalf : own.stance === 'continues';
      return passage.withoutLeader({ view, own, wait, isDue, isAble, isHalf });
    }
    if (isDue) this.#goOnAlone(own.stance);
    return wait;
  }

  /** @param stance that for which the survivors have chosen this replica */
  #goOnAlone(stance: Stance | undefined): void {
    const { cluster } = this.#parts;
    this.#unblockedSinceMs = Infinity;
    if (stance === 'recovers') cluster.recover('a majority of the voters is gone');
    else cluster.continueAlone(0);
  }

  /** Names the addresses that a bootstrap has taken for vacant, if that may be wrong. */
  #warnOfVacancies({ neighbors, expected }: BootstrapView): void {
    const isLocal = expected !== undefined;
    const doubtful = neighbors.filter(
      (one) => isVacant(one) && (!isLocal || one.closedSinceMs === undefined),
    );
    if (doubtful.length === 0) return;
    const at = named(doubtful.map(({ address }) => address));
    const text = isLocal
      ? `the replica at ${at} has another clusterName, so this one begins without its data. If ` +
        'the service was renamed, keep that replica running, and save a backup for `restore`'
      : `no replica listens at ${at}, so this one has not waited any longer. If one does, open ` +
        'its port in the firewall: there may be two clusters now';
    this.#parts.environment.log('warn', text);
  }

  /** Whether it is one of two voters, with ephemeral stores. */
  get #isHalf(): boolean {
    const { settings, slot } = this.#parts;
    const { membership, storeId = '' } = slot.status() ?? {};
    if (settings.isEphemeral !== true || membership === undefined) return false;
    return partnersOf(membership, settings.id as NodeId, storeId).length > 0;
  }

  #stance(): Stance {
    if (this.#isHalf && !this.#absence.isInDoubt) return 'continues';
    return this.#parts.cluster.mayRecover ? 'recovers' : 'manual';
  }

  /** An entry of a term that this node has not seen shows that others have gone on without it. */
  #isOvertaken(clusterId: string): boolean {
    const { term = Infinity } = this.#parts.slot.status() ?? {};
    const responses = this.#parts.search.neighbors.responses();
    return responses.some((one) => one.clusterId === clusterId && (one.node?.lastTerm ?? 0) > term);
  }

  #noteGap(gap: Wait | undefined): void {
    if (gap === undefined) return;
    this.#abstention.hindered(this.#nowMs, gap.type === 'silent' ? SILENCE_MS : OWN_FAULT_MS);
  }

  #ownBlocker(isAble = true): Wait | undefined {
    return isAble && this.#abstention.mayAct(this.#nowMs) ? undefined : { type: 'abstains' };
  }

  #view(): BootstrapView {
    const { settings, search } = this.#parts;
    const { id, address, fixedList, vacantAfterMs } = settings;
    return {
      id,
      address,
      mayCreate: this.#mayCreate,
      discovered: search.listing.discovered,
      listsCluster: (clusterId) => search.listsCluster(clusterId),
      expected: fixedList?.expected,
      vacantAfterMs,
      neighbors: search.neighbors.all(),
      nowMs: this.#nowMs,
    };
  }

  /** Returns whether nothing has kept this replica from acting for `forMs`. */
  #isUnblocked(blocker: Wait | undefined, forMs: number): boolean {
    const nowMs = this.#nowMs;
    this.#unblockedSinceMs = blocker ? Infinity : Math.min(this.#unblockedSinceMs, nowMs);
    return nowMs - this.#unblockedSinceMs >= forMs;
  }
}
