/** Checks that a recording has seen all that a user's store did to its files. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { RandomSource, randomFor } from '../../simulation/random.ts';
import { imageAt } from './image.ts';
import type { Recording } from './record.ts';
import { isScratchFile, unsupported } from './trace.ts';

/**
 * Rebuilds the files from the whole recording, and compares them with the real ones. Images from an
 * incomplete recording would blame a correct store.
 *
 * @throws Error that names a file which differs
 */
export function checkRecording({ steps, directory }: Recording): void {
  const dice = new RandomSource(randomFor(0, 'recording'));
  const rebuilt = new Map(imageAt(steps, steps.length, 'kept', dice).files);
  const differing: string[] = [];
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isDirectory() || isScratchFile(path)) continue;
    if (!entry.isFile() || rebuilt.get(path)?.equals(readFileSync(path)) !== true) {
      differing.push(path);
    }
    rebuilt.delete(path);
  }
  const [path] = [...differing, ...rebuilt.keys()];
  if (path === undefined) return;
  const how = 'as with memory maps, io_uring, links, relative paths or a moved file position';
  throw unsupported(
    `'${relative(directory, path)}' is changed by calls that were not seen, ${how}`,
  );
}
