/** Installs packages that only the benchmark needs, and keeps them for later runs. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

export const CACHE: string = join(
  process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'),
  'holdfast',
);

/** Returns the folder of the package in that major version. */
export function cachedPackage(name: string, major: number): string {
  const project = join(CACHE, `${name}-${major}`);
  // npm writes this file last, so an interrupted installation is repeated.
  if (!existsSync(join(project, 'node_modules/.package-lock.json'))) {
    const options = ['--prefix', project, '--ignore-scripts', '--no-audit', '--no-fund'];
    execFileSync('npm', ['install', ...options, `${name}@${major}`], { stdio: 'pipe' });
  }
  return join(project, 'node_modules', name);
}
