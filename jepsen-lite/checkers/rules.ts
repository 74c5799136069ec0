/** Checkers that consist of rules, each of which a history may break. */
import type { Operation } from '../history/operation.ts';
import {
  knownCheckOptions,
  provesNothing,
  type CheckOptions,
  type Checker,
  type Contradiction,
  type Verdict,
} from './verdict.ts';

export type { Contradiction };

/** The tolerances of the run, in the history's own unit of time. */
export interface Bounds {
  readonly skewNs: number;
  readonly driftShare: number;
  readonly marginNs: number;
}

/** Checks one rule, and returns a contradiction, or undefined if the rule holds. */
export type Rule<View> = (view: View, bounds: Bounds) => Contradiction | undefined;

export interface RuleChecker<View> {
  readonly name: string;
  readonly promise: string;
  /** Converts the history into the form that the rules read. */
  view(history: readonly Operation[]): View;
  /**
   * The rules in checking order. Only the first broken rule is reported, so root causes come first.
   */
  readonly rules: readonly Rule<View>[];
  /** Counts what was checked, by kind. If all counts are 0, the verdict is `unknown`. */
  counts(view: View): Readonly<Record<string, number>>;
  /**
   * Whether the history contains anything that could contradict a rule. If not, the verdict is
   * `unknown` too, since writes that no client read prove nothing.
   */
  couldFail(view: View): boolean;
  /** The operations that `couldFail` looks for, in words. */
  readonly takes: string;
}

const DEFAULT_MARGIN_MS = 10_000;
const NS_PER_MS = 1e6;

export function ruleChecker<View>(spec: RuleChecker<View>): Checker {
  const { name, promise } = spec;
  return { name, promise, check: (history, options) => checkRules(spec, history, options) };
}

function checkRules<View>(
  spec: RuleChecker<View>,
  history: readonly Operation[],
  options: CheckOptions = {},
): Verdict {
  knownCheckOptions(options);
  const view = spec.view(history);
  const bounds = {
    skewNs: (options.skewMs ?? 0) * NS_PER_MS,
    driftShare: options.driftShare ?? 0,
    marginNs: (options.marginMs ?? DEFAULT_MARGIN_MS) * NS_PER_MS,
  };
  for (const rule of spec.rules) {
    const contradiction = rule(view, bounds);
    if (contradiction !== undefined) return illegal(contradiction);
  }
  const checked = spec.counts(view);
  if (Object.values(checked).every((count) => count === 0)) {
    const wanted = Object.keys(checked).join(', ');
    return { type: 'unknown', why: `the history has none of the operations to check: ${wanted}` };
  }
  if (!spec.couldFail(view)) return provesNothing(spec.takes);
  return { type: 'ok', how: 'rules', checked };
}

function illegal({ message, operations }: Contradiction): Verdict {
  const inOrder = operations.toSorted((a, b) => a.call - b.call);
  return { type: 'illegal', message, operations: inOrder };
}

/** Applies a rule to each part of a view, and returns the first contradiction. */
export function inEach<Part>(
  rule: Rule<Part>,
): Rule<{ readonly parts: ReadonlyMap<string, Part> }> {
  return ({ parts }, bounds) => {
    for (const part of parts.values()) {
      const contradiction = rule(part, bounds);
      if (contradiction !== undefined) return contradiction;
    }
    return undefined;
  };
}

/**
 * Combines checkers. The verdict is the first that is not `ok`; `illegal` comes before `unknown`.
 */
export function allOf(name: string, promise: string, checkers: readonly Checker[]): Checker {
  return {
    name,
    promise,
    orders: (history, options) => {
      return checkers.flatMap((one) => one.orders?.(history, options) ?? []);
    },
    check(history, options) {
      let unknown: Verdict | undefined;
      const checked: Record<string, number> = {};
      const hows = new Set<string>();
      for (const checker of checkers) {
        const verdict = checker.check(history, options);
        if (verdict.type === 'illegal') return verdict;
        if (verdict.type === 'unknown') {
          unknown ??= verdict;
          continue;
        }
        hows.add(verdict.how);
        for (const [what, count] of Object.entries(verdict.checked)) {
          checked[what] = Math.max(checked[what] ?? 0, count);
        }
      }
      return unknown ?? { type: 'ok', how: [...hows].join(', '), checked };
    },
  };
}
