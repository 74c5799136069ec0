/**
 * Reads the public API from the declarations that the package ships. TypeScript 7 offers its
 * compiler only under `typescript/unstable`; only this file and `declarations.ts` use it.
 */
import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { API } from 'typescript/unstable/sync';
import { PACKAGE_ENTRIES } from '../../src/system/package-entries.ts';
import { commentText, DeclarationReader, sourceOf, type Declared } from './declarations.ts';

export interface Entry {
  /** What programs import, such as `holdfast/client`. */
  readonly specifier: string;
  /** The comment that opens the entry's source file. */
  readonly comment: string;
  readonly exports: readonly Declared[];
}

interface Manifest {
  readonly name: string;
  readonly exports: Readonly<Record<string, string | { readonly types: string }>>;
}

/** The entries of `package.json` that have types, in its order. Needs a build. */
export function readPublicApi(): Entry[] {
  const manifest: Manifest = JSON.parse(readFileSync('package.json', 'utf8'));
  const places = Object.entries(manifest.exports).flatMap(([path, target]) =>
    typeof target === 'string'
      ? []
      : { specifier: manifest.name + path.slice(1), types: unbundled(target.types) },
  );
  const api = new API({ cwd: resolve('.') });
  try {
    const openFiles = places.map(({ types }) => resolve(types));
    const [project] = api.updateSnapshot({ openFiles }).getProjects();
    if (project === undefined) throw new Error('TypeScript opened no project');
    const reader = new DeclarationReader(project, openFiles);
    return places.map(({ specifier, types }) => ({
      specifier,
      comment: openingComment(types),
      exports: reader.exportsOf(resolve(types)),
    }));
  } finally {
    api.close();
  }
}

/** The compiler's declarations of an entry: unlike bundled ones, they lead to their sources. */
function unbundled(types: string): string {
  return `dist/${PACKAGE_ENTRIES[basename(types, '.d.ts')]!.replace(/\.js$/, '.d.ts')}`;
}

/**
 * The opening comment, from the source: declarations lose it when they do not need the file's
 * imports.
 */
function openingComment(types: string): string {
  const source = readFileSync(sourceOf(types), 'utf8');
  return commentText(/^\/\*\*[\s\S]*?\*\//.exec(source)?.[0] ?? '');
}
