/** Calls functions on the other side of a `MessagePort`, in both directions. */
import { receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { HoldfastError, messageOf } from '../../base/index.ts';
import type { ErrorCode, HoldfastErrorOptions } from '../../base/index.ts';
import { machineClock } from '../../system/index.ts';

export type Functions<T> = { readonly [Name in keyof T]: (...args: never[]) => unknown };

/** An error as plain data, since a copy between threads loses its class and its fields. */
export interface SentError extends HoldfastErrorOptions {
  /** The error's code; undefined if the error is not a `HoldfastError`. */
  readonly code: ErrorCode | undefined;
  readonly message: string;
}

interface Request {
  /** The id that matches the response to this request; 0 if no response is wanted. */
  readonly id: number;
  readonly name: string;
  readonly args: readonly unknown[];
}

interface Response {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: SentError;
}

export function sentError(error: unknown): SentError {
  if (!(error instanceof HoldfastError)) return { code: undefined, message: messageOf(error) };
  const { code, message, outcome, leader, fields } = error;
  return { code, message, outcome, fields, ...(leader === undefined ? {} : { leader }) };
}

export function receivedError({ code, message, ...options }: SentError): Error {
  return code === undefined ? new Error(message) : new HoldfastError(code, message, options);
}

/**
 * One side of an RPC connection over a `MessagePort`. It serves the functions of the object `own`,
 * and calls those of the other side, `Theirs`.
 */
export class PortCalls<Theirs extends Functions<Theirs>> {
  /** Resolves when either side has closed the port, or the other thread has ended. */
  readonly closed: Promise<void>;
  readonly #port: MessagePort;
  readonly #own: object;
  readonly #responses: Int32Array | undefined;
  readonly #waiting = new Map<number, (response: Response) => void>();
  #lastId = 0;
  #isClosed = false;

  /**
   * `responses` is a shared counter of sent responses, on which the other side's `BlockingCalls`
   * waits.
   */
  constructor(port: MessagePort, own: object, responses?: Int32Array) {
    this.#port = port;
    this.#own = own;
    this.#responses = responses;
    port.on('message', (message: Request | Response) => {
      if ('name' in message) void this.#serve(message);
      else this.#waiting.get(message.id)?.(message);
    });
    this.closed = new Promise((resolve) => {
      port.once('close', () => {
        this.#isClosed = true;
        for (const [id, settle] of this.#waiting) settle({ id, error: sentError(threadEnded()) });
        resolve();
      });
    });
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Rejects with `stopped` if the port is closed before the response. */
  call<Name extends keyof Theirs & string>(
    name: Name,
    ...args: Parameters<Theirs[Name]>
  ): Promise<Awaited<ReturnType<Theirs[Name]>>> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) throw threadEnded();
      const id = ++this.#lastId;
      this.#post({ id, name, args });
      this.#waiting.set(id, ({ value, error }) => {
        this.#waiting.delete(id);
        if (error === undefined) resolve(value as Awaited<ReturnType<Theirs[Name]>>);
        else reject(receivedError(error));
      });
    });
  }

  /** Calls a function without waiting for its result. */
  notify<Name extends keyof Theirs & string>(name: Name, ...args: Parameters<Theirs[Name]>): void {
    this.#post({ id: 0, name, args });
  }

  /** Lets the process exit although the port is open. */
  unref(): void {
    this.#port.unref();
  }

  close(): void {
    this.#port.close();
  }

  /** Sends a request, and transfers any `MessagePort` among its arguments to the other thread. */
  #post(request: Request): void {
    const isPort = (arg: unknown): arg is MessagePort => arg instanceof this.#port.constructor;
    this.#port.postMessage(request, request.args.filter(isPort));
  }

  async #serve({ id, name, args }: Request): Promise<void> {
    try {
      const value: unknown = await Reflect.get(this.#own, name).call(this.#own, ...args);
      this.#respond({ id, value });
    } catch (error) {
      this.#respond({ id, error: sentError(error) });
    }
  }

  #respond(response: Response): void {
    if (response.id === 0) return;
    this.#port.postMessage(response, []);
    if (this.#responses === undefined) return;
    Atomics.add(this.#responses, 0, 1);
    Atomics.notify(this.#responses, 0);
  }
}

/** Calls synchronous functions of the other thread, and blocks this one until they return. */
export class BlockingCalls<Theirs extends Functions<Theirs>> {
  readonly #port: MessagePort;
  readonly #responses: Int32Array;
  #lastId = 0;

  constructor(port: MessagePort, responses: Int32Array) {
    this.#port = port;
    this.#responses = responses;
  }

  /** Whether the response to a call that has timed out is still pending. */
  get isBehind(): boolean {
    return Atomics.load(this.#responses, 0) < this.#lastId;
  }

  /**
   * Calls a function and blocks until its response. Returns undefined if none arrives within
   * `waitMs`.
   */
  call<Name extends keyof Theirs & string>(
    waitMs: number,
    name: Name,
    ...args: Parameters<Theirs[Name]>
  ): { readonly value: ReturnType<Theirs[Name]> } | undefined {
    const id = this.#lastId + 1;
    this.#port.postMessage({ id, name, args } satisfies Request, []);
    this.#lastId = id;
    const untilMs = machineClock.now() + waitMs;
    for (let count; (count = Atomics.load(this.#responses, 0)) < id;) {
      const leftMs = untilMs - machineClock.now();
      if (Atomics.wait(this.#responses, 0, count, leftMs) === 'timed-out') return undefined;
    }
    let response: Response;
    // Discard the late responses to earlier calls that timed out.
    do response = receiveMessageOnPort(this.#port)!.message as Response;
    while (response.id !== id);
    if (response.error !== undefined) throw receivedError(response.error);
    return { value: response.value as ReturnType<Theirs[Name]> };
  }

  close(): void {
    this.#port.close();
  }
}

export function threadEnded(): HoldfastError {
  const remedy = 'start a new node. If the thread failed, `node.stopped` has the error';
  const text = `the node's worker thread has exited: ${remedy}`;
  return new HoldfastError('stopped', text, { outcome: 'unknown' });
}
