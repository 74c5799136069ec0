/** The lock of a shared store in the file system, and what one holder leaves for the next. */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:net';
import { join } from 'node:path';
import { HoldfastError, unlessThrows } from '../../../base/index.ts';
import { makeDirectory } from '../../../log-store/directory.ts';
import { lockDirectory, type DirectoryLock } from '../../../log-store/index.ts';
import {
  adviceFile,
  holderFolder,
  holderSocket,
  readHolder,
  writeHolder,
  type Holder,
} from '../../../log-store/lock/holder-file.ts';
import type { ServerHooks } from '../../../server/index.ts';
import { dateNow } from '../../../system/index.ts';
import { parseAddress } from '../../../wire/index.ts';
import { serveSocket } from './holder-socket.ts';
import type { StoreLock } from './shared-store.ts';

type Downtime = NonNullable<ServerHooks['downtime']>;
type Service = Pick<Holder, 'name' | 'hasSecret' | 'hasBackups'>;

interface Stop extends Pick<Downtime, 'sessions'> {
  readonly date: number;
  readonly wasKilled?: boolean;
  /** Whether no holder has got as far as to serve, as in a first start that was killed. */
  readonly isUnserved?: boolean;
}

/** A holder touches its lock four times a second, so one that was killed has ended by then. */
const HEARTBEAT_MARGIN_MS = 1_000;
/** Busy processes need seconds to connect to a new holder. */
const RECONNECT_MS = 10_000;

export class HolderLock {
  /** Returns the time that each session had left when this process's node stopped. */
  sessionsLeft: (() => Downtime['sessions']) | undefined;
  /** The key of the port of this process's node, if it needs one. */
  portKey: string | undefined;
  readonly #data: string;
  readonly #service: Service;
  readonly #listen: string;
  #ownStop: Stop | undefined;

  constructor(data: string, service: Service, listen: string) {
    this.#data = data;
    this.#service = service;
    this.#listen = listen;
  }

