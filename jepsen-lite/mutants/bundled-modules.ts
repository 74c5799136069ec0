/**
 * Finds modules in the bundle, which is all the code that an installed package has. The bundler
 * drops their comments, imports and the word `export`, and appends `$1` to names that clash.
 * It writes a name from a module such as `node:fs` as `node_fs.name`.
 */
import { readdirSync, readFileSync } from 'node:fs';

/** Begins the line before each module in the bundle. The module's path in the build follows. */
export const MODULE_MARK = '//# module ';

const BUNDLE = new URL('../../bundle/', import.meta.url);
const NAME = /[A-Za-z_]\w*/g;
const VARIABLE = /(?<![\w$#'"]|(?<!\.\.)\.)[A-Za-z_]\w*(?![\w$:])/g;
const RENAMED = /\b(\w+)\$\w+|\bnode_\w+\.(\w+)/g;

/** Whether this code runs from the bundle, and not from the separate modules of a checkout. */
export const IS_BUNDLED: boolean = import.meta.url.startsWith(BUNDLE.href);

let chunks: ReadonlyMap<string, string> | undefined;

/**
 * Changes each bundled module whose path begins with `path`, and returns the changed files by URL.
 * @param earlier files that were changed before
 */
export function changeBundled(
  earlier: Readonly<Record<string, string>>,
  path: string,
  change: (module: string) => string,
): Record<string, string> {
  chunks ??= new Map(
    readdirSync(BUNDLE)
      .map((name) => new URL(name, BUNDLE))
      .map((url) => [url.href, readFileSync(url, 'utf8')]),
  );
  const changed: Record<string, string> = {};
  for (const [url, chunk] of chunks) {
    if (!chunk.includes(MODULE_MARK + path)) continue;
    const parts = (earlier[url] ?? chunk).split(new RegExp(`^(?=${MODULE_MARK}|export )`, 'm'));
    const edit = (part: string): string =>
      part.startsWith(MODULE_MARK + path) ? part.replace(/\n[^]*/, change) : part;
    changed[url] = parts.map(edit).join('');
  }
  return changed;
}

/** Returns a pattern for what the bundler makes of this text of a module. */
export function bundledPattern(text: string): RegExp {
  const pattern = statementsOf(text)
    .replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')
    .replace(NAME, '(?:node_\\w+\\.)?$&(?:\\$\\w+)?')
    .replace(/^(?: {4})+/gm, (spaces) => '\t'.repeat(spaces.length / 4));
  return new RegExp(pattern, 'g');
}

/** Returns code for a bundled module, with the names that the bundler has given there. */
export function bundledCode(code: string, module: string): string {
  const names = new Map([...module.matchAll(RENAMED)].map((one) => [one[1] ?? one[2], one[0]]));
  return statementsOf(code).replace(VARIABLE, (name) => names.get(name) ?? name);
}

function statementsOf(text: string): string {
  return text.replace(/^export |^ *\/\/.*\n/gm, '');
}
