import { HoldfastError } from '../../base/index.ts';
import { checkRequest, type Request } from '../../protocol/index.ts';
import { hasLeaseLogin, NODE, useOfCommand } from '../../registry/index.ts';
import type { ClientLogin } from '../auth/client-login.ts';
import { denialOf, isAuthorizedLocally } from './authorize-request.ts';
import type { ClientLimiter } from './client-limits.ts';
import { checkCommand, notForClients } from './command-rules.ts';
import type { ClientScope, HandlerContext, RequestEnds, ResponseSink } from './handler-context.ts';
import { checkNewToken } from './new-tokens.ts';
import type { OpenRequest } from './open-request.ts';
import { operatorAction } from './operator-actions.ts';
import { canMove, rejectedInQuarantine, tooLarge } from './request-rules.ts';

type Start = (request: Request, open: OpenRequest) => void;

/**
 * Decides whether a client's request may start: by the node's condition, the client's limits and
 * login, and the request's own content.
 */
export class RequestAdmission {
  readonly #context: HandlerContext;
  readonly #sink: ResponseSink;
  readonly #share: ClientLimiter;
  readonly #login: ClientLogin;
  readonly #ends: RequestEnds;
  readonly #start: Start;
  #isStopping = false;

  /** @param start is called with each request that is admitted */
  constructor({ context, sink, share, login, ends }: ClientScope, start: Start) {
    this.#context = context;
    this.#sink = sink;
    this.#share = share;
    this.#login = login;
    this.#ends = ends;
    this.#start = start;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Rejects requests with `stopped` from now on. */
  stop(): void {
    this.#isStopping = true;
  }

  /** Starts or fails the request. A freshly started node may first recover its permissions. */
  admit(request: Request, open: OpenRequest): void {
    const rejection = this.#unavailable(request) ?? this.#share.check(open);
    if (rejection !== undefined) return this.#ends.fail(request.id, rejection);
    const { recovery } = this.#context.logins;
    const awaited = recovery.isComplete ? undefined : this.#awaitedFor(request);
    if (awaited === undefined) return this.#startIfValid(request, open);
    this.#share.begin(open);
    recovery.when(awaited, (error) => {
      this.#share.end(open);
      if (!this.#ends.isOpen(request.id, open)) return;
      const late = error ?? this.#unavailable(request);
      if (late === undefined) this.#startIfValid(request, open);
      else this.#ends.fail(request.id, late);
    });
  }

  #startIfValid(request: Request, open: OpenRequest): void {
    const rejection = this.#rejection(request, open);
    if (rejection !== undefined) return this.#ends.fail(request.id, rejection);
    this.#start(request, open);
    // `#start` has just refreshed the node's clock to set the deadline, so this time is accurate.
    if (open.type === 'call') open.begunAt = this.#context.node.clock.ticks;
  }

  /**
   * The `RightsRecovery` property that a request must wait for on a freshly started node, if any.
   */
  #awaitedFor(request: Request): 'canAuthorize' | 'isComplete' | undefined {
    if (this.#ends.login === NODE || request.type === 'status') return undefined;
    // Wait for full recovery: a stale state may lack the client's login, or have a removed one.
    if (request.type === 'login' || this.#login.rejection() !== undefined) return 'isComplete';
    return isAuthorizedLocally(request) ? 'canAuthorize' : undefined;
  }

  #unavailable(request: Request): HoldfastError | undefined {
    if (this.#isStopping) {
      return new HoldfastError('stopped', 'this node is stopping; use another node');
    }
    // The registry of a node with fixed peers has no other node to use, so its queries wait.
    const { address, failsOver = address !== undefined } = this.#sink.client;
    const isWait = request.type === 'watch' || request.type === 'awaitGrant';
    const mayMove = isWait || (failsOver && canMove(request));
    const why =
      this.#context.quarantined() ?? (mayMove ? this.#context.registry.divergence : undefined);
    if (why !== undefined && rejectedInQuarantine(request)) {
      return new HoldfastError('quarantined', `${why}; use another node`);
    }
    if (failsOver && this.#context.node.isBehind === true && canMove(request)) {
      // Without a leader the node cannot catch up, and the cause may be a lost majority.
      return this.#context.leaderAddress() === ''
        ? new HoldfastError('no-leader', 'this node knows no leader: a majority may be down')
        : new HoldfastError('timeout', 'this node is still applying its log; use another node');
    }
    // A node that is still catching up may trust the certificate of a member removed since.
    const isMember = failsOver && this.#ends.login === NODE && request.type !== 'status';
    if (isMember && this.#context.logins.recovery.isBlank) {
      return new HoldfastError(
        'no-leader',
        'this node has not caught up with the leader; use another node',
      );
    }
    return undefined;
  }

  #rejection(request: Request, open: OpenRequest): HoldfastError | undefined {
    const { limits, registry } = this.#context;
    const needsLogin = request.type !== 'login' && request.type !== 'status';
    const rejection = needsLogin ? this.#login.rejection() : undefined;
    if (rejection !== undefined) return rejection;
    if (request.type === 'propose') {
      const use = useOfCommand(request.command);
      if (use === 'logged' && open.type === 'call') {
        open.action = operatorAction(request, this.#sink.client, registry);
      }
      return (
        checkCommand(request.command, use, limits.maxCommandBytes) ??
        (use === 'logged'
          ? checkNewToken(registry, this.#ends.login, request.command)
          : undefined) ??
        this.#share.checkWrite(request.command)
      );
    }
    if (request.type === 'leaderQuery' && hasLeaseLogin(request.query)) return notForClients();
    if (request.type === 'query' || request.type === 'leaderQuery') {
      return tooLarge('query', request.query, limits.maxQueryBytes);
    }
    if (request.type !== 'examine') return checkRequest(request);
    // Authorize from local state, since diagnostics must work without a quorum.
    return denialOf(registry, this.#ends.login, request) ?? checkRequest(request);
  }
}
