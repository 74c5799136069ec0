import type { RegistryState } from '../state.ts';
import { SnapshotCut } from './snapshot-writer.ts';

/**
 * At most this many snapshots are read at the same time. When one more begins, the oldest is
 * closed, so that a slow reader cannot hold history for ever.
 */
const MAX_CUTS = 4;

/** The snapshots that are being read. */
export class SnapshotCuts {
  #cuts: SnapshotCut[] = [];

  take(state: RegistryState): SnapshotCut {
    this.#cuts = this.#cuts.filter((cut) => cut.open);
    if (this.#cuts.length >= MAX_CUTS) {
      this.#cuts[0]!.close(`${MAX_CUTS} newer snapshots were begun before it was read to its end`);
    }
    const cut = new SnapshotCut(state);
    this.#cuts.push(cut);
    return cut;
  }
}
