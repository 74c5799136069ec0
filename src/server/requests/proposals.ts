import { type HoldfastError, supports } from '../../base/index.ts';
import {
  GUEST,
  levelForCommand,
  opensSession,
  withLeaseLogin,
  withLogin,
} from '../../registry/index.ts';
import type { ClientLogin } from '../auth/client-login.ts';
import type { ClientLimiter } from './client-limits.ts';
import { checkForLog } from './command-rules.ts';
import type { ClientScope, HandlerContext, RequestEnds, RequestOf } from './handler-context.ts';
import type { OpenRequest } from './open-request.ts';
import { callOptions } from './request-rules.ts';
import type { SessionClaims } from './session-claims.ts';

/**
 * Passes a client's commands and leader queries to the node. The leader and the replicas authorize
 * them, so each is prefixed with the client's login id.
 */
export class Proposals {
  readonly #context: HandlerContext;
  readonly #share: ClientLimiter;
  readonly #login: ClientLogin;
  readonly #ends: RequestEnds;
  readonly #claims: SessionClaims;

  constructor({ context, share, login, ends }: ClientScope, claims: SessionClaims) {
    this.#context = context;
    this.#share = share;
    this.#login = login;
    this.#ends = ends;
    this.#claims = claims;
  }

  propose(request: RequestOf<'propose'>, open: OpenRequest): void {
    const check = (): HoldfastError | undefined => checkForLog(this.#context, request.command);
    const mustWait = this.#isUncertain || this.#mayHideLevel(request.command);
    if (!mustWait && check() === undefined) return this.#proposeNow(request, open);
    const decide = (): void => {
      const rejection = check();
      if (rejection === undefined) this.#proposeNow(request, open);
      else this.#ends.fail(request.id, rejection);
    };
    this.#onceCurrent(request, open, () => {
      if (this.#awaitsLevel(request.command)) this.#onceRaised(request, open, decide);
      else decide();
    });
  }

  /** Whether the command needs a level that the node may raise for it. */
  #awaitsLevel(command: Uint8Array): boolean {
    const { node, registry } = this.#context;
    return levelForCommand(command) > registry.level && node.mayRaiseLevel === true;
  }

  /** A program that runs for less than `levelDelayMs` would otherwise never get a new level. */
  #onceRaised(request: RequestOf<'propose'>, open: OpenRequest, proceed: () => void): void {
    // After a failure, `proceed` rejects the command with the level that it needs.
    const settled = (): void => {
      this.#share.end(open);
      if (this.#ends.isOpen(request.id, open)) this.#onceCurrent(request, open, proceed);
    };
    this.#share.begin(open);
    this.#context.node
      .changeMembership({ type: 'raiseLevel' }, callOptions(request.timeoutMs))
      .then(settled, settled);
  }

  #proposeNow(request: RequestOf<'propose'>, open: OpenRequest): void {
    const { command, timeoutMs } = request;
    this.#share.begin(open);
    if (this.#mayNameLogin) request.command = withLogin(this.#ends.login, command);
    this.#context.node.propose(
      request.command,
      (result) => {
        if (result.type === 'ok') this.#claims.proposed(result.payload);
        this.#ends.complete(request.id, open, result);
      },
      timeoutMs === 0 ? { holder: request } : { timeoutMs, holder: request },
    );
  }

  askLeader(request: RequestOf<'leaderQuery'>, open: OpenRequest): void {
    if (!this.#isUncertain) return this.#askLeaderNow(request, open);
    this.#onceCurrent(request, open, () => this.#askLeaderNow(request, open));
  }

  #askLeaderNow({ id, query, timeoutMs }: RequestOf<'leaderQuery'>, open: OpenRequest): void {
    this.#share.begin(open);
    this.#claims.asks(query);
    this.#context.node.leaderQuery(
      this.#mayNameLogin ? withLeaseLogin(this.#ends.login, query) : query,
      (result) => this.#ends.complete(id, open, result),
      callOptions(timeoutMs),
    );
  }

  /**
   * Whether commands may carry a login id. Before `authorization`, some members cannot decode one.
   */
  get #mayNameLogin(): boolean {
    return this.#context.logins.mayNameLogins;
  }

  /**
   * Whether the node must catch up before it can prefix a command with the client's login id. The
   * embedding program of a node that is being reinstalled need not wait, so its sessions are
   * renewed meanwhile.
   */
  get #isUncertain(): boolean {
    return this.#login.isUncertain && (this.#ends.login === GUEST || !this.#mayNameLogin);
  }

  /**
   * Whether the command would give a session to a client that was sent too low a level. Its writes
   * in that session would have neither fences nor an order. A leader responds after it has applied.
   */
  #mayHideLevel(command: Uint8Array): boolean {
    const { registry, logins, node } = this.#context;
    if (supports(registry.level, 'fences') || !logins.isNew) return false;
    return opensSession(command) && node.status().role !== 'leader';
  }

  /**
   * Calls `proceed` once this node has caught up with the cluster. Until then it may not know the
   * cluster level, the limits, or the client's login.
   */
  #onceCurrent(
    { id, timeoutMs }: RequestOf<'propose' | 'leaderQuery'>,
    open: OpenRequest,
    proceed: () => void,
  ): void {
    this.#share.begin(open);
    this.#context.logins.catchUp((error) => {
      this.#share.end(open);
      if (!this.#ends.isOpen(id, open)) return;
      if (error === undefined) proceed();
      else this.#ends.fail(id, error);
    }, callOptions(timeoutMs));
  }
}
