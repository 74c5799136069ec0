/** Loads the source of a restore: a backup of Holdfast, or a snapshot of etcd. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import {
  ancestorsOfRestored,
  HoldfastError,
  MalformedBytesError,
  messageOf,
} from '../base/index.ts';
import { loadBackup, type LoadedBackup } from '../client/backup/backup-file.ts';
import type { BackupSource } from '../client/index.ts';
import { ETCD_SIGNATURE_BYTES, isEtcdSnapshot } from '../protocol/index.ts';
import { SnapshotImage } from '../server/index.ts';
import { checkPath } from '../system/typed-path.ts';
import { gateways } from './gateways.ts';

/** What a restore has imported from a snapshot of etcd. */
export interface EtcdImport {
  /** The revision of etcd at the time of the snapshot. */
  readonly revision: number;
  readonly users: number;
  /** Whether clients have to log in, as they had to in etcd. */
  readonly accessClosed: boolean;
  /** The users who had a password in etcd, but have no entry in the option `passwords`. */
  readonly lostPasswords: readonly string[];
}

export interface RestoreSource {
  readonly image: LoadedBackup['image'];
  /** The log index at which the image was taken. */
  readonly index: number;
  readonly sessions: number;
  /** When the backup was taken, in ms since 1970; 0 if unknown. */
  readonly savedAt: number;
  readonly clusterName: string;
  readonly ancestors: readonly string[];
  readonly etcd?: EtcdImport;
}

type Passwords = Readonly<Record<string, string>>;

/** @throws HoldfastError `corrupt-data`, `wrong-version` or `invalid-argument` */
export async function loadSource(
  file: BackupSource,
  passwords: Passwords | undefined,
): Promise<RestoreSource> {
  checkPath('the backup', file);
  const name = typeof file === 'string' ? `'${file}'` : 'the bytes';
  const { head, source } = await opened(file).catch((error: unknown) => {
    throw readError(`cannot read the backup ${name}`, error);
  });
  if (isEtcdSnapshot(head)) {
    return await loadEtcdSnapshot(source, passwords ?? {}).catch((error: unknown) => {
      const isDamaged = error instanceof MalformedBytesError;
      throw readError(`${name}: ${isDamaged ? 'damaged ' : ''}snapshot of etcd`, error);
    });
  }
  const { report, image } = await loadBackup(source, new SnapshotImage());
  if (passwords !== undefined) {
    const text = `${name}: a backup of Holdfast keeps its passwords: give them for etcd only`;
    throw new HoldfastError('invalid-argument', text);
  }
  const { index, sessions, savedAt, clusterName } = report;
  const ancestors = ancestorsOfRestored(report.clusterId);
  return { image, index, sessions, savedAt, clusterName, ancestors };
}

async function loadEtcdSnapshot(
  source: BackupSource,
  passwords: Passwords,
): Promise<RestoreSource> {
  const { readEtcdSnapshot } = await gateways.etcdSnapshot();
  const { state, lostPasswords } = await readEtcdSnapshot(
    source,
    new Map(Object.entries(passwords)),
  );
  const { revision, leases, users, closedWith } = state;
  const etcd = {
    revision,
    users: users.length,
    accessClosed: closedWith !== undefined,
    lostPasswords,
  };
  const origin = { savedAt: 0, clusterName: 'holdfast', ancestors: [] };
  return { ...SnapshotImage.imported(state), ...origin, sessions: leases.length, etcd };
}

/** Peeks at the first bytes of the file to restore. The returned source still includes them. */
async function opened(file: BackupSource): Promise<{ head: Uint8Array; source: BackupSource }> {
  if (typeof file !== 'string') return await peeked(file);
  if (!(await stat(file)).isFile()) return await peeked(createReadStream(file));
  const start = createReadStream(file, { end: ETCD_SIGNATURE_BYTES - 1 });
  return { head: Buffer.concat(await start.toArray()), source: file };
}

async function peeked(
  stream: AsyncIterable<Uint8Array>,
): Promise<{ head: Uint8Array; source: AsyncIterable<Uint8Array> }> {
  const iterator = stream[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < ETCD_SIGNATURE_BYTES) {
    const next = await iterator.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    try {
      yield head;
      yield* { [Symbol.asyncIterator]: () => iterator };
    } finally {
      await iterator.return?.();
    }
  }
  return { head, source: all() };
}

function readError(what: string, cause: unknown): HoldfastError {
  const other = cause instanceof MalformedBytesError ? 'corrupt-data' : 'invalid-argument';
  const code = cause instanceof HoldfastError ? cause.code : other;
  return new HoldfastError(code, `${what}: ${messageOf(cause)}`, { cause });
}
