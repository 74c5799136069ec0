/** The types that a node exchanges with its replica of the registry, apart from encoded bytes. */
import type { HostedJobs } from './hosted-jobs.ts';
import type { HostedMachine, HostedObserver } from './hosted-machines.ts';
import type { ByteString, Revision } from './schema/basics.ts';
import type { RegistryLimits } from './schema/cluster-limits.ts';
import type { RevisionEvents } from './schema/types.ts';

/** What the node knows of a log entry; see `ApplyContext` of the node. */
export interface RegistryContext {
  /** Log index. */
  readonly index: number;
  readonly term: number;
  /** Cluster time in ms. */
  readonly time: number;
  /**
   * Reports which parts of the entry an operator has marked to skip; see the node's `EntryParts`.
   */
  readonly parts?: { begin(part: number | string): string | undefined } | undefined;
}

/** A revision with so many changes that a watch reads it in parts. */
export interface LargeRevision {
  readonly revision: Revision;
  readonly parts: Iterator<RevisionEvents>;
  /**
   * Releases the revision, which stays pinned in history until then. Call it after the last read.
   */
  readonly end: () => void;
}

export interface RegistryCounts {
  readonly keys: number;
  readonly sessions: number;
  readonly locksHeld: number;
  readonly lockWaiters: number;
}

/** Options of one replica of the registry. */
export interface RegistryOptions {
  /** The limits that this replica proposes when it leads. The active ones are part of the state. */
  readonly limits?: Partial<RegistryLimits>;
  /** Hosted state machines by name. This replica takes ownership of them. */
  readonly machines?: ReadonlyMap<ByteString, HostedMachine> | undefined;
  readonly jobs?: HostedJobs | undefined;
  readonly observer?: HostedObserver | undefined;
  /** Whether a machine that awaits its first command serves queries from its initial state. */
  readonly queriesUnused?: boolean;
}
