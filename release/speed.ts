/** The step that rejects a release which is slower than the last one and does not say so. */
import { readFileSync } from 'node:fs';
import { ExitError } from '../src/cli/exit.ts';
import { run } from './commands.ts';
import { speedFaults, type RowSpeed } from './rules.ts';

const RESULTS = 'dist/speed.json';
const FLAGS = ['--compare', 'release', '--json', RESULTS];

export async function checkSpeed(version: string): Promise<void> {
  await run(['npm', 'run', '--silent', 'bench', '--', ...FLAGS]);
  const { changes } = JSON.parse(readFileSync(RESULTS, 'utf8')) as { changes: RowSpeed[] };
  const faults = speedFaults(version, readFileSync('CHANGELOG.md', 'utf8'), changes);
  if (faults.length > 0) throw new ExitError(1, faults.join('\n'));
}
