/** Receives a backup from a node, as the bytes that `saveBackup` writes into a file. */
import { bugError, HoldfastError, unreachable } from '../../base/index.ts';
import {
  encodeBackup,
  type BackupOrigin,
  type Request,
  type Response,
} from '../../protocol/index.ts';
import { onAbort } from '../../system/index.ts';
import { Connection, type Exchange } from '../link/connection.ts';
import { dateOf, type ClientEnvironment } from '../time/environment.ts';
import { errorFromWire } from '../link/errors.ts';
import type { BackupEndpoints } from '../link/link.ts';
import type { BackupOptions } from '../api/backup.ts';

export interface BackupSource extends BackupEndpoints {
  readonly environment: ClientEnvironment;
  /** Maximum time for each endpoint to start the backup. */
  readonly startTimeoutMs: number;
}

/** Receives a backup over a separate connection, so that other calls do not wait behind it. */
export async function* streamBackup(
  source: BackupSource,
  options: BackupOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const call = await begin(source, options);
  try {
    yield* encodeBackup({ ...call.origin, savedAt: dateOf(source.environment) }, call.chunks());
  } finally {
    call.close();
  }
}

async function begin(source: BackupSource, options: BackupOptions): Promise<StartedCall> {
  const failures: HoldfastError[] = [];
  for (const endpoint of source.endpoints) {
    const call = new BackupCall(source, endpoint, options);
    const outcome = await call.started;
    if (!(outcome instanceof HoldfastError)) return new StartedCall(call, outcome);
    failures.push(outcome);
    if (outcome.code === 'aborted') break;
  }
  const last = failures.at(-1)!;
  if (failures.length === 1 || last.code === 'aborted') throw last;
  const all = failures.map(({ message }, i) => `${source.endpoints[i]}: ${message}`).join('; ');
  throw new HoldfastError(last.code, `no endpoint returned a backup: ${all}`, { cause: last });
}

/** A backup that an endpoint has started to send. */
class StartedCall {
  readonly origin: BackupOrigin;
  readonly #call: BackupCall;

  constructor(call: BackupCall, origin: BackupOrigin) {
    this.#call = call;
    this.origin = origin;
  }

  async *chunks(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const chunk = await this.#call.next();
      if (chunk === undefined) return;
      yield chunk;
      this.#call.consumed(chunk.length);
    }
  }

  close(): void {
    this.#call.close();
  }
}

/** One attempt to get a backup from one endpoint. */
class BackupCall implements Exchange {
  readonly #begun = Promise.withResolvers<BackupOrigin | HoldfastError>();
  /**
   * Resolves once the node starts the backup, to the backup's origin (cluster, node and revision),
   * or else to the error. Never rejects.
   */
  readonly started: Promise<BackupOrigin | HoldfastError> = this.#begun.promise;
  readonly #connection: Connection;
  readonly #source: BackupSource;
  readonly #options: BackupOptions;
  readonly #ignoreAbort: (() => void) | undefined;
  readonly #cancelTimer: () => void;
  readonly #chunks: Uint8Array[] = [];
  #wake: () => void = () => {};
  #id = 0;
  /** How the transfer ended; undefined while the backup is still being received. */
  #end: { readonly error: HoldfastError | undefined } | undefined = undefined;

  constructor(source: BackupSource, endpoint: string, options: BackupOptions) {
    const { signal } = options;
    this.#source = source;
    this.#options = options;
    const { startTimeoutMs, environment } = source;
    this.#cancelTimer = environment.setTimer(startTimeoutMs, () => {
      this.#finish(
        new HoldfastError(
          'timeout',
          `no backup began within ${startTimeoutMs} ms: see \`holdfast status\``,
        ),
      );
    });
    this.#connection = new Connection({
      ...source,
      address: endpoint,
      events: {
        opened: () => this.#connection.send(this),
        closed: (_connection, reason) => this.lost(reason),
        leader: () => undefined,
        arrival: () => undefined,
      },
    });
    this.#ignoreAbort = onAbort(signal, () => this.#abort());
    if (signal?.aborted === true) this.#abort();
    else this.#connection.connect();
  }

  request(_connection: Connection, id: number): Request {
    this.#id = id;
    const timeoutMs = this.#source.startTimeoutMs;
    const { consistency = 'linearizable', allowDiverged } = this.#options;
    return { type: 'backup', id, timeoutMs, consistency, ...(allowDiverged && { allowDiverged }) };
  }

  response(response: Response): void {
    switch (response.type) {
      case 'backupStarted':
        this.#cancelTimer();
        this.#begun.resolve(response.origin);
        return;
      case 'backupChunk':
        this.#chunks.push(response.payload);
        this.#wake();
        return;
      case 'ok':
        this.#finish(undefined);
        return;
      case 'error':
        this.#finish(errorFromWire(response));
        return;
      case 'status':
      case 'leader':
      case 'watchStarted':
      case 'watchEvents':
      case 'watchEnded':
        this.#finish(bugError(`unexpected response to a backup request: ${response.type}`));
        return;
      default:
        unreachable(response);
    }
  }

  lost(reason: string): void {
    const text = `the connection was lost: ${reason}; start the backup again`;
    this.#finish(new HoldfastError('connection-lost', text));
  }

  /**
   * Returns the next chunk, or undefined after the last one. Rejects when the backup was
   * interrupted.
   */
  async next(): Promise<Uint8Array | undefined> {
    while (this.#chunks.length === 0 && this.#end === undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#end?.error !== undefined) throw this.#end.error;
    return this.#chunks.shift();
  }

  consumed(bytes: number): void {
    if (this.#end !== undefined) return;
    this.#connection.post({ type: 'watchCredit', id: this.#id, bytes });
  }

  close(): void {
    this.#finish(new HoldfastError('closed', 'the backup was cancelled'));
  }

  #abort(): void {
    const cause: unknown = this.#options.signal?.reason;
    this.#finish(new HoldfastError('aborted', 'the backup was aborted by its signal', { cause }));
  }

  #finish(error: HoldfastError | undefined): void {
    if (this.#end !== undefined) return;
    this.#end = { error };
    this.#cancelTimer();
    this.#ignoreAbort?.();
    this.#begun.resolve(error ?? bugError('the backup ended before its header: start it again'));
    this.#wake();
    this.#connection.forget(this.#id);
    this.#connection.close('the backup has ended');
  }
}
