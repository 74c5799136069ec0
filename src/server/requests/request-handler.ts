/**
 * Handles the requests of one client. Every request gets exactly one final response, even if the
 * client is slow, the connection breaks or the node stops.
 *
 *     open ──stopAccepting──> stopping ──stop, close──> closed
 *       └─────────────────stop, close─────────────────────^
 *
 * - `open`: requests are served.
 * - `stopping`: new requests fail with `stopped`. Requests in flight still get responses.
 * - `closed`: no more responses are sent. `stop` fails all open requests first.
 */
import { HoldfastError, IdTable, unreachable, type Consistency } from '../../base/index.ts';
import type { CallResult, NodeId, ReadOptions } from '../../node/index.ts';
import { checkRequest, type Request, type Response } from '../../protocol/index.ts';
import {
  denialIn,
  GUEST,
  hasLeaseLogin,
  NODE,
  useOfCommand,
  withLeaseLogin,
  withLogin,
} from '../../registry/index.ts';
import { ClientLogin, type LoginPeer } from '../auth/client-login.ts';
import { checkNewToken } from './new-tokens.ts';
import { ClientLimiter } from './client-limits.ts';
import { checkForLog, checkCommand, notForClients } from './command-rules.ts';
import { describeClient, type ConnectedClient } from './connected-client.ts';
import type { HandlerContext, ResponseSink } from './handler-context.ts';
import { HeldQueries, type HeldQuery } from './query-backpressure.ts';
import { LongRequests, type RequestEnds } from './long-requests.ts';
import { withoutErrorFields } from './older-clients.ts';
import { operatorAction } from './operator-actions.ts';
import { isWatch, openRequest, type OpenRequest } from './open-request.ts';
import { authorizeLatest, denialOf, isAuthorizedLocally } from './authorize-request.ts';
import {
  asHoldfast,
  callOptions,
  canMove,
  errorOfRejection,
  named,
  queryOptions,
  rejectedInQuarantine,
  tooLarge,
} from './request-rules.ts';
import { SessionClaims } from './session-claims.ts';

/** One client, as seen by the service. */
export interface ClientEnd {
  readonly handler: RequestHandler;
  /** Sends a response that belongs to no request. */
  notify(response: Response): void;
  /** Responds to all open requests, then closes the connection. */
  finish(reason: string): void;
}

type RequestOf<Type extends Request['type']> = Extract<Request, { type: Type }>;

export class RequestHandler implements RequestEnds {
  readonly claims: SessionClaims;
  readonly #context: HandlerContext;
  readonly #sink: ResponseSink;
  readonly #open = new IdTable<OpenRequest>();
  readonly #share: ClientLimiter;
  readonly #long: LongRequests;
  readonly #held: HeldQueries;
  readonly #login: ClientLogin;
  #state: 'open' | 'stopping' | 'closed' = 'open';

