import type { Consistency } from '../../base/index.ts';
import type { OwnState } from '../../node/index.ts';
import type { DirectReads } from '../../protocol/index.ts';
import { denialIn, type ByteString, type Revision } from '../../registry/index.ts';
import type { ClientScope } from './handler-context.ts';

/** An encoded get has fewer bytes than this besides its key. */
const GET_OVERHEAD_BYTES = 16;

/**
 * Serves the reads of a client in this thread that need no wait, rejection or line in a log. All
 * others are left to the path of requests, so each rule is enforced and reported in one place.
 */
export class DirectQueries implements DirectReads {
  readonly #scope: ClientScope;
  readonly #isAccepting: () => boolean;

  constructor(scope: ClientScope, isAccepting: () => boolean) {
    this.#scope = scope;
    this.#isAccepting = isAccepting;
  }

  get revision(): number {
    return this.#scope.context.registry.revision;
  }

  suits(consistency: Consistency, minRevision: number): boolean {
    const { registry } = this.#scope.context;
    if (consistency === 'local' && registry.revision < minRevision) return false;
    return registry.divergence === undefined && this.#servingState()?.suits(consistency) === true;
  }

  get(
    key: ByteString,
    consistency: Consistency,
    revision: Revision,
  ): ReturnType<DirectReads['get']> {
    const { context, ends } = this.#scope;
    const state = this.#admit(key.length + GET_OVERHEAD_BYTES, consistency);
    if (state === undefined) return undefined;
    const response = context.stateMachine.peek(key, ends.login, revision);
    if (response !== undefined) state.countRead();
    return response;
  }

  query(query: Uint8Array, consistency: Consistency): Uint8Array | undefined {
    const { context, ends } = this.#scope;
    const state = this.#admit(query.length, consistency);
    if (state === undefined) return undefined;
    const response = context.query(query, ends.login);
    if (!(response instanceof Uint8Array) || denialIn(response) !== undefined) return undefined;
    state.countRead();
    return response;
  }

  #admit(bytes: number, consistency: Consistency): OwnState | undefined {
    const { context, login, sink } = this.#scope;
    const state = this.#servingState();
    if (state === undefined || !context.readSlices.admits(state, consistency)) return undefined;
    if (bytes > context.limits.maxQueryBytes || login.rejection() !== undefined) return undefined;
    return context.named(sink.client, login.id).auditsReads === true ? undefined : state;
  }

  #servingState(): OwnState | undefined {
    const { context } = this.#scope;
    if (!this.#isAccepting() || context.quarantined() !== undefined) return undefined;
    return context.logins.recovery.isComplete ? context.node.ownState?.() : undefined;
  }
}
