/** The kinds of anomalies, after Adya and Elle, and the isolation levels that forbid them. */
import type { Transaction } from './transaction.ts';

/** The isolation levels from weak to strong. Each forbids what the weaker ones forbid. */
export const LEVELS = [
  'read-uncommitted',
  'read-committed',
  'snapshot-isolation',
  'serializable',
  'strict-serializable',
] as const;
export type IsolationLevel = (typeof LEVELS)[number];

interface Kind {
  readonly title: string;
  /** The weakest isolation level that forbids the anomaly. */
  readonly from: IsolationLevel;
}

export type AnomalyKind =
  | 'garbage'
  | 'future'
  | 'duplicate'
  | 'order'
  | 'G0'
  | 'G1a'
  | 'G1b'
  | 'G1c'
  | 'internal'
  | 'lost-update'
  | 'G-single'
  | 'G-nonadjacent'
  | 'G2'
  | 'real-time';

export const KINDS: Readonly<Record<AnomalyKind, Kind>> = {
  garbage: { title: 'garbage read', from: 'read-uncommitted' },
  future: { title: 'future read', from: 'read-uncommitted' },
  duplicate: { title: 'an element twice', from: 'read-uncommitted' },
  order: { title: 'contradictory orders', from: 'read-uncommitted' },
  G0: { title: 'dirty write (G0)', from: 'read-uncommitted' },
  G1a: { title: 'aborted read (G1a)', from: 'read-committed' },
  G1b: { title: 'intermediate read (G1b)', from: 'read-committed' },
  G1c: { title: 'circular reads (G1c)', from: 'read-committed' },
  internal: { title: 'a transaction at odds with itself', from: 'snapshot-isolation' },
  'lost-update': { title: 'lost update', from: 'snapshot-isolation' },
  'G-single': { title: 'read skew (G-single)', from: 'snapshot-isolation' },
  'G-nonadjacent': { title: 'long fork (G-nonadjacent)', from: 'snapshot-isolation' },
  G2: { title: 'write skew (G2)', from: 'serializable' },
  'real-time': { title: 'against the order of time', from: 'strict-serializable' },
};

/** What happened, in one sentence that names the transactions. */
export interface Anomaly {
  readonly text: string;
  readonly transactions: readonly Transaction[];
}

/** The first anomaly of a kind, and how many there are. */
interface Finding extends Anomaly {
  readonly kind: AnomalyKind;
  readonly count: number;
}

/**
 * Collects, for each kind of anomaly that the isolation level forbids, the first case and a count.
 */
export class Findings {
  readonly level: IsolationLevel;
  readonly #found = new Map<AnomalyKind, Anomaly & { count: number }>();

  constructor(level: IsolationLevel) {
    this.level = level;
  }

  isForbidden(kind: AnomalyKind): boolean {
    return LEVELS.indexOf(KINDS[kind].from) <= LEVELS.indexOf(this.level);
  }

  add(kind: AnomalyKind, describe: () => Anomaly): void {
    if (!this.isForbidden(kind)) return;
    const found = this.#found.get(kind);
    if (found === undefined) this.#found.set(kind, { ...describe(), count: 1 });
    else found.count++;
  }

  /**
   * The findings, with those that the weakest levels forbid first. Later ones about the same
   * transactions are omitted.
   */
  get all(): readonly Finding[] {
    const kinds = Object.keys(KINDS) as AnomalyKind[];
    const named = new Set<Transaction>();
    return kinds.flatMap((kind) => {
      const found = this.#found.get(kind);
      if (found === undefined || found.transactions.every((one) => named.has(one))) return [];
      for (const one of found.transactions) named.add(one);
      return [{ kind, ...found }];
    });
  }
}

/** Formats a value for a message, shortened if it is long. */
export function shown(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length <= 60 ? text : `${text.slice(0, 60)} ...`;
}
