/**
 * A snapshot is a sequence of blocks, which may be split into chunks anywhere:
 *
 *   u32 mark · u32 payload length · u32 CRC-32 of the payload · payload
 *
 * A payload is a sequence of whole items: a tag and fields. In order: one `meta`; from version 8
 * on, one `compaction`; the sessions, each followed by its cached results; the ended leases; the
 * keys as of the compact revision, in key order; the revisions after it, each followed by its
 * changes; the states of users' machines, sorted by name; one `end`. The rest of the state is
 * derived from these. Nothing depends on how the state came about, so equal states have equal
 * bytes.
 */
export const SnapshotVersion = {
  /** The format version that is written while the cluster is at level 1. */
  withoutLevel: 5,
  /** The format version that is written at level 2. */
  withLevel: 6,
  /** The format version that is written at level 3. */
  withMachines: 7,
  /** Written from the fourth level on; the newest version that this release reads. */
  withMemoryLimit: 8,
} as const;

/** The magic number that begins each block, so that other data is detected at once. */
export const BLOCK_MARK = 0x5246_4c48;
export const BLOCK_HEADER_BYTES = 12;
/** A block ends once its payload reaches this size. Puts wait while a block is encoded. */
export const BLOCK_BYTES: number = 64 * 1024;
/** The maximum size of the chunks in which a snapshot is streamed. */
export const CHUNK_BYTES: number = 256 * 1024;

/** These numbers are in snapshots on disk: add new ones, never change one. */
export const ItemTag = {
  /**
   * Format version, revision, compact revision, cluster time, the active limits. From version 6 on
   * also: the level, the revision up to which lock queue entries are stored among client keys, and
   * the limits that the nodes were started with. From level 3 on also: the dates that leaders have
   * recorded, the index of the last machine command, and all permissions. From version 8 on also:
   * the logins' end dates and parents, the memory limit, and the `MachineMarks`.
   */
  meta: 1,
  /**
   * Id, TTL, label, metadata, opening time, `trapExits`, the acknowledged sequence number. From
   * level 3 on also the lease id, if the client chose one, and the user who opened the session.
   */
  session: 2,
  /** A cached result of the preceding session: its sequence number and the encoded result. */
  result: 3,
  /** A key's record as of the compact revision. */
  key: 4,
  /** Begins a revision of history: the number of changes that follow. */
  revision: 5,
  /** A put of the last `revision` item: the record. */
  put: 6,
  /** A delete of the last `revision` item: the number of its cause, then the record. */
  delete: 7,
  /** Number of blocks before this one, and the CRC-32 over their CRCs. */
  end: 8,
  /** The name of a machine, and a chunk of its state. */
  machine: 9,
  /** From version 8 on: a session, its lease id, and the revision that removed its last key. */
  endedLease: 10,
  /** From version 8 on, right after `meta`: the last `Takeover`, and the `CompactedDeletes`. */
  compaction: 11,
  /** From level 6 on, in place of `session`: a ticket, then the fields of `session`. */
  sessionWithTicket: 12,
  /** From level 6 on, after the ended leases, unless there are none: the spent tickets. */
  spentTickets: 13,
} as const;
