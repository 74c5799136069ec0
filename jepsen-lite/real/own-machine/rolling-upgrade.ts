/** Replaces the earlier version of a user's code on one node after another, while faults occur. */
import type { CrashFault } from '../../faults/fault.ts';

/** How long a node is down between the two versions. */
const DOWN_MS = 200;

export class RollingUpgrade {
  readonly #now: () => number;
  /**
   * For each initial member, the share of the fault time that it spends on the earlier version. The
   * last member keeps that version until `finish`, so that replicas of both versions are compared.
   */
  readonly #shares: ReadonlyMap<string, number>;
  /** For each node, the time in the run from which it starts with the newer version. */
  readonly #dueMs = new Map<string, number>();

  constructor(initialMembers: readonly string[], now: () => number) {
    this.#now = now;
    this.#shares = new Map(initialMembers.map((id, i) => [id, (i + 1) / initialMembers.length]));
  }

  /**
   * Returns the upgrade restarts for a round that begins now, `fromMs` into a total fault time of
   * `faultsMs`.
   */
  restarts(fromMs: number, roundMs: number, faultsMs: number): CrashFault[] {
    const now = this.#now();
    return [...this.#shares].flatMap(([node, share]) => {
      const atMs = Math.round(share * faultsMs - fromMs);
      if (atMs < 0 || atMs >= roundMs) return [];
      this.#dueMs.set(node, Math.min(now + atMs, this.#dueMs.get(node) ?? Infinity));
      return [{ type: 'crash', node, atMs, forMs: DOWN_MS, whilePending: false, power: false }];
    });
  }

  /**
   * Whether the node starts with the newer version now. One that joins always does: the cluster may
   * have switched to that version without it.
   */
  startsNewer(id: string, isJoining: boolean): boolean {
    if (isJoining) this.#dueMs.set(id, 0);
    return this.#now() >= (this.#dueMs.get(id) ?? Infinity);
  }

  /** From now on every node starts with the newer version. */
  finish(): void {
    const now = this.#now();
    for (const id of this.#shares.keys()) {
      this.#dueMs.set(id, Math.min(now, this.#dueMs.get(id) ?? Infinity));
    }
  }

  /** Whether all nodes run the newer version. */
  get isDone(): boolean {
    const now = this.#now();
    return [...this.#shares.keys()].every((id) => now >= (this.#dueMs.get(id) ?? Infinity));
  }
}
