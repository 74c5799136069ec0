/** Sends requests to the node over a channel, and matches the responses to their calls. */
import {
  bugError,
  byteStringToUtf8,
  fieldsOf,
  HoldfastError,
  IdTable,
  knownErrorCode,
  utf8ToByteString,
  type Consistency,
} from '../../../base/index.ts';
import {
  decodeQueryResponse,
  decodeLeaseResponse,
  decodeResult,
  encodeCommand,
  encodeLeaseQuery,
  encodeQuery,
  isRejection as isEncodedError,
  type LeaseResponse,
  type LeaseQuery,
  type QueryResponse,
  type RegistryCommand,
  type RegistryQuery,
  type RegistryError,
  type RegistryResult,
  type SessionId,
  type TxnCommand,
} from '../../../registry/schema/index.ts';
import {
  finishes,
  type Channel,
  type OpenChannel,
  type Request,
  type Response,
} from '../../../protocol/index.ts';
import { etcdError } from '../api/index.ts';
import { NO_SESSION, type Author } from './authors.ts';
import type { EtcdEnvironment } from './environment.ts';

const GONE = 'the client has disconnected';

type WithoutId<One> = One extends unknown ? Omit<One, 'id'> : never;
/** A request before it has its id. */
type Asked = WithoutId<Request>;
/** A request to change the membership, transfer the leadership, or inspect a node. */
type Operation = Extract<Request, { type: 'member' | 'transfer' | 'examine' }>;
type ResultOf<Type extends RegistryResult['type']> = Extract<RegistryResult, { type: Type }>;
type Read<Result> = (payload: Uint8Array) => Result;
type ResponseOf<Type extends QueryResponse['type']> = Extract<QueryResponse, { type: Type }>;

/** What the node sends on a watch. */
export type WatchUpdate = Extract<
  Response,
  { type: 'watchStarted' | 'watchEvents' | 'watchEnded' }
>;

export interface WatchReceiver {
  onUpdate(update: WatchUpdate): void;
  /** Called when the watch was rejected, or the node is gone. No further update follows. */
  failed(error: Error): void;
}

/** A message of a backup stream. `ok` is the last. */
export type BackupUpdate = Extract<Response, { type: 'backupStarted' | 'backupChunk' | 'ok' }>;

export interface BackupReceiver {
  onUpdate(update: BackupUpdate): void;
  failed(error: Error): void;
}

/** A request with several responses. */
export interface OpenRequest {
  /** Acknowledges that the client has received this many bytes of payload. */
  credit(bytes: number): void;
  /** Cancels the request. The receiver gets nothing more, not even the final response. */
  cancel(): void;
}

/** An open watch. */
export interface NodeWatch extends OpenRequest {
  /** Requests a mark (progress notification) once everything up to `revision` was sent. */
  markAt(revision: number): void;
}

/** A request with one response. */
interface Waiting {
  response(response: Response): void;
  failed(error: Error): void;
}

type Receiver = Waiting | WatchReceiver | BackupReceiver;

/** The identity behind the calls. */
export interface Caller {
  /** The client has neither a token nor a user's certificate. */
  readonly isGuest: boolean;
  readonly author: Author | undefined;
}

const NODE_ITSELF: Caller = { isGuest: false, author: undefined };

/**
 * The calls of one client. As etcd clients expect, a write with an unknown outcome is not retried.
 */
export class NodeCalls {
  readonly #openChannel: OpenChannel;
  readonly #node: string;
  readonly #environment: EtcdEnvironment;
  readonly #caller: Caller;
  readonly #waiting = new IdTable<Receiver>();
  #channel: Channel | undefined = undefined;
  #lastId = 0;
  #isClosed = false;
  /** The number of running `holding` tasks. `close` takes effect only when this is 0. */
  #holds = 0;
  #isLeaving = false;

  /** @param node the node's id, which the registry records with each write */
  constructor(
    open: OpenChannel,
    node: string,
    environment: EtcdEnvironment,
    caller: Caller = NODE_ITSELF,
  ) {
    this.#environment = environment;
    this.#openChannel = open;
    this.#node = utf8ToByteString(node);
    this.#caller = caller;
  }

  /** No call is in flight. */
  get isIdle(): boolean {
    return this.#waiting.size === 0 && this.#holds === 0;
  }

  /** Proposes a command, and resolves to its result. Rejects if the registry returns an error. */
  propose<Type extends RegistryResult['type']>(
    type: Type,
    command: RegistryCommand,
    timeoutMs: number,
  ): Promise<ResultOf<Type>> {
    return this.#write((payload) => this.#decoded(type, command, payload), command, timeoutMs);
  }

