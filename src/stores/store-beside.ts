/** Finds the former store of a node whose program now gives one of another kind. */
import { existsSync } from 'node:fs';
import { dirname, join, parse } from 'node:path';
import { storeKindsIn } from '../log-store/data-directory.ts';
import { markedKind } from '../log-store/store-directory.ts';
import type { StoreLocation } from '../log-store/store-location.ts';
import { hasFiles, locationIn } from './directory-view.ts';

/** Other endings, as in `node.2`, may be the ids of other nodes. */
const EXTENSIONS = ['', '.db', '.db3', '.sqlite', '.sqlite3', '.level', '.leveldb', '.ldb', '.log'];

/** Looks at the path with another extension, and around it. The store itself looks inside. */
export function storeBeside({ kind, path }: StoreLocation): StoreLocation | undefined {
  const { dir, name, ext } = parse(path);
  const stem = EXTENSIONS.includes(ext) ? join(dir, name) : path;
  const places = [...EXTENSIONS.map((extension) => stem + extension), dirname(path)];
  return places
    .filter((place) => place !== path)
    .flatMap(storesAt)
    .find((one) => one.kind !== kind && hasFiles(one));
}

function storesAt(path: string): StoreLocation[] {
  const kind = existsSync(`${path}-acknowledged`) ? 'sqlite' : markedKind(path);
  if (kind !== undefined) return [{ kind, path }];
  return storeKindsIn(path).map((one) => locationIn(path, one));
}
