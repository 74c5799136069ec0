/** Leaves dead letters before each step of an upgrade, and retries them after it. */
import assert from 'node:assert/strict';
import type { DeadLetter, TypedMachine } from '../../../src/index.ts';
import { RUN_EVERY_MS, type ChoreCommand, type ChoreState } from './chores.ts';

export type ChoreMachine = TypedMachine<ChoreCommand, string, undefined, ChoreState, never, number>;
export type Until = (what: string, holds: () => boolean | Promise<boolean>) => Promise<void>;
type Letters = readonly DeadLetter<ChoreCommand, number>[];

async function lettersOf(machine: ChoreMachine): Promise<Letters> {
  const letters = [];
  for await (const letter of machine.deadLetters()) letters.push(letter);
  return letters;
}

export class ChoreRounds {
  readonly #machines: readonly ChoreMachine[];
  readonly #until: Until;
  #round = 0;
  #letters: Letters = [];

  /** `machines` has the machine of one client of each release. They take turns. */
  constructor(machines: readonly ChoreMachine[], until: Until) {
    this.#machines = machines;
    this.#until = until;
  }

  get #machine(): ChoreMachine {
    return this.#machines[this.#round % this.#machines.length]!;
  }

  /** Retries the dead letters of the last round, and leaves those of the next. */
  async next(): Promise<void> {
    if (this.#round === 0) await this.#machine.propose({ type: 'begin', round: 0 });
    else await this.#retry();
    const [machine, round] = [this.#machine, ++this.#round];
    await machine.propose({ type: 'break', round });
    await this.#until('two dead letters', async () => {
      this.#letters = await lettersOf(machine);
      return this.#letters.length >= 2;
    });
    assert.deepEqual(this.#letters.map(({ type }) => type).toSorted(), ['effect', 'timer']);
  }

  async #retry(): Promise<void> {
    const [machine, round] = [this.#machine, this.#round];
    assert.deepEqual(await lettersOf(machine), this.#letters);
    await machine.propose({ type: 'repair', round });
    assert.equal(await machine.retry(this.#letters.map(({ id }) => id)), 2);
    await this.#until(`the timer and the effect of round ${round}`, async () => {
      const { fired, handled } = await machine.query(undefined);
      return fired === round && handled === round;
    });
  }

  /** Applies the command for which edited code returns another result. */
  async probe(): Promise<void> {
    await this.#machine.propose({ type: 'probe', round: this.#round });
  }

  /** The schedule still runs, and has run once for each second since it was set. */
  async check(): Promise<void> {
    await this.#retry();
    const now = Date.now();
    const read = (): Promise<ChoreState> => this.#machine.query(undefined);
    await this.#until('the schedule', async () => (await read()).lastDue >= now);
    const { runs, firstDue, lastDue } = await read();
    assert.equal(runs, (lastDue - firstDue) / RUN_EVERY_MS + 1, 'the runs of the schedule');
    assert.deepEqual(await lettersOf(this.#machine), []);
  }
}
