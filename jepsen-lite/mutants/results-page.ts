/** The results of planted bugs, as a page in Markdown. */
import { seconds, summaryLine, summaryOf } from './results-text.ts';
import type { Exploration, MutantResult } from './outcome.ts';

/** Where and how the runs were made. */
export interface Circumstances {
  /** The date, as in 2026-01-31. */
  readonly date: string;
  readonly machine: string;
  readonly command: string;
}

/** A section of the page, for the bugs that are detected in one way. */
interface Section {
  readonly kind: MutantResult['noticedBy'];
  readonly title: string;
  readonly text: string;
}

const SECTIONS: readonly Section[] = [
  {
    kind: 'violation',
    title: 'Bugs in the tested code',
    text: `Each seed is a run in which faults come and go, and they are tried until one shows a
violation that the same seed does not show without the bug. Faults and operations are what was left
of that run once all was left out that is not needed. Where there are none, the process died.`,
  },
  {
    kind: 'situation',
    title: 'Faults that do nothing',
    text: 'They are noticed by a situation that comes about no more.',
  },
];

const COLUMNS = [
  'id',
  'the bug',
  'found by',
  'seeds',
  'simulated s',
  'core s',
  'wall s',
  'faults',
  'operations',
  'nodes',
  'explore',
];
const LEFT_COLUMNS = 3;

/** The whole page. */
export function resultsPage(results: readonly MutantResult[], how: Circumstances): string {
  const { date, machine, command } = how;
  const sections = SECTIONS.flatMap((section) => {
    const ofKind = results.filter(({ noticedBy }) => noticedBy === section.kind);
    return ofKind.length === 0 ? [] : [sectionText(section, ofKind)];
  });
  return `# Planted bugs

A checker that has never found anything proves nothing: bugs are planted, one at a time, in a copy
of the build, and each has to be found. This page was written by
\`${command}\` on ${date} (${machine}).

${sections.join('\n')}`;
}

function sectionText({ title, text }: Section, results: readonly MutantResult[]): string {
  const summary = summaryLine(summaryOf(results));
  return `## ${title}\n\n${text}\n\n${summary}.\n\n${markdownTable(results)}\n`;
}

function row(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`;
}

function markdownTable(results: readonly MutantResult[]): string {
  const rule = COLUMNS.map((_, at) => (at < LEFT_COLUMNS ? '---' : '--:'));
  return [row(COLUMNS), row(rule), ...results.map((result) => row(cellsOf(result)))].join('\n');
}

function cellsOf({ id, breaks, outcome, explored }: MutantResult): readonly string[] {
  const name = `\`${id}\``;
  const { seeds, simulatedMs, cpuMs, wallMs } = outcome;
  const cost = [String(seeds), seconds(simulatedMs), seconds(cpuMs), seconds(wallMs)];
  const found = exploredCell(explored);
  if (outcome.type === 'survived') {
    return [name, breaks, '**not found**', ...cost, '', '', '', found];
  }
  const { small } = outcome.run ?? {};
  const size =
    small === undefined
      ? ['', '', '']
      : [small.faults, small.operations, small.nodes].map((count) => String(count));
  return [name, breaks, outcome.check, ...cost, ...size, found];
}

/** The options with which `jepsen-lite explore` finds the bug, and its processor time. */
function exploredCell(explored: Exploration | undefined): string {
  if (explored === undefined) return '';
  const { check, options, cpuMs } = explored;
  return check === null ? '**not found**' : `\`${options}\`: ${seconds(cpuMs)} s`;
}
