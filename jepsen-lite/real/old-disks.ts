/**
 * Replaces a node's disk by an earlier copy of itself. If the leader detects the rollback, it
 * rejects the node, which then gets an empty disk. Since detection is not guaranteed, the fault is
 * injected only when it is safe: the vote and the membership are unchanged, and all other nodes
 * hold every entry that is lost.
 */
import { cp, rename, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError } from '../../src/base/index.ts';
import type { RecoveredLog } from '../../src/log-store/index.ts';
import { decodeMembership } from '../../src/raft/index.ts';
import { createChosenStore, type StoreChoice } from './store-module.ts';

/** Time for the other nodes to receive everything that the disk held. */
const MAX_WAIT_MS = 3_000;
const POLL_MS = 50;

/** Provides the latest status of each node; undefined for one that does not respond. */
interface Statuses {
  status(id: string): { readonly appliedIndex: number } | undefined;
}

/**
 * Either the copy was put back, and `through` is the last log index that it replaced, or the reason
 * why not.
 */
type Result =
  | { readonly type: 'putBack'; readonly through: number }
  | { readonly type: 'refused'; readonly why: string };

export class OldDisks {
  readonly #kind: StoreChoice;
  readonly #nodes: Statuses;
  readonly #maxWaitMs: number;
  readonly #rollbacks = new Map<string, number>();
  #kept = 0;

  constructor(kind: StoreChoice, nodes: Statuses, timeoutMs: number = MAX_WAIT_MS) {
    this.#kind = kind;
    this.#nodes = nodes;
    this.#maxWaitMs = timeoutMs;
  }

  /** How often a copy has replaced this directory. */
  rollbacksOf(directory: string): number {
    return this.#rollbacks.get(directory) ?? 0;
  }

  /** Copies the directory of a node that is down, and returns the copy's path. */
  async keep(directory: string): Promise<string> {
    this.#kept += 1;
    const kept = `${directory}.old-${this.#kept}`;
    await cp(directory, kept, { recursive: true });
    return kept;
  }

  /** Puts the copy in place of the directory of a node that is down. */
  async putBack(kept: string, directory: string, others: readonly string[]): Promise<Result> {
    try {
      const [before, now] = [await this.#inspect(kept), await this.#inspect(directory)];
      const why = difference(before, now) ?? (await this.#lacking(others, now.lastIndex));
      if (why !== undefined) return { type: 'refused', why };
      this.#rollbacks.set(directory, this.rollbacksOf(directory) + 1);
      await rm(directory, { recursive: true });
      await rename(kept, directory);
      return { type: 'putBack', through: now.lastIndex };
    } catch (error) {
      if (error instanceof HoldfastError) return { type: 'refused', why: error.message };
      throw error;
    }
  }

  /** Reads the directory as a starting node would. */
  async #inspect(directory: string): Promise<RecoveredLog> {
    const store = await createChosenStore(this.#kind, directory);
    const recovered = await store.open({ newStoreId: 'nothing was stored' });
    await store.close();
    return recovered;
  }

  /**
   * Waits until all other nodes have applied the log up to `through`, and so have it on disk.
   * Returns a message if one has not in time.
   */
  async #lacking(others: readonly string[], through: number): Promise<string | undefined> {
    const deadline = performance.now() + this.#maxWaitMs;
    const lacks = (id: string): boolean => {
      return (this.#nodes.status(id)?.appliedIndex ?? 0) < through;
    };
    while (others.some(lacks) && performance.now() < deadline) await sleep(POLL_MS);
    const lacking = others.find(lacks);
    return lacking === undefined ? undefined : `${lacking} lacks entries that it holds`;
  }
}

function difference(before: RecoveredLog, now: RecoveredLog): string | undefined {
  if (before.storeId !== now.storeId) return 'its identity differs';
  const isSame = JSON.stringify(before.metadata) === JSON.stringify(now.metadata);
  if (!isSame) return 'its metadata differs';
  // With an outdated membership, the node could be elected by former voters, or elect itself.
  return membershipOf(before) === membershipOf(now) ? undefined : 'its membership differs';
}

/** The membership that this log makes active, as text for a comparison. */
function membershipOf({ membershipEntries, snapshot }: RecoveredLog): string {
  const last = membershipEntries.at(-1);
  return JSON.stringify(last === undefined ? snapshot?.membership : decodeMembership(last.data));
}
