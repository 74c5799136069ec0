/**
 * Finds the order of an object that holds one value at a time, if no value that was read was
 * written twice. Then each read identifies its write, and no search is needed: a write and its
 * reads are adjacent (Gibbons and Korach: "Testing shared memories", 1997), and a compare-and-swap
 * links its value to the previous one.
 */
import { describeOperation } from '../../history/describe.ts';
import type { Operation } from '../../history/operation.ts';
import type { Contradiction } from '../rules.ts';
import { byCall } from '../values.ts';
import { NONE, type Accesses } from './accesses.ts';
import { placeRejected } from './no-op-calls.ts';
import { explainConflict, explainInversion, sortRuns, type RunDescription } from './run-order.ts';
import { ValueLinks, type Run } from './value-links.ts';

export type SearchOutcome =
  /** An order was found. It consists of indexes into the checked list of operations. */
  | { readonly type: 'order'; readonly order: readonly number[] }
  | ({ readonly type: 'none' } & Contradiction);

/**
 * Checks `operations`, which must be sorted by call time. Returns undefined if the values do not
 * determine the order, which proves nothing.
 */
export function checkDistinct(
  operations: readonly Operation[],
  accesses: Accesses,
): SearchOutcome | undefined {
  return new DistinctValues(operations, accesses).check();
}

class DistinctValues {
  readonly #operations: readonly Operation[];
  readonly #accesses: Accesses;
  /** For each state: its writer, and whether a second write of it may have happened. */
  readonly #writer: number[];
  readonly #isWrittenAgain: number[];
  /** The indexes of the operations that certainly took effect. */
  readonly #certain: number[] = [];
  readonly #isCertain: number[];

  constructor(operations: readonly Operation[], accesses: Accesses) {
    this.#operations = operations;
    this.#accesses = accesses;
    const { writes, initial, states } = accesses;
    this.#writer = Array<number>(states).fill(NONE);
    this.#isWrittenAgain = Array<number>(states).fill(0);
    this.#isCertain = Array<number>(operations.length).fill(0);
    for (let i = 0; i < operations.length; i++) {
      if (this.#isCompleted(i)) this.#note(i);
      const state = writes[i]!;
      if (state === NONE) continue;
      const writer = this.#writer[state]!;
      if (writer !== NONE || state === initial) this.#isWrittenAgain[state] = 1;
      if (writer === NONE || !this.#isCompleted(writer)) this.#writer[state] = i;
    }
  }

  check(): SearchOutcome | undefined {
    const { reads, writes, initial } = this.#accesses;
    for (const i of this.#certain) {
      const state = reads[i]!;
      if (state !== NONE && state !== initial && this.#writer[state] === NONE) {
        return this.#invented(i);
      }
    }
    // `#certain` grows in this loop: if a value was certainly read, its write certainly took
    // effect.
    for (const i of this.#certain) {
      const state = reads[i]!;
      if (state === NONE) continue;
      if (this.#isWrittenAgain[state] === 1) return undefined;
      if (this.#writer[state] !== NONE) this.#note(this.#writer[state]!);
    }
    const links = new ValueLinks(this.#operations, this.#accesses);
    for (const i of this.#certain) {
      const state = reads[i]!;
      if (state === NONE) continue;
      const other = writes[i] === NONE ? links.addReader(state, i) : links.addSwap(state, i);
      if (other !== NONE) return this.#swappedTwice(state, other, i);
    }
    return this.#checkRuns(links);
  }

  #checkRuns(links: ValueLinks): SearchOutcome | undefined {
    const { reads, writes, initial } = this.#accesses;
    // Operations that read no particular state and changed nothing, such as failed swaps.
    const rejected = this.#certain.filter((i) => reads[i] === NONE && writes[i] === NONE);
    const starts = this.#certain.filter((i) => reads[i] === NONE && writes[i] !== NONE);
    const runs: Run[] = [];
    let left = this.#certain.length - rejected.length;
    for (const writer of [NONE, ...starts]) {
      const from = writer === NONE ? initial : writes[writer]!;
      const run = links.runFrom(from, writer);
      if (run === undefined) return this.#inverted(links.groupsOf({ from, writer }));
      if (run.size > 0) runs.push(run);
      left -= run.size;
    }
    // The remaining swaps form a cycle without a first value. Leave that to the full search, which
    // explains it better.
    if (left > 0) return undefined;
    const conflict = sortRuns(runs);
    if (conflict !== undefined) {
      const [a, b] = conflict;
      return {
        type: 'none',
        ...explainConflict(this.#describeRun(a, links), this.#describeRun(b, links)),
      };
    }
    const changes = runs.flatMap((run) => links.groupsOf(run).flat());
    if (rejected.length === 0) return { type: 'order', order: changes };
    const order = placeRejected(this.#operations, this.#accesses, changes, rejected);
    return order && { type: 'order', order };
  }

  #invented(i: number): SearchOutcome {
    const operation = this.#operations[i]!;
    const state = this.#accesses.textOf(this.#accesses.reads[i]!);
    const message = `${describeOperation(operation)} found ${state}, which nothing wrote`;
    return { type: 'none', message, operations: [operation] };
  }

  #swappedTwice(state: number, a: number, b: number): SearchOutcome {
    const operations = byCall([this.#operations[a]!, this.#operations[b]!]);
    const [first, second] = operations.map(describeOperation);
    const text = this.#accesses.textOf(state);
    const message = `${first} and ${second} both replaced ${text}, which was there only once`;
    return { type: 'none', message, operations };
  }

  #inverted(groups: readonly (readonly number[])[]): SearchOutcome {
    const explanation = explainInversion(
      groups.map((group) => group.map((i) => this.#operations[i]!)),
    );
    return { type: 'none', ...explanation };
  }

  #describeRun(run: Run, links: ValueLinks): RunDescription {
    const { writes } = this.#accesses;
    const groups = links.groupsOf(run);
    const writers = groups.filter((_, i) => i % 2 === 0).flat();
    const lastWriter = writers.at(-1);
    const to = lastWriter === undefined ? run.from : writes[lastWriter]!;
    const [a, b] = [run.first, run.last].map((i) => groups.findIndex((one) => one.includes(i)));
    const tied = groups.slice(Math.min(a!, b!) + 1, Math.max(a!, b!)).flat();
    const between = tied.filter((i) => writes[i] !== NONE);
    return {
      isInitial: run.writer === NONE,
      from: this.#accesses.textOf(run.from),
      to: this.#accesses.textOf(to),
      first: this.#operations[run.first]!,
      last: this.#operations[run.last]!,
      between: between.map((i) => this.#operations[i]!),
    };
  }

  #isCompleted(i: number): boolean {
    return this.#operations[i]!.return !== null;
  }

  #note(i: number): void {
    if (this.#isCertain[i] === 1) return;
    this.#isCertain[i] = 1;
    this.#certain.push(i);
  }
}
