/** Converts any program's history into a `RunRecord`, so that the report can draw it. */
import { basename } from 'node:path';
import type { Checker, Contradiction, Verdict } from '../checkers/verdict.ts';
import type { Operation } from '../history/operation.ts';
import { linesOf } from '../history/read.ts';
import { spanOf, unitOf } from '../history/unit.ts';
import { RUN_RECORD_VERSION } from '../simulation/run-record.ts';
import type { RunRecord, Violation } from '../simulation/run-record.ts';

const NS_PER_MS = 1e6;

export interface CheckedHistory {
  readonly file: string;
  /**
   * The history exactly as `readHistory` returned it, so that its line numbers can be looked up.
   */
  readonly history: readonly Operation[];
  readonly checker: Checker;
  readonly verdict: Verdict;
  /** The value that registers had at first, if they had one. */
  readonly initial: unknown;
  /** The command that repeats the check. */
  readonly replay: string;
  readonly wallMs: number;
  /** Describes the operations of a contradiction, one a line. */
  readonly listed: (contradiction: Contradiction) => readonly string[];
}

export function recordOfHistory(checked: CheckedHistory): RunRecord {
  const { file, history, checker, verdict, initial, replay, wallMs } = checked;
  const { name, promise } = checker;
  const drawn = drawnHistory(history);
  const violation = verdict.type === 'illegal' ? violationOf(verdict, checked, drawn) : undefined;
  return {
    version: RUN_RECORD_VERSION,
    harness: 'recorded',
    seed: 0,
    workload: { name: basename(file), promise },
    configuration: {},
    replay,
    phases: [],
    faults: [],
    history: drawn.map(({ operation }) => operation),
    nodes: [],
    messages: { sent: 0, kept: [], choice: 'none' },
    sometimes: {},
    results: [{ checker: name, promise, verdict }],
    ...(violation !== undefined && { violation }),
    possibleFaults: [],
    notTested: [],
    traceHash: null,
    durationMs: spanOf(drawn.map(({ operation }) => operation)).last / NS_PER_MS,
    wallMs,
    timeUnit: unitOf(history),
    initial,
  };
}

interface DrawnOperation {
  readonly original: Operation;
  readonly operation: Operation & { readonly line?: number | undefined };
}

/**
 * Rescales the operations' times for the timeline, and sorts them by call time, which a file need
 * not do.
 */
function drawnHistory(history: readonly Operation[]): readonly DrawnOperation[] {
  const factor = unitOf(history) === 'tick' ? NS_PER_MS : 1;
  const { first, last } = spanOf(history);
  // Start at the first call if the clock began long before it, or the timeline would be mostly
  // empty.
  const begin = first > last - first ? first : 0;
  const at = (time: number): number => (time - begin) * factor;
  const lines = linesOf(history);
  const drawn = history.map((original, i) => {
    const { call, return: end } = original;
    const times = { call: at(call), return: end === null ? null : at(end) };
    return { original, operation: { ...original, ...times, line: lines[i] } };
  });
  return drawn.toSorted((a, b) => a.operation.call - b.operation.call);
}

function violationOf(
  { message, operations, further = [] }: Extract<Verdict, { type: 'illegal' }>,
  { checker, listed }: CheckedHistory,
  drawn: readonly DrawnOperation[],
): Violation {
  const involved = new Set(operations);
  const positions = [...drawn.keys()].filter((position) => involved.has(drawn[position]!.original));
  const ends = positions.map((position) => {
    const { call, return: end } = drawn[position]!.operation;
    return end ?? call;
  });
  const explanations = further.map((one) => ({ text: one.message, details: listed(one) }));
  return {
    check: checker.name,
    message,
    atMs: Math.max(0, ...ends) / NS_PER_MS,
    nodes: [],
    operations: positions,
    ...(explanations.length > 0 && { explanations }),
  };
}
