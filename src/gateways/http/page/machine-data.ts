/** The requests and responses of the routes about machines and jobs. See also `data.ts`. */

/** `GET /ui/machine?machine&part&property&after&limit`, and `GET /ui/queue?queue&part&...`. */
export interface MachineItemsView {
  readonly items: readonly MachineItem[];
  readonly next?: string;
}

/** A property of the state, an entry of a map, a timer, an effect, a dead letter or a job. */
export interface MachineItem {
  readonly id: string;
  /** The beginning of the value, command or effect, as JSON. */
  readonly text: string;
  /** When a timer fires, an effect was made, or a dead letter failed. */
  readonly at?: number | undefined;
  /** The type of a property or dead letter, or the rule of a schedule. */
  readonly note?: string | undefined;
  readonly attempts?: number | undefined;
  readonly error?: string | undefined;
  readonly stack?: string | undefined;
  /** The beginning of a finished job's result, as JSON. */
  readonly result?: string | undefined;
  /** The size of a property that is not sent inline. Its content requires another request. */
  readonly bytes?: number | undefined;
  readonly entries?: number | undefined;
}

/** The body of `PUT /ui/dead-letter`. Without `machine`, `id` is that of a job. */
export interface Settlement {
  readonly machine?: string;
  readonly id: string;
  readonly action: 'retry' | 'discard';
}

export interface SettledView {
  /**
   * The number of dead letters that were retried or discarded; 0 if the requested one no longer
   * existed.
   */
  readonly found: number;
}
