/** Pauses clients while they hold a lock, one at a time, until they have lost it. */
import type { QueueEntryRef } from '../../src/registry/schema/index.ts';
import type { HolderPauseFault } from '../faults/fault.ts';
import { durationText } from '../report/numbers.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { HoldTerms } from './hold-log.ts';
import type { HolderEvents } from './holder-link.ts';
import type { SimulatedProcess } from './process-clock.ts';
import { randomByTime, RandomSource } from './random.ts';
import type { InjectedFault } from './run-record.ts';

/** Holders with a longer TTL and lock delay are not paused, since the run would take too long. */
export const LONGEST_PAUSE_MS = 120_000;
/** How often a pause checks whether the lock was lost. */
const POLL_MS = 20;
/** How often a postponed fault checks whether the present pause has ended. */
const POSTPONE_MS = 250;
/**
 * A healed cluster ends a paused client's session within two TTLs and this many election timeouts,
 * unless another client renews it.
 */
const EXPIRY_TIMEOUTS = 20;
/** Until a hold of a lock has ended, the least and most awaits that a pause chooses among. */
const UNKNOWN_AWAITS = [3, 12] as const;

/** A hold as its client knows it: from the response with the grant until the call that releases. */
interface KnownHold {
  readonly process: SimulatedProcess;
  readonly entry: QueueEntryRef;
  readonly fromMs: number;
  /** How many timers and responses the client has awaited during the hold. */
  awaits: number;
}

/** Chooses one of the next awaits of a lock's holders. */
interface Countdown {
  readonly name: string;
  left: number;
}

interface Pause {
  readonly fault: HolderPauseFault;
  readonly hold: KnownHold;
  readonly terms: HoldTerms;
  readonly fromMs: number;
  /** When the pause stops waiting for the loss of the lock. */
  giveUpAtMs: number;
  /** Infinity until the lock is lost. */
  toMs: number;
  /** Counts the awaits of the next holder, if the fault overlaps with it. */
  overlap?: Countdown;
}

