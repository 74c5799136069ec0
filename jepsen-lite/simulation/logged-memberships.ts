/** Checks that a snapshot records the membership that was active at its index. */
import { decodeMembership, sameMembership } from '../../src/raft/index.ts';
import type { Entry, SnapshotMeta } from '../../src/raft/index.ts';
import type { LogView } from './log-view.ts';

export class LoggedMemberships {
  /** Those of all nodes. In a log, index and term identify one. */
  readonly #entries: Entry[] = [];
  /** By node, its current snapshot. */
  readonly #snapshots = new Map<string, SnapshotMeta | undefined>();

  /** Takes each entry once, from the first node that writes it. */
  written(entry: Entry): void {
    if (entry.type === 'membership') this.#entries.push(entry);
  }

  opened(node: string, snapshot: SnapshotMeta | undefined): void {
    this.#snapshots.set(node, snapshot);
  }

  /** Records a saved snapshot, and returns a violation message if it contradicts the node's log. */
  wrongWith(node: string, log: LogView, saved: SnapshotMeta): string | undefined {
    const before = this.#snapshots.get(node);
    this.#snapshots.set(node, saved);
    // A snapshot from the leader need not continue this log.
    if (log.termAt(saved.index) !== saved.term) return undefined;
    const isSince = ({ index, term }: Entry): boolean =>
      index > (before?.index ?? 0) && index <= saved.index && log.termAt(index) === term;
    const [newest] = this.#entries.filter(isSince).toSorted((a, b) => b.index - a.index);
    const active = newest === undefined ? before?.membership : decodeMembership(newest.data);
    if (active === undefined || sameMembership(active, saved.membership)) return undefined;
    return `the snapshot of ${node} at entry ${saved.index} has another membership than its log`;
  }
}
