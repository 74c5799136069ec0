/** The state in a backup of a user's own machine, which a restore passes on without reading it. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { HoldfastError } from '../base/index.ts';
import { BackupDecoder } from '../protocol/index.ts';

/**
 * Such a state may be larger than the memory. So a regular file is read twice: to check it before
 * the store is changed, and to fill the store. Any other source is kept in memory.
 */
export class OpaqueState {
  readonly #file: string | undefined;
  readonly #hash = createHash('sha256');
  readonly #kept: Uint8Array[] = [];

  constructor(file: string | undefined) {
    this.#file = file;
  }

  /** Takes the next chunk of the first reading. */
  push(chunk: Uint8Array): void {
    this.#hash.update(chunk);
    if (this.#file === undefined) this.#kept.push(new Uint8Array(chunk));
  }

  /** The SHA-256 of the state. */
  get digest(): Uint8Array {
    return this.#hash.copy().digest();
  }

  chunks(): Iterable<Uint8Array> | AsyncIterable<Uint8Array> {
    return this.#file === undefined ? this.#kept : this.#readAgain(this.#file);
  }

  async *#readAgain(file: string): AsyncGenerator<Uint8Array> {
    const again = new OpaqueState(undefined);
    const take = (chunk: Uint8Array): void => again.push(chunk);
    const decoder = new BackupDecoder(take, take);
    for await (const bytes of createReadStream(file)) {
      decoder.push(bytes as Uint8Array);
      yield* again.#kept.splice(0);
    }
    decoder.finish();
    if (Buffer.compare(again.digest, this.digest) === 0) return;
    const text = `'${file}' was replaced while it was restored: repeat the restore`;
    throw new HoldfastError('corrupt-data', text);
  }
}
