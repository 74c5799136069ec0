/**
 * A seed is the state with which a new cluster begins, written to a store before the node's first
 * start. It is a snapshot at an index above 0 and of term 0, which no entry has. Until the cluster
 * is bootstrapped, the snapshot's membership only describes what the seed is for. The bootstrap
 * stores the same bytes again under the real membership.
 */
import { HoldfastError, levelFor } from '../../base/index.ts';
import {
  fillStore,
  FORMER_RESTORE_MARK,
  type LogStore,
  type RecoveredLog,
} from '../../log-store/index.ts';
import type { Environment } from '../runtime/contract.ts';
import { seedMetadata, type Protection } from '../runtime/protection.ts';
import { initialMembership, bootstrapSnapshot, NO_TERM } from '../../raft/index.ts';
import { FIRST_MACHINE_VERSION } from '../../raft/index.ts';
import type { LogIndex, Member, Membership, NodeId } from '../../raft/index.ts';

/** The marker that a seed stores in place of a cluster id. No real id looks like it. */
const SEED_MARK = 'seed of ';

/**
 * Parses a seed's marker: `digest.ancestor...+lead`. Releases before 0.4.0 know only the digest.
 */
const ORIGIN = /^([0-9a-f]{64}(?:\.[0-9a-f]+)*)(?:\+(\d+))?$/;

/**
 * The epoch of `indexClock`, which derives a new cluster's first log index from the date. That
 * index has at most 14 digits until 2057.
 */
const INDEX_EPOCH_MS = Date.UTC(2026, 0, 1);
const INDEXES_PER_MS = 100;
/** Indexes should stay below this: Lua's JSON library rounds numbers of this size and above. */
const FIRST_LONG_NUMBER = 1e14;

/** The index of a seed that holds no data. A backup's seed has a far higher one. */
export const EMPTY_SEED_INDEX: LogIndex = 1 as LogIndex;

/** The seed in a node's store. */
export interface Seed {
  /** SHA-256 of the seed's state and ancestors, in hex. */
  readonly digest: string;
  /** The clusters that the state comes from; see `Lineage`. */
  readonly ancestors: readonly string[];
  /** Empty if the name is unknown, as after a recovery. The node's start then gives it. */
  readonly clusterName: string;
  readonly id: NodeId;
  readonly peers: ReadonlyMap<NodeId, string>;
  readonly index: LogIndex;
  /** The cluster time at which the new cluster starts, in ms. */
  readonly time: number;
  /**
   * The offset added to the date-based first log index of the new cluster; see `bootstrapIndex`.
   */
  readonly lead?: number | undefined;
  /** The version of the state machine that has written the state; the first by default. */
  readonly machineVersion?: number | undefined;
}

/** Makes the seed's version of the state machine active from the start, as its state requires. */
export function withSeedVersion(membership: Membership, seed: Seed | undefined): Membership {
  const { machineVersion = FIRST_MACHINE_VERSION } = seed ?? {};
  if (machineVersion === FIRST_MACHINE_VERSION) return membership;
  return { ...membership, level: levelFor('machineVersions'), machineVersion };
}

function seedMembership(mark: string, seed: Seed, storeId: string): Membership {
  const { id, peers } = seed;
  const members = [...peers].map(([peer, address]): [NodeId, Member] => {
    return [peer, { address, storeId: peer === id ? storeId : '' }];
  });
  return withSeedVersion(initialMembership(mark, Object.fromEntries(members)), seed);
}

export interface SeedOptions {
  /** The id for a new store; an existing store keeps its own. */
  readonly newStoreId: string;
  /** `restore` by default. A replica repeats an interrupted `bootstrap` by itself. */
  readonly operation?: 'restore' | 'bootstrap';
  /** That of the store which this one replaces. */
  readonly protection?: Protection | undefined;
}

/**
 * Writes a seed to a store that is empty or incomplete, and closes the store. If the process dies
 * meanwhile, no node starts on that store until it is seeded again.
 * @throws HoldfastError `configuration-mismatch` when the store already holds data.
 */
export async function writeSeed(
  store: LogStore,
  seed: Seed,
  chunks: AsyncIterable<Uint8Array>,
  { newStoreId, operation = 'restore', protection }: SeedOptions,
): Promise<void> {
  const lead = seed.lead === undefined ? '' : `+${seed.lead}`;
  const origin = [seed.digest, ...seed.ancestors].join('.') + lead;
  const mark = `${SEED_MARK}${origin} ${seed.clusterName}`;
  const { index, time } = seed;
  const isFilled = await fillStore(store, {
    operation,
    storeId: newStoreId,
    metadata: seedMetadata(protection),
    content: (storeId) => {
      const record = bootstrapSnapshot(seedMembership(mark, seed, storeId));
      return { snapshot: { ...record, index, time }, chunks };
    },
  });
  if (isFilled) return;
  const remedy = 'use an empty one. If this same restore has already filled it, start its node';
  const text = `a restore needs an empty store, but this one has data: ${remedy}`;
  throw new HoldfastError('configuration-mismatch', text);
}

/** Whether this membership marks a seed, finished or not, rather than a cluster. */
export function isSeed({ clusterId }: Membership): boolean {
  return clusterId === FORMER_RESTORE_MARK || clusterId.startsWith(SEED_MARK);
}

