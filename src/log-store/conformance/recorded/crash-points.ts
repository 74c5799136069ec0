/** Finds the crashes that could have happened in a recorded run. */
import { DiskModel } from '../disk/disk-model.ts';
import type { Image } from '../disk/image.ts';
import type { Fault, FileChange, TraceEvent } from '../disk/trace.ts';
import type { Change, ChangeHistory } from '../driver/driver-model.ts';
import type { Model } from '../model.ts';
import { History, type Begun, type TracedMark } from './history.ts';

export interface Crash {
  readonly type: 'kill' | 'power';
  readonly image: Image;
  /** The number of trace events before the crash. */
  readonly position: number;
  /** When the crash happens, as text, such as `before fsync of 'log'`. */
  readonly moment: string;
  /** The store method that was running or had just finished; undefined for the first `open`. */
  readonly call: Begun | undefined;
  /** Whether the crash comes right after `call` has resolved or rejected, rather than during it. */
  readonly isAfterCall: boolean;
  /** Whether a power cut has kept some of the changes that were not synced. */
  readonly isPartial: boolean;
  /** The last injected fault, as text. */
  readonly fault: string | undefined;
  readonly allowed: readonly Model[];
  /** Whether `open` had returned the store's id before the crash. */
  readonly hasId: boolean;
  /** The changes that the store's driver made in the whole run; none if it has no driver. */
  readonly driver: ChangeHistory;
}

const SECTOR_BYTES = 512;
const FAULT_TEXTS: Readonly<Record<Fault, string>> = {
  error: 'failed with EIO',
  short: 'wrote only half of its bytes',
  torn: 'wrote only half of its bytes and filled the disk',
  full: 'failed with ENOSPC',
};

function callText(call: Begun | undefined): string {
  return call?.text ?? 'open()';
}

export function crashText({ type, image, moment, call, isAfterCall, fault }: Crash): string {
  const parts = [
    fault === undefined ? '' : `${fault}; then `,
    `${type === 'kill' ? 'killed' : 'power cut'} ${moment}`,
    isAfterCall ? '' : `, during ${callText(call)}`,
    image.lost.length === 0 ? '' : ', with changes that were not synced in ',
    image.lost.join(', '),
  ];
  return parts.join('');
}

/**
 * Returns the points at which to tear a write, as byte counts with a description. Every write is
 * torn in the middle. A write that is not aligned to a sector is also torn inside its header, and
 * before its last byte.
 */
function tears({ at, bytes }: FileChange): (readonly [where: string, count: number])[] {
  // Ignore trailing zeros, which are often only space preallocated for later writes.
  const length = bytes.findLastIndex((byte) => byte !== 0) + 1;
  const counts: [string, number][] = [['in the middle', length >> 1]];
  if (at % SECTOR_BYTES !== 0) counts.push(['near the start', 3], ['near the end', length - 1]);
  return counts.filter(([, count]) => count > 0 && count < length);
}

export class CrashPoints {
  readonly events: readonly TraceEvent[];
  readonly crashes: Crash[] = [];
  /** The violation that the recorded process itself has reported, if any. */
  violation: string | undefined;
  readonly #disk: DiskModel;
  readonly #history: History;
  readonly #onlyAfterCalls: boolean;
  readonly #changes: readonly Change[];
  #durable = 0;
  #systemCall: string | undefined;
  #fault: string | undefined;
  #hasId = false;
  #position = 0;

  /** @param number the run's position in its trace, which is also the seed of its calls */
  constructor(
    events: readonly TraceEvent[],
    number: number,
    onlyAfterCalls: boolean,
    changes: readonly Change[] = [],
  ) {
    this.#changes = changes;
    this.events = events;
    this.#disk = new DiskModel(events);
    this.#history = new History(number);
    this.#onlyAfterCalls = onlyAfterCalls;
    for (const event of events) {
      this.#before(event);
      this.#disk.follow(event);
      this.#position++;
    }
  }

  /** The names of the files whose syncs could not be seen. */
  get invisibleNames(): ReadonlySet<string> {
    return this.#disk.invisibleNames;
  }

  #before(event: TraceEvent): void {
    const call = this.#history.running;
    if (event.type === 'mark') {
      this.#follow(JSON.parse(event.text) as TracedMark);
    } else if (event.type === 'fault') {
      this.#fault = `${this.#systemCall} ${FAULT_TEXTS[event.fault]} during ${callText(call)}`;
    } else if (event.type === 'call') {
      this.#systemCall = `${event.name} ${/write/.test(event.name) ? 'to' : 'of'} '${event.path}'`;
      if (!this.#onlyAfterCalls) this.#addAll(`before ${this.#systemCall}`, call, false);
    } else if ((event.type === 'data' || event.type === 'dsync') && !this.#onlyAfterCalls) {
      for (const [where, count] of tears(event.change)) {
        const image = this.#disk.afterTornWrite(event.id, event.change, count);
        const point = this.#point(`${where} of ${this.#systemCall}`, call, false);
        this.crashes.push({ ...point, type: 'kill', image });
      }
    }
  }

  #follow(mark: TracedMark): void {
    this.#durable = mark.durable;
    const history = this.#history;
    const call = mark.type === 'resolved' ? history.calls[mark.number] : history.running;
    history.follow(mark);
    if (mark.type === 'violation') {
      this.violation = `${this.#fault ?? `${callText(call)} failed`}: ${mark.message}`;
    } else if (mark.type === 'opened' || mark.type === 'resolved') {
      this.#hasId = true;
      const last = this.#systemCall === undefined ? '' : ` (last system call: ${this.#systemCall})`;
      this.#addAll(`after ${callText(call)} had resolved${last}`, call, true);
    } else if (mark.type === 'rejected') {
      this.#addAll(`after ${callText(call)} had rejected`, call, true);
    } else if (mark.type === 'closed' || (mark.type === 'begun' && mark.step === 'restart')) {
      // Treat everything as flushed: the next `open` may find a failed write in the page cache, and
      // this case does not require it to sync that write.
      this.#disk.flush();
    }
  }

  #point(
    moment: string,
    call: Begun | undefined,
    isAfterCall: boolean,
  ): Omit<Crash, 'type' | 'image'> {
    const allowed = this.#history.allowed();
    const [fault, hasId, position] = [this.#fault, this.#hasId, this.#position];
    const driver = { changes: this.#changes, durable: this.#durable };
    return { position, moment, call, isAfterCall, isPartial: false, fault, allowed, hasId, driver };
  }

  #addAll(moment: string, call: Begun | undefined, isAfterCall: boolean): void {
    const point = this.#point(moment, call, isAfterCall);
    this.crashes.push({ ...point, type: 'power', image: this.#disk.afterPowerCut() });
    if (this.#onlyAfterCalls) return;
    this.crashes.push({ ...point, type: 'kill', image: this.#disk.afterKill() });
    for (const image of this.#disk.afterPartialLosses()) {
      this.crashes.push({ ...point, type: 'power', image, isPartial: true });
    }
  }
}