export class HolderPauses {
  readonly #cluster: SimulatedCluster;
  readonly #dice: RandomSource;
  readonly #pauses: Pause[] = [];
  #holds: readonly KnownHold[] = [];
  /** How long the last hold took. The next one is expected to take as long. */
  #lastHoldMs = 0;
  /** How many awaits the last hold of each lock had. */
  readonly #lastAwaits = new Map<string, number>();
  /** The fault that waits for a holder. */
  #due: HolderPauseFault | undefined = undefined;
  /** The await at which that fault begins, once it has found a lock. */
  #aim: Countdown | undefined = undefined;
  /** The fault that waits for the end of the present pause. */
  #postponed: HolderPauseFault | undefined = undefined;
  /** Whether a real timer or real I/O woke a holder. No pause can delay those. */
  sawRealTime = false;
  /** The names of all locks that were granted so far. */
  readonly #names = new Set<string>();

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
    this.#dice = new RandomSource(randomByTime(cluster.seed, 'holders', () => cluster.world.now));
  }

  /** Whether a holder is paused. The other clients have to keep working until it goes on. */
  get isPausing(): boolean {
    return this.#cluster.world.now < (this.#pauses.at(-1)?.toMs ?? 0);
  }

  /** Follows the holds of the client in this process. */
  eventsOf(process: SimulatedProcess): HolderEvents {
    const { world } = this.#cluster;
    return {
      granted: (entry) => {
        const hold = { process, entry, fromMs: world.now, awaits: 0 };
        this.#holds = [...this.#lasting(), hold];
        this.#names.add(entry.name);
        if (this.#due === undefined) return;
        if (this.#due.atAwait === true) return this.#aimAt(hold);
        // Aim at any moment of the hold: a pause at its start may come before the holder reads.
        world.after(this.#dice.between(0, this.#lastHoldMs), () => this.#pauseOne(entry.name));
      },
      releasing: (matches) => {
        const ended = this.#holds.filter(({ entry }) => matches(entry));
        for (const { entry, fromMs, awaits } of ended) {
          this.sawRealTime ||= world.isIdle;
          this.#lastHoldMs = world.now - fromMs;
          this.#lastAwaits.set(entry.name, awaits);
        }
        this.#holds = this.#holds.filter((hold) => !ended.includes(hold));
      },
      awaits: (ms) => {
        for (const hold of this.#lasting()) if (hold.process === process) this.#onAwait(hold, ms);
      },
    };
  }

  /**
   * Pauses a present holder, or else a later one. While a holder is paused, one fault with
   * `atAwait` waits, and others are dropped. With several locks, half of the faults wait for the
   * next grant: a lock that is always held would otherwise draw nearly all of them.
   */
  inject(fault: HolderPauseFault): void {
    if (this.isPausing) return fault.atAwait === true ? this.#postpone(fault) : undefined;
    this.#due ??= fault;
    if (this.#names.size >= 2 && !this.#dice.chance(0.5)) return;
    if (fault.atAwait !== true) return this.#pauseOne();
    const holds = this.#lasting().filter((hold) => this.#mayPause(hold));
    if (holds.length > 0 && this.#aim === undefined) this.#aimAt(this.#dice.pick(holds));
  }

  /** Begins a last pause if its holder has not reached the chosen await, and no more after it. */
  end(): void {
    if (this.#aim !== undefined) this.#pauseOne(this.#aim.name);
    this.#aim = undefined;
    this.#due = undefined;
    this.#postponed = undefined;
  }

  /** Call it when the cluster is healed. Returns how long the present pause may still last. */
  limitPause(): number {
    const pause = this.#pauses.at(-1);
    if (pause === undefined || !this.isPausing) return 0;
    const { world, configuration } = this.#cluster;
    const { electionTimeoutMs = 1_000 } = configuration.settings;
    const expiryMs = 2 * pause.terms.ttlMs + EXPIRY_TIMEOUTS * electionTimeoutMs;
    pause.giveUpAtMs = world.now + expiryMs;
    return expiryMs + pause.terms.delayMs + pause.fault.forMs;
  }

  /** The pauses that took place. A fault that found no holder is no event of the run. */
  records(): InjectedFault[] {
    return this.#pauses.map(({ fault, hold, terms, fromMs, toMs }) => ({
      fault,
      targets: [hold.process.name],
      fromMs,
      toMs: Math.min(toMs, this.#cluster.world.now),
      note:
        `it holds ${terms.lock} with token ${hold.entry.token} ` +
        `and a TTL of ${durationText(terms.ttlMs)}`,
    }));
  }

  /** The known holds that the cluster has not ended. */
  #lasting(): KnownHold[] {
    return this.#holds.filter(({ entry }) => this.#cluster.holds.termsOf(entry) !== undefined);
  }

  #postpone(fault: HolderPauseFault): void {
    if (this.#postponed !== undefined) return;
    this.#postponed = fault;
    this.#cluster.world.after(POSTPONE_MS, () => {
      if (this.#postponed === undefined) return;
      this.#postponed = undefined;
      this.inject(fault);
    });
  }

  #mayPause({ entry }: KnownHold): boolean {
    const terms = this.#cluster.holds.termsOf(entry);
    return terms !== undefined && terms.ttlMs + terms.delayMs <= LONGEST_PAUSE_MS;
  }

  /** How many awaits a hold is expected to have: as many as the last one of its lock. */
  #expectedAwaits({ entry, awaits }: KnownHold): number {
    const [least, most] = UNKNOWN_AWAITS;
    return Math.max(1, this.#lastAwaits.get(entry.name) ?? Math.min(Math.max(awaits, least), most));
  }

  /** Chooses one of the hold's next awaits, unless the lock of an earlier choice is still held. */
  #aimAt(hold: KnownHold): void {
    const { name } = hold.entry;
    const others = this.#lasting().filter((one) => one !== hold);
    if (!this.#mayPause(hold) || others.some(({ entry }) => entry.name === this.#aim?.name)) return;
    this.#aim = { name, left: Math.ceil(this.#dice.between(0, this.#expectedAwaits(hold))) };
  }

  #onAwait(hold: KnownHold, ms: number): void {
    const { holds, world } = this.#cluster;
    const { name } = hold.entry;
    this.sawRealTime ||= world.isIdle;
    hold.awaits += 1;
    if (this.#aim?.name === name && --this.#aim.left <= 0) return this.#pauseOne(name, hold);
    const pause = this.#pauses.at(-1);
    if (pause?.fault.overlaps !== true || !this.isPausing) return;
    const { entry } = pause.hold;
    if (entry.name !== name || holds.termsOf(entry) !== undefined) return;
    // Early awaits are likelier: the next holder's first write usually fences the former one.
    const last = this.#expectedAwaits(hold);
    pause.overlap ??= { name, left: Math.floor(this.#dice.magnitude(1, last + 1)) };
    if (--pause.overlap.left !== 0) return;
    world.after(this.#dice.between(0, ms), () => {
      if (pause.toMs <= world.now) return;
      pause.toMs = world.now;
      pause.hold.process.endPause();
    });
  }

  /** Pauses the given holder, or else a random one of the named lock or of any. */
  #pauseOne(name?: string, only?: KnownHold): void {
    const fault = this.#due;
    if (fault === undefined) return;
    const { holds, world } = this.#cluster;
    const candidates = (only === undefined ? this.#holds : [only])
      .filter((hold) => hold.entry.name === (name ?? hold.entry.name) && this.#mayPause(hold))
      .map((hold) => ({ hold, terms: holds.termsOf(hold.entry)! }));
    if (candidates.length === 0) return;
    const times = { fromMs: world.now, giveUpAtMs: Infinity, toMs: Infinity };
    const pause = { fault, ...this.#dice.pick(candidates), ...times };
    this.#due = undefined;
    this.#aim = undefined;
    this.#pauses.push(pause);
    const targets = [pause.hold.process.name];
    world.logged(`${world.now.toFixed(1)} FAULT ${JSON.stringify({ ...fault, targets })}`);
    this.#prolong(pause);
  }

  /** A pause of a fixed length would not do: each new leader gives the session its TTL again. */
  #prolong(pause: Pause): void {
    const { holds, world } = this.#cluster;
    const { process, entry } = pause.hold;
    if (pause.toMs !== Infinity) return;
    if (holds.termsOf(entry) !== undefined && world.now < pause.giveUpAtMs) {
      process.pause(world.now + 2 * POLL_MS, false);
      world.after(POLL_MS, () => this.#prolong(pause));
    } else {
      pause.toMs = world.now + pause.terms.delayMs + pause.fault.forMs;
      process.pause(pause.toMs, false);
    }
  }
}
