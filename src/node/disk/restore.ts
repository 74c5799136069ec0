/** Replaces the state of a state machine by the snapshot in the store. */
import {
  comesFromDatabase,
  comesFromProcess,
  HoldfastError,
  needsNewerRelease,
  NewerFormatError,
  messageOf,
  plainBytes,
  supports,
  WrongProgramError,
  MalformedBytesError,
  REPLACE_STORE,
} from '../../base/index.ts';
import type { LogStore, SnapshotReader } from '../../log-store/index.ts';
import { levelOf, type SnapshotMeta } from '../../raft/index.ts';
import type { Environment } from '../runtime/contract.ts';
import { checkVersion } from '../runtime/machine-version.ts';
import { nextIteration } from '../runtime/runtime.ts';
import type { ApplyContext, StateMachine } from '../runtime/state-machine.ts';

const RESTORE_CHUNK_BYTES = 256 * 1024;

/**
 * Notifies the state machine of the cluster's level at this log position. Returns the state machine
 * version that is active there.
 */
export function notifyVersions(machine: StateMachine, at: SnapshotMeta): number {
  const { index, term, time, membership } = at;
  const version = checkVersion(machine, membership);
  const level = levelOf(membership);
  if (supports(level, 'storedLevel'))
    machine.levelRaised?.(level, { index, term, time, version } satisfies ApplyContext);
  return version;
}

/**
 * Restores the state from the store's current snapshot, and returns the snapshot's metadata.
 * `onRead` gets the bytes read so far, and the size of the snapshot.
 */
export async function restoreFrom(
  store: LogStore,
  stateMachine: StateMachine,
  environment: Environment,
  onRead?: (bytes: number, size: number) => void,
): Promise<SnapshotMeta> {
  const reader = await store.openSnapshot();
  if (reader === undefined) throw new Error('the store has no snapshot to restore');
  let unreadable: unknown;
  const chunks = chunksOf(reader, environment, {
    read: (bytes) => onRead?.(bytes, reader.size),
    unreadable: (error) => {
      unreadable = error;
    },
  });
  try {
    await stateMachine.restore(chunks, {
      index: reader.meta.index,
      version: checkVersion(stateMachine, reader.meta.membership),
    });
    return reader.meta;
  } catch (error) {
    // Prefer the read error: it is the cause, whatever error the state machine throws.
    throw unreadable ?? error;
  } finally {
    await reader.close();
  }
}

export function restoreError(error: unknown): HoldfastError {
  if (error instanceof NewerFormatError) return needsNewerRelease(error);
  if (error instanceof WrongProgramError) return error;
  // Avoid a false `corrupt-data`: an operator who sees it deletes the store.
  const otherwise =
    comesFromProcess(error) || comesFromDatabase(error) ? 'internal' : 'corrupt-data';
  const code = error instanceof HoldfastError ? error.code : otherwise;
  const remedy = code === 'corrupt-data' ? remedyFor(error) : '';
  const text = `the snapshot cannot be restored: ${messageOf(error)}${remedy}`;
  return new HoldfastError(code, text, { cause: error });
}

function remedyFor(error: unknown): string {
  if (error instanceof MalformedBytesError) return `. ${REPLACE_STORE}`;
  // Holdfast's own errors have their remedy. Others come from the user's `restore`.
  if (error instanceof HoldfastError) return '';
  return (
    ". If the state machine's code has changed, start with the earlier code. If not, the " +
    `snapshot in this node's store may be damaged. ${REPLACE_STORE}`
  );
}

async function* chunksOf(
  reader: SnapshotReader,
  environment: Environment,
  hooks: { read(bytes: number): void; unreadable(error: unknown): void },
): AsyncGenerator<Uint8Array> {
  for (let offset = 0; offset < reader.size;) {
    const chunk = await reader.read(offset, RESTORE_CHUNK_BYTES).catch((error: unknown) => {
      hooks.unreadable(error);
      throw error;
    });
    offset += chunk.length;
    yield plainBytes(chunk);
    hooks.read(offset);
    // Yield to the event loop, so that a follower can respond to its leader during a restore.
    await nextIteration(environment);
  }
}
