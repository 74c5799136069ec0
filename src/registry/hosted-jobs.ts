/** The registry's interface to the built-in machine of jobs, which `src/jobs` implements. */
import type { HostedState } from './hosted-state.ts';
import type { QueueDetails, VoterView } from './schema/job-types.ts';
import type { RegistryError } from './schema/types.ts';

/** Returns an error if the caller lacks a permission on the queue; without one, on every queue. */
export type QueuePermission = (verb: 'read' | 'write', queue?: string) => RegistryError | undefined;

/** The memory that a queue needs, and at which it would be full, in bytes. */
export interface QueueUse {
  readonly name: string;
  readonly used: number;
  readonly limit: number;
}

/** The context of a command of jobs. It is the same on every replica. */
export interface JobsCall {
  readonly level: number;
  /** See `RegistryState.date`. */
  readonly date: number;
  /** The acting session; 0 for none. */
  readonly session: number;
  /** Whether the caller may speak for the leader. */
  readonly isTrusted: boolean;
  /** The heap that all jobs together may take, in bytes. */
  readonly maxBytes: number;
  /** The setting from which `maxBytes` follows. */
  readonly limit: 'maxStateBytes' | 'maxMachineBytes';
  /** Whether the state has memory left for this many bytes. */
  fits(bytes: number): boolean;
  /** The size of the largest result that can be cached for retries now. */
  maxResultBytes(): number;
  /** Whether the cluster has just been recovered. */
  isOnHold(): boolean;
  readonly denial: QueuePermission;
  /** Returns the TTL of a session in ms; undefined if it has ended. */
  ttlOf(session: number): number | undefined;
  /** Sends an event to the workers of a queue, which names the one that should claim. */
  wake(queue: string, worker: number): void;
}

export interface HostedJobs extends HostedState {
  /** False until the first command. Snapshots then have no part for jobs. */
  readonly isUsed: boolean;
  /** Like `HostedMachine.run`. It throws only `RejectedCall`. */
  run(body: Uint8Array, call: JobsCall): Uint8Array;
  query(body: Uint8Array, level: number, denial: QueuePermission): Uint8Array;
  queues(level: number): readonly QueueDetails[];
  /** @param freeBytes the most for which `JobsCall.fits` holds */
  use(maxBytes: number, freeBytes: number): readonly QueueUse[];
  /** For the leader: a command that records ended sessions and missing voters, if there are any. */
  due(isOpen: (session: number) => boolean, voters: () => VoterView): Uint8Array | undefined;
}
