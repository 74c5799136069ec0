/** A file in a `BackupStorage`. */
export interface StoredFile {
  readonly name: string;
  readonly bytes: number;
}

/**
 * A flat folder for automatic backups, which all nodes reach. A call must see the effect of every
 * call that has resolved before it began. Holdfast retries after any error, and aborts `signal`
 * when it gives a call up. Names have only letters, digits, `-` and `.`. The final backup follows
 * `onShutdown`, so close the storage's connections in `afterShutdown`.
 */
export interface BackupStorage {
  /** Names the storage in messages, so it must not contain credentials. */
  readonly address: string;
  /** Resolves to all files. Rejects if the storage is missing: an empty list means no backups. */
  list(signal: AbortSignal): Promise<readonly StoredFile[]>;
  /** Yields a file's bytes. Throws if the transfer ends early. */
  read(name: string, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Creates or replaces a file durably. It appears whole, or if `chunks` throws, not at all. */
  write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void>;
  /**
   * A conditional write: creates a small file, unless it exists. Of any number of calls with one
   * name, at most one resolves to true.
   */
  create(name: string, bytes: Uint8Array, signal: AbortSignal): Promise<boolean>;
  /** Deletes a file, if it exists. */
  delete(name: string, signal: AbortSignal): Promise<void>;
}
