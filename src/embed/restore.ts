/** Restores a backup as the initial state of a new cluster. */
import { createHash, randomUUID } from 'node:crypto';
import { z } from 'zod';
import { HoldfastError, optionNames, checkKnownOptions, withBackup } from '../base/index.ts';
import type { BackupSource } from '../client/index.ts';
import { leadOf, writeSeed, type NodeId, type Seed, type SeedOptions } from '../node/index.ts';
import { addressSchema, describeIssues, nodeIdSchema, plainRules } from '../protocol/index.ts';
import type { ServerOptions } from '../server/index.ts';
import { loadSource, type EtcdImport, type RestoreSource } from './restore-source.ts';

/**
 * The default of `bumpRevision`. It must exceed the changes made after the last backup, and covers
 * a day at 10,000 changes a second.
 */
const DEFAULT_BUMP = 1_000_000_000;

export interface RestoreOptions {
  /** A backup, or a snapshot of etcd 3.4 to 3.6, plain or in gzip: its file name, or its bytes. */
  readonly file: BackupSource;
  /** The store of this node: closed, and empty or incomplete. It is closed again afterwards. */
  readonly store: ServerOptions['store'];
  /** The id of the node that will use this store. */
  readonly id: string;
  /** The initial members of the new cluster with their addresses, this node included. */
  readonly peers: Readonly<Record<string, string>>;
  /**
   * The name of the new cluster; by default the name in the backup. That is `holdfast` for a
   * snapshot of etcd, and after `backupStore` without `clusterName`.
   */
  readonly clusterName?: string;
  /**
   * The new cluster's revisions and fencing tokens begin at least this much above those of the
   * backup; 1,000,000,000 by default. The bootstrap raises them further, based on the date, so that
   * no other cluster from the same backup has used them. Must be the same on every node.
   */
  readonly bumpRevision?: number;
  /**
   * For a snapshot of etcd, whose password hashes cannot be used: the passwords of its users, by
   * name. Must be the same on every node.
   */
  readonly passwords?: Readonly<Record<string, string>>;
}

export interface RestoredBackup {
  /** Identifies the cluster's initial state; part of its id. */
  readonly digest: string;
  readonly clusterName: string;
  /**
   * The lowest revision at which the new cluster can begin: see `bumpRevision`. Like the counts, it
   * is 0 for a machine in place of the registry.
   */
  readonly revision: number;
  readonly keys: number;
  /** The number of etcd leases, which are restored with their keys. */
  readonly leases: number;
  /** The number of other sessions in the backup, which the restore has ended. */
  readonly endedSessions: number;
  /** Present if the file was a snapshot of etcd. */
  readonly etcd?: EtcdImport;
}

const NAMES = optionNames<RestoreOptions>({
  file: true,
  store: true,
  id: true,
  peers: true,
  clusterName: true,
  bumpRevision: true,
  passwords: true,
});

function isSource(file: unknown): boolean {
  if (typeof file === 'string') return file !== '';
  return (
    typeof (file as Partial<AsyncIterable<unknown>> | null)?.[Symbol.asyncIterator] === 'function'
  );
}

const schema = z.lazy(() =>
  z
    .object({
      file: z.custom<BackupSource>(isSource, 'file must be the path of a backup, or its bytes'),
      id: nodeIdSchema,
      peers: z.record(
        nodeIdSchema,
        addressSchema,
        'peers must map the id of every node to host:port',
      ),
      clusterName: z
        .string('clusterName must be a string')
        .min(1, 'clusterName must not be empty')
        .optional(),
      bumpRevision: z
        .int('bumpRevision must be a whole number')
        .min(1, 'bumpRevision must be at least 1, or fencing tokens would be issued twice')
        .default(DEFAULT_BUMP),
      passwords: z
        .record(
          z.string(),
          z.string('a password must be a string').min(1, 'a password must not be empty'),
          'passwords must map the names of users to their passwords',
        )
        .optional(),
    })
    .refine(({ id, peers }) => Object.hasOwn(peers, id), {
      error: ({ input }) => {
        const { id, peers } = input as { id: string; peers: Record<string, string> };
        const all = Object.keys(peers).join(', ');
        return `peers must list every node of the new cluster: '${id}' is not in ${all}`;
      },
    }),
);

