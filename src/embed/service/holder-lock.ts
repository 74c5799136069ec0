/** The lock of a shared store in the file system, and what one holder leaves for the next. */
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HoldfastError } from '../../base/index.ts';
import { makeDirectory } from '../../log-store/directory.ts';
import { lockDirectory } from '../../log-store/index.ts';
import { holderFolder, writeHolder, type Holder } from '../../log-store/lock/holder-file.ts';
import type { ServerHooks } from '../../server/index.ts';
import { dateNow } from '../../system/index.ts';
import type { StoreLock } from './shared-store.ts';

type Downtime = NonNullable<ServerHooks['downtime']>;

/** A holder touches its lock four times a second, so one that was killed has ended by then. */
const HEARTBEAT_MARGIN_MS = 1_000;

export class HolderLock {
  /** Returns the time that each session had left when this process's node stopped. */
  sessionsLeft: (() => Downtime['sessions']) | undefined;
  readonly #data: string;
  readonly #service: Pick<Holder, 'name' | 'hasSecret'>;
  /** The date of the last holder's last heartbeat, unless it has released the lock. */
  #heartbeatAt: number | undefined;

  constructor(data: string, service: Pick<Holder, 'name' | 'hasSecret'>) {
    this.#data = data;
    this.#service = service;
  }

  /** Resolves to undefined if another process has the lock. */
  async take(): Promise<StoreLock | undefined> {
    const [data, folder] = [this.#data, holderFolder(this.#data)];
    makeDirectory(folder);
    this.#heartbeatAt = statSync(this.#file('lock'), { throwIfNoEntry: false })?.mtimeMs;
    const lock = await lockDirectory(folder).catch((error: HoldfastError) => {
      if (error.code !== 'data-in-use') throw error;
    });
    if (lock === undefined) return undefined;
    const [own, owner] = [this.#file('lock'), folder].map(
      (path) => statSync(path, { throwIfNoEntry: false })?.uid,
    );
    if (own === 0 && owner) {
      await lock.release();
      const harm = `${data} belongs to user ${owner}, who could not read the files of root`;
      throw new HoldfastError('data-directory', `${harm}: run this process as that user`);
    }
    this.#withdraw();
    return {
      publish: (node) => {
        const { address, clusterId } = node.status();
        writeHolder(data, { ...this.#service, address, clusterId });
      },
      release: () => {
        if (lock.lost() === undefined) this.#withdraw();
        this.sessionsLeft = undefined;
        return lock.release();
      },
    };
  }

  /**
   * Returns how long no node has run, once. That time counts for TTLs: otherwise a killed script's
   * lock would stay for as long as only short programs follow.
   */
  takeDowntime(): Downtime {
    let stopped: { date: number; sessions: Downtime['sessions'] } | undefined;
    try {
      stopped = JSON.parse(readFileSync(this.#file('stopped'), 'utf8'));
    } catch {
      // Without the file, all sessions get their full TTL.
    }
    rmSync(this.#file('stopped'), { force: true });
    const killed = this.#heartbeatAt && { date: this.#heartbeatAt + HEARTBEAT_MARGIN_MS };
    const { date = Infinity, sessions } = { sessions: [], ...(killed || stopped) };
    return { ms: Math.max(0, Math.floor(dateNow() - date)), sessions };
  }

  #withdraw(): void {
    try {
      writeHolder(this.#data, undefined);
      const sessions = this.sessionsLeft?.();
      const text = JSON.stringify({ date: dateNow(), sessions });
      if (sessions !== undefined) writeFileSync(this.#file('stopped'), text);
    } catch {
      // An address that is left costs the others a failed connection.
    }
  }

  #file(name: string): string {
    return join(holderFolder(this.#data), name);
  }
}