  /** Resolves to undefined if another process has the lock. */
  async take(): Promise<StoreLock | undefined> {
    try {
      return await this.#take();
    } catch (error) {
      throw withOwner(this.#data, error as Error);
    }
  }

  async #take(): Promise<StoreLock | undefined> {
    const data = this.#data;
    const folder = holderFolder(data);
    makeDirectory(folder);
    const heartbeatAt = this.#heartbeatAt();
    const lock = await lockDirectory(folder).catch((error: HoldfastError) => {
      if (error.code !== 'data-in-use') throw error;
    });
    if (lock === undefined) return undefined;
    const error = this.#errorOfRoot('lock');
    if (error !== undefined) {
      await lock.release();
      throw error;
    }
    // A holder that was killed has left its lock's file. One in another container may also have
    // stopped while this process tried the lock, and has then recorded its stop.
    const stoppedAt = this.#lastStop()?.date ?? -Infinity;
    const killed = { sessions: [], wasKilled: true, isUnserved: !this.hasServed() };
    this.#withdraw(
      heartbeatAt === undefined || stoppedAt >= Math.floor(heartbeatAt)
        ? undefined
        : { date: heartbeatAt + HEARTBEAT_MARGIN_MS, ...killed },
    );
    return this.#held(lock);
  }

  /** @throws HoldfastError `data-directory` for root, which could not take over */
  checkUser(): void {
    if (process.getuid?.() !== 0 || !ownerOf(holderFolder(this.#data))) return;
    // Some file systems give all files to one user.
    writeFileSync(this.#file('user'), '');
    const error = this.#errorOfRoot('user');
    rmSync(this.#file('user'), { force: true });
    if (error !== undefined) throw error;
  }

  /** @param name a file that this process has created */
  #errorOfRoot(name: string): HoldfastError | undefined {
    const owner = ownerOf(holderFolder(this.#data));
    if (!owner || ownerOf(this.#file(name)) !== 0) return undefined;
    const harm = `${this.#data} belongs to user ${owner}, who could not read the files of root`;
    return new HoldfastError('data-directory', `${harm}: run this process as that user`);
  }

  #held(lock: DirectoryLock): StoreLock {
    let socket: Server | undefined;
    return {
      publish: async (node) => {
        // Without a kernel lock, two containers can take the lock at the same moment.
        const loss = lock.lost();
        if (loss !== undefined) throw loss;
        const { address, clusterId } = node.status();
        const { host, port } = parseAddress(this.#listen);
        const { portKey } = this;
        const target = { host, port: port || parseAddress(address).port, portKey };
        socket = await serveSocket(this.#data, target);
        writeHolder(this.#data, { ...this.#service, address, clusterId, portKey });
      },
      release: () => {
        socket?.close();
        const sessions = this.sessionsLeft?.();
        const stop = sessions && { date: dateNow(), sessions };
        this.#ownStop = stop ?? this.#ownStop;
        if (lock.lost() === undefined) this.#withdraw(stop);
        this.sessionsLeft = undefined;
        return lock.release();
      },
    };
  }

  /** Whether the holder has missed two heartbeats, opens the store, or has just opened it. */
  get isStalled(): boolean {
    const heartbeatAt = this.#heartbeatAt();
    if (heartbeatAt === undefined) return false;
    const socket = statSync(holderSocket(this.#data), { throwIfNoEntry: false });
    if (socket !== undefined && dateNow() - socket.mtimeMs < RECONNECT_MS) return true;
    return dateNow() - heartbeatAt > HEARTBEAT_MARGIN_MS / 2 || !readHolder(this.#data);
  }

  /** Whether a holder is known to have served here. `endDowntime` forgets it. */
  hasServed(): boolean {
    const stop = this.#lastStop();
    return readHolder(this.#data) !== undefined || (stop !== undefined && !stop.isUnserved);
  }

  #heartbeatAt(): number | undefined {
    return statSync(this.#file('lock'), { throwIfNoEntry: false })?.mtimeMs;
  }

  /**
   * Returns how long no node has run. That time counts for TTLs: otherwise a killed script's
   * lock would stay for as long as only short programs follow.
   */
  downtime(): Downtime {
    const stop = this.#lastStop();
    if (stop === undefined) return { ms: 0, sessions: [] };
    return { ms: Math.max(0, Math.floor(dateNow() - stop.date)), sessions: stop.sessions };
  }

  /** Whether the former holder has ended without a stop. `endDowntime` forgets it. */
  get followsKill(): boolean {
    return this.#lastStop()?.wasKilled === true;
  }

  /** Whether the recorded stop is still this process's. Each later holder removes it. */
  get hasServedLast(): boolean {
    return this.#ownStop !== undefined && this.#lastStop()?.date === this.#ownStop.date;
  }

  #lastStop(): Stop | undefined {
    return unlessThrows(() => JSON.parse(readFileSync(this.#file('stopped'), 'utf8')) as Stop);
  }

  /** Call it before the node starts, so that the downtime counts only once. */
  endDowntime(): void {
    rmSync(this.#file('stopped'), { force: true });
  }

  #withdraw(stop: Stop | undefined): void {
    try {
      writeHolder(this.#data, undefined);
      for (const file of [holderSocket(this.#data), adviceFile(this.#data)])
        rmSync(file, { force: true });
      if (stop !== undefined) writeFileSync(this.#file('stopped'), JSON.stringify(stop));
    } catch {
      // An address that is left costs the others a failed connection.
    }
  }

  #file(name: string): string {
    return join(holderFolder(this.#data), name);
  }
}

function ownerOf(path: string): number | undefined {
  return statSync(path, { throwIfNoEntry: false })?.uid;
}

/** The images of two containers often have different users. */
function withOwner(data: string, error: Error): Error {
  if (Object(error.cause ?? error).code !== 'EACCES') return error;
  const folder = [holderFolder(data), data].find((path) => existsSync(path));
  if (folder === undefined) return error;
  const { uid } = statSync(folder);
  if (uid === (process.getuid?.() ?? uid)) return error;
  const remedy = 'run all processes of the service as one user, and give the folder to that user';
  const text = `cannot use ${data}, which belongs to user ${uid}: ${remedy}`;
  return new HoldfastError('data-directory', text, { cause: error });
}
