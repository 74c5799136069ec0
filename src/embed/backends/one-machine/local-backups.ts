/** The last backup of the processes of one machine. */
import type { AutoBackups } from '../../../backups/index.ts';
import { HoldfastError, SharedCall, STOP_STEP_MS } from '../../../base/index.ts';
import { onAbort } from '../../../system/index.ts';
import type { BackendEvents, OpenBackend } from '../backend.ts';
import type { SealFile } from './seal-file.ts';
import { openSharedStore, type SharedStoreHost, type StoreLock } from './shared-store.ts';

/** Another process has taken the lock after this long, if there is one. */
const TAKEOVER_MS = 300;
/** How long a stop waits for a takeover that has begun. */
const OPENING_MS = 4_000;

interface HostWithSeal extends SharedStoreHost {
  readonly seal: SealFile;
  /** Whether no node has run on the store since this process's. The caller has the lock. */
  hasServedLast(): boolean;
}

/** `openSharedStore` for a process that saves a last backup if it ends as the holder. */
export async function openWithBackups(
  host: HostWithSeal,
  events: BackendEvents,
  backups: AutoBackups,
): Promise<OpenBackend> {
  let isHolder = false;
  const hosts: BackendEvents['hosts'] = (node) => {
    isHolder = node !== undefined;
    events.hosts(node);
  };
  let isOpen = false;
  let hasTakenOverLate = false;
  // The former holder has left the final backup to this process, so a stop lets the takeover end.
  const startNode: SharedStoreHost['startNode'] = async (signal) => {
    if (!isOpen) return await host.startNode(signal);
    const late = new AbortController();
    const ignoreAbort = onAbort(signal, () =>
      host.environment.setTimer(OPENING_MS, () => late.abort()),
    );
    const node = await host.startNode(late.signal).finally(ignoreAbort);
    hasTakenOverLate = signal.aborted && !late.signal.aborted;
    return node;
  };
  const opened = await openSharedStore({ ...host, startNode }, { ...events, hosts }).catch(
    (error: unknown) => {
      backups.close();
      throw error;
    },
  );
  isOpen = true;
  const { promise: failed, resolve: onFailed } = Promise.withResolvers<HoldfastError | undefined>();
  void opened.failed?.then(onFailed);
  const leaving = new SharedCall();
  const leave: OpenBackend['leave'] = async (plan) => {
    const wasHolder = isHolder;
    await opened.leave(plan);
    if (wasHolder || hasTakenOverLate) await saveAfterStop(backups, host).catch(onFailed);
    backups.close();
  };
  return {
    ...opened,
    failed,
    hurryBackups: () => backups.hurry(Infinity),
    leave: (plan) => leaving.run(() => leave(plan)),
  };
}

/**
 * Saves the state of this process's stopped node. The lock is free by then, so the others do not
 * wait for the storage. The backup is final if none of them has taken over, and the lock then keeps
 * a new process from writing meanwhile. During an outage of the storage it is not final, so that
 * the next start need not wait for the storage.
 * @throws HoldfastError if the final backup fails
 */
async function saveAfterStop(backups: AutoBackups, host: HostWithSeal): Promise<void> {
  backups.seal(true);
  await new Promise<void>((resolve) => host.environment.setTimer(TAKEOVER_MS, resolve));
  const late = new AbortController();
  const cancel = host.environment.setTimer(STOP_STEP_MS.finalBackup, () => late.abort());
  let hasHeir = false;
  let lock: StoreLock | undefined;
  try {
    lock = await host.lock();
    hasHeir = lock === undefined || !host.hasServedLast();
    const isFinal = !hasHeir && !backups.isAway;
    if (isFinal) {
      host.seal.write('closed');
    } else {
      await lock?.release();
      lock = undefined;
    }
    await backups.saveLast(isFinal, late.signal);
  } catch (cause) {
    const text = `no last backup was saved: only ${host.path} has the latest writes`;
    if (!hasHeir) throw new HoldfastError('timeout', text, { cause });
    host.log('error', text);
  } finally {
    cancel();
    await lock?.release();
  }
}
