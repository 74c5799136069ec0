/** Runs a call's method: decodes the requests, and encodes the responses. */
import { SMALL_MESSAGE_BYTES } from '../../../connections/index.ts';
import { alarms, machineClock } from '../../../system/index.ts';
import { codec, maxRequestItems, statusOf, type MessageFormat } from '../api/index.ts';
import { OK, StatusCode, type Call, type CallHandler, type Status } from '../grpc/index.ts';
import { CallScope, type Client } from '../node/index.ts';
import { isLong } from '../protobuf/index.ts';
import { sendInChunks } from './long-response.ts';
import type { StreamMethod, UnaryMethod } from './method.ts';

/** The upper limit for the timeout of a unary call, even if the client allows more. */
const TIMEOUT_MS = 7_000;

/** The status of a call that failed after the client's own deadline had passed. */
const TOO_LATE: Status = {
  code: StatusCode.deadlineExceeded,
  message: 'context deadline exceeded',
};

const NO_OP_HANDLER: CallHandler = {
  message: () => undefined,
  halfClosed: () => undefined,
  closed: () => undefined,
};

export function reject(call: Call, status: Status): CallHandler {
  call.end(status);
  return NO_OP_HANDLER;
}

/** A call and its message format. */
export interface AnyCall {
  readonly call: Call;
  readonly format: MessageFormat;
}

/** Starts the handler once `ready` is fulfilled. Messages that arrive earlier wait. */
export function later<T>(
  call: Call,
  ready: Promise<T>,
  begin: (value: T) => CallHandler,
): CallHandler {
  let isAbandoned = false;
  const begun = ready
    .then((value) => (isAbandoned ? NO_OP_HANDLER : begin(value)))
    .catch((error: unknown) => reject(call, statusOf(error)));
  return {
    message: async (message) => (await begun).message(message),
    halfClosed: () => void begun.then((handler) => handler.halfClosed()),
    closed: () => {
      isAbandoned = true;
      void begun.then((handler) => handler.closed());
    },
  };
}

export function handlerFor(
  client: Client,
  method: UnaryMethod | StreamMethod,
  any: AnyCall,
): CallHandler {
  return method.type === 'unary'
    ? new UnaryHandler(client, method, any)
    : streaming(client, method, any);
}

/** Handles a unary call: one request, one response. */
class UnaryHandler implements CallHandler {
  readonly #client: Client;
  readonly #method: UnaryMethod;
  readonly #any: AnyCall;
  readonly #scope: CallScope;
  /** The client's deadline, by `machineClock`; `Infinity` if the client sent no timeout. */
  readonly #lateAtMs: number;

  constructor(client: Client, method: UnaryMethod, any: AnyCall) {
    this.#client = client;
    this.#method = method;
    this.#any = any;
    this.#scope = new CallScope(client.connection);
    const { timeoutMs } = any.call;
    this.#lateAtMs = timeoutMs === undefined ? Infinity : machineClock.now() + timeoutMs;
  }

  async message(bytes: Uint8Array): Promise<void> {
    const { call, format } = this.#any;
    const { response } = this.#method;
    try {
      // Small messages skip `Call.pace`, since the connection already limits the number of requests
      // that it handles per event loop iteration.
      const result = await (bytes.length < SMALL_MESSAGE_BYTES
        ? this.#respond(bytes)
        : Promise.resolve(call.pace(bytes.length, () => this.#respond(bytes))));
      if (isLong(codec.plans.get(response)!, result)) {
        await sendInChunks(this.#any, response, result, this.#scope);
      } else {
        call.send(format.encode(response, result));
      }
      call.end(OK);
    } catch (error) {
      call.end(machineClock.now() < this.#lateAtMs ? statusOf(error) : TOO_LATE);
    } finally {
      this.#scope.close();
    }
  }

  #respond(bytes: Uint8Array): Promise<object> {
    const { call, format } = this.#any;
    const timeoutMs = Math.min(call.timeoutMs ?? TIMEOUT_MS, TIMEOUT_MS);
    const maxItems = maxRequestItems(this.#client.node.limits().maxTxnOps);
    const request = format.decode(this.#method.request, bytes, maxItems);
    return this.#method.handle(this.#client, request, timeoutMs, this.#scope);
  }

  halfClosed(): void {
    // Fail a call whose client sent no complete message. After a response, `end` has no effect.
    this.#any.call.end({ code: StatusCode.internal, message: 'grpc: incomplete message' });
  }

  closed(): void {
    this.#scope.close();
  }
}

function streaming(client: Client, method: StreamMethod, { call, format }: AnyCall): CallHandler {
  const inlet = method.open(client, {
    format,
    send: (response, sent) => call.send(format.encode(method.response, response), sent),
    // Copy the encoded fields, since a view would keep the encoder's whole buffer in memory.
    part: (fields) => Uint8Array.from(format.encode(method.response, fields)),
    share: (response, own, sent) => {
      const first = format.join(own, response[0]!);
      call.send(response.length === 1 ? first : response.with(0, first), sent);
    },
    end: (status) => call.end(status),
  });
  const { timeoutMs } = call;
  const stopTimer =
    timeoutMs === undefined ? undefined : alarms.set(timeoutMs, () => call.end(TOO_LATE));
  if (method.takesOneRequest !== true) call.allowSilence();
  let isClosed = false;
  const take = (bytes: Uint8Array): Promise<void> | void => {
    if (method.takesOneRequest === true) call.retain(bytes.length);
    if (isClosed) return;
    // Copy a request that is kept for the whole call: a view would keep a larger buffer in memory.
    const own = method.takesOneRequest === true ? new Uint8Array(bytes) : bytes;
    return inlet.message(format.decode(method.request, own));
  };
  return {
    message: async (bytes) => {
      try {
        await call.pace(bytes.length, () => take(bytes));
      } catch (error) {
        call.end(statusOf(error));
      }
    },
    halfClosed: () => inlet.halfClosed(),
    closed: () => {
      isClosed = true;
      stopTimer?.();
      inlet.closed();
    },
  };
}
