/** The results of planted bugs, in lines and numbers; `results-page.ts` makes a page of them. */
import { unreachable } from '../../src/base/index.ts';
import { counted } from '../report/numbers.ts';
import type { Exploration, Kill, MutantResult, Outcome } from './outcome.ts';

const MS_PER_S = 1_000;

/** `killed` are the bugs that were found, and `survived` the others, as `-w json` names them. */
export interface ResultsSummary {
  readonly killed: number;
  readonly survived: number;
  /** Median CPU time of the bugs that were found; null if there are none. */
  readonly medianCpuMs: number | null;
  readonly medianWallMs: number | null;
  /** Median number of faults left in the runs that were shrunk. */
  readonly medianFaults: number | null;
  readonly medianOperations: number | null;
}

export function summaryOf(results: readonly MutantResult[]): ResultsSummary {
  const ofType = (type: Outcome['type']): number =>
    results.filter(({ outcome }) => outcome.type === type).length;
  const kills = results.flatMap(({ outcome }) => (outcome.type === 'killed' ? [outcome] : []));
  const small = kills.flatMap(({ run }) => run?.small ?? []);
  return {
    killed: ofType('killed'),
    survived: ofType('survived'),
    medianCpuMs: medianOf(kills.map(({ cpuMs }) => cpuMs)),
    medianWallMs: medianOf(kills.map(({ wallMs }) => wallMs)),
    medianFaults: medianOf(small.map(({ faults }) => faults)),
    medianOperations: medianOf(small.map(({ operations }) => operations)),
  };
}

/** Returns the median; for an even count, the greater of the two middle numbers. */
function medianOf(numbers: readonly number[]): number | null {
  return numbers.toSorted((a, b) => a - b)[numbers.length >>> 1] ?? null;
}

/** The result of one bug as a line, printed as soon as it is known. */
export function resultLine({ id, breaks, outcome, explored }: MutantResult): string {
  const line = `${id}: ${breaks}: ${outcomeText(outcome)}`;
  return explored === undefined ? line : `${line}; ${exploredText(explored)}`;
}

function exploredText({ options, check, states, cpuMs }: Exploration): string {
  const cost = `${counted(states, 'state')}, ${seconds(cpuMs)} s`;
  return `explore ${options}: ${check ?? 'NOT FOUND'} (${cost})`;
}

function outcomeText(outcome: Outcome): string {
  switch (outcome.type) {
    case 'killed':
      return `found by ${outcome.check} ${costText(outcome)}${sizeText(outcome)}`;
    case 'survived':
      return `NOT FOUND ${costText(outcome)}`;
    default:
      return unreachable(outcome);
  }
}

function costText({ seeds, simulatedMs, cpuMs }: Omit<Kill, 'type' | 'check' | 'message'>): string {
  const runs = counted(seeds, 'seed');
  return `after ${runs}, ${seconds(simulatedMs)} s simulated, in ${seconds(cpuMs)} s of one core`;
}

function sizeText({ run }: Kill): string {
  if (run?.small === undefined) return '';
  const { faults, operations, nodes } = run.small;
  const things = `${counted(faults, 'fault')}, ${counted(operations, 'operation')}`;
  return `; enough: ${things}, ${counted(nodes, 'node')}`;
}

export function seconds(ms: number): string {
  return (ms / MS_PER_S).toFixed(1);
}

export function summaryLine(summary: ResultsSummary): string {
  const { killed, survived, medianCpuMs, medianWallMs } = summary;
  const counts = `${killed} found, ${survived} not found`;
  if (medianCpuMs === null || medianWallMs === null) return counts;
  const times = `${seconds(medianCpuMs)} s of one core, ${seconds(medianWallMs)} s on the clock`;
  return `${counts}; in the median after ${times}${smallText(summary)}`;
}

function smallText({ medianFaults, medianOperations }: ResultsSummary): string {
  if (medianFaults === null || medianOperations === null) return '';
  const faults = counted(medianFaults, 'fault');
  return `; enough in the median: ${faults}, ${counted(medianOperations, 'operation')}`;
}
