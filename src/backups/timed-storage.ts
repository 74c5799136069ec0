/** Calls a storage with deadlines, also one that hangs and ignores its signal. */
import { Readable } from 'node:stream';
import { HoldfastError, setSilenceTimer } from '../base/index.ts';
import type { Environment } from '../node/index.ts';
import { onAbort } from '../system/index.ts';
import { catalogOf, type Catalog } from './catalog.ts';
import type { BackupStorage } from './storage.ts';

/** A call gets three times as long as the last one, or the last of its kind, within bounds. */
const MIN_CALL_MS = 3_000;
const MAX_CALL_MS = 20_000;
/** A call is a chain of up to 15 system calls or round trips, each in another iteration. */
const CALL_ITERATIONS = 32;
/** A backup's transfer is given up after this long without progress. */
export const STALL_MS = 60_000;

export class TimedStorage {
  readonly address: string;
  /** When a call has last succeeded. */
  respondedAtMs: number = -Infinity;
  readonly #storage: BackupStorage;
  readonly #environment: Environment;
  #callMs = MAX_CALL_MS;
  readonly #callMsByKind = new Map<string, number>();

  constructor(storage: BackupStorage, environment: Environment) {
    this.address = storage.address;
    this.#storage = storage;
    this.#environment = environment;
  }

  async catalog(signal: AbortSignal): Promise<Catalog> {
    return catalogOf(await this.#call('list', signal, (own) => this.#storage.list(own)));
  }

  create(name: string, text: string, signal: AbortSignal): Promise<boolean> {
    return this.#call('write', signal, (own) => this.#storage.create(name, Buffer.from(text), own));
  }

  delete(name: string, signal: AbortSignal): Promise<void> {
    return this.#call('delete', signal, (own) => this.#storage.delete(name, own));
  }

  /** @param stallMs for a large file */
  read(
    name: string,
    push: (chunk: Uint8Array) => void,
    signal: AbortSignal,
    stallMs?: number,
  ): Promise<void> {
    const read = async (own: AbortSignal, progressed: () => void): Promise<void> => {
      for await (const chunk of this.#storage.read(name, own)) {
        progressed();
        push(chunk);
      }
    };
    return this.#call(name.endsWith('.gz') ? 'download' : 'read', signal, read, stallMs);
  }

  async readText(name: string, signal: AbortSignal): Promise<string> {
    const chunks: Uint8Array[] = [];
    await this.read(name, (chunk) => chunks.push(chunk), signal);
    return Buffer.concat(chunks).toString();
  }

  /** @param stallMs for a large file */
  write(
    name: string,
    content: string | AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    stallMs?: number,
  ): Promise<void> {
    async function* chunks(progressed: () => void): AsyncGenerator<Uint8Array> {
      for await (const chunk of typeof content === 'string' ? [Buffer.from(content)] : content) {
        progressed();
        yield chunk;
      }
    }
    const kind = typeof content === 'string' ? 'write' : 'upload';
    return this.#call(
      kind,
      signal,
      (own, on) => this.#storage.write(name, chunks(on), own),
      stallMs,
    );
  }

  copy(from: string, to: string, signal: AbortSignal): Promise<void> {
    return this.write(to, this.#storage.read(from, signal), signal, STALL_MS);
  }

  /** Rejects unless a file that was written is listed under its name, and has the same bytes. */
  async checkRoundTrip(signal: AbortSignal): Promise<void> {
    const name = 'probe.bin';
    const bytes = Buffer.from([0, 10, 13, 128, 255]);
    const read: Uint8Array[] = [];
    await this.write(name, Readable.from([bytes]), signal);
    await this.read(name, (chunk) => read.push(Buffer.from(chunk)), signal);
    const files = await this.#call('list', signal, (own) => this.#storage.list(own));
    const isListed = files.some((file) => file.name === name);
    if (isListed && bytes.equals(Buffer.concat(read))) return;
    const rule = isListed ? '`read` must yield the bytes' : '`list` must return the names';
    throw new HoldfastError('invalid-argument', `its ${rule} that \`write\` has got`);
  }

  /** `work` may call `progressed`, which renews the deadline, and throws after it. */
  async #call<T>(
    kind: string,
    signal: AbortSignal,
    work: (signal: AbortSignal, progressed: () => void) => Promise<T>,
    stallMs?: number,
  ): Promise<T> {
    signal.throwIfAborted();
    const own = new AbortController();
    const begunAtMs = this.#environment.now();
    const limitMs = stallMs ?? Math.max(this.#callMs, this.#callMsByKind.get(kind) ?? 0);
    let cancel: (() => void) | undefined;
    const timeOut = (): void =>
      own.abort(new HoldfastError('timeout', `no response in ${limitMs} ms`));
    const progressed = (): void => {
      own.signal.throwIfAborted();
      cancel?.();
      cancel = setSilenceTimer(this.#environment, limitMs, timeOut, CALL_ITERATIONS);
    };
    const ignoreAbort = onAbort(signal, () => own.abort(signal.reason));
    try {
      progressed();
      const result = await new Promise<T>((resolve, reject) => {
        onAbort(own.signal, () => reject(own.signal.reason));
        Promise.resolve(work(own.signal, progressed)).then(resolve, reject);
      });
      this.respondedAtMs = this.#environment.now();
      return result;
    } catch (error) {
      own.abort(error);
      throw error;
    } finally {
      cancel?.();
      ignoreAbort();
      const nextMs = Math.ceil(3 * (this.#environment.now() - begunAtMs));
      if (!stallMs) this.#callMs = Math.min(MAX_CALL_MS, Math.max(MIN_CALL_MS, nextMs));
      this.#callMsByKind.set(kind, this.#callMs);
    }
  }
}
