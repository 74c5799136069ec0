/**
 * Runs an exploration in a child process, which has its own heap limit and loads the Raft core with
 * its private fields exposed.
 */
import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { plant, type PlantedSources } from '../mutants/planting.ts';
import { editsOf, type Mutant } from '../mutants/mutant.ts';
import type { Setting } from './budget.ts';
import type { Exploration, Explored, FromExplorer, ToExplorer } from './messages.ts';
import { openSources } from './expose-private-fields.ts';
import type { Limits, Progress } from './search.ts';
import type { TraceLine } from './trace-text.ts';

const MAIN = fileURLToPath(new URL('explorer-main.js', import.meta.url));
const MEGABYTE = 2 ** 20;
/**
 * The child's heap limit as a multiple of the search's memory limit. Garbage collection needs the
 * extra space.
 */
const HEAP_FACTOR = 1.5;
const BASE_MEGABYTES = 100;
/** Only the end of a dead process's error output is shown. */
const KEPT_ERROR_CHARS = 2_000;

/** The process died: the machine had too little memory, or the explorer has a bug. */
class ExplorerDied extends Error {
  override readonly name = 'ExplorerDied';
}

export interface ExploreOptions {
  /** A bug to plant in the core. */
  readonly mutant?: Mutant | undefined;
  /** Ends the search early, with the results so far. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: Progress) => void;
}

/** Whether a bug is in the code that is explored. */
export function isInCore(mutant: Mutant): boolean {
  return editsOf(mutant).some(({ file }) => file.startsWith('src/raft/'));
}

/** @throws PlantingError, ExplorerDied */
export async function explore(
  setting: Setting,
  limits: Limits,
  { mutant, signal, onProgress }: ExploreOptions = {},
): Promise<Explored> {
  const megabytes = Math.ceil((limits.bytes / MEGABYTE) * HEAP_FACTOR) + BASE_MEGABYTES;
  const exploration = { sources: await sourcesWith(mutant), setting, task: limits };
  const response = await ask(exploration, megabytes, signal, onProgress);
  if (response.type !== 'explored') throw new ExplorerDied(`it responded with ${response.type}`);
  return response;
}

/**
 * Replays the steps of `path`, and returns their descriptions. @throws PlantingError, ExplorerDied
 */
export async function repeat(
  setting: Setting,
  path: readonly number[],
  { mutant }: ExploreOptions = {},
): Promise<readonly TraceLine[]> {
  const exploration = { sources: await sourcesWith(mutant), setting, task: path };
  const response = await ask(exploration, BASE_MEGABYTES);
  if (response.type !== 'repeated') throw new ExplorerDied(`it responded with ${response.type}`);
  return response.story;
}

async function sourcesWith(mutant: Mutant | undefined): Promise<PlantedSources> {
  return await openSources(mutant === undefined ? {} : await plant(mutant));
}

async function ask(
  exploration: Exploration,
  megabytes: number,
  signal?: AbortSignal,
  onProgress?: (progress: Progress) => void,
): Promise<FromExplorer> {
  const child = fork(MAIN, [], {
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    execArgv: [`--max-old-space-size=${megabytes}`],
  });
  let said = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    said = (said + text).slice(-KEPT_ERROR_CHARS);
  });
  try {
    return await new Promise((resolve, reject) => {
      child.on('error', reject);
      child.on('exit', () => reject(new ExplorerDied(`the process died: ${said.trim()}`)));
      child.on('message', (message: FromExplorer) => {
        if (message.type === 'progress') onProgress?.(message);
        else resolve(message);
      });
      child.send({ type: 'explore', ...exploration } satisfies ToExplorer);
      signal?.addEventListener('abort', () => child.send({ type: 'stop' } satisfies ToExplorer));
    });
  } finally {
    child.kill('SIGKILL');
  }
}
