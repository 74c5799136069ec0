/** Recognises snapshots of etcd, which people take for backups or for files to import. */

/** A database of etcd has this number behind the header of its first page. */
const OF_ETCD = { at: 16, magic: Buffer.from('edda0ced', 'hex') } as const;

/** What to do with a file that begins with these 20 or more bytes, if etcd has written it. */
export function etcdSnapshotRemedy(bytes: Uint8Array): string | undefined {
  const { at, magic } = OF_ETCD;
  if (!magic.equals(bytes.subarray(at, at + magic.length))) return undefined;
  const remedy = 'restore it with `etcdctl snapshot restore`, and start etcd on it';
  return `this is a snapshot of etcd: ${remedy}; then copy its keys with \`etcdctl make-mirror\``;
}
