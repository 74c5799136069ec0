/** Sends backups to etcd clients. `holdfast snapshot restore` can read them, but etcd cannot. */
import { bugError } from '../../../base/index.ts';
import { encodeBackup, sealBackup, type BackupOrigin } from '../../../protocol/index.ts';
import { dateNow } from '../../../system/index.ts';
import type { Draft } from '../api/index.ts';
import type { BackupUpdate, Client, NodeCalls } from '../node/index.ts';
import type { Send } from '../services/index.ts';

const START_TIMEOUT_MS = 10_000;
/** The most bytes of a backup in one message. Some clients reject messages above 4 MiB. */
const BLOB_BYTES = 1024 * 1024;

export async function snapshot(
  { calls, node, headers }: Client,
  _: unknown,
  send: Send<Draft<'SnapshotResponse'>>,
  gone: AbortSignal,
): Promise<void> {
  const backup = new Backup(calls);
  try {
    const origin = await backup.begun();
    const chunks = sealBackup(encodeBackup({ ...origin, savedAt: dateNow() }, backup.chunks()));
    const header = headers.at(origin.revision);
    // The bytes left to send. This is an estimate, since the backup is made while it is sent.
    let remaining = node.stateBytes();
    for await (const chunk of chunks) {
      for (let at = 0; at < chunk.length; at += BLOB_BYTES) {
        const blob = chunk.subarray(at, at + BLOB_BYTES);
        remaining = Math.max(1, remaining - blob.length);
        await send({ header, remaining_bytes: remaining, blob, version: node.version });
        if (gone.aborted) return;
      }
    }
  } finally {
    backup.cancel();
  }
}

/** A backup stream with backpressure: the node sends chunks as fast as they are consumed. */
class Backup {
  readonly #arrived: (BackupUpdate | Error)[] = [];
  readonly #request: ReturnType<NodeCalls['backup']>;
  #wake: () => void = () => undefined;

  constructor(calls: NodeCalls) {
    const take = (arrived: BackupUpdate | Error): void => {
      this.#arrived.push(arrived);
      this.#wake();
    };
    this.#request = calls.backup(START_TIMEOUT_MS, { onUpdate: take, failed: take });
  }

  async begun(): Promise<BackupOrigin> {
    const first = await this.#next();
    if (first.type === 'backupStarted') return first.origin;
    throw bugError(`unexpected response to a backup request: ${first.type}`);
  }

  async *chunks(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const next = await this.#next();
      if (next.type !== 'backupChunk') return;
      yield next.payload;
      this.#request.credit(next.payload.length);
    }
  }

  cancel(): void {
    this.#request.cancel();
  }

  async #next(): Promise<BackupUpdate> {
    while (this.#arrived.length === 0) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    const next = this.#arrived.shift()!;
    if (next instanceof Error) throw next;
    return next;
  }
}
