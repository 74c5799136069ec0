import type { RegistryState } from '../state.ts';
import { SnapshotView } from './snapshot-writer.ts';

/**
 * At most this many snapshots are read at the same time. When one more begins, the oldest is
 * closed, so that a slow reader cannot hold history for ever.
 */
const MAX_OPEN = 4;

/** The snapshots that are being read. */
export class OpenSnapshots {
  #views: SnapshotView[] = [];

  take(state: RegistryState, hasHistory = true): SnapshotView {
    this.#views = this.#views.filter((one) => one.open);
    if (this.#views.length >= MAX_OPEN) {
      this.#views[0]!.close(`${MAX_OPEN} newer snapshots were begun before it was read to its end`);
    }
    const view = new SnapshotView(state, hasHistory);
    this.#views.push(view);
    return view;
  }
}