/** Returns the seed in a complete store, if there is one. */
export function findSeed(recovered: RecoveredLog): Seed | undefined {
  const { snapshot, storeId } = recovered;
  if (snapshot === undefined || snapshot.term !== NO_TERM) return undefined;
  const { clusterId, members, machineVersion } = snapshot.membership;
  if (!clusterId.startsWith(SEED_MARK)) return undefined;
  const [origin = '', ...name] = clusterId.slice(SEED_MARK.length).split(' ');
  const ids = Object.keys(members) as NodeId[];
  const id = ids.find((one) => members[one]!.storeId === storeId);
  const [, lineage, lead] = ORIGIN.exec(origin) ?? [];
  if (lineage === undefined || id === undefined) {
    throw new HoldfastError(
      'corrupt-data',
      'the restore record of this store is damaged: restore the backup again, into an empty ' +
        `store (the record reads '${clusterId}')`,
    );
  }
  const peers = new Map(ids.map((one) => [one, members[one]!.address]));
  const { index, time } = snapshot;
  const [digest = '', ...ancestors] = lineage.split('.');
  const seed = { digest, ancestors, clusterName: name.join(' '), id, peers, index, time };
  return {
    ...seed,
    ...(lead !== undefined && { lead: Number(lead) }),
    ...(machineVersion !== undefined && { machineVersion }),
  };
}

/**
 * Checks that the node was started with the options its seed was made for.
 * @throws HoldfastError `configuration-mismatch`
 */
export function checkSeed(
  seed: Seed,
  options: {
    readonly id: NodeId;
    readonly clusterName: string;
    readonly peers: ReadonlyMap<NodeId, string>;
  },
): void {
  const meant = [
    ['the node', seed.id, options.id],
    ['the cluster', `'${seed.clusterName || options.clusterName}'`, `'${options.clusterName}'`],
    ['the peers', idsOf(seed.peers), idsOf(options.peers)],
  ] as const;
  for (const [what, restored, started] of meant) {
    if (restored === started) continue;
    const isAlone = what === 'the peers' && seed.peers.size === 1;
    const remedy = isAlone
      ? 'start only this node, without peers. Add the others with empty stores (`holdfast member ' +
        'add`), then give every node all members as peers'
      : 'give the start and the restore the same id, cluster name and peers';
    const text =
      `this store was restored or recovered for ${what} ${restored}, but it was started for ` +
      `${started}: ${remedy}`;
    throw new HoldfastError('configuration-mismatch', text);
  }
}

/**
 * Lists the peers' ids without their addresses, which may have changed since the restore. The
 * bootstrap compares the addresses later.
 */
function idsOf(peers: ReadonlyMap<NodeId, string>): string {
  return peers.size === 0 ? 'none' : [...peers.keys()].toSorted().join(',');
}

/** Returns the recovered log as if it were empty, for a node that does not use its seed. */
export function withoutSeed(recovered: RecoveredLog): RecoveredLog {
  const [firstIndex, lastIndex] = [1 as LogIndex, 0 as LogIndex];
  return { ...recovered, snapshot: undefined, firstIndex, lastIndex, lastTime: 0 };
}

/**
 * The index at which a new cluster's log begins: 0, or for a restored cluster, beyond the indexes
 * of all earlier clusters from the same backup. Session ids are log indexes, and revisions begin at
 * this index. So it has to grow faster than a cluster makes changes on average.
 *
 * A seed with a `lead` follows the index clock, which counts 100,000 a second and keeps revisions
 * short. Any other seed begins at the microseconds since 1970, as all did before release 0.4.0. So
 * does a seed with long numbers, once the microseconds have overtaken its lead.
 */
export function bootstrapIndex(seed: Seed | undefined, environment: Environment): LogIndex {
  if (seed === undefined) return 0 as LogIndex;
  const date = environment.date?.() ?? 0;
  const byLead = Math.max(seed.index, seed.lead === undefined ? 0 : indexClock(date) + seed.lead);
  const isShort = seed.lead !== undefined && byLead < FIRST_LONG_NUMBER;
  return (isShort ? byLead : Math.max(byLead, Math.floor(date * 1_000))) as LogIndex;
}

/**
 * Returns a seed's `lead`: the offset that lifts the date-based first index to `highest`, the
 * highest index or revision of a backup saved at `savedAt`. The first index grows from that date
 * on, so two restores of a recent backup begin at different indexes.
 *
 * @param isLong whether an earlier cluster may have begun at the microseconds since 1970. The seed
 * then needs a lead only if it is ahead of them.
 */
export function leadOf(highest: number, savedAt: number, isLong = false): number | undefined {
  const isOvertaken = (isLong || highest >= FIRST_LONG_NUMBER) && highest <= savedAt * 1_000;
  const hasRoom = Number.isSafeInteger(highest + FIRST_LONG_NUMBER);
  return hasRoom && !isOvertaken ? Math.max(0, highest - indexClock(savedAt)) : undefined;
}

export function indexClock(date: number): number {
  return Math.max(0, Math.floor((date - INDEX_EPOCH_MS) * INDEXES_PER_MS));
}
