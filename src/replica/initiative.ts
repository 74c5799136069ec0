/**
 * What a replica does while it has no leader. It bootstraps a cluster if `holdfast init` asks for
 * that, and otherwise reports what it waits for. With backups, the gate decides.
 */
import type { Environment } from '../node/index.ts';
import type { OfferResponse } from '../transport/index.ts';
import { doubtIn, existingCluster, isOnlyInitiator, SETTLE_MS } from './bootstrap-rule.ts';
import {
  rankAmongWaiting,
  slackMsOf,
  waitWithoutCluster,
  type BootstrapView,
} from './bootstrap-rule.ts';
import type { ReplicaSettings } from './contract.ts';
import type { Search } from './leader-search.ts';
import type { NodeSlot } from './node-slot.ts';
import { outageOf } from './outage.ts';
import type { Passage } from './passage.ts';
import { survivorsAround } from './peer-view.ts';
import type { Wait } from './readiness.ts';

/** `holdfast init` repeats its request while it runs. Its permission lapses after this long. */
const PERMISSION_MS = 3_000;
/** Replicas on one machine have asked each other after this long. */
const LOCAL_SETTLE_MS = 500;
/**
 * On an unused storage, a replica gives each one with a lower address this long to begin. Otherwise
 * each would claim its own directory, where that is not shared by mistake.
 */
const RANK_MS = 10_000;

export interface InitiativeParts {
  readonly settings: ReplicaSettings;
  readonly environment: Environment;
  readonly slot: NodeSlot;
  readonly search: Search;
  readonly passage: Passage | undefined;
}

export class Initiative {
  readonly #parts: InitiativeParts;
  #permission = { sinceMs: -Infinity, untilMs: -Infinity };
  /** When the replica started, or last knew of a cluster. */
  #searchesSinceMs: number;
  /** Since when all listed replicas have responded that they have no cluster. */
  #agreedSinceMs = Infinity;
  #rank = 0;

  constructor(parts: InitiativeParts) {
    this.#parts = parts;
    this.#searchesSinceMs = parts.environment.now();
  }

  /** Call it for each request of `holdfast init`. */
  permit(): void {
    const { environment, settings } = this.#parts;
    const nowMs = environment.now();
    const sinceMs = this.isPermitted ? this.#permission.sinceMs : nowMs;
    const untilMs = nowMs + PERMISSION_MS + slackMsOf(settings.electionTimeoutMs);
    this.#permission = { sinceMs, untilMs };
  }

  get isPermitted(): boolean {
    return this.#parts.environment.now() < this.#permission.untilMs;
  }

  /** Call it while the replica has a leader. */
  led(): void {
    this.#searchesSinceMs = this.#parts.environment.now();
    this.#agreedSinceMs = Infinity;
  }

  /**
   * Returns what a replica without a cluster waits for.
   * @param own what it responds to the others
   * @param isAlone whether it is certain that no other replica runs
   */
  bootstrapIfDue(own: OfferResponse, isAlone: boolean): Wait {
    const { slot, search, passage } = this.#parts;
    const view = this.#view();
    const { nowMs, slackMs = 0 } = view;
    const existing = existingCluster(view);
    if (existing !== undefined) this.#searchesSinceMs = nowMs;
    const isAgreed = existing === undefined && doubtIn(view) === undefined;
    const rank = rankAmongWaiting(view);
    const sinceMs = rank > this.#rank ? nowMs : Math.min(this.#agreedSinceMs, nowMs);
    this.#agreedSinceMs = isAgreed ? sinceMs : Infinity;
    this.#rank = rank;
    const settleMs = isAlone ? 0 : view.isLocal === true ? LOCAL_SETTLE_MS : SETTLE_MS + slackMs;
    const agreedMs = nowMs - this.#agreedSinceMs - settleMs;
    const agree = agreedMs >= 0;
    const defers = agree && agreedMs < rank * RANK_MS;
    const hasSearched = agree || nowMs - this.#searchesSinceMs >= SETTLE_MS + slackMs;
    const wait = existing ?? (hasSearched ? waitWithoutCluster(view) : { type: 'searching' });
    const isAsked = this.isPermitted && existing === undefined && search.listing.hasTried;
    const isInitiator = isAsked && isOnlyInitiator(view, this.#permission.sinceMs);
    if (passage !== undefined)
      return passage.withoutLeader({ view, own, wait, agree, defers, isInitiator });
    if (!isInitiator) return wait;
    slot.start({ type: 'bootstrap' });
    return { type: 'bootstrapping' };
  }

  /** Returns what a replica of a cluster waits for. `own` is what it responds to the others. */
  awaitLeader(own: OfferResponse, isStaying: boolean): Wait {
    const { passage } = this.#parts;
    const { clusterId } = own;
    const view = this.#view();
    const outage = outageOf(survivorsAround(view, own), clusterId);
    const wait: Wait = { type: 'leaderless', clusterId, outage };
    if (passage === undefined || !isStaying) return wait;
    return passage.withoutLeader({
      view,
      own,
      wait,
      agree: false,
      defers: false,
      isInitiator: false,
    });
  }

  #view(): BootstrapView {
    const { settings, search, environment } = this.#parts;
    const { id, address, fixedList, electionTimeoutMs } = settings;
    return {
      id,
      address,
      discovered: search.listing.discovered,
      listsCluster: (clusterId) => search.listsCluster(clusterId),
      isLocal: fixedList?.isLocal,
      neighbors: search.neighbors.all(),
      nowMs: environment.now(),
      slackMs: slackMsOf(electionTimeoutMs),
    };
  }
}
