/** Backups for the processes of one machine: a restore into an empty store, and a last backup. */
import type { AutoBackups } from '../../backups/index.ts';
import { HoldfastError, SharedCall, STOP_STEP_MS } from '../../base/index.ts';
import { pause } from '../../client/time/waiting.ts';
import type { LogStore } from '../../log-store/index.ts';
import type { Environment } from '../../node/index.ts';
import { IdleStore, OWN_SEED_ADDRESS, readStoredMember } from '../../replica/index.ts';
import { checkNotAborted } from '../../server/lifecycle/start-error.ts';
import { dateNow, onAbort } from '../../system/index.ts';
import type { DiscoveryOptions } from '../replica/options.ts';
import { restoreForReplica } from '../restore.ts';
import type { BackendEvents, OpenBackend } from './backend.ts';
import { openSharedStore, type SharedStoreHost } from './shared-store.ts';

const ASK = { afterMs: 500, forMs: 3_000 };
const POLL_MS = 50;
const [FIRST_WARNING_MS, NEXT_WARNING_MS] = [3_000, 30_000];
/** Another process has taken the lock after this long, if there is one. */
const TAKEOVER_MS = 300;

/** `openSharedStore` for a process that saves a last backup if it ends as the holder. */
export async function openWithBackups(
  host: SharedStoreHost,
  events: BackendEvents,
  backups: AutoBackups,
): Promise<OpenBackend> {
  let isHolder = false;
  const hosts: BackendEvents['hosts'] = (node) => {
    isHolder = node !== undefined;
    events.hosts(node);
  };
  const opened = await openSharedStore(host, { ...events, hosts }).catch((error: unknown) => {
    backups.close();
    throw error;
  });
  const leaving = new SharedCall();
  const leave: OpenBackend['leave'] = async (plan) => {
    const wasHolder = isHolder;
    await opened.leave(plan);
    if (wasHolder) await saveAfterStop(backups, host);
    backups.close();
  };
  return { ...opened, leave: (plan) => leaving.run(() => leave(plan)) };
}

interface Origin extends Pick<DiscoveryOptions, 'restore'> {
  readonly store: LogStore;
  readonly path: string;
  readonly id: string;
  readonly clusterName: string;
  readonly backups: AutoBackups | undefined;
  /** How long no node has run on the store. */
  readonly downtimeMs: number;
  readonly createUntil: number;
  readonly signal: AbortSignal;
}

/** Follows `create`, `backups` and `restore`. Resolves to whether it restored. */
export async function seedIfEmpty(origin: Origin, environment: Environment): Promise<boolean> {
  const { store, path, id, clusterName, backups, restore: file, createUntil } = origin;
  const mayCreate = dateNow() < createUntil;
  if (backups === undefined && file === undefined && mayCreate) return false;
  const idle = new IdleStore(store, environment);
  // That error is about a store that a person has restored, which the node takes.
  const stored = await readStoredMember(idle, environment).catch(async (error: HoldfastError) => {
    await idle.release();
    if (error.code !== 'configuration-mismatch') throw error;
  });
  await idle.release();
  if (stored?.clusterId) await checkCurrent(stored.clusterId, origin);
  if (stored?.clusterId !== '') return false;
  // A restore would supersede the store on a volume that is only mounted late.
  if (!mayCreate) {
    const rule = `${path} has no data, and \`create\` (HOLDFAST_CREATE) allows no new store`;
    const remedy = 'check that its volume is mounted. If that is lost, start once without `create`';
    throw new HoldfastError('data-directory', `${rule}: ${remedy}`);
  }
  if (backups !== undefined && (await restoreNewest(backups, origin, environment))) return true;
  if (file === undefined) return false;
  await restoreForReplica({ file, store, id, clusterName, peers: { [id]: OWN_SEED_ADDRESS } });
  environment.log('warn', `${path} had no data, so it begins from the backup ${file}`);
  return true;
}

/** Rejects a store that a later one has replaced. A takeover does not wait for the storage. */
async function checkCurrent(
  clusterId: string,
  { backups, path, downtimeMs }: Origin,
): Promise<void> {
  if (downtimeMs < ASK.afterMs) return;
  if (!(await backups?.hasSuccessor(clusterId, AbortSignal.timeout(ASK.forMs)))) return;
  const text = `${path} is out of date, since the service has run on another directory meanwhile`;
  throw new HoldfastError(
    'wrong-cluster',
    `${text}. Stop any process that has these backups and another HOLDFAST_DATA. Then move this ` +
      'directory away, to begin from the newest backup. Keep it, since after a crash it may have ' +
      'writes that the backups lack',
  );
}

/** Waits until no other cluster owns the backups. Resolves to false if there are none. */
async function restoreNewest(
  backups: AutoBackups,
  { store, id, signal }: Origin,
  environment: Environment,
): Promise<boolean> {
  let warnAtMs = environment.now() + FIRST_WARNING_MS;
  for (let reason; (reason = backups.bootstrapBlocker(true)) !== undefined;) {
    await pause(POLL_MS, environment, signal);
    checkNotAborted(signal);
    if (reason === '' || environment.now() < warnAtMs) continue;
    warnAtMs += NEXT_WARNING_MS;
    environment.log('warn', `the start waits: ${reason}`);
  }
  return await backups.writeSeed(store, id).finally(onAbort(signal, () => backups.close()));
}

/**
 * Saves the state of this process's stopped node. The lock is free by then, so the others do not
 * wait for the storage. The backup is final if none of them has taken over.
 */
async function saveAfterStop(backups: AutoBackups, host: SharedStoreHost): Promise<void> {
  backups.seal(true);
  await new Promise<void>((resolve) => host.environment.setTimer(TAKEOVER_MS, resolve));
  const late = new AbortController();
  const cancel = host.environment.setTimer(STOP_STEP_MS.finalBackup, () => late.abort());
  try {
    const lock = await host.lock();
    await lock?.release();
    await backups.saveLast(lock !== undefined, late.signal);
  } catch {
    host.log('error', `no last backup was saved: only ${host.path} has the latest writes`);
  }
  cancel();
}
