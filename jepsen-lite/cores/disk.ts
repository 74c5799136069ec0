/** The disk of a core: the conformance suite's model of a log store. */
import {
  afterRecovery,
  applied,
  EMPTY_MODEL,
  lastIndexOf,
  type Model,
} from '../../src/log-store/conformance/model.ts';
import type { RecoveredLog, WriteBatch } from '../../src/log-store/index.ts';
import { NO_BYTES, type Entry, type LogIndex, type SnapshotMeta } from '../../src/raft/index.ts';

export class CoreDisk {
  readonly storeId: string;
  #stored: Model = EMPTY_MODEL;

  constructor(storeId: string) {
    this.storeId = storeId;
  }

  get snapshot(): SnapshotMeta | undefined {
    return this.#stored.snapshot?.meta;
  }

  write(batch: WriteBatch): void {
    this.#stored = applied(this.#stored, { type: 'write', batch });
  }

  save(meta: SnapshotMeta): void {
    this.#stored = applied(this.#stored, { type: 'snapshot', meta, data: NO_BYTES });
  }

  entryAt(index: number): Entry | undefined {
    const { entries } = this.#stored;
    return entries[index - (entries[0]?.index ?? 0)];
  }

  /** Whether the log has this entry, or the snapshot covers it. Without a term, any will do. */
  holds(index: number, term: number | undefined): boolean {
    if (index <= (this.snapshot?.index ?? 0)) return true;
    const entry = this.entryAt(index);
    return entry !== undefined && entry.term === (term ?? entry.term);
  }

  open(): RecoveredLog {
    this.#stored = afterRecovery(this.#stored);
    const { metadata, entries } = this.#stored;
    const { storeId, snapshot } = this;
    const lastIndex = lastIndexOf(this.#stored) as LogIndex;
    return {
      storeId,
      metadata,
      snapshot,
      lastIndex,
      firstIndex: entries[0]?.index ?? ((lastIndex + 1) as LogIndex),
      lastTime: entries.at(-1)?.time ?? snapshot?.time ?? 0,
      termRuns: entries
        .filter(({ term }, at) => term !== entries[at - 1]?.term)
        .map(({ index, term }) => ({ first: index, term })),
      membershipEntries: entries.filter(({ type }) => type === 'membership'),
      repaired: [],
    };
  }
}
