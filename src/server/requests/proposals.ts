import { supports } from '../../base/index.ts';
import { GUEST, opensSession, withLeaseLogin, withLogin } from '../../registry/index.ts';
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
    const context = this.#context;
    const mustWait = this.#isUncertain || this.#mayHideLevel(request.command);
    if (!mustWait && checkForLog(context, request.command) === undefined)
      return this.#proposeNow(request, open);
    this.#onceCurrent(request, open, () => {
      const rejection = checkForLog(context, request.command, context.node.reachableLevel);
      if (rejection === undefined) this.#proposeNow(request, open);
      else this.#ends.fail(request.id, rejection);
    });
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
