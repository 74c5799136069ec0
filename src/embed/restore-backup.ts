import { Readable } from 'node:stream';
import { nodeCode } from './node-loader.ts';
import type { RestoredBackup, RestoreOptions } from './restore.ts';

const ignore = (): void => undefined;

/**
 * Writes the contents of a backup into this node's store, as the initial state of a new cluster.
 * Call it once for every initial member, with the same file, peers and `bumpRevision`. Then start
 * the nodes with these peers: once all have connected, they bootstrap a cluster with a new id.
 *
 * The cluster begins with all keys of the backup, at a much higher revision. Cluster time continues
 * from the backup, so a key with a TTL has as long to live as it had then. Sessions are not
 * restored, and neither is what they owned: locks, lock queue entries, ephemeral keys. The leases
 * of etcd's clients are, with their keys and their full TTL. There is no earlier history: watches
 * from old revisions end with `compacted`. Running clients of the old cluster follow the new one if
 * it has the same name and their endpoints.
 *
 * The state of a machine in place of the registry is stored unchanged. Each node passes it to
 * `restore` at its start.
 *
 * From a snapshot of etcd, the cluster gets the keys with their revisions and versions, the leases,
 * the users and the roles.
 *
 * @throws HoldfastError `corrupt-data` when the file is damaged or of another kind, and `too-large`
 * when gzip unpacks to more than half of the memory, both before the store is changed;
 * `configuration-mismatch` when the store holds data; `invalid-argument`; and the errors of the
 * store. If the call fails later or is interrupted, the store does not start; call it again.
 *
 * @example
 * await restoreBackup({ file: 'monday.hfb', store, id: 'a', peers });
 * const node = await Holdfast.start({ id: 'a', listen: peers.a, peers, store });
 */
export async function restoreBackup(options: RestoreOptions): Promise<RestoredBackup> {
  // While the code loads, a stream must neither throw nor drop its bytes for lack of a reader.
  if (options?.file instanceof Readable) options.file.on('error', ignore).on('readable', ignore);
  return await (await nodeCode.load()).restore(options);
}
