/** Formats a simulated run as text. */
import { describeOperation } from '../history/describe.ts';
import { innerLines } from '../history/inner-calls.ts';
import { faultCounts, rareOf } from '../report/coverage.ts';
import { isLost, lossText } from '../report/hold-text.ts';
import { counted } from '../report/numbers.ts';
import { faultDetail, faultName, idleReasons, hadEffect } from '../report/fault-text.ts';
import type { Phase, RunRecord, Violation } from './run-record.ts';
import { outcomeOf } from './outcome.ts';
import { withAllSituations } from './sometimes.ts';
import { lacksOf, lacksText } from './vacuity.ts';

const MS_PER_S = 1_000;
/** The steps of a run are printed if there are at most this many. */
const MAX_SHOWN = 100;

/** The result of the run in one line. */
export function outcomeLine(record: RunRecord): string {
  const { violation, results, seed, workload } = record;
  const run = `seed ${seed}, ${workload.name}`;
  if (violation !== undefined && outcomeOf(record) === 'unknown') {
    return `${run}: could not be checked: ${violation.message}`;
  }
  if (violation !== undefined) {
    return `${run}: violation of ${violation.check}: ${violation.message}`;
  }
  const unknown = results.find(({ verdict }) => verdict.type === 'unknown')?.verdict;
  const lacks = lacksOf(record);
  const nothing = `tested nothing: ${lacksText(lacks)}`;
  if (unknown?.type === 'unknown') {
    return `${run}: unknown: ${unknown.why}${lacks.length === 0 ? '' : `; ${nothing}`}`;
  }
  const { history, faults, durationMs } = record;
  const time = `${seconds(durationMs)}${record.harness === 'simulation' ? ' simulated' : ''}`;
  const done = counted(history.length, 'operation');
  const happened = faults.filter(hadEffect).length;
  const size = `${done} under ${counted(happened, 'fault')} in ${time}`;
  if (lacks.length === 0) return `${run}: passed, ${size}`;
  const outcome = outcomeOf(record) === 'passed' ? 'passed, but' : 'unknown:';
  return `${run}: ${outcome} ${nothing}; ${size}`;
}

/** The faults that had no effect, with their reasons; no line if all of them took effect. */
export function idleFaultLines({ faults }: RunRecord): readonly string[] {
  const idle = faults.filter((fault) => !hadEffect(fault)).length;
  if (idle === 0) return [];
  const share = `${idle} of ${counted(faults.length, 'fault')}`;
  return [`${share} had no effect: ${idleReasons(faults).join('; ')}`];
}

/** What is known about the cause of the violation. */
export function explanationLines({ explanations = [] }: Violation): readonly string[] {
  return explanations.flatMap(({ text, details }) => [
    `  ${text}`,
    ...details.map((detail) => `    ${detail}`),
  ]);
}

/** How soon a cluster of real processes recovered, each time it was healed. */
export function healingLine(record: RunRecord): string {
  const { rounds, longestLivenessMs, longestConvergenceMs } = healingOf(record);
  if (rounds === 0) return 'no round was completed';
  const took = `at most ${seconds(longestLivenessMs)}`;
  return (
    `rounds: ${rounds}; a healed majority took a write after ${took}, ` +
    `all nodes were equal after at most ${seconds(longestConvergenceMs)} more`
  );
}

interface HealingTimes {
  readonly rounds: number;
  readonly longestLivenessMs: number;
  readonly longestConvergenceMs: number;
}

function healingOf({ phases }: RunRecord): HealingTimes {
  const lengthsOf = (wanted: Phase['name']): number[] =>
    phases.flatMap(({ name, fromMs, toMs }) =>
      name === wanted ? [Math.round(toMs - fromMs)] : [],
    );
  const converged = lengthsOf('convergence');
  return {
    rounds: converged.length,
    longestLivenessMs: Math.max(0, ...lengthsOf('liveness')),
    longestConvergenceMs: Math.max(0, ...converged),
  };
}

function seconds(ms: number): string {
  return `${(ms / MS_PER_S).toFixed(1)} s`;
}

const PHASES: Readonly<Record<Phase['name'], string>> = {
  setup: 'the nodes start',
  safety: 'faults begin',
  liveness: 'a majority is healed, and the rest fails for good',
  convergence: 'all is healed',
  snapshots: 'nodes start from snapshots',
  finish: 'last calls',
};

interface TraceEvent {
  readonly atMs: number;
  readonly text: string;
  /** Lines that are indented below the event. */
  readonly details?: readonly string[];
}

/** The faults and operations sorted by time, if there are few enough to read. */
export function eventLines(record: RunRecord): readonly string[] {
  const { history, violation } = record;
  const faults = record.faults.filter(hadEffect);
  if (faults.length + history.length > MAX_SHOWN) return [];
  const lost = record.holds?.filter(isLost) ?? [];
  const events: readonly TraceEvent[] = [
    ...faults.map(({ fault, targets, fromMs, note }) => {
      const whom = ` (${targets.join(', ')})`;
      const detail = [faultDetail(fault), note ?? ''].filter((text) => text !== '').join('; ');
      const more = detail === '' ? '' : `: ${detail}`;
      return { atMs: fromMs, text: `fault: ${faultName(fault)}${whom}${more}` };
    }),
    ...lost.map((hold) => ({ atMs: hold.toMs, text: lossText(hold, record) })),
    ...record.phases.map(({ name, fromMs }) => ({ atMs: fromMs, text: PHASES[name] })),
    ...history.map((operation) => ({
      atMs: operation.call / 1e6,
      text: describeOperation(operation),
      details: innerLines(operation),
    })),
    ...(violation === undefined ? [] : [{ atMs: violation.atMs, text: 'the violation is found' }]),
  ];
  return events
    .toSorted((a, b) => a.atMs - b.atMs)
    .flatMap(({ atMs, text, details = [] }) => {
      const time = `  ${atMs.toFixed(1).padStart(9)} ms  `;
      return [time + text, ...details.map((line) => `${' '.repeat(time.length)}  ${line}`)];
    });
}

/** A run as `-w json` prints it. */
export function runJson(record: RunRecord): Record<string, unknown> {
  const { seed, workload, violation, history, faults, durationMs, wallMs } = record;
  const isReal = record.harness === 'real';
  return {
    seed,
    workload: workload.name,
    outcome: outcomeOf(record),
    violation: violation ?? null,
    operations: history.length,
    faults: faults.filter(hadEffect).length,
    faultsWithoutEffect: faults.filter((fault) => !hadEffect(fault)).length,
    testedNothing: lacksOf(record),
    ...(isReal ? realJson(record) : { traceHash: record.traceHash }),
    [isReal ? 'durationMs' : 'simulatedMs']: Math.round(durationMs),
    wallMs: Math.round(wallMs),
  };
}

function realJson(record: RunRecord): Record<string, unknown> {
  const { configuration, replay } = record;
  const sometimes = withAllSituations(record.sometimes);
  const { store, nodes } = configuration;
  const carriedOut = Object.fromEntries(faultCounts(record));
  const rare = rareOf(record);
  return { store, nodes, carriedOut, rare, sometimes, ...healingOf(record), replay };
}
