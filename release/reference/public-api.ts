/**
 * Reads the public API from the declarations that the package ships. Only this file,
 * `declarations.ts` and `members.ts` use the compiler's API.
 */
import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { API, ModuleKind, type Project } from 'typescript/sync';
import { PACKAGE_ENTRIES } from '../../src/system/package-entries.ts';
import {
  commentText,
  DeclarationReader,
  exportedSymbols,
  sourceOf,
  type Declared,
} from './declarations.ts';
import { MemberReader } from './members.ts';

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

interface EntryFile {
  readonly specifier: string;
  /** The absolute path of its declarations. */
  readonly types: string;
}

/** The entries of `package.json` that have types, in its order. Needs a build. */
export function readPublicApi(): Entry[] {
  return withProject((project, files) => {
    const paths = files.map(({ types }) => types);
    const reader = new DeclarationReader(project, paths);
    return files.map(({ specifier, types }) => ({
      specifier,
      comment: openingComment(types),
      exports: reader.exportsOf(types),
    }));
  });
}

/** Each export after its entry, as in `holdfast/client connect`, and the members of them all. */
export function readPublicNames(): { exports: string[]; members: string[] } {
  return withProject((project, files) => {
    const all = files.flatMap(({ specifier, types }) =>
      Array.from(exportedSymbols(project, types), ([name, symbol]) => ({
        specifier,
        name,
        symbol,
      })),
    );
    const symbols = [...new Set(all.map(({ symbol }) => symbol))];
    const reader = new MemberReader(project.checker, symbols);
    return {
      exports: all.map(({ specifier, name }) => `${specifier} ${name}`),
      members: symbols.flatMap((symbol) => reader.membersOf(symbol)),
    };
  });
}

function withProject<T>(read: (project: Project, files: readonly EntryFile[]) => T): T {
  const manifest: Manifest = JSON.parse(readFileSync('package.json', 'utf8'));
  const files = Object.entries(manifest.exports).flatMap(([path, target]) =>
    typeof target === 'string'
      ? []
      : { specifier: manifest.name + path.slice(1), types: resolve(unbundled(target.types)) },
  );
  const api = new API({ cwd: resolve('.') });
  try {
    const rootFiles = files.map(({ types }) => types);
    const compilerOptions = { module: ModuleKind.NodeNext, strict: true, types: ['node'] };
    const createPrograms = [{ rootFiles, compilerOptions }];
    const [project] = api.createSnapshot({ createPrograms }).getProjects();
    if (project === undefined) throw new Error('TypeScript opened no project');
    return read(project, files);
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
