/**
 * Shows which processes of a service run on this machine, so that the data do not move to a store
 * which one of them may be unable to open. Each listens on a Unix socket in the holder's folder.
 * Unlike a pid or a date, that is right across containers, for a paused process, and after a kill.
 */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { makeDirectory, namesIn } from '../../../log-store/directory.ts';
import { holderFolder } from '../../../log-store/lock/holder-file.ts';
import { dateNow } from '../../../system/index.ts';
import { withShortPath, connectError } from '../../../wire/index.ts';
import { unlessThrows } from '../../../base/index.ts';

/** `process-START-STORE-RANDOM`: the date of its start, and the store that it names. */
const NAME = /^process-(\d+)-([a-z]+)-[\da-f]+$/;

export class RunningProcesses {
  readonly #folder: string;
  readonly #startedAt = Math.floor(dateNow());
  readonly #store: string;

  /** @param store this process's option */
  constructor(data: string, store: unknown) {
    this.#folder = holderFolder(data);
    this.#store = typeof store === 'string' ? store : 'none';
  }

  /** Returns a function that ends this process's part. Without a socket, no move waits for it. */
  join(): () => void {
    if (process.platform !== 'linux') return () => undefined;
    const name = `process-${this.#startedAt}-${this.#store}-${randomBytes(4).toString('hex')}`;
    const server = createServer((socket) => socket.destroy()).unref();
    server.on('error', () => undefined);
    try {
      makeDirectory(this.#folder);
      withShortPath(join(this.#folder, name), (path) => server.listen({ path, exclusive: true }));
    } catch {
      // The lock in the same folder reports the cause.
    }
    return () => void server.close();
  }

  /** Whether a process runs that does not name this one's store. It tidies up, too. */
  async hasOtherStore(): Promise<boolean> {
    const found = await Promise.all(
      namesIn(this.#folder).map((name) => this.#namesOtherStore(name)),
    );
    return found.includes(true);
  }

  async #namesOtherStore(name: string): Promise<boolean> {
    const [, startedAt, store] = NAME.exec(name) ?? [];
    if (startedAt === undefined) return false;
    const file = join(this.#folder, name);
    const error = (await connectError(file))?.code;
    // A newer process may be just about to listen.
    const isStale = error === 'ECONNREFUSED' && Number(startedAt) < this.#startedAt;
    // A name that is left costs a later process a failed connection.
    if (isStale) unlessThrows(() => rmSync(file, { force: true }));
    // The backlog of a paused process fills up.
    return (error === undefined || error === 'EAGAIN') && store !== this.#store;
  }
}
