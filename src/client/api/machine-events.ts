import type { Watch } from './watches.ts';

/** Options of a watch on the events that a state machine emits. */
export interface MachineWatchOptions {
  /**
   * Only events with this topic; all events by default. Events without a topic have the topic `''`.
   */
  readonly topic?: string;
  /**
   * First revision to include. By default the watch begins with the next one. After a read at
   * revision R, a watch from R + 1 misses nothing.
   */
  readonly from?: number;
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal;
}

/** An event that a state machine emitted. */
export interface MachineEvent<Event = unknown> {
  readonly event: Event;
  readonly topic: string;
  readonly revision: number;
  /**
   * Whether this is its revision's last event. If so, resuming at `revision + 1` misses nothing.
   */
  readonly last: boolean;
}

/** The events of a state machine, in order, without gaps or repeats; see `Watch`. */
export type MachineWatch<Event = unknown> = Watch<MachineEvent<Event>>;
