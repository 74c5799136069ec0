/**
 * The core keeps its state in private fields. In memory, an exploration gives them ordinary names,
 * so that it can copy and compare cores. The build on disk stays unchanged.
 */
import { readdir, readFile } from 'node:fs/promises';
import { changeBundled, IS_BUNDLED } from '../mutants/bundled-modules.ts';
import type { PlantedSources } from '../mutants/planting.ts';

const CORE = new URL('../../src/raft/', import.meta.url);
const PRIVATE_NAME = /#([a-zA-Z]\w*)/g;

const exposed = (source: string): string => source.replace(PRIVATE_NAME, '$$$1');

/** The core's sources with private fields exposed, by URL. `planted` has the mutated sources. */
export async function openSources(planted: PlantedSources = {}): Promise<PlantedSources> {
  if (IS_BUNDLED) return { ...planted, ...changeBundled(planted, 'src/raft/', exposed) };
  const files = (await readdir(CORE)).filter((name) => name.endsWith('.js'));
  const sources = files.map(async (name) => {
    const url = new URL(name, CORE);
    const source = planted[url.href] ?? (await readFile(url, 'utf8'));
    return [url.href, exposed(source)] as const;
  });
  return { ...planted, ...Object.fromEntries(await Promise.all(sources)) };
}
