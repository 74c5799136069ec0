/** Finds the stores of a data directory, without opening or changing any. */
import { statSync } from 'node:fs';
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
import { hasOddDates, hasOtherStore, namesOfTraces, ranWithoutStore } from './instance-traces.ts';
import { readRecord, type KnownStore, type StoreRecord } from './store-record.ts';

export interface DirectoryView {
  readonly data: string;
  readonly record: StoreRecord;
  /** The stores that the directory's files show: one at most, unless a move was interrupted. */
  readonly inside: readonly StoreLocation[];
  /** The store that a program gave. It takes precedence over `inside`. */
  readonly remembered: KnownStore | undefined;
  /** Whether the files of the remembered store are deleted, or out of this process's reach. */
  readonly isMissing: boolean;
  /** Whether the last node ran on a store that the directory neither has nor remembers. */
  readonly hadOtherStore: boolean;
  /** The names of the files which show that any node did; undefined if none do. */
  readonly traces: readonly string[] | undefined;
  /** Whether the dates of the files suggest that any node did. */
  readonly hasOddDates: boolean;
  readonly hasCustomFiles: boolean;
}

const UNRECORDED: KnownStore = { kind: 'custom', isFromFunction: true };

/** @param servedUntil the date until which a node has run on this directory, if that is known */
export function viewDirectory(data: string, servedUntil?: number): DirectoryView {
  const record = readRecord(data);
  const inside = storeKindsIn(data).map((kind) => locationIn(data, kind));
  // The directory may be the `path` of a store itself.
  const kind = markedKind(data);
  if (kind !== undefined) inside.push({ kind, path: data });
  const hasCustomFiles = namesIn(customFolder(data)).length > 0;
  // A copy into a custom store writes no record.
  const isUnrecorded = hasCustomFiles && record.store === undefined && inside.length === 0;
  const remembered = isUnrecorded ? UNRECORDED : recordedStore(record, inside);
  const isMissing = remembered?.path !== undefined && !exists(remembered);
  const isKnown = remembered !== undefined || record.kind !== undefined;
  const hadOtherStore = !isKnown && ranWithoutStore(data, inside, servedUntil);
  const hasTraces = isKnown
    ? remembered === undefined && record.hadTraces === true
    : hadOtherStore || hasOtherStore(data, inside);
  const traces = hasTraces ? namesOfTraces(data) : undefined;
  const found = { data, record, inside, remembered, isMissing, hadOtherStore, traces };
  const isOdd = !isKnown && hasOddDates(data, inside, servedUntil);
  return { ...found, hasOddDates: isOdd, hasCustomFiles };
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
export function exists({ kind, path }: StoreLocation): boolean {
  const file = kind === 'sqlite' ? path : join(path, STORE_MARKER);
  try {
    return statSync(file, { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    throw dataDirectoryError(path, error);
  }
}

/** Names a store in a message. */
export function describeStore({ kind, path }: KnownStore): string {
  return path === undefined ? `a ${kind} store of the program's own` : `the ${kind} store ${path}`;
}
