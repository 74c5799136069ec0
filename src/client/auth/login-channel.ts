import { randomBytes } from 'node:crypto';
import { IdTable, MalformedBytesError, messageOf, supports } from '../../base/index.ts';
import {
  decodeLoginResponse,
  finishes,
  hasResponse,
  type Channel,
  type LoginResponse,
  type LoginStep,
  type Request,
  type Response,
} from '../../protocol/index.ts';
import {
  isNodesProof,
  prove,
  checkHash,
  type LoginKeys,
  type ProofTerms,
} from '../../wire/index.ts';
import type { EndpointEvents, OpenEndpoint, RejectionCode } from '../link/link.ts';
import { PasswordCallbackError, type ActsFor, type Credentials } from './credentials.ts';
import type { DialFault } from '../link/dial-faults.ts';

const NONCE_BYTES = 16;
/**
 * Login requests use ids above this number, so they never collide with those of ordinary calls,
 * which begin at 1.
 */
const FIRST_ID = 2 ** 52;
/**
 * Maximum number of challenges per login. A login gets a new challenge if the cluster's rights
 * change while it is in progress.
 */
const MAX_ROUNDS = 5;

/** Wraps `open` so that each connection logs in before it sends anything else. */
export function withLogin(open: OpenEndpoint, credentials: Credentials | ActsFor): OpenEndpoint {
  return (address, events) => new LoginChannel(address, events, open, credentials);
}

/** A request that was sent and has no final response yet, kept in case it must be resent. */
interface Sent {
  readonly request: Request;
  /** Whether the request failed with `not-logged-in` before, and was resent after a new login. */
  readonly isAgain: boolean;
}

/**
 * Authenticates one connection: when it opens, and again when the node returns `not-logged-in`.
 * Requests are queued during the login, and a rejected request is resent afterwards.
 *
 *     opening ──> loggingIn ──> ready ──not-logged-in──> loggingIn
 *                     └──> guest: the node does not support users yet
 */
class LoginChannel implements Channel, EndpointEvents {
  readonly #events: EndpointEvents;
  readonly #credentials: Credentials | ActsFor;
  #channel: Channel | undefined = undefined;
  #state: 'opening' | 'loggingIn' | 'ready' | 'guest' | 'closed' = 'opening';
  #clusterId = '';
  #id = FIRST_ID;
  #rounds = 0;
  #nonce: Uint8Array = new Uint8Array(0);
  /** The inputs of the client's last proof, kept to verify the proof that the node returns. */
  #proven: { readonly keys: LoginKeys; readonly terms: ProofTerms } | undefined = undefined;
  /** Reports the connection as open to the client; undefined once it has been called. */
  #announce: (() => void) | undefined = undefined;
  readonly #sent = new IdTable<Sent>();
  /** Requests and responses that are deferred until the login completes. */
  #held: (() => void)[] = [];
  /**
   * Requests that the node rejected because the login had ended. They are resent after the next
   * login.
   */
  #rejected: Request[] = [];

