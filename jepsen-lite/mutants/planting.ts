/** Plants a bug into the modules that one process loads. The build on disk stays unchanged. */
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { messageOf } from '../../src/base/index.ts';
import { bundledCode, bundledPattern, changeBundled, IS_BUNDLED } from './bundled-modules.ts';
import { editsOf, type Edit, type Mutant } from './mutant.ts';

/** A bug that cannot be planted in this build. */
export class PlantingError extends Error {
  override readonly name = 'PlantingError';
}

const BUILD = new URL('../../', import.meta.url);

/** The URL of a file of the build. */
function urlInBuild(file: string): string {
  const { href } = new URL(file, BUILD);
  if (!href.startsWith(BUILD.href)) throw new PlantingError(`${file} is not in the build`);
  return href;
}

/**
 * Returns the source after the edit.
 * @throws PlantingError when its text does not occur exactly once
 */
export function withEdit(
  source: string,
  { file, text, replacement }: Edit,
  pattern: string | RegExp = text,
): string {
  const parts = text === '' ? [source] : source.split(pattern);
  if (parts.length === 2) return parts.join(replacement);
  const times = parts.length - 1;
  throw new PlantingError(`its text occurs ${times} times in ${file}, not once: ${text}`);
}

/** Returns the file of the bundle that an edit changes. */
function editInBundle(sources: PlantedSources, edit: Edit): PlantedSources {
  const path = urlInBuild(edit.file).slice(BUILD.href.length);
  const changed = changeBundled(sources, `${path}\n`, (module) => {
    const replacement = bundledCode(edit.replacement, module);
    return withEdit(module, { ...edit, replacement }, bundledPattern(edit.text));
  });
  if (Object.keys(changed).length > 0) return changed;
  throw new PlantingError(`${edit.file} is not in the build`);
}

/** The changed sources of a bug, by URL. */
export type PlantedSources = Readonly<Record<string, string>>;

/** @throws PlantingError when the build lacks a file or text that the bug changes */
export async function plant(mutant: Mutant): Promise<PlantedSources> {
  const sources: Record<string, string> = {};
  for (const edit of editsOf(mutant)) {
    const url = urlInBuild(edit.file);
    try {
      if (IS_BUNDLED) Object.assign(sources, editInBundle(sources, edit));
      else sources[url] = withEdit(sources[url] ?? (await sourceOf(url)), edit);
    } catch (error) {
      const why = messageOf(error);
      throw new PlantingError(`planted bug ${mutant.id}: ${why}`);
    }
  }
  return sources;
}

async function sourceOf(url: string): Promise<string> {
  return await readFile(fileURLToPath(url), 'utf8');
}
