/** Thousands of small histories of a correct object, some with the results of a broken one. */
import type { Operation, OperationType } from '../../../jepsen-lite/history/operation.ts';

/** A number from 0 to below 1. */
export type Random = () => number;

export function randomOf(seed: number): Random {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

export function oneOf<T>(random: Random, choices: readonly T[]): T {
  return choices[Math.floor(random() * choices.length)]!;
}

export interface Plan {
  readonly f: string;
  readonly key?: string;
  readonly value?: unknown;
}

export interface SmallHistoryOptions {
  /** The largest number of operations. */
  readonly most: number;
  readonly plan: (random: Random) => Plan;
  /**
   * An object that executes one operation after another; each call executes one and returns its
   * result.
   */
  readonly object: () => (plan: Plan) => unknown;
  /** A wrong result that a broken object may return. */
  readonly wrong: (random: Random, operation: Operation) => unknown;
  /** Whether the operation creates a revision, if it has this result. */
  readonly isWrite: (plan: Plan, response: unknown) => boolean;
  /** The outcomes of calls, all equally likely; by default most calls return. */
  readonly types?: readonly OperationType[];
}

export interface SmallHistory {
  readonly history: readonly Operation[];
  /** Whether no result was changed, so that the order of the revisions is valid. */
  readonly isSound: boolean;
}

interface Planned {
  readonly plan: Plan;
  readonly timing: Pick<Operation, 'call' | 'return' | 'type'>;
  readonly effect: number;
  readonly happens: boolean;
}

const LATEST_CALL = 10;
const LONGEST = 7;
const TYPES: readonly OperationType[] = ['ok', 'ok', 'ok', 'ok', 'info', 'info', 'fail'];

/**
 * Each operation takes effect at its own moment. In half of the histories, one or two results are
 * then changed. Times are small whole numbers, so that many operations touch. Every operation that
 * took effect has its revision.
 */
export function smallHistory(random: Random, options: SmallHistoryOptions): SmallHistory {
  const count = 1 + Math.floor(random() * options.most);
  const all = Array.from({ length: count }, () => planned(random, options));
  all.sort((a, b) => a.effect - b.effect);
  const carryOut = options.object();
  const lastWrite = new Map<string, number>();
  let made = 0;
  const history = all.map(({ plan, timing, happens }, process): Operation => {
    if (!happens) return { process, ...plan, ...timing, output: null };
    const response = carryOut(plan) ?? null;
    const isWrite = options.isWrite(plan, response);
    if (isWrite) lastWrite.set(plan.key ?? '', ++made);
    const output = timing.type === 'ok' ? response : null;
    const operation = { process, ...plan, ...timing, output };
    if (!isWrite && timing.type === 'info') return operation;
    return { ...operation, revision: lastWrite.get(plan.key ?? '') ?? 0 };
  });
  const isSound = random() < 0.5;
  for (let changes = isSound ? 0 : 1 + Math.floor(random() * 2); changes > 0; changes--) {
    const at = Math.floor(random() * history.length);
    const one = history[at]!;
    if (one.type === 'ok') history[at] = { ...one, output: options.wrong(random, one) };
  }
  return { history, isSound };
}

function planned(random: Random, options: SmallHistoryOptions): Planned {
  const call = Math.floor(random() * LATEST_CALL);
  const type = oneOf(random, options.types ?? TYPES);
  const end = call + Math.floor(random() * LONGEST);
  // A call of unknown outcome may take effect long after.
  const latest = type === 'info' ? LATEST_CALL + LONGEST : end;
  const effect = call + random() * (latest - call);
  const happens = type === 'ok' || (type === 'info' && random() < 0.6);
  const timing = { call, return: type === 'info' ? null : end, type };
  return { plan: options.plan(random), timing, effect, happens };
}
