/** Follows who holds which lock, from the lines that the processes of a plan print. */
import type { LockHold } from '../simulation/run-record.ts';

const LINE = /jepsen-lite: (acquired|released) (\S+)(?: (\d+))?\s*$/;
/** A shorter overlap of two holds may come from the order in which their lines were read. */
const LEAST_OVERLAP_MS = 100;

/** A process that may hold locks: a node, or the program of a client. */
export interface Holder {
  /** The id of the node, or the number of the client. */
  readonly id: string | number;
  /** Stops the process. Returns false if it is down, or paused already. */
  pause(): boolean;
  resume(): void;
}

export interface Hold {
  readonly holder: Holder;
  readonly lock: string;
  readonly token: number | undefined;
  readonly fromMs: number;
  /** The first hold of this lock that began before this one had ended. */
  next?: Hold;
  end?: { readonly type: 'released' | 'died'; readonly atMs: number };
}

export class Holders {
  readonly #now: () => number;
  readonly #holds: Hold[] = [];
  #open: Hold[] = [];
  /** Called when a hold has begun or ended. */
  onChange: (hold: Hold) => void = () => {};

  constructor(now: () => number) {
    this.#now = now;
  }

  /** How long the last released hold of this lock lasted that no other overlapped; else 0. */
  usualMs(lock: string): number {
    const last = this.#holds.findLast((one) => {
      return one.lock === lock && one.end?.type === 'released' && one.next === undefined;
    });
    return last === undefined ? 0 : last.end!.atMs - last.fromMs;
  }

  /** The holds that began before this time, and have neither ended nor been overtaken. */
  heldSince(ms: number): Hold[] {
    return this.#open.filter(({ fromMs, next }) => fromMs < ms && next === undefined);
  }

  printed(holder: Holder, line: string): void {
    const [, event, lock, token] = LINE.exec(line) ?? [];
    if (lock === undefined) return;
    const rivals = this.#open.filter((one) => one.lock === lock);
    if (event === 'released') {
      const oldest = rivals.find((one) => one.holder === holder);
      this.#end('released', (one) => one === oldest);
      return;
    }
    const fromMs = this.#now();
    const hold = { holder, lock, token: token === undefined ? undefined : Number(token), fromMs };
    for (const rival of rivals) rival.next ??= hold;
    this.#holds.push(hold);
    this.#open.push(hold);
    this.onChange(hold);
  }

  /** The holder's process has ended. */
  ended(holder: Holder): void {
    this.#end('died', (one) => one.holder === holder);
  }

  #end(type: 'released' | 'died', isEnded: (hold: Hold) => boolean): void {
    for (const hold of this.#open.filter(isEnded)) {
      hold.end = { type, atMs: this.#now() };
      this.onChange(hold);
    }
    this.#open = this.#open.filter(({ end }) => end === undefined);
  }

  toRecord(endMs: number): LockHold[] {
    return this.#holds.map((hold): LockHold => {
      const { holder, lock, token, fromMs, next, end } = hold;
      const known = { lock, holder: nameOf(holder), ...(token !== undefined && { token }), fromMs };
      if (wasOvertaken(hold)) {
        return { ...known, toMs: next!.fromMs, end: 'overtaken', actedUntilMs: end!.atMs };
      }
      return { ...known, toMs: end?.atMs ?? endMs, end: end?.type ?? 'held' };
    });
  }
}

/** Whether the holder went on to the end of its hold, well after another had acquired the lock. */
function wasOvertaken({ next, end }: Hold): boolean {
  return (
    next !== undefined && end?.type === 'released' && end.atMs > next.fromMs + LEAST_OVERLAP_MS
  );
}

/** The holder's name in the record of a run: `n1` or `client-0`. */
export function nameOf({ id }: Holder): string {
  return typeof id === 'string' ? id : `client-${id}`;
}
