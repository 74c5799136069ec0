/** Notifies the user's program when this node leads: see `EmbeddedNode.leaderships`. */
import type { LeaderLease } from '../node/index.ts';
import { LeadershipFeed, type LeadershipOptions, type NodeLeadership } from './leadership-feed.ts';

export type { LeadershipOptions, NodeLeadership };

/** What a node with its own state machine has beside its public members. */
export interface LeadingNode {
  readonly leading: Leaderships;
}

/** The term that the node leads, and what is left of its lease. */
type OnChange = (term: number | undefined, leftMs: number) => void;

/** Whether the program has asked for leaderships. A member would be part of a public type. */
export let isRead: (leaderships: Leaderships) => boolean;

/** The leaderships of one node. Each lasts as long as the node's lease does without a gap. */
export class Leaderships {
  /** Whole terms, for effects. Those run at least once, and an abort would only repeat them. */
  readonly terms: LeadershipFeed;
  readonly #leased: LeadershipFeed;
  #led: { readonly term: number; readonly lease: LeaderLease } | undefined;
  #onChange: OnChange | undefined;
  #follower: Leaderships | undefined;
  /** Whether the program has ever asked. Until then the node need not keep its lease current. */
  #isWatched = false;
  #isOver = false;

  constructor(id: string) {
    this.terms = new LeadershipFeed(id);
    this.#leased = new LeadershipFeed(id);
  }

  /** Records the term that the node now leads; undefined if it does not lead. */
  readonly changed = (term: number | undefined, lease?: LeaderLease): void => {
    this.#led?.lease.watch(undefined);
    const leads = term !== undefined && lease !== undefined && !this.#isOver;
    this.#led = undefined;
    this.#update();
    if (leads) this.#led = { term, lease };
    if (leads && this.#isWatched) this.#watch();
    this.terms.changed(this.#led?.term);
    this.#follower?.changed(this.#led?.term, lease);
  };

  /** Passes these leaderships on to those of a handle, which outlive this node. */
  forwardTo(follower: Leaderships): void {
    if (follower === this.#follower) return;
    this.#follower = follower;
    follower.changed(this.#led?.term, this.#led?.lease);
  }

  static {
    isRead = (one) => one.#isWatched || (one.#follower !== undefined && isRead(one.#follower));
  }

  /** Ends all iterations, once the node has stopped. */
  end(): void {
    this.#isOver = true;
    this.changed(undefined);
    this.#leased.end();
    this.terms.end();
  }

  read(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership> {
    if (!this.#isWatched) this.#watch();
    return this.#leased.read(options);
  }

  /** Calls `listener` synchronously with each change of the term or the lease. */
  onChange(listener: OnChange): void {
    this.#onChange = listener;
    this.#watch();
  }

  #watch(): void {
    this.#isWatched = true;
    this.#led?.lease.watch(this.#update);
    this.#update();
  }

  readonly #update = (): void => {
    const led = this.#led;
    const leftMs = led?.lease.leftMs ?? 0;
    this.#onChange?.(led?.term, leftMs);
    if (led === undefined || leftMs <= 0) this.#leased.changed(undefined);
    else if (!this.#leased.leads) this.#leased.changed(led.term, () => led.lease.leftMs <= 0);
  };
}
