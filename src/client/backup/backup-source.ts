/** Opens a backup or a snapshot of etcd, for all of their readers: unpacks gzip, finds the kind. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { HoldfastError, KIB, MalformedBytesError, messageOf, MIB } from '../../base/index.ts';
import { archiveOf, HEAD_BYTES, headOf, isBackup, isEtcdSnapshot } from '../../protocol/index.ts';
import { processMemory } from '../../system/index.ts';
import { checkPath } from '../../system/typed-path.ts';
import { describeOtherFile } from './other-files.ts';

export interface OpenedSource {
  readonly isOfEtcd: boolean;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** A regular file with the same bytes, which can be read in any order. */
  readonly file: string | undefined;
}

/** A backup to read: the name of its file, or its bytes, such as `process.stdin`. May be gzip. */
export type BackupSource = string | AsyncIterable<Uint8Array>;

/**
 * Lets `read` use the source, and closes it. Every error names the source.
 * @throws HoldfastError `corrupt-data` for another kind of file, `too-large`, `invalid-argument`
 */
export async function withSource<T>(
  source: BackupSource,
  read: (opened: OpenedSource) => Promise<T>,
): Promise<T> {
  checkPath('the backup', source);
  const isPath = typeof source === 'string';
  let input: Peeked | undefined;
  try {
    const isFile = isPath && (await stat(source)).isFile();
    const given = await peek(isPath ? createReadStream(source) : source);
    const isGzip = archiveOf(given.head)?.name === 'gzip';
    input = isGzip ? await peek(gunzipped(given.bytes)) : given;
    const { head, bytes } = input;
    const isOfEtcd = isEtcdSnapshot(head);
    if (!isOfEtcd && !isBackup(head)) {
      throw new HoldfastError('corrupt-data', describeOtherFile(head, isGzip));
    }
    return await read({ isOfEtcd, bytes, file: isFile && !isGzip ? source : undefined });
  } catch (cause) {
    const name = isPath ? `'${source}'` : 'input';
    if (cause instanceof HoldfastError) {
      throw new HoldfastError(cause.code, `${name}: ${cause.message}`, { cause });
    }
    const code = cause instanceof MalformedBytesError ? 'corrupt-data' : 'invalid-argument';
    const remedy = code === 'corrupt-data' ? '; use another backup' : '';
    const text = `cannot read the backup ${name}: ${messageOf(cause)}${remedy}`;
    throw new HoldfastError(code, text, { cause });
  } finally {
    await input?.close();
  }
}

interface Peeked {
  readonly head: string;
  /** All bytes, with those of `head`. */
  readonly bytes: AsyncIterable<Uint8Array>;
  close(): Promise<unknown>;
}

async function peek(chunks: AsyncIterable<Uint8Array>): Promise<Peeked> {
  const rest = (async function* () {
    yield* chunks;
  })();
  let start = Buffer.alloc(0);
  while (start.length < HEAD_BYTES) {
    const next = await rest.next();
    if (next.done === true) break;
    start = Buffer.concat([start, next.value]);
  }
  const close = (): Promise<unknown> => rest.return();
  async function* all(): AsyncGenerator<Uint8Array> {
    try {
      yield start;
      yield* rest;
    } finally {
      await close();
    }
  }
  return { head: headOf(start), bytes: all(), close };
}

/**
 * Unpacks at most half of the memory, since readers keep what they get. The state of a node takes
 * less than that, so its machine can read its backups.
 */
async function* gunzipped(packed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const maxBytes = processMemory().totalBytes / 2;
  const byHand = '`gunzip -c FILE > unpacked`';
  // The loop below gets every error, since `pipeline` destroys the stream with it.
  const unpacked = pipeline(packed, createGunzip({ chunkSize: 64 * KIB }), () => undefined);
  let bytes = 0;
  try {
    for await (const chunk of unpacked as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > maxBytes) break;
      yield chunk;
    }
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code !== 'Z_BUF_ERROR' && code !== 'Z_DATA_ERROR') throw cause;
    const why = code === 'Z_BUF_ERROR' ? 'cut off' : `invalid (${messageOf(cause)})`;
    const text = `its gzip stream is ${why}: copy the file again, or try ${byHand}`;
    throw new HoldfastError('corrupt-data', text, { cause });
  }
  if (bytes <= maxBytes) return;
  const rule = `unzipped, it exceeds half of the memory (${Math.floor(maxBytes / MIB)} MiB)`;
  throw new HoldfastError('too-large', `${rule}: unpack it to disk first, with ${byHand}`);
}
