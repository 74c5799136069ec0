/** Finds the stores of a data directory, without opening or changing any. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  STORE_MARKER,
  STORE_NAMES,
  storeKindsIn,
  type DurableKind,
} from '../log-store/data-directory.ts';
import { dataDirectoryError, namesIn } from '../log-store/directory.ts';
import { markedKind } from '../log-store/store-directory.ts';
import type { StoreLocation } from '../log-store/store-location.ts';
import { hasOtherStore, namesOfTraces, ranWithoutStore } from './instance-traces.ts';
import { readRecord, type KnownStore, type StoreRecord } from './store-record.ts';
import { markFile } from './use-mark.ts';

export interface DirectoryView {
  readonly data: string;
  readonly record: StoreRecord;
  /** The stores that the directory's files show: one at most, unless a move was interrupted. */
  readonly inside: readonly StoreLocation[];
  /** The store that a program gave. It takes precedence over `inside`. */
  readonly remembered: KnownStore | undefined;
  /** Whether the files of the remembered store are deleted, or out of this process's reach. */
  readonly isMissing: boolean;
  /** Whether the directory has no store with files, and remembers none that may have data. */
  readonly isEmpty: boolean;
  /** Whether a node is known to have served from this directory. */
  readonly hasServed: boolean;
  /** Whether the last node ran on a store that the directory neither has nor remembers. */
  readonly hadOtherStore: boolean;
  /** The names of the files which show that any node did; undefined if none do. */
  readonly traces: readonly string[] | undefined;
  readonly hasCustomFiles: boolean;
}

const UNRECORDED: KnownStore = { kind: 'custom', isFromFunction: true };

/** @param hasStopped whether the holder's files show a node, as in a folder without a mark */
export function viewDirectory(data: string, hasStopped = false): DirectoryView {
  const hasServed = hasStopped || existsSync(markFile({ path: data }));
  const record = readRecord(data);
  const inside = storeKindsIn(data).map((kind) => locationIn(data, kind));
  // The directory may be the `path` of a store itself.
  const kind = markedKind(data);
  if (kind !== undefined) inside.push({ kind, path: data });
  const hasCustomFiles = namesIn(customFolder(data)).length > 0;
  // A copy into a custom store writes no record.
  const isUnrecorded = hasCustomFiles && record.store === undefined && inside.length === 0;
  const remembered = isUnrecorded ? UNRECORDED : recordedStore(record, inside);
  const isMissing = remembered?.path !== undefined && !hasFiles(remembered);
  const isKnown = remembered !== undefined || record.kind !== undefined;
  const hadOtherStore = !isKnown && ranWithoutStore(data, inside, hasServed);
  const hasTraces = isKnown
    ? remembered === undefined && record.hadTraces === true
    : hadOtherStore || hasOtherStore(data, inside);
  const traces = hasTraces ? namesOfTraces(data) : undefined;
  const isEmpty = remembered === undefined ? !inside.some(hasFiles) : isMissing;
  const state = { isMissing, isEmpty, hasServed, hadOtherStore, traces, hasCustomFiles };
  return { data, record, inside, remembered, ...state };
}

function recordedStore(
  { store, movedFrom, kind }: StoreRecord,
  inside: readonly StoreLocation[],
): KnownStore | undefined {
  if (store === undefined) return undefined;
  // A move takes effect when its copy appears, and updates the record afterwards.
  const isSource = movedFrom !== undefined && isSameStore(movedFrom, store);
  return isSource && inside.some((one) => one.kind === kind) ? undefined : store;
}

export function isSameStore(one: KnownStore, other: KnownStore): boolean {
  return one.kind === other.kind && one.path === other.path;
}

/** Returns the store that has the directory's data, if any. */
export function currentStore({ remembered, inside }: DirectoryView): KnownStore | undefined {
  return remembered ?? inside[0];
}

export function locationIn(data: string, kind: DurableKind): StoreLocation {
  return { kind, path: join(data, STORE_NAMES[kind]) };
}

/** Returns the folder that a function in the option `store` gets. */
export function customFolder(data: string): string {
  return join(data, 'custom-store');
}

/** @throws HoldfastError `data-directory` if that is unknown, as without permission */
export function hasFiles({ kind, path }: StoreLocation): boolean {
  const file = kind === 'sqlite' ? path : join(path, STORE_MARKER);
  try {
    return (statSync(file, { throwIfNoEntry: false })?.size ?? 0) > 0;
  } catch (error) {
    throw dataDirectoryError(path, error);
  }
}

/** Names a store in a message. */
export function describeStore({ kind, path }: KnownStore): string {
  return path === undefined ? `a ${kind} store of the program's own` : `the ${kind} store ${path}`;
}
