/** The settings that all initial members must share, and messages that describe differences. */
import { createHash } from 'node:crypto';
import { formatLineage } from '../../base/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { Seed } from './seed.ts';

const IDS_HASH_CHARS = 8;
const CLUSTER_HASH_CHARS = 32;
/** Characters of a seed's digest in messages and in the id of a cluster bootstrapped from it. */
const SHOWN_DIGEST_CHARS = 16;
const SEEDED = ' seeded with ';
const HOLDING = ' holding ';

const ABSENT = 'nothing';
/** The most differences that one message shows. It is bounded, since a peer may send any text. */
const MAX_DIFFERENCES = 8;
const MAX_SHOWN_CHARS = 200;

/** The state with which a node would begin a cluster. It has at most one of the two. */
export interface Beginning {
  readonly seed: Seed | undefined;
  /** The digest of the state that the user's machine has already. */
  readonly state: string | undefined;
}

/** Serializes the initial members. Equal lists give equal texts. */
export function bootstrapText(peers: ReadonlyMap<NodeId, string>): string {
  return [...peers]
    .map(([id, address]) => `${id}=${address}`)
    .toSorted()
    .join(',');
}

/**
 * Serializes the settings that initial members must share: the peer list, and the digest of the
 * seed, or else of the state that the machine has already.
 */
export function bootstrapTerms(
  peers: ReadonlyMap<NodeId, string>,
  { seed, state }: Beginning,
): string {
  const list = bootstrapText(peers);
  if (seed !== undefined) return `${list}${SEEDED}${seed.digest}`;
  return state === undefined ? list : `${list}${HOLDING}${state}`;
}

/** Explains why two nodes with different bootstrap settings cannot form a cluster. */
export function describeDifference(
  here: { readonly id: NodeId; readonly terms: string },
  there: { readonly id: NodeId; readonly terms: string },
): string {
  const [peersHere = '', seedHere] = here.terms.split(HOLDING)[0]!.split(SEEDED);
  const [peersThere = '', seedThere] = there.terms.split(HOLDING)[0]!.split(SEEDED);
  if (peersHere !== peersThere) {
    return (
      `${here.id} was started with the peers ${peersHere}, ${there.id} with ${peersThere}: ` +
      'start all initial members with the same list'
    );
  }
  if (seedHere === seedThere) {
    return (
      `the state machines of ${here.id} and ${there.id} begin with different snapshots, so they ` +
      'would diverge: give all initial members an empty database, or copies of one. If they have ' +
      'that, let `snapshot` yield the same bytes for the same state'
    );
  }
  return (
    `${here.id} starts from ${describeSeed(seedHere)}, ${there.id} from ` +
    `${describeSeed(seedThere)}: restore the same backup in the same way on all, or on none`
  );
}

function describeSeed(digest: string | undefined): string {
  return digest === undefined ? 'no backup' : `the restored backup ${shownDigest(digest)}`;
}

/** Shortens a digest to a prefix that still identifies it. */
export function shownDigest(digest: string): string {
  return digest.slice(0, SHOWN_DIGEST_CHARS);
}

/**
 * Returns the id of a new cluster. It joins a hash of the cluster's name, stores and seed; for a
 * restored cluster, the seed's digest and the clusters that it descends from; and a hash of the
 * initial members' ids. The parts after the first can be checked even when the cluster's first
 * snapshot is gone.
 * @param stateDigest that of the machines' initial state, which the first hash then covers too
 */
export function newClusterId(
  clusterName: string,
  storeIds: ReadonlyMap<NodeId, string>,
  seed: Pick<Seed, 'digest' | 'ancestors'> | undefined,
  bootstrappedAt: number,
  stateDigest?: string,
): string {
  const ids = [...storeIds.keys()].toSorted();
  const identities = ids.map((id) => `${id}=${storeIds.get(id)!}`);
  const digests = seed === undefined ? [] : [seed.digest];
  const states = stateDigest === undefined ? [] : [stateDigest];
  const whole = hash([clusterName, ...identities, ...digests, ...states], CLUSTER_HASH_CHARS);
  const ancestors = seed?.ancestors ?? [];
  const lineage = ancestors.length === 0 ? [] : [formatLineage({ bootstrappedAt, ancestors })];
  return [whole, ...digests.map(shownDigest), ...lineage, idsHash(ids)].join('-');
}

export function wasBootstrappedBy(clusterId: string, ids: Iterable<NodeId>): boolean {
  return clusterId.endsWith(`-${idsHash(ids)}`);
}

export function grewFrom(clusterId: string, seedDigest: string): boolean {
  const [, shown, ids] = clusterId.split('-');
  return ids !== undefined && shown === shownDigest(seedDigest);
}

function idsHash(ids: Iterable<NodeId>): string {
  return hash([...ids].toSorted(), IDS_HASH_CHARS);
}

function hash(lines: readonly string[], chars: number): string {
  return createHash('sha256').update(lines.join('\n')).digest('hex').slice(0, chars);
}

export interface DifferingLine {
  readonly here: string;
  readonly there: string;
}

/**
 * Compares two nodes' configurations, with one `name=value` setting a line. Returns the settings
 * that only one node has, or whose values differ; at most `MAX_DIFFERENCES`.
 */
export function differingLines(here: string, there: string): DifferingLine[] {
  if (here === there) return [];
  const [ours, theirs] = [linesByName(here), linesByName(there)];
  const names = [...new Set([...ours.keys(), ...theirs.keys()])].toSorted();
  return names
    .filter((name) => ours.get(name) !== theirs.get(name))
    .slice(0, MAX_DIFFERENCES)
    .map((name) => ({ here: ours.get(name) ?? ABSENT, there: theirs.get(name) ?? ABSENT }));
}

/** Maps the `name=value` lines of a configuration by their names. */
function linesByName(text: string): Map<string, string> {
  const lines = text.split('\n').filter((line) => line !== '');
  return new Map(lines.map((line) => [nameOf(line), line.slice(0, MAX_SHOWN_CHARS)]));
}

function nameOf(line: string): string {
  const at = line.indexOf('=');
  return at < 0 ? line : line.slice(0, at);
}
