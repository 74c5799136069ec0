/** The table of features in `docs/reference/performance.md`. */
import { ratio, type Row } from '../measure/figures.ts';
import { FEATURES, labelOf, sizesOf } from '../rows/features.ts';
import { number } from './number.ts';

/** Returns a table in Markdown, or nothing if no feature was measured. */
export function featureTable(all: readonly Row[]): string {
  const rows = all.filter(({ family }) => family === 'features');
  const ratioAt = (label: string): number | undefined => {
    const [ours, baseline] = rows.filter(({ point }) => point === label);
    return baseline && ratio(ours!, baseline, 'micros');
  };
  const lines = FEATURES.flatMap((feature) => {
    const { name, baseline, size, unit } = feature;
    const ratios = sizesOf(feature).map((one) => ratioAt(labelOf(feature, one)));
    if (ratios.every((one) => one === undefined)) return [];
    const cells = [name, baseline, `${number(size, 0)} ${unit}`];
    return `| ${[...cells, ...ratios.map((one) => number(one, 1))].join(' | ')} |`;
  });
  if (lines.length === 0) return '';
  const titles = '| | baseline | size | at that size | at ten times |';
  return `${[titles, '|---|---|---|--:|--:|', ...lines].join('\n')}\n`;
}
