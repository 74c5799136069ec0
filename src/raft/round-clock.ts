/** Numbers the leader's heartbeat rounds, and records the tick in which each began. */

interface TickRounds {
  readonly tick: number;
  readonly firstRound: number;
}

export class RoundClock {
  #round = 0;
  /** One item for each tick in which a round began, oldest first. */
  #begun: TickRounds[] = [];
  /** For how many ticks `tickOf` still knows the start of a round. */
  memoryTicks: number;

  constructor(memoryTicks: number) {
    this.memoryTicks = memoryTicks;
  }

  /** The newest round. */
  get round(): number {
    return this.#round;
  }

  begin(tick: number): number {
    this.#round++;
    if (this.#begun[this.#begun.length - 1]?.tick !== tick) {
      this.#begun.push({ tick, firstRound: this.#round });
      while (this.#begun[0]!.tick < tick - this.memoryTicks) this.#begun.shift();
    }
    return this.#round;
  }

  /** The tick in which `round` began; -Infinity when that is no longer remembered. */
  tickOf(round: number): number {
    for (let i = this.#begun.length - 1; i >= 0; i--) {
      const begun = this.#begun[i]!;
      if (begun.firstRound <= round) return begun.tick;
    }
    return -Infinity;
  }
}
