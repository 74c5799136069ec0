import { nameIn, reservedKind, type ReservedKind } from '../schema/reserved-keys.ts';
import type { ByteString } from '../schema/basics.ts';

export interface MapTally {
  readonly entries: number;
  readonly openers: number;
}

const NONE: MapTally = { entries: 0, openers: 0 };

/**
 * Counts each map's entries and the sessions that have it open, so that checking `maxMapEntries` or
 * ending a session needs no scan. Derived from the keys, never stored.
 */
export class MapTallies {
  readonly #tallies = new Map<ByteString, MapTally>();

  of(map: ByteString): MapTally {
    return this.#tallies.get(map) ?? NONE;
  }

  /** Updates the counts after a reserved key was added (1) or deleted (-1). */
  changed(key: ByteString, by: 1 | -1): void {
    const kind = reservedKind(key);
    if (kind !== 'mapEntry' && kind !== 'opener') return;
    const map = nameIn(key);
    const { entries, openers } = this.of(map);
    const tally =
      kind === 'opener' ? { entries, openers: openers + by } : { entries: entries + by, openers };
    if (tally.entries + tally.openers === 0) this.#tallies.delete(map);
    else this.#tallies.set(map, tally);
  }
}

/**
 * Counts the records of some kinds by the table or machine that they belong to. Derived from the
 * keys, never stored.
 */
export class RecordCounts {
  readonly #kinds: readonly ReservedKind[];
  readonly #counts: Map<ByteString, number> = new Map();

  constructor(...kinds: readonly ReservedKind[]) {
    this.#kinds = kinds;
  }

  of(name: ByteString): number {
    return this.#counts.get(name) ?? 0;
  }

  /** Updates the counts after a reserved key was added (1) or deleted (-1). */
  changed(key: ByteString, by: 1 | -1): void {
    const kind = reservedKind(key);
    if (kind === undefined || !this.#kinds.includes(kind)) return;
    const name = nameIn(key);
    const count = this.of(name) + by;
    if (count === 0) this.#counts.delete(name);
    else this.#counts.set(name, count);
  }
}
