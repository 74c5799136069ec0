/** Packs small files as `tar -czf` does. */
import { gzipSync } from 'node:zlib';
import { packTar } from 'modern-tar';

export interface PackedFile {
  readonly name: string;
  readonly content: Uint8Array | string;
}

/** Returns a `.tar.gz` with these files in one folder. `time` is in ms since 1970. */
export async function packed(
  folder: string,
  files: readonly PackedFile[],
  time: number,
): Promise<Uint8Array> {
  const mtime = new Date(time);
  const entries = files.map(({ name, content }) => ({
    header: { name: `${folder}/${name}`, size: Buffer.byteLength(content), mode: 0o600, mtime },
    body: content,
  }));
  return gzipSync(await packTar(entries));
}
