/** Polls every node, bypassing the proxies, to record its state and to track the leader. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeAccess, SeenStatus } from './node-access.ts';
import { REAL_SITUATIONS, Sometimes } from '../simulation/sometimes.ts';
import { Timeline } from '../simulation/timeline.ts';
import type { NodeTimeline } from '../simulation/run-record.ts';

const POLL_INTERVAL_MS = 100;
const ROLES = ['follower', 'preCandidate', 'candidate', 'leader', 'learner'] as const;

function isMemberRole(role: string): role is (typeof ROLES)[number] {
  return ROLES.some((one) => one === role);
}

interface Seen {
  readonly id: string;
  readonly timeline: Timeline;
  /** The address that the node last reported. */
  address: string | undefined;
  /** The latest status; undefined while the node does not respond. */
  status: SeenStatus | undefined;
  /**
   * The last status that the node reported. Unlike `status`, it is kept while the node does not
   * respond.
   */
  lastStatus: SeenStatus | undefined;
  /**
   * Whether the node was restarted on existing data, and has not reported a member's role since.
   */
  isRestarted: boolean;
}

export class Observer {
  readonly sometimes: Sometimes = new Sometimes(REAL_SITUATIONS);
  readonly #access: NodeAccess;
  readonly #now: () => number;
  readonly #nodes: ReadonlyMap<string, Seen>;
  readonly #watching: Promise<unknown>;
  #isOver = false;
  #latestLeader: { readonly id: string; readonly term: number } | undefined = undefined;

  constructor(ids: readonly string[], access: NodeAccess, now: () => number) {
    this.#access = access;
    this.#now = now;
    this.#nodes = new Map(
      ids.map((id) => {
        const unseen = {
          address: undefined,
          status: undefined,
          lastStatus: undefined,
          isRestarted: false,
        };
        return [id, { id, timeline: new Timeline(id), ...unseen }];
      }),
    );
    this.#watching = Promise.all([...this.#nodes.values()].map((seen) => this.#watch(seen)));
  }

  /** The latest status; undefined while the node does not respond. */
  status(id: string): SeenStatus | undefined {
    return this.#nodes.get(id)?.status;
  }

  timeline(id: string): Timeline {
    const seen = this.#nodes.get(id);
    if (seen === undefined) throw new Error(`there is no node ${id}`);
    return seen.timeline;
  }

  /** Must be called when a process is started on the data of an earlier one. */
  restarted(id: string): void {
    const seen = this.#nodes.get(id);
    if (seen !== undefined) seen.isRestarted = true;
  }

  /** The address that the node last reported; undefined if it never responded. */
  address(id: string): string | undefined {
    return this.#nodes.get(id)?.address;
  }

  /** The leader of the latest known term. */
  leader(): SeenStatus | undefined {
    return [...this.#nodes.values()]
      .flatMap(({ status }) => (status?.role === 'leader' ? [status] : []))
      .toSorted((a, b) => b.term - a.term)[0];
  }

  timelines(): NodeTimeline[] {
    return [...this.#nodes.values()].map(({ timeline }) => timeline.toRecord());
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#watching;
  }

  async #watch(seen: Seen): Promise<void> {
    while (!this.#isOver) {
      this.#note(seen, await this.#access.status(seen.id));
      await sleep(POLL_INTERVAL_MS);
    }
  }

  #note(seen: Seen, status: SeenStatus | undefined): void {
    seen.status = status;
    if (status === undefined) return;
    // Ignore the previous status if the store id changed: the disk was replaced by an empty one.
    const before = seen.lastStatus?.storeId === status.storeId ? seen.lastStatus : undefined;
    seen.lastStatus = status;
    const { role, term, commitIndex, appliedIndex, lastIndex, snapshotIndex } = status;
    if (seen.address !== undefined && seen.address !== status.address) {
      this.sometimes.met('addressChanged');
    }
    seen.address = status.address;
    // Require a cluster id: without one, a `joining` node has merely not opened its store yet.
    if (role === 'joining' && status.clusterId !== '') seen.timeline.outside(this.#now());
    if (isMemberRole(role)) {
      seen.timeline.sample(this.#now(), {
        role,
        term,
        commit: commitIndex,
        applied: appliedIndex,
        lastIndex,
        snapshot: snapshotIndex,
      });
    }
    if (seen.isRestarted && isMemberRole(role)) {
      seen.isRestarted = false;
      if (snapshotIndex > 0) this.sometimes.met('snapshotRestored');
    }
    if (snapshotIndex > (before?.snapshotIndex ?? 0)) {
      const isReceived = snapshotIndex > (before?.lastIndex ?? 0);
      this.sometimes.met(isReceived ? 'snapshotInstalled' : 'snapshotSaved');
    }
    if (before !== undefined && lastIndex < before.lastIndex) this.sometimes.met('logTruncated');
    if (role === 'leader') this.#led(status);
  }

  #led({ id, term }: SeenStatus): void {
    const latest = this.#latestLeader;
    const leaders = [...this.#nodes.values()].filter(({ status }) => status?.role === 'leader');
    if (new Set(leaders.map(({ status }) => status?.term)).size > 1) {
      this.sometimes.met('twoLeaders');
    }
    if (latest !== undefined && term <= latest.term) return;
    this.#latestLeader = { id, term };
    this.sometimes.met('leaderElected');
  }
}
