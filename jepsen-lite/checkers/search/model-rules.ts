/**
 * Search rules for any model. Where the states that an operation reads and writes are unknown, they
 * call the model's `step`.
 */
import type { Operation } from '../../history/operation.ts';
import type { Model } from '../model.ts';
import { NONE, type Accesses } from './accesses.ts';
import { OpenCalls } from './open-calls.ts';
import type { PendingList } from './pending-list.ts';
import { IMPOSSIBLE, type Rules } from './rules.ts';

export class ModelRules<State> implements Rules {
  readonly initial: number;
  readonly #model: Model<State>;
  readonly #operations: readonly Operation[];
  readonly #accesses: Accesses;
  readonly #open: OpenCalls;
  /** The model's states by state number; those not reached yet are missing. */
  readonly #states: (State | undefined)[] = [];
  /**
   * A cache of `step`: for each operation, the last state it was tried in, and the resulting state.
   */
  readonly #triedIn: number[];
  readonly #nextThere: number[];

  constructor(model: Model<State>, operations: readonly Operation[], accesses: Accesses) {
    this.#model = model;
    this.#operations = operations;
    this.#accesses = accesses;
    this.#open = new OpenCalls(operations, (i) => model.kindOf?.(operations[i]!) ?? i);
    this.#triedIn = Array<number>(operations.length).fill(IMPOSSIBLE);
    this.#nextThere = Array<number>(operations.length).fill(0);
    this.initial = accesses.initial;
    this.#states[this.initial] = model.initial;
  }

  next(state: number, operation: number): number {
    const { isOther, reads, avoids, writes } = this.#accesses;
    if (!isOther[operation]!) {
      if (reads[operation] !== NONE && reads[operation] !== state) return IMPOSSIBLE;
      if (avoids[operation] === state) return IMPOSSIBLE;
      if (writes[operation] === NONE) return state;
    }
    if (this.#triedIn[operation] === state) return this.#nextThere[operation]!;
    const next = this.#model.step(this.#states[state]!, this.#operations[operation]!);
    const number = next === undefined ? IMPOSSIBLE : this.#keep(next);
    this.#triedIn[operation] = state;
    this.#nextThere[operation] = number;
    return number;
  }

  isFree(state: number, operation: number): boolean {
    return (
      this.#model.readsOnly(this.#operations[operation]!) && this.next(state, operation) === state
    );
  }

  choices(state: number, pending: PendingList): readonly number[] {
    const choices: number[] = [];
    let wanted = NONE;
    let wantedBy = Infinity;
    let node = pending.first;
    for (; !pending.isReturn(node); node = pending.after(node)) {
      const operation = pending.operationAt(node);
      const reads = this.#accesses.reads[operation]!;
      const end = this.#operations[operation]!.return!;
      if (reads === NONE || reads === state) choices.push(operation);
      else if (end < wantedBy) [wanted, wantedBy] = [reads, end];
    }
    // Calls of unknown outcome may come at any time, so those that nothing depends on are left to
    // the end.
    const end = this.#operations[pending.operationAt(node)]!.return!;
    for (let kind = 0; kind < this.#open.kinds && this.#open.isCalled(kind, end); kind++) {
      const operation = this.#open.earliest(kind, end);
      if (operation !== -1) choices.push(operation);
    }
    return wanted === NONE ? choices : this.#towards(wanted, state, choices);
  }

  futureOf(state: number): number {
    return state;
  }

  kindOf(operation: number): number {
    return this.#open.kindOf(operation);
  }

  take(operation: number): void {
    if (this.#operations[operation]!.return === null) this.#open.take(operation);
  }

  giveBack(operation: number): void {
    if (this.#operations[operation]!.return === null) this.#open.giveBack(operation);
  }

  /**
   * Tries first the operations whose result looks like a prefix of the state that the next return
   * requires. This helps with texts and lists that grow.
   */
  #towards(wanted: number, state: number, choices: readonly number[]): readonly number[] {
    const text = this.#accesses.textOf(wanted);
    const [near, far]: [number[], number[]] = [[], []];
    for (const operation of choices) {
      const next = this.next(state, operation);
      if (next === IMPOSSIBLE) continue;
      const isNear = text.startsWith(this.#accesses.textOf(next).slice(0, -1));
      (isNear ? near : far).push(operation);
    }
    return [...near, ...far];
  }

  #keep(state: State): number {
    const number = this.#accesses.numberOf(this.#model.textOf(state));
    this.#states[number] ??= state;
    return number;
  }
}
