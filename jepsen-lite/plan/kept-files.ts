/** Keeps the logs and the data of a plan's nodes after a violation. */
import { cp, mkdtemp, rename } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { messageOf } from '../../src/base/index.ts';
import type { Explanation } from '../simulation/run-record.ts';
import { logOf, type NodeLocation } from './node-locations.ts';

/** Moves the files into a new directory below `parent`, and returns where they are. */
export async function keepFiles(
  locations: readonly NodeLocation[],
  parent: string = tmpdir(),
): Promise<{ readonly path?: string; readonly explanation: Explanation }> {
  try {
    const path = await mkdtemp(join(resolve(parent), 'jepsen-lite-run-'));
    for (const from of locations.flatMap((location) => [logOf(location), location.data])) {
      const to = join(path, basename(from));
      // A rename fails between file systems.
      await rename(from, to).catch(() => cp(from, to, { recursive: true }));
    }
    return { path, explanation: { text: `Logs and data are kept in ${path}`, details: [] } };
  } catch (error) {
    const text = `Logs and data could not be kept: ${messageOf(error)}`;
    return { explanation: { text, details: [] } };
  }
}
