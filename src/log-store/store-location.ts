/** Where a built-in store keeps its data. That is no part of a store's contract. */
import { readlinkSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import type { LogStore } from './contract.ts';
import type { DurableKind } from './data-directory.ts';
import { isMovedLink } from './moved-link.ts';

export interface StoreLocation {
  readonly kind: DurableKind;
  /** The absolute path of the store's file or directory. */
  readonly path: string;
  /** The path as the program gave it, if that depends on the working directory. */
  readonly relativePath?: string | undefined;
}

/** A program may have a store from another copy of the package, so the symbol is global. */
const LOCATION = Symbol.for('holdfast.storeLocation');

export function setLocation(store: LogStore, kind: DurableKind, path: string): void {
  const relativePath = isAbsolute(path) ? undefined : path;
  const value: StoreLocation = { kind, path: resolve(path), relativePath };
  Object.defineProperty(store, LOCATION, { value });
}

/** Returns undefined for a store in memory, and for a custom one. */
export function locationOf(store: LogStore): StoreLocation | undefined {
  return Object(store)[LOCATION];
}

/** Returns an absolute path without symbolic links. Unlike `realpath`, it need not exist yet. */
export function realPathOf(given: string): string {
  const path = resolve(given);
  try {
    return realpathSync(path);
  } catch (error) {
    // The first use of the path reports any other fault, such as a loop of links.
    if (Object(error).code !== 'ENOENT' || dirname(path) === path) return path;
  }
  const parent = realPathOf(dirname(path));
  if (isMovedLink(path)) return join(parent, basename(path));
  try {
    return realPathOf(resolve(parent, readlinkSync(path)));
  } catch {
    return join(parent, basename(path));
  }
}
