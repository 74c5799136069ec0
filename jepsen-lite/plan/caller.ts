/** One client of a run: connects, makes calls with a time limit, and records them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError, messageOf, oneLine } from '../../src/base/index.ts';
import type { ClientProxies } from '../real/proxies.ts';
import type { Recorder } from '../real/recorder.ts';
import { ClientRecord, type FailureOf } from '../workloads/client-record.ts';
import type { Call, ClientLocation, Connection } from './clients/connection.ts';
import { connectClient } from './clients/connect.ts';
import type { Plan } from './plan.ts';

const CALL_MS = 2_000;
const CONNECT_MS = 5_000;
const RETRY_MS = 50;

export interface CallerParts {
  readonly plan: Plan;
  readonly location: ClientLocation;
  readonly proxies: ClientProxies;
  /** The id of the node that this client calls. */
  readonly node: string;
  /** Extends the time limit of a call, so that the result of a paused holder is recorded. */
  readonly pauseMs: number;
  readonly recorder: Recorder;
  /**
   * Whether the node is listening. Calling one that is not would only add an unknown outcome to the
   * history.
   */
  readonly isListening: () => Promise<boolean>;
  /** Converts a call's result into the form that the checker expects. */
  readonly outputOf: (call: Call, result: unknown) => unknown;
}

export class Caller {
  readonly #parts: CallerParts;
  readonly #record: ClientRecord;
  #connection: Connection | undefined = undefined;
  /** Why the last attempt to connect, or the last call, failed; undefined if it did not. */
  failure: unknown = undefined;

  constructor(parts: CallerParts) {
    this.#parts = parts;
    this.#record = new ClientRecord(parts.recorder, parts.node, this.#failureOf);
  }

  get node(): string {
    return this.#parts.node;
  }

  get proxies(): ClientProxies {
    return this.#parts.proxies;
  }

  /**
   * Makes a call, and resolves to its recorded output. On failure, sets `failure` and resolves to
   * undefined.
   */
  async call(call: Call): Promise<unknown> {
    const connection = await this.connect();
    if (connection === undefined) return undefined;
    this.failure = undefined;
    const { f, key, value } = call;
    const what = { ...(key !== undefined && { key }), ...(value !== undefined && { value }) };
    const made = async (): Promise<unknown> => {
      const limitMs = CALL_MS + this.#parts.pauseMs;
      const result = await within(limitMs, f, async () => await connection.call(call));
      return this.#parts.outputOf(call, result);
    };
    const output = await this.#record.invoke(f, what, made, (found) => ({ output: found }));
    // After an error, the state of the connection is unknown.
    if (this.failure !== undefined) await this.#disconnect();
    return output;
  }

  async close(): Promise<void> {
    await this.#disconnect();
    await this.#parts.proxies.close();
  }

  async #disconnect(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    try {
      await within(CALL_MS, 'close', async () => await connection?.close());
    } catch {
      // Ignored: the connection was broken already.
    }
  }

  /**
   * Returns the connection, opening it if needed. On failure, sets `failure` and returns undefined.
   */
  async connect(): Promise<Connection | undefined> {
    if (this.#connection !== undefined) return this.#connection;
    const { plan, location, isListening } = this.#parts;
    if (this.failure !== undefined) await sleep(RETRY_MS);
    this.failure = undefined;
    try {
      if (!(await isListening())) throw new Error(`nothing listens at ${this.node}`);
      const connecting = async (): Promise<Connection> => await connectClient(plan, location);
      this.#connection = await within(CONNECT_MS, 'client', connecting);
    } catch (error) {
      this.failure = error;
    }
    return this.#connection;
  }

  readonly #failureOf: FailureOf = (error) => {
    this.failure = error ?? new Error('nothing was thrown');
    const outcome: unknown = Object(error).outcome;
    return { type: outcome === 'not-applied' ? 'fail' : 'info', error: reasonOf(error) };
  };
}

/**
 * Formats an error as one line, including its `cause`, since `fetch` gives the real reason only
 * there.
 */
export function reasonOf(error: unknown): string {
  const message = messageOf(error);
  const cause = error instanceof Error && error.cause !== undefined ? messageOf(error.cause) : '';
  return oneLine(message.includes(cause) ? message : `${message}: ${cause}`);
}

/** Whether a retry would not help, since the plan itself is wrong. */
export function isMistake(error: unknown): boolean {
  if (error instanceof HoldfastError) return error.code === 'invalid-argument';
  if (error instanceof ReferenceError || error instanceof SyntaxError) return true;
  // `fetch` throws a `TypeError` for every lost connection, but with a cause.
  return error instanceof TypeError && error.cause === undefined;
}

async function within<T>(limitMs: number, what: string, work: () => Promise<T>): Promise<T> {
  const timer = new AbortController();
  const late = sleep(limitMs, undefined, { signal: timer.signal }).then(() => {
    throw new Error(`${what} took longer than ${limitMs} ms`);
  });
  late.catch(() => undefined);
  const working = work();
  working.catch(() => undefined);
  try {
    return await Promise.race([working, late]);
  } finally {
    timer.abort();
  }
}