  /** Like `propose`, but the result stays encoded, since it may have very many records. */
  transact(command: TxnCommand, timeoutMs: number): Promise<Uint8Array> {
    const read = (payload: Uint8Array): Uint8Array => {
      if (isEncodedError(payload)) this.#decoded('txn', command, payload);
      return payload;
    };
    return this.#write(read, command, timeoutMs);
  }

  /** Throws if the result is a registry error. */
  #decoded<Type extends RegistryResult['type']>(
    type: Type,
    command: RegistryCommand,
    payload: Uint8Array,
  ): ResultOf<Type> {
    return expected(type, decodeResult(payload, { command, node: this.#node }));
  }

  #write<Result>(read: Read<Result>, command: RegistryCommand, timeoutMs: number): Promise<Result> {
    const { author } = this.#caller;
    if (author === undefined || (command.type !== 'put' && command.type !== 'txn')) {
      return this.#propose(read, command, timeoutMs, NO_SESSION);
    }
    const session = author.sessionFor(this.#openSession);
    return typeof session === 'number'
      ? this.#propose(read, command, timeoutMs, session)
      : session.then((opened) => this.#propose(read, command, timeoutMs, opened));
  }

  /**
   * Opens the session by which the history attributes this client's writes. A user with a session
   * limit gets none, so that its whole limit is left for leases. The history names the user even
   * without a session.
   */
  readonly #openSession = async (
    command: RegistryCommand,
    timeoutMs: number,
  ): Promise<SessionId> => {
    const own = { type: 'rights', all: false } as const;
    const { user, rights } = await this.query('rights', own, 'local', timeoutMs);
    if ((rights.users.get(user)?.maxSessions ?? 0) > 0) return NO_SESSION;
    return (await this.propose('session', command, timeoutMs)).session;
  };

  /**
   * Proposes a command. If it is rate-limited, retries after `retryAfterMs` while the call has
   * time.
   */
  #propose<Result>(
    read: Read<Result>,
    command: RegistryCommand,
    timeoutMs: number,
    session: SessionId,
  ): Promise<Result> {
    const node = this.#node;
    const bytes = encodeCommand({ session, sequence: 0, acknowledged: 0, node }, command);
    const environment = this.#environment;
    const endsAtMs = environment.now() + timeoutMs;
    const write = (): Promise<Result> =>
      this.#call({ type: 'propose', command: bytes, timeoutMs }, read, (error) => {
        if (!(error instanceof HoldfastError)) return undefined;
        if (error.code === 'session-expired' && session !== NO_SESSION) {
          // Either the author session (see `authors.ts`) or a lease in the command has expired. If
          // a retry without the author session succeeds, it was the author session.
          return this.#propose(read, command, timeoutMs, NO_SESSION).then((result) => {
            this.#caller.author?.lost(session);
            return result;
          });
        }
        const waitMs = error.fields?.retryAfterMs;
        if (waitMs === undefined || environment.now() + waitMs >= endsAtMs) return undefined;
        return new Promise<void>((resolve) => environment.setTimer(waitMs, resolve)).then(write);
      });
    return write();
  }

  query<Type extends QueryResponse['type']>(
    type: Type,
    query: RegistryQuery,
    consistency: Consistency,
    timeoutMs: number,
  ): Promise<ResponseOf<Type>> {
    const request = { type: 'query', query: encodeQuery(query), consistency, timeoutMs } as const;
    return this.#call(request, (payload) => expected(type, decodeQueryResponse(payload)));
  }

  /** Queries the leader, the only node that knows the remaining TTLs of leases. */
  async leaderQuery<Type extends LeaseResponse['type']>(
    query: LeaseQuery & { readonly type: Type },
    timeoutMs: number,
  ): Promise<Extract<LeaseResponse, { type: Type }>> {
    const bytes = encodeLeaseQuery(query);
    return await this.#call({ type: 'leaderQuery', query: bytes, timeoutMs }, (payload) =>
      expected(query.type, decodeLeaseResponse(payload)),
    );
  }

  watch(request: Omit<Request & { type: 'watch' }, 'id' | 'type'>, to: WatchReceiver): NodeWatch {
    return this.#open({ type: 'watch', ...request }, to);
  }

  /** Requests a backup of the registry. */
  backup(timeoutMs: number, to: BackupReceiver): OpenRequest {
    return this.#open({ type: 'backup', timeoutMs, consistency: 'linearizable' }, to);
  }

  /** Sends an operator's request to the node or the cluster. */
  async operate(request: WithoutId<Operation>): Promise<void> {
    await this.#call(request, () => undefined);
  }

  #open(request: Asked, to: WatchReceiver | BackupReceiver): NodeWatch {
    const id = this.#send(request, to);
    const about = (sent: Request): void => {
      if (this.#waiting.has(id)) this.#channel?.send(sent);
    };
    return {
      credit: (bytes) => about({ type: 'watchCredit', id, bytes }),
      markAt: (revision) => about({ type: 'watchProgress', id, revision }),
      cancel: () => {
        about({ type: 'cancel', id });
        this.#waiting.delete(id);
      },
    };
  }

  /**
   * Delays `close` until the work is done, so that its results arrive even if the client leaves.
   */
  async holding<T>(work: () => Promise<T>): Promise<T> {
    this.#holds++;
    try {
      return await work();
    } finally {
      this.#holds--;
      if (this.#isLeaving) this.close();
    }
  }

  /** Fails pending calls and rejects further ones, as soon as no `holding` task is running. */
  close(): void {
    this.#isLeaving = true;
    if (this.#holds > 0) return;
    this.#isClosed = true;
    this.#channel?.close();
    this.#closed(GONE);
  }

  /**
   * Sends a request that has one response. This is the hot path, so it creates only one promise.
   * @param again may retry a call that has failed
   */
  #call<Result>(
    request: Asked,
    read: Read<Result>,
    again?: (error: Error) => Promise<Result> | undefined,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      const failed = (error: Error): void => {
        const result = again?.(error);
        if (result === undefined) reject(error);
        else resolve(result);
      };
      const response = (found: Response): void => {
        try {
          if (found.type === 'ok') resolve(read(found.payload));
          else reject(bugError(`unexpected response ${found.type}`));
        } catch (error) {
          failed(error as Error);
        }
      };
      this.#send(request, { response, failed });
    });
  }

  #send(request: Asked, waiting: Receiver): number {
    const id = ++this.#lastId;
    if (this.#isClosed) {
      waiting.failed(new HoldfastError('connection-lost', GONE));
      return id;
    }
    this.#channel ??= this.#openChannel({
      response: (response) => this.#received(response),
      // After the channel has closed, the next call opens a new one. That is how calls reach a node
      // that was reinstalled.
      closed: (reason) => this.#closed(reason),
    });
    this.#waiting.set(id, waiting);
    this.#channel.send({ ...request, id });
    return id;
  }

  /**
   * Routes a response to its request's receiver. The node sends only the response types that the
   * receiver expects, so the cast is safe.
   */
  #received(response: Response): void {
    // Id 0 marks the announcement of a new leader, which belongs to no request.
    const to = response.id === 0 ? undefined : this.#waiting.get(response.id);
    if (to === undefined) return;
    if (finishes(response)) this.#waiting.delete(response.id);
    if (response.type === 'error') to.failed(this.#errorIn(response));
    else if ('onUpdate' in to) to.onUpdate(response as never);
    else to.response(response);
  }

  #closed(reason: string): void {
    this.#channel = undefined;
    const open = this.#waiting.entries();
    this.#waiting.clear();
    const error = new HoldfastError('connection-lost', reason, { outcome: 'unknown' });
    for (const [, one] of open) one.failed(error);
  }

  /**
   * Converts an error response. Authentication failures become etcd's errors for a missing user or
   * an invalid token, since those make clients log in, or log in again.
   */
  #errorIn(response: Response & { type: 'error' }): Error {
    const { code, message, outcome } = response;
    const { isGuest } = this.#caller;
    if (isGuest && (code === 'denied' || code === 'not-logged-in')) return etcdError('userEmpty');
    if (code === 'not-logged-in') return etcdError('invalidToken');
    const options = { outcome, fields: fieldsOf(response) };
    return new HoldfastError(knownErrorCode(code) ?? 'internal', message, options);
  }
}

/** Throws if the result is a registry error. */
function expected<Found extends { readonly type: string }, Type extends string>(
  type: Type,
  found: Found | RegistryError,
): Extract<Found, { readonly type: Type }> {
  if (found.type === type) return found as Extract<Found, { readonly type: Type }>;
  if (!isRejection(found)) throw bugError(`unexpected ${found.type}`);
  throw new HoldfastError(found.code, byteStringToUtf8(found.message), { fields: fieldsOf(found) });
}

function isRejection(found: { readonly type: string }): found is RegistryError {
  return found.type === 'error';
}
