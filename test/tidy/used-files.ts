/** Follows imports of values from file to file. An `index.ts` leads to the file of each name. */
import { dirname, join } from 'node:path';
import type { SourceFile } from './sources.ts';

type Files = ReadonlyMap<string, SourceFile>;

interface Link {
  readonly path: string;
  /** The names in the linked file, by their local names; undefined for `*`. */
  readonly names: ReadonlyMap<string, string> | undefined;
}

function linksOf({ path, text }: SourceFile, keyword: 'import' | 'export'): Link[] {
  const pattern = new RegExp(`^${keyword} (?:\\{([^}]*)\\}|\\*[^']*) from '(\\.[^']+)'`, 'gm');
  return [...text.matchAll(pattern)].map(([, list, specifier]) => {
    const names = list
      ?.split(',')
      .map((one) => one.trim().split(' as '))
      .filter(([name]) => name !== '' && !name!.startsWith('type '))
      .map(([name, local = name]) => [local!, name!] as const);
    return { path: join(dirname(path), specifier!), names: names && new Map(names) };
  });
}

/** Returns the file that declares a name which the file at `path` exports, if it does. */
function declaring(files: Files, path: string, name: string): string | undefined {
  const file = files.get(path)!;
  for (const link of linksOf(file, 'export')) {
    const there = link.names === undefined ? name : link.names.get(name);
    const found = there === undefined ? undefined : declaring(files, link.path, there);
    if (found !== undefined) return found;
  }
  return new RegExp(`\\b${name}\\b`).test(file.code.join('\n')) ? path : undefined;
}

/** Returns the entry files, and all files whose values they use, directly or not. */
export function filesUsedBy(entries: readonly string[], all: readonly SourceFile[]): SourceFile[] {
  const files = new Map(all.map((file) => [file.path, file]));
  const used = new Set(entries);
  for (const user of used) {
    for (const { path, names } of linksOf(files.get(user)!, 'import')) {
      if (names === undefined) used.add(path);
      for (const name of names?.values() ?? []) used.add(declaring(files, path, name)!);
    }
  }
  return [...used].map((path) => files.get(path)!);
}
