/** The backup of a running node whose state machine replaces the registry. */
import { HoldfastError } from '../base/index.ts';
import type { BackupOptions } from '../client/index.ts';
import type { CallOptions, CreatedNode, StateCapture } from '../node/index.ts';
import { encodeBackup } from '../protocol/index.ts';
import { onAbort } from '../system/index.ts';

/** Yields the bytes of a backup. Its state is captured when the first bytes are requested. */
export async function* machineBackup(
  node: CreatedNode,
  clusterName: string,
  options: BackupOptions & CallOptions,
): AsyncGenerator<Uint8Array> {
  const { signal } = options;
  const state = await capture(node, options);
  try {
    const metadata = {
      clusterName,
      clusterId: node.briefStatus().clusterId,
      node: node.id,
      revision: 0,
      index: state.index,
      clusterTime: state.time,
      savedAt: Date.now(),
    };
    for await (const bytes of encodeBackup(metadata, state.chunks, state.version)) {
      if (signal?.aborted === true) throw aborted(signal);
      yield bytes;
    }
  } finally {
    await state.end();
  }
}

/** Captures the state inside a read barrier, where no command is partly applied. */
function capture(node: CreatedNode, options: BackupOptions & CallOptions): Promise<StateCapture> {
  const { signal, consistency = 'linearizable' } = options;
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) throw aborted(signal);
    const ignoreAbort = onAbort(signal, () => reject(aborted(signal!)));
    const done = (error: HoldfastError | undefined): void => {
      ignoreAbort();
      if (signal?.aborted === true) return;
      if (error !== undefined) return reject(error);
      try {
        resolve(node.captureState());
      } catch (failure) {
        reject(failure);
      }
    };
    node.readBarrier(consistency, done, options);
  });
}

function aborted({ reason: cause }: AbortSignal): HoldfastError {
  return new HoldfastError('aborted', 'the backup was aborted by its signal', { cause });
}
