/**
 * If a user may read only some keys, a listing of all keys would be denied. So it is assembled from
 * the parts that the user may read.
 */
import { byteStringToBytes, bytesToByteString, prefixEnd } from '../../../base/index.ts';
import type { KeyRange } from '../http-node.ts';
import { markOf } from './parameters.ts';

/**
 * A readable part of the key space: all keys with the prefix `name`, or with `isKey` only that key.
 */
export interface Part {
  readonly name: Uint8Array;
  readonly isKey: boolean;
}

/** The most parts in one listing. A range with arbitrary bounds could split into very many. */
const MAX_PARTS = 1_000;
/**
 * A suffix of 64 bytes 0xff. Appended to a prefix, it sorts after all keys with that prefix, except
 * keys that continue with as many 0xff bytes.
 */
const LAST = new Uint8Array(64).fill(0xff);

/**
 * Returns the readable parts of a folder, in order. If nothing in it is readable, returns the whole
 * folder, so that the registry reports the permission error.
 */
export function partsOf(
  allowed: readonly KeyRange[],
  folder: Uint8Array = new Uint8Array(0),
): readonly Part[] {
  const start = bytesToByteString(folder);
  const end = prefixEnd(start);
  const parts = allowed.flatMap((range) => {
    const from = range.start > start ? range.start : start;
    const isShorter = range.end !== undefined && (end === undefined || range.end < end);
    return partsBetween(from, isShorter ? range.end : end);
  });
  return parts.length === 0 ? [{ name: folder, isKey: false }] : parts.slice(0, MAX_PARTS);
}

/**
 * Returns the readable prefixes without single keys: locks and changes are listed only by prefix.
 */
export function foldersOf(allowed: readonly KeyRange[]): readonly Part[] {
  const folders = partsOf(allowed).filter(({ isKey }) => !isKey);
  return folders.length === 0 ? partsOf([]) : folders;
}

function partsBetween(start: string, end: string | undefined): Part[] {
  const parts: Part[] = [];
  let at: string | undefined = start;
  while (at !== undefined && parts.length < MAX_PARTS) {
    if (end !== undefined && at >= end) break;
    const next = prefixEnd(at);
    const isKey = end !== undefined && (next === undefined || next > end);
    parts.push({ name: byteStringToBytes(at), isKey });
    at = isKey ? `${at}\0` : next;
  }
  return parts;
}

/** Returns a list cursor that sorts after all keys of a `Part`. */
export function endOf({ name, isKey }: Part): Uint8Array {
  return isKey ? name : Buffer.concat([name, LAST]);
}

/** A page of a list, with the cursor of the next page. */
interface Page {
  readonly next?: string;
}

/** Lists the readable prefixes and keys one after the other, until the page is full. */
export async function readParts<View extends Page>(
  parts: readonly Part[],
  { after, limit }: { readonly after: Uint8Array | undefined; readonly limit: number },
  read: (part: Part, limit: number) => Promise<View>,
  sizeOf: (view: View) => number,
): Promise<{ readonly views: readonly View[] } & Page> {
  const views: View[] = [];
  let left = limit;
  let end: Uint8Array | undefined;
  for (const part of parts) {
    if (after !== undefined && Buffer.compare(after, endOf(part)) >= 0) continue;
    if (left <= 0 && end !== undefined) return { views, next: markOf(end) };
    const view = await read(part, left);
    views.push(view);
    if (view.next !== undefined) return { views, next: view.next };
    left -= sizeOf(view);
    end = endOf(part);
  }
  return { views };
}
