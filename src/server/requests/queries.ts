import type { Consistency } from '../../base/index.ts';
import type { ReadOptions } from '../../node/index.ts';
import type { ClientLimiter } from './client-limits.ts';
import type { ClientScope, HandlerContext, RequestEnds, RequestOf } from './handler-context.ts';
import type { OpenRequest } from './open-request.ts';
import { HeldQueries, type HeldQuery } from './query-backpressure.ts';
import { queryOptions } from './request-rules.ts';

/**
 * Serves a client's queries from this node's state. Each waits for its read barrier, and then until
 * the client can read the result.
 */
export class Queries {
  readonly #context: HandlerContext;
  readonly #share: ClientLimiter;
  readonly #ends: RequestEnds;
  readonly #held: HeldQueries;

  constructor({ context, sink, share, ends }: ClientScope) {
    this.#context = context;
    this.#share = share;
    this.#ends = ends;
    this.#held = new HeldQueries(sink, context.longQueries, (held) => {
      if (context.registry.isWhole) this.#serve(held);
      else this.#awaitBarrier(held, 'local', undefined);
    });
  }

  query(request: RequestOf<'query'>, open: OpenRequest): void {
    const { id, consistency } = request;
    const query = this.#share.kept(request.query);
    // Keep only the copy: the original bytes would hold the whole receive buffer in memory.
    if (query !== request.query && open.type === 'call') open.request = { ...request, query };
    this.#share.begin(open);
    this.#awaitBarrier({ id, open, query }, consistency, queryOptions(request));
  }

  /** Resumes held queries once the client is writable again. */
  wake(): void {
    this.#held.release();
  }

  /** Drops held queries without responding. */
  close(): void {
    this.#held.clear();
  }

  #awaitBarrier(held: HeldQuery, consistency: Consistency, options: ReadOptions | undefined): void {
    this.#context.node.readBarrier(
      consistency,
      (error) => {
        if (error !== undefined) this.#ends.complete(held.id, held.open, { type: 'error', error });
        else if (this.#held.takesResults) this.#held.run(held);
        else this.#hold(held);
      },
      options,
    );
  }

  #hold(query: HeldQuery): void {
    const { open } = query;
    if (open.type === 'call') open.stages = this.#context.node.clock.stages();
    this.#held.hold(query);
  }

  #serve({ id, open, query }: HeldQuery): void {
    if (!this.#ends.isOpen(id, open)) return this.#share.end(open);
    const steps = this.#context.query(query, this.#ends.login);
    if (steps instanceof Uint8Array) return this.#queried(id, open, steps);
    if (open.type === 'call') open.stages ??= this.#context.node.clock.stages();
    const done = (result: Uint8Array | undefined): void => this.#queried(id, open, result);
    this.#held.holdLong({ steps, isWanted: () => this.#ends.isOpen(id, open), done });
  }

  #queried(id: number, open: OpenRequest, result: Uint8Array | undefined): void {
    this.#share.end(open);
    if (result === undefined) return;
    this.#held.count(result.length);
    this.#ends.respond(id, result);
  }
}
