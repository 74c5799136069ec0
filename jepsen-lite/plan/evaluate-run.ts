/** Checks the history of a plan's run, and builds its record. */
import { basename } from 'node:path';
import { checkers } from '../checkers/index.ts';
import type { Checker } from '../checkers/verdict.ts';
import { withFaultCounts } from '../report/coverage.ts';
import { isLost } from '../report/hold-text.ts';
import { RUN_RECORD_VERSION } from '../simulation/run-record.ts';
import type {
  CheckResult,
  Explanation,
  LockHold,
  RunRecord,
  Violation,
} from '../simulation/run-record.ts';
import type { Sometimes } from '../simulation/sometimes.ts';
import type { Violations } from '../simulation/violations.ts';
import { checkerOf } from '../user/machine-workload.ts';
import { evaluate, type ViolatedGuarantee } from '../workloads/evaluate.ts';
import { DEFAULT_MODEL } from './calls.ts';
import { kindsOf, PLAN_GROUPS } from './draw-faults.ts';
import type { Plan } from './plan.ts';
import type { PlanOptions } from './plan-options.ts';
import { wrongReadOf } from './wrong-read.ts';

/** What happened in a run. */
export interface PlanFacts extends Pick<
  RunRecord,
  'phases' | 'faults' | 'history' | 'nodes' | 'holds' | 'durationMs' | 'wallMs'
> {
  readonly sometimes: Sometimes;
  /** What programs printed before they ended by themselves, or failed to serve. */
  readonly outputs: readonly Explanation[];
  /** Why disk faults could not be injected; undefined if they could. */
  readonly noDisks: string | undefined;
}

export function evaluateRun(
  plan: Plan,
  options: PlanOptions,
  facts: PlanFacts,
  violations: Violations,
): RunRecord {
  const { sometimes, noDisks, outputs, ...happened } = facts;
  const { seed, clients, faultsMs, everyMs, faults, file, replay } = options;
  const checker = checkerFor(plan);
  const { results, broken } = evaluate({ checkers: [checker] }, facts.history);
  // A violation that clients saw is more informative than how the run ended.
  const found = broken === undefined ? violations.first : violationOf(broken, facts);
  const violation = found && withExplanations(found, outputs);
  const ids = facts.nodes.map(({ node }) => node);
  const met = Object.entries(withFaultCounts(sometimes.counts(), facts.faults)).filter(
    ([, count]) => count > 0,
  );
  return {
    version: RUN_RECORD_VERSION,
    harness: 'real',
    seed,
    workload: { name: basename(file), promise: checker.promise },
    configuration: { nodes: ids.length, clients, faultsMs, everyMs, faults },
    replay,
    ...happened,
    messages: { sent: 0, kept: [], choice: 'none: the contents of sockets are not recorded' },
    sometimes: Object.fromEntries(met),
    results: [
      ...results.map((result) => withSameContradiction(result, violation)),
      ...(faults.includes('pause-holder') ? withoutLoss(facts.holds) : []),
    ],
    ...(violation !== undefined && { violation }),
    possibleFaults: kindsOf(ids, PLAN_GROUPS),
    notTested: noDisks === undefined ? NOT_TESTED : [...NOT_TESTED, `bad disks: ${noDisks}`],
    traceHash: null,
  };
}

const NOT_TESTED: readonly string[] = [
  'power loss: a killed process loses nothing that the system caches',
  'clocks that run wrong',
];

/** A run that was to take locks from their holders has shown nothing if none lost its lock. */
function withoutLoss(holds: readonly LockHold[] = []): CheckResult[] {
  if (holds.some(isLost)) return [];
  const why = `no holder lost its lock: ${whyNoLoss(holds)}`;
  const verdict = { type: 'unknown', why, provesNothing: true } as const;
  return [{ checker: 'pause-holder', promise: 'a holder acts after it lost its lock', verdict }];
}

function whyNoLoss(holds: readonly LockHold[]): string {
  if (holds.length === 0) return "no node or client program printed 'jepsen-lite: acquired NAME'";
  if (!holds.some(({ end }) => end === 'released')) {
    return "no holder printed 'jepsen-lite: released NAME'";
  }
  return 'check lockTtl, let several processes compete for the lock, or hold it for longer';
}

/** Adds explanations to those that the violation has. */
export function withExplanations(violation: Violation, more: readonly Explanation[]): Violation {
  if (more.length === 0) return violation;
  return { ...violation, explanations: [...(violation.explanations ?? []), ...more] };
}

function violationOf(
  { checker, message, operations }: ViolatedGuarantee,
  { history, nodes, durationMs }: PlanFacts,
): Violation {
  const found = { check: checker, message, operations, atMs: durationMs, nodes: [] };
  const read = checker === 'register' ? wrongReadOf(history, nodes.length === 1) : undefined;
  if (read === undefined) return found;
  const positions = read.operations.map((operation) => history.indexOf(operation));
  return { ...found, ...read, operations: positions };
}

/** Makes the checker's verdict name the same contradiction as the violation. */
function withSameContradiction(result: CheckResult, violation: Violation | undefined): CheckResult {
  const { checker, verdict } = result;
  if (verdict.type !== 'illegal' || violation?.check !== checker) return result;
  return { ...result, verdict: { ...verdict, message: violation.message } };
}

function checkerFor({ check, model = DEFAULT_MODEL, level }: Plan): Checker {
  if (check !== undefined) return checkerOf(check);
  const checker = checkers[model]!;
  if (level === undefined) return checker;
  return {
    ...checker,
    check: (history, options) => checker.check(history, { ...options, level }),
  };
}
