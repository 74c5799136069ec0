/**
 * Makes disks slow, stuck, full or failing while their nodes run. A preloaded library intercepts
 * the C library calls, including those of SQLite and LevelDB. Data in the page cache is never lost.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { rising } from '../faults/evidence.ts';
import type { DiskFault } from '../faults/fault.ts';
import type { NodeDisk } from '../simulation/run-record.ts';
import type { DiskShim, ShimFault } from './disk-shim/shim.ts';
import { setShimFault, shimFaultHits } from './disk-shim/shim.ts';
import type { Observer } from './observer.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';

/** How long a crash fault waits for the node to begin a write that it can interrupt. */
const PENDING_MS = 300;
const POLL_MS = 2;
/** Messages with which a node may end because of its disk, also at its start. */
const DISK_ERROR = /\b(disk-failed|disk-full|data-directory)\b/;
const SYSTEM_ERROR = /\b(EIO|ENOSPC)\b/;
const NO_ACCESS = 'it hit no write or sync that went through the C library';
const STATES: Readonly<Record<DiskFault['how']['type'], NodeDisk>> = {
  slow: 'slow',
  stuck: 'stuck',
  error: 'failing',
  full: 'full',
};

interface Disk {
  trouble: ShimFault | undefined;
  /** Whether the disk misbehaved at any time during the life of its process. */
  wasTroubled: boolean;
}

export class DiskFaults {
  readonly #home: string;
  readonly #shim: DiskShim | string;
  readonly #disks = new Map<string, Disk>();

  /**
   * @param home the directory that holds the nodes' directories
   * @param shim the library, or the reason why there is none
   */
  constructor(home: string, shim: DiskShim | string) {
    this.#home = home;
    this.#shim = shim;
  }

  /** Why disk faults cannot be injected; undefined if they can. */
  get skipReason(): string | undefined {
    return typeof this.#shim === 'string' ? this.#shim : undefined;
  }

  #disk(id: string): Disk {
    const disk = this.#disks.get(id) ?? { trouble: undefined, wasTroubled: false };
    this.#disks.set(id, disk);
    return disk;
  }

  #file(id: string): string {
    return join(this.#home, `${id}.trouble`);
  }

  /** The environment for a process that is about to start. */
  environmentOf(id: string): Record<string, string> {
    const disk = this.#disk(id);
    disk.wasTroubled = disk.trouble !== undefined;
    if (typeof this.#shim === 'string') return {};
    const directory = join(this.#home, id);
    return this.#shim.environment({ directory, troubleFile: this.#file(id) });
  }

  begin(
    id: string,
    how: DiskFault['how'],
    observer: Pick<Observer, 'timeline' | 'sometimes'>,
    now: () => number,
  ): OperatorEffect {
    if (typeof this.#shim === 'string') return nothing(this.#shim);
    const evidence = rising(NO_ACCESS, () => shimFaultHits(this.#file(id)));
    this.#set(id, how);
    observer.timeline(id).disk(now(), STATES[how.type]);
    const undo = (): void => {
      // Another fault may have replaced this one.
      if (this.#disk(id).trouble !== how) return;
      this.heal(id);
      observer.timeline(id).disk(now(), 'ok');
      if (evidence.hasActed && how.type === 'error') observer.sometimes.met('writeFailed');
    };
    return { targets: [id], undo, evidence };
  }

  /** Ends the node's disk fault. Returns whether one was active. */
  heal(id: string): boolean {
    if (this.#disk(id).trouble === undefined) return false;
    this.#set(id, undefined);
    return true;
  }

  #set(id: string, how: ShimFault | undefined): void {
    const disk = this.#disk(id);
    disk.trouble = how;
    disk.wasTroubled = true;
    setShimFault(this.#file(id), how);
  }

  /** Whether disk faults explain the message with which a node ended by itself. */
  excuses(id: string, said: string, allowsSystemErrors = false): boolean {
    const isOfDisk = DISK_ERROR.test(said) || (allowsSystemErrors && SYSTEM_ERROR.test(said));
    return this.#disk(id).wasTroubled && isOfDisk;
  }

  /**
   * Blocks the node in its next write, or with `synced` in its next sync, and runs `use` meanwhile.
   * Returns whether such a call was blocked in time.
   */
  async whilePending(
    id: string,
    synced: boolean,
    use: () => Promise<void>,
    timeoutMs: number = PENDING_MS,
  ): Promise<boolean> {
    const disk = this.#disk(id);
    const isPossible = typeof this.#shim !== 'string' && disk.trouble === undefined;
    const file = this.#file(id);
    const before = shimFaultHits(file);
    const isMet = (): boolean => shimFaultHits(file) > before;
    if (isPossible) {
      this.#set(id, { type: synced ? 'stuckSync' : 'stuck' });
      const deadline = performance.now() + timeoutMs;
      while (!isMet() && performance.now() < deadline) await sleep(POLL_MS);
    }
    const wasMet = isPossible && isMet();
    await use();
    if (isPossible) this.heal(id);
    return wasMet;
  }
}