  constructor(
    address: string,
    events: EndpointEvents,
    open: OpenEndpoint,
    credentials: Credentials | ActsFor,
  ) {
    this.#events = events;
    this.#credentials = credentials;
    this.#channel = open(address, this);
    if (this.#state === 'loggingIn') this.#begin();
  }

  get direct(): Channel['direct'] {
    return this.#state === 'loggingIn' ? undefined : this.#channel?.direct;
  }

  reached(): void {
    this.#events.reached?.();
  }

  dialing(slowStep: () => string, isResolving: () => boolean): void {
    const step = (): string => (this.#state === 'opening' ? slowStep() : ' (during the login)');
    this.#events.dialing?.(step, isResolving);
  }

  arriving(): void {
    this.#events.arriving?.();
  }

  opened(nodeId: string, localAddress?: string, clusterId = ''): void {
    this.#clusterId = clusterId;
    this.#announce = () => this.#events.opened(nodeId, localAddress, clusterId);
    this.#state = 'loggingIn';
    // If the channel opened synchronously, `#channel` is not set yet, and the constructor starts
    // the login instead.
    if (this.#channel !== undefined) this.#begin();
  }

  send(request: Request): void {
    if (this.#state === 'loggingIn') this.#held.push(() => this.#send(request, false));
    else this.#send(request, false);
  }

  #send(request: Request, isAgain: boolean): void {
    if (hasResponse(request)) this.#sent.set(request.id, { request, isAgain });
    this.#channel?.send(request);
  }

  response(response: Response): void {
    if (response.id >= FIRST_ID) this.#take(response);
    else if (this.#announce === undefined) this.#forward(response);
    else this.#held.push(() => this.#forward(response));
  }

  closed(reason: string, code?: RejectionCode, fault?: DialFault): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#events.closed(reason, code, fault);
  }

  close(): void {
    this.#state = 'closed';
    this.#channel?.close();
  }

  #forward(response: Response): void {
    const sent = this.#sent.get(response.id);
    if (finishes(response)) this.#sent.delete(response.id);
    const hasEnded = response.type === 'error' && response.code === 'not-logged-in';
    if (hasEnded && sent?.isAgain === false && this.#state !== 'guest') {
      this.#rejected.push(sent.request);
      if (this.#state === 'ready') this.#begin();
      return;
    }
    const hasUsers = response.type === 'leader' && supports(response.level ?? 0, 'authorization');
    if (hasUsers && this.#state === 'guest') this.#begin();
    this.#events.response(response);
  }

  #begin(): void {
    this.#state = 'loggingIn';
    this.#rounds = 0;
    this.#ask();
  }

  #ask(): void {
    this.#proven = undefined;
    if (this.#credentials.method === 'actFor') {
      this.#step({ type: 'actFor', login: this.#credentials.login });
      return;
    }
    const { method, name } = this.#credentials;
    this.#nonce = randomBytes(NONCE_BYTES);
    this.#step({ type: 'begin', method, name, nonce: this.#nonce });
  }

  #step(step: LoginStep): void {
    this.#id += 1;
    this.#channel?.send({ type: 'login', id: this.#id, step });
  }

  #take(response: Response): void {
    if (response.id !== this.#id || this.#state !== 'loggingIn') return;
    if (response.type === 'error') {
      const { code, message, leader } = response;
      // A replica that holds no data cannot check a login, and redirects to the leader.
      if (leader !== '') this.#events.response({ type: 'leader', id: 0, address: leader });
      if (code === 'wrong-version') this.#ready('guest');
      else if (code !== 'not-logged-in') this.#fail(message);
      else if (this.#credentials.method !== 'actFor' && this.#credentials.rejected()) this.#ask();
      else this.#fail(message, code);
      return;
    }
    const result = responseIn(response);
    if (result === undefined)
      this.#fail('its authentication response is malformed (an incompatible release?)');
    else if (result.type === 'accepted') this.#accepted(result.proof);
    else if (this.#credentials.method !== 'actFor') void this.#prove(result, this.#credentials);
  }

  #accepted(proof: Uint8Array): void {
    if (this.#credentials.method === 'actFor') return this.#ready('ready');
    const proven = this.#proven;
    if (proven === undefined || !isNodesProof(proof, proven.keys, proven.terms)) {
      const why = 'it may be an impostor, so check that this address is a node of your cluster';
      this.#fail(`the server failed mutual authentication: ${why}`, 'wrong-cluster');
      return;
    }
    this.#credentials.accepted();
    this.#ready('ready');
  }

  async #prove(
    { nonce, hash }: Extract<LoginResponse, { type: 'challenge' }>,
    credentials: Credentials,
  ): Promise<void> {
    const rejection = hash === undefined ? undefined : checkHash(hash);
    this.#rounds += 1;
    if (rejection !== undefined) return this.#fail(rejection);
    if (this.#rounds > MAX_ROUNDS)
      return this.#fail('permissions kept changing during authentication: retry');
    const terms = {
      clusterId: this.#clusterId,
      name: credentials.name,
      clientNonce: this.#nonce,
      nodeNonce: nonce,
    };
    try {
      const keys = await credentials.keysFor(hash);
      if (this.#state !== 'loggingIn') return;
      this.#proven = { keys, terms };
      this.#step({ type: 'prove', proof: prove(keys, terms) });
    } catch (error) {
      const fault = error instanceof PasswordCallbackError ? 'password-callback' : undefined;
      this.#fail(messageOf(error), undefined, fault);
    }
  }

  #ready(state: 'ready' | 'guest'): void {
    this.#state = state;
    const announce = this.#announce;
    this.#announce = undefined;
    announce?.();
    const [rejected, held] = [this.#rejected, this.#held];
    [this.#rejected, this.#held] = [[], []];
    for (const request of rejected) this.#send(request, true);
    for (const go of held) go();
  }

  #fail(reason: string, code?: RejectionCode, fault?: DialFault): void {
    if (this.#state === 'closed') return;
    this.#channel?.close();
    const outcome = 'not-applied';
    for (const { id } of this.#rejected.splice(0)) {
      const error = { type: 'error', id, code: code ?? 'not-logged-in', message: reason } as const;
      this.#events.response({ ...error, outcome, leader: '' });
    }
    this.closed(reason, code, fault);
  }
}

function responseIn(response: Response): LoginResponse | undefined {
  if (response.type !== 'ok') return undefined;
  try {
    return decodeLoginResponse(response.payload);
  } catch (error) {
    if (error instanceof MalformedBytesError) return undefined;
    throw error;
  }
}
