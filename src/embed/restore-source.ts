/** Loads the source of a restore: a backup of Holdfast, or a snapshot of etcd. */
import {
  ancestorsOfRestored,
  HoldfastError,
  MalformedBytesError,
  messageOf,
} from '../base/index.ts';
import { loadBackup, type LoadedBackup } from '../client/backup/backup-file.ts';
import { withSource, type BackupSource } from '../client/backup/backup-source.ts';
import { defaultSettings } from '../node/index.ts';
import { commandBytesFor, SnapshotImage, type RegistryLimits } from '../server/index.ts';
import { onDemand } from './on-demand.ts';
import { OpaqueState } from './opaque-state.ts';

/** What a restore has imported from a snapshot of etcd. */
export interface EtcdImport {
  /** The revision of etcd at the time of the snapshot. */
  readonly revision: number;
  readonly users: number;
  /** Whether clients have to log in, as they had to in etcd. */
  readonly accessClosed: boolean;
  /** The users who had a password in etcd, but have no entry in the option `passwords`. */
  readonly lostPasswords: readonly string[];
  /** The limits of the new cluster that are above their defaults, if the data need any. */
  readonly raisedLimits?: Partial<RegistryLimits>;
  /** The setting with which all nodes must start to accept such values, if the default is less. */
  readonly maxCommandBytes?: number;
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
  /** In place of `image`, for a machine that replaces the registry. */
  readonly opaque?: {
    readonly state: OpaqueState;
    readonly machineVersion: number;
    /** Cluster time in ms. */
    readonly time: number;
  };
}

type Passwords = Readonly<Record<string, string>>;

/** @throws HoldfastError `corrupt-data`, `wrong-version`, `too-large` or `invalid-argument` */
export function loadSource(
  source: BackupSource,
  passwords: Passwords | undefined,
  accepted: 'any' | 'registry',
): Promise<RestoreSource> {
  return withSource(source, async ({ isOfEtcd, bytes, file }) => {
    if (isOfEtcd) return await loadEtcdSnapshot(file ?? bytes, passwords ?? {}).catch(ofEtcd);
    const state = new OpaqueState(file);
    const take = accepted === 'any' ? (chunk: Uint8Array): void => state.push(chunk) : undefined;
    const { report, image, machineVersion } = await loadBackup(bytes, new SnapshotImage(), take);
    if (passwords !== undefined) {
      const text = 'a Holdfast backup includes its passwords: pass them only for an etcd snapshot';
      throw new HoldfastError('invalid-argument', text);
    }
    const { index, sessions, savedAt, clusterName } = report;
    const ancestors = ancestorsOfRestored(report.clusterId);
    const loaded = { image, index, sessions, savedAt, clusterName, ancestors };
    if (machineVersion === undefined) return loaded;
    return { ...loaded, opaque: { state, machineVersion, time: report.clusterTime } };
  });
}

async function loadEtcdSnapshot(
  source: BackupSource,
  passwords: Passwords,
): Promise<RestoreSource> {
  const { readEtcdSnapshot } = await onDemand.etcdSnapshot();
  const { state, lostPasswords } = await readEtcdSnapshot(
    source,
    new Map(Object.entries(passwords)),
  );
  const { revision, leases, users, closedWith } = state;
  const { image, index, raisedLimits } = SnapshotImage.imported(state);
  const maxCommandBytes = commandBytesFor(raisedLimits, defaultSettings.maxCommandBytes);
  const etcd = {
    revision,
    users: users.length,
    accessClosed: closedWith !== undefined,
    lostPasswords,
    ...(Object.keys(raisedLimits).length > 0 && { raisedLimits }),
    ...(maxCommandBytes !== undefined && { maxCommandBytes }),
  };
  const origin = { savedAt: 0, clusterName: 'holdfast', ancestors: [] };
  return { image, index, ...origin, sessions: leases.length, etcd };
}

function ofEtcd(cause: unknown): never {
  const isDamaged = cause instanceof MalformedBytesError;
  const other = isDamaged ? 'corrupt-data' : 'invalid-argument';
  const found = `snapshot of etcd: ${messageOf(cause)}`;
  const text = isDamaged ? `damaged ${found}; copy the file again, or take a new snapshot` : found;
  throw new HoldfastError(cause instanceof HoldfastError ? cause.code : other, text, { cause });
}
