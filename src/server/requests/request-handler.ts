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
import { HoldfastError, IdTable, unreachable } from '../../base/index.ts';
import type { CallResult, NodeId } from '../../node/index.ts';
import type { Request, Response } from '../../protocol/index.ts';
import { denialIn } from '../../registry/index.ts';
import { ClientLogin, type LoginPeer } from '../auth/client-login.ts';
import { authorizeLatest } from './authorize-request.ts';
import { ClientLimiter } from './client-limits.ts';
import { describeClient, type ConnectedClient } from './connected-client.ts';
import { DirectQueries } from './direct-queries.ts';
import type { HandlerContext, RequestEnds, RequestOf, ResponseSink } from './handler-context.ts';
import { LongRequests } from './long-requests.ts';
import { isWatch, openRequest, type OpenRequest } from './open-request.ts';
import { operatorAction } from './operator-actions.ts';
import { Proposals } from './proposals.ts';
import { Queries } from './queries.ts';
import { RequestAdmission } from './request-admission.ts';
import { asHoldfast, callOptions, errorOfRejection, named } from './request-rules.ts';
import { SessionClaims } from './session-claims.ts';

/** One client, as seen by the service. */
export interface ClientEnd {
  readonly handler: RequestHandler;
  /** Sends a response that belongs to no request. */
  notify(response: Response): void;
  /** Responds to all open requests, then closes the connection. */
  finish(reason: string): void;
}

export class RequestHandler implements RequestEnds {
  readonly claims: SessionClaims;
  readonly direct: DirectQueries;
  readonly #context: HandlerContext;
  readonly #sink: ResponseSink;
  readonly #open = new IdTable<OpenRequest>();
  readonly #share: ClientLimiter;
  readonly #login: ClientLogin;
  readonly #admission: RequestAdmission;
  readonly #proposals: Proposals;
  readonly #queries: Queries;
  readonly #long: LongRequests;
  #isClosed = false;

  /** @param login the client's login; undefined to use its certificate */
  constructor(context: HandlerContext, sink: ResponseSink, login: number | undefined) {
    this.#context = context;
    this.#sink = sink;
    this.#login = new ClientLogin(context.logins, loginPeerOf(sink.client), login);
    this.#share = new ClientLimiter(context.limits, context.users, this.#login, sink.connection);
    this.claims = new SessionClaims(context, this, sink.client);
    const scope = { context, sink, share: this.#share, login: this.#login, ends: this };
    this.#admission = new RequestAdmission(scope, (request, open) => this.#start(request, open));
    this.#proposals = new Proposals(scope, this.claims);
    this.#queries = new Queries(scope);
    this.#long = new LongRequests(scope);
    this.direct = new DirectQueries(scope, () => !this.#isClosed && !this.#admission.isStopping);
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
    if (this.#isClosed) return;
    if (request.type === 'cancel') return this.#cancel(request.id);
    if (request.type === 'watchCredit') {
      return this.#long.credit(this.#open.get(request.id), request.bytes);
    }
    if (request.type === 'watchProgress') {
      return this.#long.markAt(this.#open.get(request.id), request.revision);
    }
    if (this.#open.has(request.id)) {
      return this.#sink.abandon(
        `request id ${request.id} is in use already: this is a bug in the client`,
      );
    }
    const open = openRequest(request, this.#context.node.clock.ticks);
    if (isWatch(open)) this.#share.addWatch(open);
    this.#open.set(request.id, open);
    this.#admission.admit(request, open);
  }

  /** Sends a message of a watch, for the watch hub. `watchEnded` is the watch's final response. */
  send(response: Response): void {
    if (response.type === 'watchEnded') this.#settle(response.id);
    this.#sink.send(response);
  }

  /** Resumes queries, watches and backups once the client is writable again. */
  wake(): void {
    this.#queries.wake();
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
    this.#admission.stop();
  }

  /** Fails all open requests, because the node has stopped. */
  stop(): void {
    for (const [id, open] of this.#open.entries()) {
      // Sending the previous response may have closed the connection and removed this request.
      if (!this.#open.has(id) || this.#long.endWatch(open)) continue;
      this.#long.drop(open);
      const outcome = open.type === 'call' ? open.outcome : 'not-applied';
      const message = 'the node stopped before it had a response';
      this.fail(id, new HoldfastError('stopped', message, { outcome }));
    }
    this.close();
  }

  /** Drops all open requests without responding, because the client is gone. */
  close(): void {
    const isFirst = !this.#isClosed;
    this.#isClosed = true;
    this.#queries.close();
    for (const [id, open] of this.#open.entries()) {
      this.#long.drop(open);
      if (open.type !== 'backup') continue;
      const gone = new HoldfastError('connection-lost', 'the client has disconnected');
      this.#context.undelivered(open, this.#error(id, gone), this.#client);
    }
    this.#open.clear();
    if (isFirst) this.#share.close();
  }

  #start(request: Request, open: OpenRequest): void {
    switch (request.type) {
      case 'propose':
        return this.#proposals.propose(request, open);
      case 'query':
        return this.#queries.query(request, open);
      case 'leaderQuery':
        return this.#proposals.askLeader(request, open);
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
        this.#login.take(request.step, (result) => this.complete(request.id, open, result));
        return;
      case 'cancel':
      case 'watchCredit':
      case 'watchProgress':
        return;
      default:
        unreachable(request);
    }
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
    if (open.type === 'call') {
      open.action = operatorAction(request, this.#sink.client, this.#context.registry);
    }
    this.#share.begin(open);
    done.then(
      (text) => this.complete(id, open, { type: 'ok', payload: Buffer.from(text ?? '') }),
      (error: unknown) => this.complete(id, open, { type: 'error', error: asHoldfast(error) }),
    );
  }

  complete(id: number, open: OpenRequest, result: CallResult): void {
    this.#share.end(open);
    const response =
      result.type === 'ok' ? this.#result(id, result.payload) : this.#error(id, result.error);
    // If the request was cancelled, its id may belong to another one by now.
    if (this.#open.get(id) === open) this.finish(response);
    else this.#context.undelivered(open, response, this.#client);
    // Let the client work while the node applies the commands of other clients. Ten clients with
    // ten callers each get 13% more locks a second, and 16% more puts.
    if (this.isIdle) this.#sink.flush?.();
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
    this.#sink.send(response);
  }

  get #client(): ConnectedClient {
    return this.#context.named(this.#sink.client, this.#login.id);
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
  return Promise.reject(
    new HoldfastError('invalid-argument', 'diagnostics are unavailable on this node'),
  );
}
