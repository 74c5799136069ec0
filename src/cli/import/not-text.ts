/** Recognises binary files, whatever encoding is given for them. */
import {
  archiveOf,
  BACKUP_MAGIC,
  ETCD_SNAPSHOT_REMEDY,
  headOf,
  isEtcdSnapshot,
} from '../../protocol/file-kinds.ts';
import { usageError, type ExitError } from '../exit.ts';

const UNPACK = 'the input is compressed: unpack it first';
const WORKBOOK = 'the input is a workbook or an archive: save a workbook as CSV; unpack an archive';

/** The magic bytes of common binary formats, each with advice for the user. */
const SIGNATURES: readonly (readonly [string, string])[] = [
  ['\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1', WORKBOOK],
  [BACKUP_MAGIC, 'the input is a backup: `holdfast snapshot restore` creates a cluster from it'],
  ['SQLite format 3\0', 'the input is a database: export its rows as CSV'],
];

/**
 * Returns a usage error if `bytes`, the start of an input, show a known binary format; otherwise
 * undefined.
 */
export function notText(bytes: Buffer): ExitError | undefined {
  const head = headOf(bytes);
  const found = SIGNATURES.find(([signature]) => head.startsWith(signature));
  if (found !== undefined) return usageError(found[1]);
  if (isEtcdSnapshot(head)) return usageError(ETCD_SNAPSHOT_REMEDY);
  const archive = archiveOf(head);
  if (archive === undefined) return undefined;
  const { command, hasFiles } = archive;
  const remedy = hasFiles
    ? `${WORKBOOK}, with \`${command}\``
    : `${UNPACK}, as in \`${command} | holdfast import -\``;
  return usageError(remedy);
}

/** Whether `bytes` begin as Latin text in UTF-16 does: of the first four, every second is zero. */
export function isUnmarkedUtf16(bytes: Buffer): boolean {
  const [first, second, third, fourth] = bytes;
  return (first === 0 && third === 0) || (second === 0 && fourth === 0);
}
