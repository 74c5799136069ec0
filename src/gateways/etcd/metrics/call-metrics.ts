/** Counts the calls of etcd's clients, in gRPC and JSON, with the names and labels of etcd. */
import {
  Counter,
  Histogram,
  LATENCY_BOUNDS,
  type Labels,
  type Metric,
} from '../../../metrics/index.ts';
import { StatusCode, type Call, type CallHandler, type Status } from '../grpc/index.ts';
import type { StreamMethod, UnaryMethod } from '../services/index.ts';

/** The names of gRPC's codes, by their numbers. */
const CODES = (
  'OK Canceled Unknown InvalidArgument DeadlineExceeded NotFound AlreadyExists PermissionDenied ' +
  'ResourceExhausted FailedPrecondition Aborted OutOfRange Unimplemented Internal Unavailable ' +
  'DataLoss Unauthenticated'
).split(' ');
const CANCELED = 1;
const PROPOSING = /\/(?:Put|DeleteRange|Txn|Compact|LeaseGrant|LeaseRevoke)$/;
const NOT_COMMITTED = [StatusCode.deadlineExceeded, StatusCode.unavailable];
const DURATIONS = ['grpc_server_handling_seconds', 'Time that unary calls took.'] as const;

interface MethodCounts {
  readonly path: string;
  readonly labels: Labels;
  started: number;
  /** The number of finished calls, by status code. */
  readonly handled: Map<number, number>;
  /** The call durations; undefined for streaming methods. */
  readonly durations: Histogram | undefined;
}

interface Traffic {
  readonly received: Counter;
  readonly sent: Counter;
}

export class CallMetrics {
  readonly #methods = new Map<string, MethodCounts>();
  readonly #traffic: Traffic = {
    received: new Counter(
      'etcd_network_client_grpc_received_bytes_total',
      "Bytes of the messages from etcd's clients.",
    ),
    sent: new Counter(
      'etcd_network_client_grpc_sent_bytes_total',
      "Bytes of the messages to etcd's clients.",
    ),
  };

  /** @param methods all methods, by path */
  constructor(methods: ReadonlyMap<string, UnaryMethod | StreamMethod>) {
    for (const [path, method] of methods) {
      const [, service = '', name = ''] = path.split('/');
      const type = typeOf(method);
      const labels = { grpc_method: name, grpc_service: service, grpc_type: type };
      const durations =
        type === 'unary' ? new Histogram(...DURATIONS, LATENCY_BOUNDS, labels) : undefined;
      // Dashboards subtract ended streams from started ones, so both series exist from the start.
      const handled = new Map([[StatusCode.ok, 0]]);
      this.#methods.set(path, { path, labels, started: 0, handled, durations });
    }
  }

  /**
   * Starts a call with `begin`, and counts it. Unknown methods are not counted, since clients could
   * create any number of labels.
   */
  observe(call: Call, begin: (call: Call) => CallHandler): CallHandler {
    const counts = this.#methods.get(call.path);
    return counts === undefined
      ? begin(call)
      : new ObservedCall(call, counts, this.#traffic, begin);
  }

  metrics(): readonly Metric[] {
    const all = [...this.#methods.values()];
    const failures = all
      .filter(({ path }) => PROPOSING.test(path))
      .flatMap(({ handled }) => NOT_COMMITTED.map((code) => handled.get(code) ?? 0));
    const [name, help] = DURATIONS;
    const used = all.filter(({ started }) => started > 0);
    return [
      {
        name: 'grpc_server_started_total',
        help: 'Calls that have begun.',
        type: 'counter',
        samples: all.map(({ labels, started }) => ({ labels, value: started })),
      },
      {
        name: 'grpc_server_handled_total',
        help: 'Calls that have ended, by their status.',
        type: 'counter',
        samples: all.flatMap(({ labels, handled }) =>
          Array.from(handled, ([code, value]) => {
            return { labels: { grpc_code: CODES[code]!, ...labels }, value };
          }),
        ),
      },
      {
        name,
        help,
        type: 'histogram',
        samples: used.flatMap((one) => one.durations?.samples ?? []),
      },
      {
        name: 'etcd_server_proposals_failed_total',
        help: 'Writes and transactions that ended as unavailable or after their deadline.',
        type: 'counter',
        samples: [{ value: failures.reduce((sum, count) => sum + count, 0) }],
      },
      this.#traffic.received,
      this.#traffic.sent,
    ];
  }
}

function typeOf(method: UnaryMethod | StreamMethod): string {
  if (method.type === 'unary' || method.respondsOnce === true) return 'unary';
  return method.takesOneRequest === true ? 'server_stream' : 'bidi_stream';
}

/** Wraps a call and its handler to count messages, status and duration. */
class ObservedCall implements Call, CallHandler {
  readonly path: string;
  readonly metadata: Call['metadata'];
  readonly timeoutMs: number | undefined;
  readonly #call: Call;
  readonly #traffic: Traffic;
  readonly #handler: CallHandler;
  readonly #beganAtMs = performance.now();
  /** The method's counters; undefined once the end of this call was counted. */
  #counts: MethodCounts | undefined;

  constructor(
    call: Call,
    counts: MethodCounts,
    traffic: Traffic,
    begin: (call: Call) => CallHandler,
  ) {
    this.path = call.path;
    this.metadata = call.metadata;
    this.timeoutMs = call.timeoutMs;
    this.#call = call;
    this.#traffic = traffic;
    this.#counts = counts;
    counts.started++;
    this.#handler = begin(this);
  }

  pace<T>(bytes: number, work: () => T | Promise<T>): T | Promise<T> {
    return this.#call.pace(bytes, work);
  }

  allowSilence(): void {
    this.#call.allowSilence();
  }

  retain(bytes: number): void {
    this.#call.retain(bytes);
  }

  send(message: Uint8Array | readonly Uint8Array[], sent?: () => void): void {
    if (message instanceof Uint8Array) this.#traffic.sent.add(message.length);
    else for (const chunk of message) this.#traffic.sent.add(chunk.length);
    this.#call.send(message, sent);
  }

  beginMessage(length: number | undefined): void {
    this.#call.beginMessage(length);
  }

  sendChunk(chunk: Uint8Array, sent?: () => void): void {
    this.#traffic.sent.add(chunk.length);
    this.#call.sendChunk(chunk, sent);
  }

  end(status: Status): void {
    this.#ended(status.code);
    this.#call.end(status);
  }

  message(message: Uint8Array): Promise<void> | void {
    this.#traffic.received.add(message.length);
    return this.#handler.message(message);
  }

  halfClosed(): void {
    this.#handler.halfClosed();
  }

  closed(): void {
    this.#ended(CANCELED);
    this.#handler.closed();
  }

  #ended(code: number): void {
    if (this.#counts === undefined) return;
    const { handled, durations } = this.#counts;
    this.#counts = undefined;
    handled.set(code, (handled.get(code) ?? 0) + 1);
    durations?.observe((performance.now() - this.#beganAtMs) / 1_000);
  }
}