  /** @param login the client's login; undefined to use its certificate */
  constructor(context: HandlerContext, sink: ResponseSink, login: number | undefined) {
    this.#context = context;
    this.#sink = sink;
    this.#login = new ClientLogin(context.logins, loginPeerOf(sink.client), login);
    this.#share = new ClientLimiter(context.limits, context.users, this.#login, sink.connection);
    this.#held = new HeldQueries(sink, context.longQueries, (held) => {
      if (context.registry.isWhole) this.#serveQuery(held);
      else this.#awaitBarrier(held, 'local', undefined);
    });
    this.claims = new SessionClaims(context, this, sink.client);
    this.#long = new LongRequests(context, sink, this.#share, this);
  }

  /** The client's login id; `GUEST` if it has not authenticated. See `Logins.effective`. */
  get login(): number {
    return this.#context.logins.effective(this.#login.id);
  }

  /** Whether the client has no open request or watch. */
  get isIdle(): boolean {
    return this.#open.size === 0;
  }

  /** Whether watch events may be sent now. */
  get writable(): boolean {
    return this.#sink.takesEvents ?? this.#sink.writable;
  }

  handle(request: Request): void {
    if (this.#state === 'closed') return;
    if (request.type === 'cancel') return this.#cancel(request.id);
    if (request.type === 'watchCredit') {
      return this.#long.credit(this.#open.get(request.id), request.bytes);
    }
    if (request.type === 'watchProgress') {
      return this.#long.markAt(this.#open.get(request.id), request.revision);
    }
    if (this.#open.has(request.id)) {
      return this.#sink.abandon(`request id ${request.id} is in use already`);
    }
    const open = openRequest(request, this.#context.node.clock.ticks);
    if (isWatch(open)) this.#share.addWatch(open);
    this.#open.set(request.id, open);
    const rejection = this.#unavailable(request) ?? this.#share.check(open);
    if (rejection !== undefined) return this.fail(request.id, rejection);
    const { recovery } = this.#context.logins;
    const awaited = recovery.isComplete ? undefined : this.#awaitedFor(request);
    if (awaited === undefined) return this.#admit(request, open);
    this.#share.begin(open);
    recovery.when(awaited, (error) => {
      this.#share.end(open);
      if (!this.isOpen(request.id, open)) return;
      const late = error ?? this.#unavailable(request);
      if (late === undefined) this.#admit(request, open);
      else this.fail(request.id, late);
    });
  }

  /**
   * The `RightsRecovery` property that a request must wait for on a freshly started node, if any.
   */
  #awaitedFor(request: Request): 'canAuthorize' | 'isComplete' | undefined {
    if (this.login === NODE || request.type === 'status') return undefined;
    // Wait for full recovery: a stale state may lack the client's login, or have a removed one.
    if (request.type === 'login' || this.#login.rejection() !== undefined) return 'isComplete';
    return isAuthorizedLocally(request) ? 'canAuthorize' : undefined;
  }

  #admit(request: Request, open: OpenRequest): void {
    const rejection = this.#rejection(request, open);
    if (rejection !== undefined) return this.fail(request.id, rejection);
    this.#start(request, open);
    // `#start` has just refreshed the node's clock to set the deadline, so this time is accurate.
    if (open.type === 'call') open.begunAt = this.#context.node.clock.ticks;
  }

  /** Sends a message of a watch, for the watch hub. `watchEnded` is the watch's final response. */
  send(response: Response): void {
    if (response.type === 'watchEnded') this.#settle(response.id);
    this.#sink.send(response);
  }

  /** Resumes queries, watches and backups once the client is writable again. */
  wake(): void {
    this.#held.release();
    for (const [id, open] of this.#open.entries()) {
      if (this.#open.has(id)) this.#long.wake(open);
    }
  }

  /** Ends watches of lock queues, whose keys a new cluster level has moved. Clients reopen them. */
  queueKeysMoved(): void {
    for (const [, open] of this.#open.entries()) {
      if (open.type === 'watch' && open.isOfLockQueues) this.#long.endWatch(open);
    }
  }

  /** Rejects new requests with `stopped`. Requests in flight still get their responses. */
  stopAccepting(): void {
    if (this.#state === 'open') this.#state = 'stopping';
  }

  /** Fails all open requests, because the node has stopped. */
  stop(): void {
    for (const [id, open] of this.#open.entries()) {
      // Sending the previous response may have closed the connection and removed this request.
      if (!this.#open.has(id) || this.#long.endWatch(open)) continue;
      this.#long.drop(open);
      const outcome = open.type === 'call' ? open.outcome : 'not-applied';
      const message = 'the node stopped before it had an answer';
      this.fail(id, new HoldfastError('stopped', message, { outcome }));
    }
    this.close();
  }

  /** Drops all open requests without responding, because the client is gone. */
  close(): void {
    const isFirst = this.#state !== 'closed';
    this.#state = 'closed';
    this.#held.clear();
    for (const [id, open] of this.#open.entries()) {
      this.#long.drop(open);
      if (open.type !== 'backup') continue;
      const gone = new HoldfastError('connection-lost', 'the client is gone');
      this.#context.undelivered(open, this.#error(id, gone), this.#client);
    }
    this.#open.clear();
    if (isFirst) this.#share.close();
  }

  #unavailable(request: Request): HoldfastError | undefined {
    if (this.#state === 'stopping') {
      return new HoldfastError('stopped', 'this node is stopping; use another node');
    }
    const why = this.#context.quarantined();
    if (why !== undefined && rejectedInQuarantine(request)) {
      return new HoldfastError('quarantined', `${why}; use another node`);
    }
    // Reject only remote clients: an in-process client has no other node to use.
    const isRemote = this.#sink.client.address !== undefined;
    if (isRemote && this.#context.node.isBehind === true && canMove(request)) {
      return new HoldfastError('timeout', 'this node still applies its log; use another node');
    }
    // A node that is still catching up may trust the certificate of a member removed since.
    const isMember = isRemote && this.login === NODE && request.type !== 'status';
    if (isMember && this.#context.logins.recovery.isBlank) {
      return new HoldfastError('no-leader', 'this node has yet to catch up; use another node');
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
      if (use === 'logged') this.#nameAction(request, open);
      return (
        checkCommand(request.command, use, limits.maxCommandBytes) ??
        (use === 'logged' ? checkNewToken(registry, this.login, request.command) : undefined) ??
        this.#share.checkWrite(request.command)
      );
    }
    if (request.type === 'leaderQuery' && hasLeaseLogin(request.query)) return notForClients();
    if (request.type === 'query' || request.type === 'leaderQuery') {
      return tooLarge('query', request.query, limits.maxQueryBytes);
    }
    if (request.type !== 'examine') return checkRequest(request);
    // Authorize from local state, since diagnostics must work without a quorum.
    return denialOf(this.#context.registry, this.login, request) ?? checkRequest(request);
  }

  #start(request: Request, open: OpenRequest): void {
    switch (request.type) {
      case 'propose':
        return this.#propose(request, open);
      case 'query':
        return this.#query(request, open);
      case 'leaderQuery':
        if (!this.#isUncertain) return this.#askLeader(request, open);
        return this.#onceCurrent(request, open, () => this.#askLeader(request, open));
      case 'watch':
        this.#context.watches(request, this.#client);
        return this.#long.watch(request, open);
      case 'awaitGrant':
        return this.#long.awaitGrant(request, open);
      case 'backup':
        return this.#long.backup(request, open);
      case 'status':
        return this.finish({
          type: 'status',
          id: request.id,
          status: this.#context.statusReport(this.login),
        });
      case 'member':
      case 'transfer':
      case 'maintain': {
        const { node, registry } = this.#context;
        const allowed = authorizeLatest(node, registry, this.login, request);
        const done = allowed?.then(() => this.#operate(request)) ?? this.#operate(request);
        return this.#await(request, open, done);
      }
      case 'examine': {
        const { diagnose = cannotDiagnose } = this.#context;
        return this.#await(request, open, diagnose(request.diagnostic));
      }
      case 'login':
        this.#share.begin(open);
        this.#login.take(request.step, (result) => this.#onResult(request.id, open, result));
        return;
      case 'cancel':
      case 'watchCredit':
      case 'watchProgress':
        return;
      default:
        unreachable(request);
    }
  }

  #propose(request: RequestOf<'propose'>, open: OpenRequest): void {
    const check = (): HoldfastError | undefined => checkForLog(this.#context, request.command);
    if (!this.#isUncertain && check() === undefined) return this.#proposeNow(request, open);
    this.#onceCurrent(request, open, () => {
      const rejection = check();
      if (rejection === undefined) this.#proposeNow(request, open);
      else this.fail(request.id, rejection);
    });
  }

  /**
   * Whether commands may carry a login id. Below `RIGHTS_LEVEL`, some members cannot decode one.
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
    return this.#login.isUncertain && (this.login === GUEST || !this.#mayNameLogin);
  }

  #proposeNow(request: RequestOf<'propose'>, open: OpenRequest): void {
    const { command, timeoutMs } = request;
    this.#share.begin(open);
    if (this.#mayNameLogin) request.command = withLogin(this.login, command);
    this.#context.node.propose(
      request.command,
      (result) => {
        if (result.type === 'ok') this.claims.proposed(result.payload);
        this.#onResult(request.id, open, result);
      },
      timeoutMs === 0 ? { holder: request } : { timeoutMs, holder: request },
    );
  }

  #askLeader({ id, query, timeoutMs }: RequestOf<'leaderQuery'>, open: OpenRequest): void {
    this.#share.begin(open);
    this.claims.asks(query);
    this.#context.node.leaderQuery(
      this.#mayNameLogin ? withLeaseLogin(this.login, query) : query,
      (result) => this.#onResult(id, open, result),
      callOptions(timeoutMs),
    );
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
      if (this.#open.get(id) !== open) return;
      if (error === undefined) proceed();
      else this.fail(id, error);
    }, callOptions(timeoutMs));
  }

  #query(request: RequestOf<'query'>, open: OpenRequest): void {
    const { id, consistency } = request;
    const query = this.#share.kept(request.query);
    // Keep only the copy: the original bytes would hold the whole receive buffer in memory.
    if (query !== request.query && open.type === 'call') open.request = { ...request, query };
    this.#share.begin(open);
    this.#awaitBarrier({ id, open, query }, consistency, queryOptions(request));
  }

  #awaitBarrier(held: HeldQuery, consistency: Consistency, options: ReadOptions | undefined): void {
    this.#context.node.readBarrier(
      consistency,
      (error) => {
        if (error !== undefined) this.#onResult(held.id, held.open, { type: 'error', error });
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

  #serveQuery({ id, open, query }: HeldQuery): void {
    if (!this.isOpen(id, open)) return this.#share.end(open);
    const steps = this.#context.query(query, this.login);
    if (steps instanceof Uint8Array) return this.#queried(id, open, steps);
    if (open.type === 'call') open.stages ??= this.#context.node.clock.stages();
    const done = (result: Uint8Array | undefined): void => this.#queried(id, open, result);
    this.#held.holdLong({ steps, isWanted: () => this.isOpen(id, open), done });
  }

  #queried(id: number, open: OpenRequest, result: Uint8Array | undefined): void {
    this.#share.end(open);
    if (result === undefined) return;
    this.#held.count(result.length);
    this.respond(id, result);
  }

  #operate(request: RequestOf<'member' | 'transfer' | 'maintain'>): Promise<void> {
    const { node, maintain } = this.#context;
    const options = callOptions(request.timeoutMs);
    if (request.type === 'member') return node.changeMembership(named(request.change), options);
    if (request.type === 'maintain') return maintain(request.action, options);
    return node.transfer(request.to === '' ? undefined : (request.to as NodeId), options);
  }

  /** Responds with the result of an operator action, which may be a text, once `done` settles. */
  #await(request: Request, open: OpenRequest, done: Promise<string | undefined | void>): void {
    const { id } = request;
    this.#nameAction(request, open);
    this.#share.begin(open);
    done.then(
      (text) => this.#onResult(id, open, { type: 'ok', payload: Buffer.from(text ?? '') }),
      (error: unknown) => this.#onResult(id, open, { type: 'error', error: asHoldfast(error) }),
    );
  }

  #onResult(id: number, open: OpenRequest, result: CallResult): void {
    this.#share.end(open);
    const response =
      result.type === 'ok' ? this.#result(id, result.payload) : this.#error(id, result.error);
    // If the request was cancelled, its id may belong to another one by now.
    if (this.#open.get(id) === open) this.finish(response);
    else this.#context.undelivered(open, response, this.#client);
  }

  #cancel(id: number): void {
    const open = this.#open.get(id);
    if (open === undefined || this.#long.endWatch(open)) return;
    this.#long.drop(open);
    const outcome = open.type === 'call' ? open.outcome : 'not-applied';
    this.fail(id, new HoldfastError('aborted', 'cancelled by the client', { outcome }));
  }

  fail(id: number, error: HoldfastError): void {
    this.finish(this.#error(id, error));
  }

  #error(id: number, { code, message, outcome, fields }: HoldfastError): Response {
    const leader = this.#context.leaderAddress();
    return { type: 'error', id, code, message, outcome, leader, ...(fields && { fields }) };
  }

  respond(id: number, payload: Uint8Array): void {
    this.finish(this.#result(id, payload));
  }

  #result(id: number, payload: Uint8Array): Response {
    const denial = denialIn(payload);
    if (denial === undefined) return { type: 'ok', id, payload };
    return this.#error(id, errorOfRejection(denial));
  }

  isOpen(id: number, open: OpenRequest): boolean {
    return this.#open.get(id) === open;
  }

  finish(response: Response): void {
    const open = this.#settle(response.id);
    if (open !== undefined) this.#context.ended(open, response, this.#client);
    const isOlder = this.#sink.client.lacksErrorFields === true;
    this.#sink.send(isOlder ? withoutErrorFields(open, response) : response);
  }

  get #client(): ConnectedClient {
    return this.#context.named(this.#sink.client, this.#login.id);
  }

  #nameAction(request: Request, open: OpenRequest): void {
    if (open.type !== 'call') return;
    open.action = operatorAction(request, this.#sink.client, this.#context.registry);
  }

  #settle(id: number): OpenRequest | undefined {
    const open = this.#open.get(id);
    if (open === undefined) return undefined;
    if (isWatch(open)) this.#share.removeWatch(open);
    this.#open.delete(id);
    return open;
  }
}

function loginPeerOf(client: ConnectedClient): LoginPeer {
  const { address, certificateNames } = client;
  return { address, certificateNames, describe: () => describeClient(client) };
}

function cannotDiagnose(): Promise<string> {
  return Promise.reject(new HoldfastError('invalid-argument', 'this node tells nothing more'));
}
