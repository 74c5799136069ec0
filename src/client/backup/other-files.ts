/** Describes a file that was given in place of a backup or a snapshot of etcd, with a remedy. */
import { archiveOf, BACKUP_MAGIC } from '../../protocol/index.ts';

const SAVE_AGAIN = 'which loses bytes: save it again, with a file name in place of `>` or `|`';

/** Patterns for the first bytes. The three of base64 are a backup, gzip and a snapshot of etcd. */
const OTHERS: readonly (readonly [RegExp, string])[] = [
  [/^$/, 'empty, too short to be a backup: check the exit code of the command that wrote it'],
  [/^(\xff\xfe|\xfe\xff)/, `UTF-16 text, as from \`>\` in Windows PowerShell, ${SAVE_AGAIN}`],
  [/^(\xef\xbb\xbf)?\s*</, 'HTML or XML, such as the error page of a download: download it again'],
  [/^(\xef\xbb\xbf)?\s*[{[]/, 'JSON, not a backup: load exported keys with `holdfast import`'],
  [/^(\xef\xbb\xbfHF|.{1,19}\xef\xbf\xbd)/s, `converted to UTF-8 text, ${SAVE_AGAIN}`],
  [/^(SEZCQUNLV|H4sI|A{11}EA{9}O3aDO)/, 'base64: decode it with `base64 -d FILE > decoded`'],
  [/^(age-encryption|Salted__|-+BEGIN (AGE|PGP))/, 'encrypted: decrypt it first'],
];

/** @param head the first bytes of the file, or of its contents if it is gzip */
export function describeOtherFile(head: string, isInGzip: boolean): string {
  const subject = isInGzip ? 'after gunzip, it' : 'it';
  const archive = archiveOf(head);
  if (archive !== undefined) {
    const { name, command, hasFiles } = archive;
    if (isInGzip && name === 'tar') return 'it is a tar.gz archive: unpack it with `tar -xzf FILE`';
    if (hasFiles) return `${subject} is a ${name} archive: unpack it with \`${command}\``;
    return `${subject} is compressed with ${name}: unpack it with \`${command} > unpacked\``;
  }
  const at = head.indexOf(`${BACKUP_MAGIC}\x01\0`);
  if (at > 0 && !head.startsWith('\xef\xbb\xbf')) {
    const remedy = `remove them with \`tail -c +${at + 1} FILE > backup\``;
    return `${subject} has ${at} bytes of other output before the backup: ${remedy}`;
  }
  const other = OTHERS.find(([pattern]) => pattern.test(head));
  if (other !== undefined) return `${subject} is ${other[1]}`;
  const remedy = 'give a file from `holdfast snapshot save` or `etcdctl snapshot save`';
  return `${subject} is neither a backup nor an etcd snapshot: ${remedy}`;
}
