import type { Environment } from '../../node/index.ts';
import type { RegistryView, Steps } from '../../registry/index.ts';

/** The approximate time budget of long queries per event loop iteration. */
const MS_PER_ITERATION = 5;

export interface LongQuery {
  /** The query's generator, not yet started. */
  readonly steps: Steps<Uint8Array>;
  /** False once the client has cancelled the query, or is gone. */
  isWanted(): boolean;
  /** Called once with the result, or with undefined if the query is no longer wanted. */
  done(result: Uint8Array | undefined): void;
}

/**
 * Runs the multi-step queries of all clients of a node. Only one runs at a time, which bounds their
 * memory and the history that they retain. Each client queues one at a time, so clients are served
 * round-robin.
 */
export class LongQueries {
  readonly #registry: Pick<RegistryView, 'isWhole'>;
  readonly #environment: Pick<Environment, 'now' | 'defer' | 'endsTurn'>;
  /** The queue of queries. Only the first one is running. */
  readonly #queries: LongQuery[] = [];
  #isScheduled = false;

  constructor(
    registry: Pick<RegistryView, 'isWhole'>,
    environment: Pick<Environment, 'now' | 'defer' | 'endsTurn'>,
  ) {
    this.#registry = registry;
    this.#environment = environment;
  }

  add(query: LongQuery): void {
    this.#queries.push(query);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#queries.length === 0) return;
    this.#isScheduled = true;
    this.#environment.defer(this.#run);
  }

  readonly #run = (): void => {
    const environment = this.#environment;
    const endsAt = environment.now() + MS_PER_ITERATION;
    while (this.#step()) {
      if (environment.now() >= endsAt || environment.endsTurn?.() === true) break;
    }
    this.#isScheduled = false;
    this.#schedule();
  };

  /** Runs one step of the first query. Returns false if no step can run now. */
  #step(): boolean {
    const query = this.#queries[0];
    if (query === undefined) return false;
    const isWanted = query.isWanted();
    if (isWanted && !this.#registry.isWhole) return false;
    const step = isWanted ? query.steps.next() : query.steps.return(undefined as never);
    if (step.done !== true) return true;
    this.#queries.shift();
    query.done(step.value);
    return true;
  }
}
