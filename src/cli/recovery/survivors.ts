/**
 * The surviving data of a cluster that lost its majority, and which copy is the most up to date.
 */
import { HoldfastError } from '../../base/index.ts';
import type { StoreBackup } from '../../index.ts';

/** A surviving node's data directory, with the result of backing it up. */
export interface Survivor extends StoreBackup {
  /** The directory as the user named it. */
  readonly data: string;
  /** The path of the backup that was made of the directory. */
  readonly file: string;
}

/**
 * Picks the most up-to-date log, as a Raft election does: highest last term first. That log has the
 * latest acknowledged writes. A log of an earlier term may be longer, and have a higher revision,
 * because its leader continued alone for a while, but those entries were never committed.
 *
 * @throws HoldfastError `configuration-mismatch` for data of different clusters
 */
export function furthest(survivors: readonly Survivor[]): Survivor {
  const [first, ...others] = survivors;
  if (first === undefined) throw new RangeError('there is no survivor');
  const foreign = others.find(({ clusterId }) => clusterId !== first.clusterId);
  if (foreign !== undefined) {
    throw new HoldfastError(
      'configuration-mismatch',
      `${first.data} belongs to the cluster ${first.clusterId}, and ${foreign.data} to ` +
        `${foreign.clusterId}: compare the directories of one cluster`,
    );
  }
  return others.reduce((best, one) => (isAhead(one, best) ? one : best), first);
}

const isAhead = (one: Survivor, other: Survivor): boolean =>
  one.term > other.term || (one.term === other.term && one.index > other.index);

/**
 * Returns the summary that `recover` prints without `--abandon`: where each log ends, and what to
 * do next.
 */
export function survey(survivors: readonly Survivor[], best: Survivor): string[] {
  const { clusterId, members } = best;
  const lines = survivors.map(({ data, node, term, index, revision, file }) => {
    const log = `its log ends in term ${term} at index ${index}, at revision ${revision}`;
    return `${data}: data of ${node}; ${log}; a backup of it is in ${file}`;
  });
  if (survivors.length > 1) {
    const rule =
      'the highest last term wins, then the highest log index; the revision does not count';
    lines.push(`take ${best.data}: ${rule}`);
  } else {
    const rule = 'pass the directories of all survivors to find the most up-to-date log';
    lines.push(`the members are ${members.join(', ')}: ${rule}`);
  }
  lines.push(
    'nothing was changed. If a majority of the voters can come back, start them instead',
    `to abandon the cluster, repeat the command with --abandon ${clusterId}`,
  );
  return lines;
}
