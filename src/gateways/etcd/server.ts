/** Serves etcd clients: gRPC on HTTP/2 connections, and JSON in other requests. */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { MIB, supports } from '../../base/index.ts';
import type { HttpExchange } from '../../connections/index.ts';
import type { RequestsOf } from '../http2/index.ts';
import type { Metric } from '../../metrics/index.ts';
import { alarms, machineClock, MAX_TIMER_MS } from '../../system/index.ts';
import { etcdError, protobufFormat, statusOf, type MessageFormat } from './api/index.ts';
import { AUTH } from './auth/auth.ts';
import { CLUSTER } from './cluster/cluster.ts';
import { HEALTH } from './cluster/health.ts';
import { MAINTENANCE } from './cluster/maintenance.ts';
import { ELECTION } from './elections/election.ts';
import {
  GrpcServer,
  StatusCode,
  type Availability,
  type Call,
  type CallHandler,
  type Peer,
  type Status,
} from './grpc/index.ts';
import { isJsonPath, jsonCodec, JsonGateway } from './json/index.ts';
import { KV } from './kv/kv.ts';
import { LEASE } from './leases/leases.ts';
import { LOCK } from './locks/lock.ts';
import { CallMetrics } from './metrics/call-metrics.ts';
import { aliasesOf, statusMetrics } from './metrics/node-metrics.ts';
import {
  Authors,
  Callers,
  BootstrapWait,
  Headers,
  LeaderWatch,
  LeaseNames,
  NodeCalls,
  Readiness,
  type EtcdNode,
  type SharedByClients,
} from './node/index.ts';
import {
  handlerFor,
  later,
  reject,
  type AnyCall,
  type Service,
  type StreamMethod,
  type UnaryMethod,
} from './services/index.ts';
import { WATCH } from './watches/watch.ts';

const SERVICES: ReadonlyMap<string, Service> = new Map([
  ['etcdserverpb.KV', KV],
  ['etcdserverpb.Lease', LEASE],
  ['etcdserverpb.Watch', WATCH],
  ['etcdserverpb.Cluster', CLUSTER],
  ['etcdserverpb.Maintenance', MAINTENANCE],
  ['etcdserverpb.Auth', AUTH],
  ['v3lockpb.Lock', LOCK],
  ['v3electionpb.Election', ELECTION],
  ['grpc.health.v1.Health', HEALTH],
]);

/** All methods, by the paths of their calls. */
const METHODS: ReadonlyMap<string, UnaryMethod | StreamMethod> = new Map(
  [...SERVICES].flatMap(([service, methods]) =>
    Object.entries(methods).map(([name, method]) => [`/${service}/${name}`, method] as const),
  ),
);

/**
 * A message may exceed `maxCommandBytes` by this much, so that a slightly oversized request gets
 * the node's error for that limit instead of a gRPC framing error.
 */
const MESSAGE_MARGIN_BYTES = MIB / 2;
/** The size of a JSON body relative to protobuf: base64 adds a third, and field names the rest. */
const JSON_BYTES_PER_BYTE = 1.5;
/** How long a stopping node waits for calls in flight to finish. */
const LAST_RESPONSES_MS = 1_000;
/**
 * The status that ends a stream whose token has expired. `unavailable` makes clients reopen the
 * stream with a new token.
 */
const TOKEN_ENDED: Status = {
  code: StatusCode.unavailable,
  message: 'etcdserver: the auth token of this stream has expired: reopen it with a new token',
};

/**
 * The entry point for etcd clients. It exists before its node has started, and after that node has
 * stopped.
 */
export class EtcdApiServer {
  readonly #http2 = new GrpcServer({
    onConnection: (socket) => this.#accept(socket, protobufFormat),
    maxMessageBytes: () => this.#maxMessageBytes,
    availability: () => this.#availability(),
    isClosed: (isNew) => (isNew && this.#isStopping) || (this.#served?.readiness.isClosed ?? true),
    endStreams: () => {
      for (const call of this.#served?.streams ?? []) call.end(etcdError('stopped'));
    },
  });
  readonly #json = new JsonGateway((socket) => this.#accept(socket, jsonCodec));
  readonly #calls = new CallMetrics(METHODS);
  #served: Served | undefined = undefined;
  #isStopping = false;
  #maxMessageBytes = 2 * MIB;

