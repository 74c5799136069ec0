/**
 * A snapshot is a sequence of blocks, which may be split into chunks anywhere:
 *
 *   u32 mark · u32 payload length · u32 CRC-32 of the payload · payload
 *
 * A payload is a sequence of whole items: a tag and fields. In order: one `meta`; the sessions,
 * each followed by its cached results; the ended leases; the keys as of the compact revision, in
 * key order; the revisions after it, each followed by its changes; the states of users' machines,
 * sorted by name; one `end`. The rest of the state is derived from these. Nothing depends on how
 * the state came about, so equal states have equal bytes.
 */
export const SnapshotVersion = {
  /** Written while the cluster is at the first level. */
  withoutLevel: 5,
  /** Written at the second level. */
  withLevel: 6,
  /** Written at the third level. */
  withMachines: 7,
  /** Written from the fourth level on; the newest version that this release reads. */
  withMemoryLimit: 8,
} as const;

/** The magic number that begins each block, so that other data is detected at once. */
export const BLOCK_MARK = 0x5246_4c48;
export const BLOCK_HEADER_BYTES = 12;
/** A block ends once its payload reaches this size. Puts wait while a block is encoded. */
export const BLOCK_BYTES: number = 64 * 1024;
/** The longest chunk. */
export const CHUNK_BYTES: number = 256 * 1024;

/** These numbers are in snapshots on disk: add new ones, never change one. */
export const ItemTag = {
  /**
   * Format version, revision, compact revision, cluster time, the active limits. From version 6 on
   * also: the level, the revision up to which lock queue entries are stored among client keys, and
   * the limits that the nodes were started with. From level 3 on also: the dates that leaders have
   * recorded, the index of the last machine command, and all permissions. From version 8 on also
   * the memory limit.
   */
  meta: 1,
  /**
   * Id, TTL, label, metadata, opening time, trapping of exits, sequence number acknowledged. From
   * the third level on also the lease id, if the client chose one, and the user who opened it.
   */
  session: 2,
  /** Sequence number and encoded result; belongs to the last session. */
  result: 3,
  /** A record. */
  key: 4,
  /** Number of changes. */
  revision: 5,
  /** A record; belongs to the last revision. */
  put: 6,
  /** Number of the cause, then a record; belongs to the last revision. */
  delete: 7,
  /** Number of blocks before this one, and the CRC-32 over their CRCs. */
  end: 8,
  /** The name of a machine, and a piece of its state. */
  machine: 9,
  /** From version 8 on: a session, its lease id, and the revision that removed its last key. */
  endedLease: 10,
  /** From version 8 on, right after `meta`: the last takeover, and the compacted deletes. */
  compaction: 11,
} as const;