/**
 * `restoreBackup` for a replica. The new cluster's revisions start no lower than the current time
 * in microseconds since 1970. Empty clusters of replicas start that way too, and one may have run
 * since the backup was taken.
 */
export function restoreForReplica(options: RestoreOptions): Promise<RestoredBackup> {
  return restore(options, { operation: 'bootstrap' });
}

/** What the caller knows beyond the backup. */
export interface Circumstances extends Omit<SeedOptions, 'newStoreId'> {
  /**
   * Whether the backup is of a store, which does not record its cluster's name. Without
   * `clusterName`, the new cluster then takes the name that its node is started with.
   */
  readonly isUnnamed?: boolean;
}

export async function restore(
  options: RestoreOptions,
  { isUnnamed = false, ...seeding }: Circumstances = {},
): Promise<RestoredBackup> {
  checkKnownOptions('restoreBackup', options, NAMES);
  const { file, store, passwords } = options;
  const parsed = schema.safeParse(options, plainRules);
  if (!parsed.success) throw invalid(describeIssues(parsed.error));
  const { id, peers, bumpRevision, clusterName } = parsed.data;
  const isOfReplica = seeding.operation === 'bootstrap';
  const source = await loadSource(file, passwords, isOfReplica ? 'registry' : 'any');
  const { ancestors, etcd } = source;
  const { index, state, digest } = initialState(source, bumpRevision);
  const highest = Math.max(index, state.summary.revision);
  const seed: Seed = {
    digest,
    ancestors: isOfReplica ? withBackup(ancestors, digest) : ancestors,
    clusterName: clusterName ?? (isUnnamed ? '' : source.clusterName),
    id: id as NodeId,
    peers: new Map(Object.entries(peers).map(([peer, at]) => [peer as NodeId, at])),
    index: index as Seed['index'],
    time: state.summary.time,
    lead: leadOf(highest, source.savedAt, isOfReplica),
    machineVersion: source.opaque?.machineVersion,
  };
  await writeSeed(store, seed, asAsync(state.chunks()), { ...seeding, newStoreId: randomUUID() });
  return {
    digest: seed.digest,
    clusterName: seed.clusterName,
    revision: state.summary.revision,
    keys: state.summary.keys,
    leases: state.summary.sessions,
    endedSessions: source.sessions - state.summary.sessions,
    ...(etcd && { etcd }),
  };
}

/** Resolves to the digest of the state with which `restoreForReplica` begins a cluster. */
export async function digestOfRestore(file: BackupSource): Promise<string> {
  return initialState(await loadSource(file, undefined, 'registry'), DEFAULT_BUMP).digest;
}

function initialState(source: RestoreSource, bumpRevision: number) {
  // Raise the log index too: session ids are log indexes, and like revisions must not be reused.
  const index = source.index + Math.max(bumpRevision, DEFAULT_BUMP);
  if (!Number.isSafeInteger(index)) {
    throw invalid(
      `bumpRevision is too large: added to log index ${source.index}, it exceeds 2^53 - 1`,
    );
  }
  if (source.opaque !== undefined) {
    const { state, machineVersion, time } = source.opaque;
    const summary = { revision: 0, keys: 0, sessions: 0, time };
    const hashed = [Buffer.from(`version ${machineVersion}\n`), state.digest];
    const digest = digestOf(index, source.ancestors, hashed);
    return { index, state: { summary, chunks: () => state.chunks() }, digest };
  }
  const state = raised(source.image, source.index, bumpRevision);
  return { index, state, digest: digestOf(index, source.ancestors, state.chunks()) };
}

function raised(
  image: RestoreSource['image'],
  index: number,
  bumpRevision: number,
): ReturnType<RestoreSource['image']['seed']> {
  try {
    return image.seed(index, bumpRevision);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw invalid(`bumpRevision: ${error.message}`);
  }
}

/**
 * Hashes the initial state, so that the initial members can check that they restored the same one.
 */
function digestOf(
  index: number,
  ancestors: readonly string[],
  chunks: Iterable<Uint8Array>,
): string {
  const hash = createHash('sha256').update(`${[index, ...ancestors].join(' ')}\n`);
  for (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}

async function* asAsync(
  chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  yield* chunks;
}

function invalid(why: string): HoldfastError {
  return new HoldfastError('invalid-argument', `restoreBackup: ${why}`);
}
