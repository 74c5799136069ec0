/** Recognises etcd's snapshot files. Holdfast reads them only to restore a cluster. */

/** The magic number of etcd's database file. It follows the header of the first page. */
const MAGIC = Buffer.from('edda0ced', 'hex');
export const ETCD_SIGNATURE_BYTES = 20;

export function isEtcdSnapshot(head: Uint8Array): boolean {
  return MAGIC.equals(head.subarray(ETCD_SIGNATURE_BYTES - MAGIC.length, ETCD_SIGNATURE_BYTES));
}

/** Returns advice for a file that begins with these bytes, if it is an etcd snapshot. */
export function etcdSnapshotRemedy(head: Uint8Array): string | undefined {
  if (!isEtcdSnapshot(head)) return undefined;
  return 'this is a snapshot of etcd: `holdfast snapshot restore` begins a cluster from it';
}
