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
/**
 * A healed cluster ends a paused client's session within two TTLs and this many election timeouts,
 * unless another client renews it.
 */
const EXPIRY_TIMEOUTS = 20;

/** A hold as its client knows it: from the response with the grant until the call that releases. */
interface KnownHold {
  readonly process: SimulatedProcess;
  readonly entry: QueueEntryRef;
  readonly fromMs: number;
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
}

export class HolderPauses {
  readonly #cluster: SimulatedCluster;
  readonly #dice: RandomSource;
  readonly #pauses: Pause[] = [];
  #holds: readonly KnownHold[] = [];
  /** How long the last hold took. The next one is expected to take as long. */
  #lastHoldMs = 0;
  /** The fault that waits for a holder. */
  #due: HolderPauseFault | undefined = undefined;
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
        const hold = { process, entry, fromMs: world.now };
        this.#holds = [...this.#lasting(), hold];
        this.#names.add(entry.name);
        // Aim at any moment of the hold: a pause at its start may come before the holder reads.
        if (this.#due === undefined) return;
        world.after(this.#dice.between(0, this.#lastHoldMs), () => this.#pauseOne(entry.name));
      },
      releasing: (matches) => {
        const ended = this.#holds.filter(({ entry }) => matches(entry));
        for (const { fromMs } of ended) this.#lastHoldMs = world.now - fromMs;
        this.#holds = this.#holds.filter((hold) => !ended.includes(hold));
      },
    };
  }

  /**
   * Pauses a present holder, or else a later one. Does nothing while a holder is paused. With
   * several locks, half of the faults wait for the next grant: a lock that is always held would
   * otherwise draw nearly all of them.
   */
  inject(fault: HolderPauseFault): void {
    if (this.isPausing) return;
    this.#due ??= fault;
    if (this.#names.size < 2 || this.#dice.chance(0.5)) this.#pauseOne();
  }

  /** Begins no more pauses. */
  end(): void {
    this.#due = undefined;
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

  #pauseOne(name?: string): void {
    const fault = this.#due;
    if (fault === undefined) return;
    const { holds, world } = this.#cluster;
    const candidates = this.#lasting()
      .filter(({ entry }) => entry.name === (name ?? entry.name))
      .map((hold) => ({ hold, terms: holds.termsOf(hold.entry)! }))
      .filter(({ terms }) => terms.ttlMs + terms.delayMs <= LONGEST_PAUSE_MS);
    if (candidates.length === 0) return;
    const times = { fromMs: world.now, giveUpAtMs: Infinity, toMs: Infinity };
    const pause = { fault, ...this.#dice.pick(candidates), ...times };
    this.#due = undefined;
    this.#pauses.push(pause);
    const targets = [pause.hold.process.name];
    world.logged(`${world.now.toFixed(1)} FAULT ${JSON.stringify({ ...fault, targets })}`);
    this.#prolong(pause);
  }

  /** A pause of a fixed length would not do: each new leader gives the session its TTL again. */
  #prolong(pause: Pause): void {
    const { holds, world } = this.#cluster;
    const { process, entry } = pause.hold;
    if (holds.termsOf(entry) !== undefined && world.now < pause.giveUpAtMs) {
      process.pause(world.now + 2 * POLL_MS, false);
      world.after(POLL_MS, () => this.#prolong(pause));
    } else {
      pause.toMs = world.now + pause.terms.delayMs + pause.fault.forMs;
      process.pause(pause.toMs, false);
    }
  }
}
