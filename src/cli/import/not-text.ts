/** Recognises binary files, whatever encoding is given for them. */
import { etcdSnapshotRemedy } from '../../protocol/etcd-snapshot.ts';
import { usageError, type ExitError } from '../exit.ts';

const UNPACK = 'the input is compressed: unpack it first';
const WORKBOOK = 'the input is a workbook or an archive: save the sheet as CSV, or unpack it first';

/** The magic bytes of common binary formats, each with advice for the user. */
const SIGNATURES: readonly (readonly [string, string])[] = [
  ['\x1f\x8b', `${UNPACK}, as in \`gunzip -c FILE | holdfast import -\``],
  ['\x28\xb5\x2f\xfd', `${UNPACK}, as in \`zstd -dc FILE | holdfast import -\``],
  ['\xfd7zXZ\0', `${UNPACK}, as in \`xz -dc FILE | holdfast import -\``],
  ['PK\x03\x04', WORKBOOK],
  ['\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1', WORKBOOK],
  ['HFBACKUP', 'the input is a backup: `holdfast snapshot restore` begins a cluster from it'],
  ['SQLite format 3\0', 'the input is a database: export its rows as CSV'],
];

/**
 * Returns a usage error if `bytes`, the start of an input, show a known binary format; otherwise
 * undefined.
 */
export function notText(bytes: Buffer): ExitError | undefined {
  const head = bytes.toString('latin1', 0, 16);
  const found = SIGNATURES.find(([signature]) => head.startsWith(signature));
  const remedy = found?.[1] ?? etcdSnapshotRemedy(bytes);
  return remedy === undefined ? undefined : usageError(remedy);
}
