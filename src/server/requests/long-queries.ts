import type { Environment } from '../../node/index.ts';
import type { RegistryStateMachine, Steps } from '../../registry/index.ts';

/** Long queries get about this much of each turn of the event loop. */
const TURN_MS = 5;

export interface LongQuery {
  /** No step has been taken yet. */
  readonly steps: Steps<Uint8Array>;
  /** False once the client has cancelled the query, or is gone. */
  isWanted(): boolean;
  /** Called once; without a result if it was not wanted any more. */
  done(result: Uint8Array | undefined): void;
}

/**
 * Runs the queries that take more than one step, for all clients of a node. One query is under way
 * at a time, which bounds their memory and the history that they keep. Each client adds one at a
 * time, so clients take turns.
 */
export class LongQueries {
  readonly #registry: Pick<RegistryStateMachine, 'isWhole'>;
  readonly #environment: Pick<Environment, 'now' | 'defer' | 'endsTurn'>;
  /** The first is under way. */
  readonly #queries: LongQuery[] = [];
  #isScheduled = false;

  constructor(
    registry: Pick<RegistryStateMachine, 'isWhole'>,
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
    const endsAt = environment.now() + TURN_MS;
    while (this.#step()) {
      if (environment.now() >= endsAt || environment.endsTurn?.() === true) break;
    }
    this.#isScheduled = false;
    this.#schedule();
  };

  /** Returns false if no step can be taken now. */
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
