/**
 * Tracks the calls of a recorded process, and the contents that its store may have as a result. The
 * process and the reader of its trace each keep a `History`, and feed it the same marks.
 */
import { afterRecovery, applied, EMPTY_MODEL, type Model } from '../model.ts';
import { Random } from '../random.ts';
import { STEPS, type Call, type Step } from './steps.ts';

export interface Begun extends Call {
  readonly step: Step;
  readonly number: number;
}

/** A progress report that a recorded process writes into its trace. */
export type Mark =
  | { readonly type: 'opened' }
  | { readonly type: 'begun'; readonly step: Step }
  | { readonly type: 'resolved'; readonly number: number }
  | { readonly type: 'rejected' }
  /** The store was closed after a fault. */
  | { readonly type: 'closed' }
  /** The reopened store holds the content `History.allowed()[position]`. */
  | { readonly type: 'holds'; readonly position: number }
  /** The process has found a violation, and ends. */
  | { readonly type: 'violation'; readonly message: string };

/** A mark with the number of its driver's changes that were acknowledged: see `ChangeHistory`. */
export type TracedMark = Mark & { readonly durable: number };

function after(model: Model, { operation }: Call): Model {
  return operation === 'reopen' ? afterRecovery(model) : applied(model, operation);
}

export class History {
  readonly #random: Random;
  /**
   * The possible contents of the store, leaving out pending calls. There are several if a rejected
   * call may have taken effect.
   */
  #settled: readonly Model[] = [EMPTY_MODEL];
  #pending: Begun[] = [];
  /** Every call so far. A call's number is its position. */
  readonly calls: Begun[] = [];

  constructor(seed: number) {
    this.#random = new Random(seed);
  }

  /** The oldest pending call. */
  get running(): Begun | undefined {
    return this.#pending[0];
  }

  /** The contents that a crash may leave now. The first has only what was acknowledged. */
  allowed(): Model[] {
    return this.#settled.flatMap((settled) => {
      const models = [settled];
      for (const call of this.#pending) models.push(after(models.at(-1)!, call));
      return models.map(afterRecovery);
    });
  }

  follow(mark: Mark): void {
    if (mark.type === 'begun') {
      const model = this.#pending.reduce(after, this.#settled[0]!);
      const call = STEPS[mark.step](model, this.#random);
      this.calls.push({ ...call, step: mark.step, number: this.calls.length });
      this.#pending.push(this.calls.at(-1)!);
    } else if (mark.type === 'resolved') {
      // Calls take effect in order, so every call before the resolved one is durable as well.
      const done = this.#pending.filter(({ number }) => number <= mark.number);
      this.#settled = this.#settled.map((model) => done.reduce(after, model));
      this.#pending = this.#pending.slice(done.length);
    } else if (mark.type === 'rejected' || mark.type === 'holds') {
      const allowed = this.allowed();
      this.#settled = mark.type === 'holds' ? [allowed[mark.position]!] : allowed;
      this.#pending = [];
    }
  }
}