  /**
   * Starts serving from a node that has joined its cluster. After `close`, another node may follow.
   */
  started(node: EtcdNode): void {
    this.#isStopping = false;
    this.#maxMessageBytes = node.limits().maxCommandBytes + MESSAGE_MARGIN_BYTES;
    const environment = { now: machineClock.now, setTimer: alarms.set, randomBytes };
    const own = new NodeCalls(node.openChannel, node.status().id, environment);
    const leases = new LeaseNames(node);
    this.#served = {
      node,
      environment,
      own,
      headers: new Headers(node, environment),
      leases,
      authors: new Authors(environment, (sessions, timeoutMs) =>
        own.leaderQuery({ type: 'keepAlive', sessions }, timeoutMs),
      ),
      leaders: new LeaderWatch(node),
      bootstrap: new BootstrapWait(node),
      readiness: new Readiness(node),
      streams: new Set(),
    };
  }

  /**
   * Returns the metrics under etcd's names. Most are aliases of `own`, the node's Holdfast metrics.
   */
  metrics(own: readonly Metric[]): readonly Metric[] {
    const ofStatus = this.#served === undefined ? [] : statusMetrics(this.#served.node);
    return [...aliasesOf(own), ...ofStatus, ...this.#calls.metrics()];
  }

  /** Takes over an open connection whose next bytes are HTTP/2. */
  serveHttp2(socket: Socket, others: RequestsOf): void {
    this.#http2.serve(socket, others);
  }

  /** Whether a path belongs to the JSON API. */
  owns(path: string): boolean {
    return isJsonPath(path);
  }

  get maxBodyBytes(): number {
    return Math.ceil(JSON_BYTES_PER_BYTE * this.#maxMessageBytes);
  }

  /** Serves a request in JSON. */
  handle(path: string, exchange: HttpExchange): Promise<void> {
    return this.#json.handle(path, exchange);
  }

  /**
   * Drains connections before the node stops: clients get GOAWAY, and new ones get no SETTINGS
   * frame. Resolves when all calls have finished, or after `LAST_RESPONSES_MS`.
   */
  async stopping(): Promise<void> {
    this.#isStopping = true;
    let cancelTimer: (() => void) | undefined;
    const late = new Promise<void>((resolve) => {
      cancelTimer = alarms.set(LAST_RESPONSES_MS, resolve);
    });
    await Promise.race([this.#http2.close(), late]);
    cancelTimer?.();
  }

  /**
   * Detaches from the node. Clients get GOAWAY, and new ones get no SETTINGS frame until `started`.
   */
  close(): void {
    void this.#http2.close();
    this.#served?.own.close();
    this.#served?.leaders.close();
    this.#served?.bootstrap.close();
    this.#served?.authors.close();
    this.#served = undefined;
  }

  #availability(): Availability {
    if (this.#served === undefined) return 'closed';
    return this.#isStopping ? 'pending' : this.#served.readiness.check();
  }

  #accept(socket: Socket, format: MessageFormat): Peer {
    const served = this.#served;
    if (served === undefined || this.#isStopping) return rejecting(etcdError('stopped'));
    const admitted = served.node.admit(socket);
    if (typeof admitted === 'string') {
      return rejecting({ code: StatusCode.resourceExhausted, message: `etcdserver: ${admitted}` });
    }
    const callers = new Callers(admitted, socket, served);
    const isGone = (): boolean => this.#served !== served;
    const beginCall = (call: Call): CallHandler => {
      if (isGone()) return reject(call, etcdError('stopped'));
      const start = (): CallHandler => begin(served, callers, { call, format });
      const bootstrapped = served.bootstrap.wait();
      return bootstrapped === undefined ? start() : later(call, bootstrapped, start);
    };
    return {
      get isRejected() {
        return isGone();
      },
      begin: (call) => this.#calls.observe(call, beginCall),
      closed: () => callers.close(),
    };
  }
}

interface Served extends SharedByClients {
  readonly leaders: LeaderWatch;
  readonly bootstrap: BootstrapWait;
  readonly readiness: Readiness;
  /**
   * The open calls of stream methods, such as watches and lock waits. They may last indefinitely,
   * so `endStreams` ends them after GOAWAY.
   */
  readonly streams: Set<Call>;
}

/** Rejects all calls of a connection. */
function rejecting(status: Status): Peer {
  return { isRejected: true, begin: (call) => reject(call, status), closed: () => undefined };
}

function begin({ node, leaders, streams }: Served, callers: Callers, any: AnyCall): CallHandler {
  const { call } = any;
  const method = METHODS.get(call.path);
  if (method === undefined) return reject(call, unknown(call.path));
  if (!supports(node.level(), 'etcdApi')) return reject(call, tooEarly(node));
  const needsLeader = call.metadata['hasleader'] === 'true';
  if (needsLeader && !leaders.hasLeader) return reject(call, etcdError('noLeader'));
  const handler = ofCaller(callers, method, any);
  if (method.type === 'unary') return handler;
  streams.add(call);
  const forget = needsLeader ? leaders.add(() => call.end(etcdError('noLeader'))) : undefined;
  const msLeft = callers.msLeft(call.metadata);
  // No timer is needed for a token that has already expired: the method rejects the call.
  const hasEnd = msLeft > 0 && msLeft <= MAX_TIMER_MS;
  const cancelTimer = hasEnd ? alarms.set(msLeft, () => call.end(TOKEN_ENDED)) : undefined;
  return {
    ...handler,
    closed: () => {
      streams.delete(call);
      forget?.();
      cancelTimer?.();
      handler.closed();
    },
  };
}

function ofCaller(callers: Callers, method: UnaryMethod | StreamMethod, any: AnyCall): CallHandler {
  const { call } = any;
  try {
    const found = callers.find(call.metadata);
    if (!(found instanceof Promise)) return handlerFor(found, method, any);
    return later(call, found, (client) => handlerFor(client, method, any));
  } catch (error) {
    return reject(call, statusOf(error));
  }
}

function unknown(path: string): Status {
  const [, service = '', method = ''] = path.split('/');
  const what = SERVICES.has(service) ? `method ${method} for ` : '';
  return { code: StatusCode.unimplemented, message: `unknown ${what}service ${service}` };
}

/**
 * Returns the error for a call while this node lacks the feature `etcdApi`. If the node only lags
 * behind the cluster, or has no leader, `noLeader` makes clients try another node.
 */
function tooEarly(node: EtcdNode): Status {
  const { leader, level } = node.status();
  const hasRisen = level !== undefined && supports(level.level, 'etcdApi');
  return etcdError(hasRisen || leader === '' ? 'noLeader' : 'notCapable');
}
