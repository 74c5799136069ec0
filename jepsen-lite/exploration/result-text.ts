/** Formats the result of an exploration as text. */
import { counted } from '../report/numbers.ts';
import type { Explored } from './messages.ts';
import type { TraceLine } from './trace-text.ts';

const MS_PER_S = 1_000;
const NUMBER_CHARS = 4;

export function resultLine(result: Explored): string {
  const { states, cpuMs, finding } = result;
  const cost = `${counted(states, 'state')}, ${(cpuMs / MS_PER_S).toFixed(1)} s of one core`;
  if (finding === undefined) return `${coverText(result)}: ${cost}`;
  return `violation of ${finding.check}: ${finding.message} (${cost})`;
}

const WHY = {
  time: 'the time was up',
  memory: 'the memory was used up',
  interrupted: 'it was interrupted',
} as const;

/** Describes which event orders the search has covered. */
function coverText({ ended, surprises }: Explored): string {
  if (ended === 'all') return 'passed in all orders';
  const some = `in all orders with up to ${counted(surprises, 'surprise')}`;
  if (ended === 'surprises' || ended === 'violation') return `passed ${some}`;
  if (surprises < 0) return `no violation before ${WHY[ended]}, though many orders are left`;
  return `passed ${some} before ${WHY[ended]}`;
}

/** The steps, numbered, each followed by the state of the node that it has changed. */
export function traceLines(story: readonly TraceLine[]): readonly string[] {
  return story.flatMap(({ step, node, finding }, at) => {
    const lines = [`${String(at + 1).padStart(NUMBER_CHARS)}  ${step}`];
    const indent = ' '.repeat(NUMBER_CHARS + 2 + 2);
    if (node !== undefined) lines.push(`${indent}${node}`);
    if (finding !== undefined) lines.push(`${indent}violation of ${finding.check}`);
    return lines;
  });
}
