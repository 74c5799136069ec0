/** Recognises a file by its first bytes, whatever its name says. */

/** The bytes that are enough to recognise every kind: the header of a tar archive. */
export const HEAD_BYTES = 512;
export const BACKUP_MAGIC = 'HFBACKUP';
export const ETCD_SNAPSHOT_REMEDY =
  'a snapshot of etcd cannot be used here: `holdfast snapshot restore` creates a cluster from it';

/** Returns one character for each of the first bytes. The other functions take this text. */
export function headOf(bytes: Buffer): string {
  return bytes.toString('latin1', 0, HEAD_BYTES);
}

/** Also true if the magic is truncated or has one wrong byte: such a file is a damaged backup. */
export function isBackup(head: string): boolean {
  if (head.length < BACKUP_MAGIC.length) return head !== '' && BACKUP_MAGIC.startsWith(head);
  return BACKUP_MAGIC.split('').filter((char, at) => char !== head[at]).length <= 1;
}

/** The magic number of etcd's database follows the header of the first page. */
export function isEtcdSnapshot(head: string): boolean {
  return head.startsWith('\xed\xda\x0c\xed', 16);
}

export interface Archive {
  readonly name: string;
  /** The command that unpacks `FILE`. */
  readonly command: string;
  /** Whether it holds named files. Otherwise the command prints its contents. */
  readonly hasFiles: boolean;
}

/** Name, command, magic bytes, and their position. */
const ARCHIVES: readonly (readonly [string, string, string, number?])[] = [
  ['gzip', 'gunzip -c FILE', '\x1f\x8b'],
  ['zstd', 'zstd -dc FILE', '\x28\xb5\x2f\xfd'],
  ['zstd', 'zstd -dc FILE', '\x50\x2a\x4d\x18'],
  ['xz', 'xz -dc FILE', '\xfd7zXZ\0'],
  ['bzip2', 'bzip2 -dc FILE', '1AY&SY', 4],
  ['lz4', 'lz4 -dc FILE', '\x04\x22\x4d\x18'],
  ['zip', 'unzip FILE', 'PK\x03\x04'],
  ['7z', '7z x FILE', '7z\xbc\xaf\x27\x1c'],
  ['tar', 'tar -xf FILE', 'ustar\0', 257],
  ['tar', 'tar -xf FILE', 'ustar  \0', 257],
];

export function archiveOf(head: string): Archive | undefined {
  const [name, command] = ARCHIVES.find(([, , magic, at]) => head.startsWith(magic, at)) ?? [];
  if (name === undefined || command === undefined) return undefined;
  return { name, command, hasFiles: ['zip', '7z', 'tar'].includes(name) };
}
