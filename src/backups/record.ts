/**
 * The file `owner-EPOCH.json`. Whoever creates it has claimed the epoch, and its cluster's leader
 * rewrites it as a heartbeat. Records of release 0.6.0 have only the fields up to `beat`.
 */
import { oneLine, unlessThrows } from '../base/index.ts';

/** What a claim is for. `revert` is that of the command `snapshot revert`. */
export type Start = 'begin' | 'resume' | 'revert';

export interface OwnerRecord {
  /** From the file's name. */
  readonly epoch: number;
  readonly clusterName: string;
  /** Empty in the claim by which `replica` begins a cluster. */
  readonly clusterId: string;
  readonly host: string;
  /** The last process to write. */
  readonly writer: string;
  readonly replica: string;
  /** Names the host and directory of one machine's store, while the writer has that open. */
  readonly holder: string;
  /** Counts the writes, so that each changes the text. */
  readonly beat: number;
  /** A `Start`; '' if 0.6.0 has claimed or rewritten the record. */
  readonly start: string;
  /** A random id, by which a claimant knows its record after a lost response. */
  readonly claim: string;
  /** A log of this cluster that ends in an earlier term belongs to an earlier epoch. */
  readonly term: number;
  /** The cluster whose data this one has begun with, and their last index. */
  readonly parent: string;
  readonly keptIndex: number;
  readonly members: readonly string[];
  /** The identifiers of the owner's secrets. */
  readonly secrets: readonly string[];
  /** The highest `rank` among the cluster's leaders: see `BackupSettings`. */
  readonly rank: number;
  /** Whether a test has written last. Its rank and secrets then do not show production. */
  readonly isOfTest: boolean;
  /** Whether the owner's disk ends with it. */
  readonly isEphemeral: boolean;
  /** The storage's address. In a copy of the storage, `members` belong to another service. */
  readonly storage: string;
  /** See `PlatformEnvironment`. Both are empty if it is unknown, or 0.7.0 has written last. */
  readonly platform: string;
  readonly environmentId: string;
}

/**
 * - `command`: a release command, whose disk ends with it.
 * - `one-machine`: the holder of a store on one machine, or a cluster with fixed peers.
 * - `unknown`: the record is damaged, or of release 0.6.0.
 */
export type Owner = 'unknown' | 'command' | 'one-machine' | 'replicas';

export function ownerOf({ start, members, isEphemeral }: OwnerRecord): Owner {
  if (start === '') return 'unknown';
  if (members.length > 0) return 'replicas';
  return isEphemeral ? 'command' : 'one-machine';
}

/** Whether no write is acknowledged in this epoch. Replicas claim another before their first. */
export function isUnserved(record: OwnerRecord): boolean {
  return record.start === 'revert' || (record.clusterId === '' && ownerOf(record) === 'replicas');
}

/** The environment of a platform that copies a service's variables into its previews. */
export type PlatformEnvironment = Pick<OwnerRecord, 'platform' | 'environmentId'>;

/** A move to another platform is no copy, since no platform hands its variables to another. */
export function isOtherEnvironment(one: PlatformEnvironment, other: PlatformEnvironment): boolean {
  return one.platform === other.platform && one.environmentId !== other.environmentId;
}

export function recordText(record: OwnerRecord): string {
  const unknown = record.platform === '' && { platform: undefined, environmentId: undefined };
  const optional = { holder: record.holder || undefined, isOfTest: record.isOfTest || undefined };
  return JSON.stringify({ ...record, epoch: undefined, ...optional, ...unknown });
}

/** A damaged record counts as that of an unknown process. */
export function recordIn(epoch: number, json: string): OwnerRecord {
  const found: Record<string, unknown> = Object(unlessThrows(() => JSON.parse(json)));
  const text = (name: string): string => textIn(found[name]);
  const number = (name: string): number => (typeof found[name] === 'number' ? found[name] : 0);
  const list = (name: string): string[] => [found[name]].flat().flatMap((one) => textIn(one) || []);
  return {
    epoch,
    clusterName: text('clusterName'),
    clusterId: text('clusterId'),
    host: text('host'),
    writer: text('writer'),
    replica: text('replica'),
    holder: text('holder'),
    beat: number('beat'),
    start: text('start'),
    claim: text('claim'),
    term: number('term'),
    parent: text('parent'),
    keptIndex: number('keptIndex'),
    members: list('members'),
    secrets: list('secrets'),
    rank: number('rank'),
    isOfTest: found['isOfTest'] === true,
    isEphemeral: found['isEphemeral'] === true,
    storage: text('storage'),
    platform: text('platform'),
    environmentId: text('environmentId'),
  };
}

function textIn(value: unknown): string {
  return typeof value === 'string' ? oneLine(value) : '';
}
