/**
 * The id of a restored cluster names the clusters that it descends from, so that their clients can
 * follow it. The id is the one fact that reaches every member, backup and client at every level.
 *
 *     HASH-MEMBERS                                 a cluster that began empty
 *     HASH-SEED-MEMBERS                            restored by a release before 0.4.0
 *     HASH-SEED-INDEX.PARENT.GRANDPARENT-MEMBERS   restored
 *
 * `INDEX` is the first log index in base 36. Each ancestor is the beginning of its own `HASH`, or
 * of the `SEED` of a backup that the option `restore` has named.
 */

/** The `SEED` of a cluster that the command `recover` has made from a running replica. */
export const RECOVERED_SEED = '0000000000000000';
/** Ancestors kept in a cluster id. A client that missed more restores cannot follow the cluster. */
const MAX_ANCESTORS = 8;
const FINGERPRINT = /^[0-9a-f]{12}/;
const LINEAGE = /^[0-9a-f]+-[0-9a-f]+-([0-9a-z]{1,11})((?:\.[0-9a-f]{12})+)-[0-9a-f]+$/;

export interface Lineage {
  /**
   * The log index at which the restored cluster began; 0 if the id names no ancestors. The index
   * grows with the date of the bootstrap, and is above the index of the backup.
   */
  readonly bootstrappedAt: number;
  /** The first 12 hex digits of each ancestor's cluster id, the parent first. */
  readonly ancestors: readonly string[];
}

export function lineageOf(clusterId: string): Lineage {
  const [, bootstrapped = '0', ancestors = ''] = LINEAGE.exec(clusterId) ?? [];
  return {
    bootstrappedAt: Number.parseInt(bootstrapped, 36),
    ancestors: ancestors.split('.').slice(1),
  };
}

/** Returns the part of a cluster id that `lineageOf` reads. */
export function formatLineage({ bootstrappedAt, ancestors }: Lineage): string {
  return [bootstrappedAt.toString(36), ...ancestors].join('.');
}

/** Returns the ancestors of a cluster that is restored from a backup of `clusterId`. */
export function ancestorsOfRestored(clusterId: string): readonly string[] {
  const [parent] = FINGERPRINT.exec(clusterId) ?? [];
  if (parent === undefined) return [];
  return [parent, ...lineageOf(clusterId).ancestors].slice(0, MAX_ANCESTORS);
}

/**
 * Returns the ancestors of a cluster that begins from the option `restore`. They name the backup
 * too, so that later clusters still show where their data come from.
 * @param digest that of the restored state
 */
export function withBackup(ancestors: readonly string[], digest: string): readonly string[] {
  return ancestors.toSpliced(1, 0, FINGERPRINT.exec(digest)![0]).slice(0, MAX_ANCESTORS);
}

/** Whether a cluster, or one that it descends from, began with the state that has this digest. */
export function isRestoredFrom(clusterId: string, digest: string): boolean {
  const [, seed = ''] = clusterId.split('-');
  return (hasSeed(clusterId) && digest.startsWith(seed)) || descendsFrom(clusterId, digest);
}

/** Whether a cluster was restored from another one, directly or through others. */
export function descendsFrom(clusterId: string, ancestorId: string): boolean {
  return lineageOf(clusterId).ancestors.some((ancestor) => ancestorId.startsWith(ancestor));
}

/** Whether a cluster descends from another one, or is a later restore of the same origin. */
export function replaces(clusterId: string, otherId: string): boolean {
  const [own, other] = [lineageOf(clusterId), lineageOf(otherId)];
  const isRelated = own.ancestors.some((ancestor) => other.ancestors.includes(ancestor));
  return (
    descendsFrom(clusterId, otherId) || (isRelated && own.bootstrappedAt > other.bootstrappedAt)
  );
}

/** Whether it is certain that two clusters have no history in common. */
export function isUnrelated(clusterId: string, otherId: string): boolean {
  if (lineageOf(clusterId).ancestors.length === MAX_ANCESTORS) return false;
  return clusterId !== otherId && !replaces(clusterId, otherId) && !replaces(otherId, clusterId);
}

/** Whether a survivor of an earlier cluster has begun this one. */
export function isRecovered(clusterId: string): boolean {
  return clusterId.includes(RECOVERED_SEED) && clusterId.split('-')[1] === RECOVERED_SEED;
}

/** Whether a recovery has given up `otherId` for this cluster, so that its data may go. */
export function wasRecoveredFrom(clusterId: string, otherId: string): boolean {
  const [parent] = lineageOf(clusterId).ancestors;
  return isRecovered(clusterId) && parent === FINGERPRINT.exec(otherId)?.[0];
}

/** Whether a cluster began with a seed, and so at a revision from the date. Replicas always do. */
export function hasSeed(clusterId: string): boolean {
  return clusterId.split('-').length > 2;
}
