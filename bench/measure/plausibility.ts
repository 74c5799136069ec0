/**
 * Detects a compared system that is malfunctioning, whose figures would give a flattering ratio.
 */
import { isRate, ratio, type Row } from './figures.ts';
import { median } from './statistics.ts';

/** Both systems do the same work, and the largest real lead that was seen is half of this. */
const MAX_LEAD = 30;
/** The speed of a quiet machine varies by up to a half between runs. */
const MAX_SPREAD = 3;

interface Comparing {
  readonly headline: string;
  readonly peerOf?: (contestant: string) => string | undefined;
}

/** Adds the version to each row of etcd that is plausible, and reports and removes the others. */
export function vetted(
  rows: readonly Row[],
  { headline, peerOf }: Comparing,
  version: string,
  onFailure: (what: string, reason: string) => void,
): Row[] {
  return rows.flatMap((row) => {
    if (row.contestant !== 'etcd') return [row];
    const rivals = rows.filter(
      ({ point, contestant }) => point === row.point && peerOf?.(contestant) === 'etcd',
    );
    const doubt = doubtAbout(row, rivals, headline);
    if (doubt === undefined) return [{ ...row, version }];
    onFailure(`${row.family}, ${row.point}, etcd ${version}`, doubt);
    return [];
  });
}

/**
 * Returns the reason why the row of a peer cannot be trusted, or undefined if it can. A peer that
 * is far ahead is not doubted, so that no loss is hidden.
 *
 * @param rivals the rows that are compared with it
 */
function doubtAbout(peer: Row, rivals: readonly Row[], figure: string): string | undefined {
  const values = peer.runs.map((run) => run[figure] ?? Number.NaN);
  const shown = `${figure} was ${values.map((value) => Number(value.toPrecision(3))).join(', ')}`;
  if (!values.every((value) => value > 0 && Number.isFinite(value))) {
    return `a run has no result (${shown})`;
  }
  const typical = median(values);
  const spread = isRate(figure) ? Math.max(...values) / typical : typical / Math.min(...values);
  if (spread > MAX_SPREAD) {
    return `its median is more than ${MAX_SPREAD} times worse than its best run (${shown})`;
  }
  for (const rival of rivals) {
    const lead = isRate(figure) ? ratio(rival, peer, figure) : ratio(peer, rival, figure);
    if (lead !== undefined && lead > MAX_LEAD) {
      return `it is more than ${MAX_LEAD} times worse than ${rival.contestant} (${shown})`;
    }
  }
  return undefined;
}
