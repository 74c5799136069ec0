/** The comparison of a service with Redis in `docs/reference/performance.md`. */
import { medians, ratio, type Row } from '../measure/figures.ts';
import { nameOfEarlier } from '../rows/family.ts';
import { number } from './number.ts';

const PROCESSES = ['has the store', 'beside it', 'with a thread', 'leader', 'follower'];

/**
 * Returns a table in Markdown, or nothing if Redis was not measured. The ratios of the `earlier`
 * version are in parentheses.
 */
export function redisTable(all: readonly Row[], earlier: string | undefined): string {
  const rows = all.filter(({ family }) => family === 'service');
  const lines = rows
    .filter(({ contestant }) => contestant === 'redis')
    .map((redis) => `| ${cellsOf(redis, rows, earlier).join(' | ')} |`);
  if (lines.length === 0) return '';
  const titles = `| | Redis, a second | ${PROCESSES.join(' | ')} |`;
  return `${[titles, '|---|--:|--:|--:|--:|--:|--:|', ...lines].join('\n')}\n`;
}

function cellsOf(redis: Row, rows: readonly Row[], earlier: string | undefined): string[] {
  const factorOf = (name: string): string => {
    const row = rows.find(({ point, contestant }) => point === redis.point && contestant === name);
    const factor = row && ratio(row, redis, 'perSecond');
    return factor === undefined ? 'failed' : `${number(factor, factor < 1 ? 2 : 1)}x`;
  };
  const factors = PROCESSES.map((name) =>
    earlier === undefined
      ? factorOf(name)
      : `${factorOf(name)} (${factorOf(nameOfEarlier(name, earlier))})`,
  );
  return [redis.point, number(medians(redis.runs)['perSecond'], 0), ...factors];
}
