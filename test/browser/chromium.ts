/**
 * A headless Chromium: the one that `HOLDFAST_BROWSER` names, or the one in PATH. On Debian it is
 * installed where it is missing.
 */
import { execFileSync, type ExecFileSyncOptions } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { chromium, type Browser } from 'playwright-core';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome'];

export async function startBrowser(): Promise<Browser> {
  const executablePath = process.env['HOLDFAST_BROWSER'] ?? inPath() ?? installed();
  // Chromium's sandbox does not run as root.
  const args = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
  return await chromium.launch({ executablePath, args });
}

function inPath(): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return NAMES.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
}

function installed(): string {
  console.log('Chromium is missing, and is installed with apt-get.');
  const options: ExecFileSyncOptions = { stdio: ['ignore', 'ignore', 'inherit'] };
  execFileSync('apt-get', ['update'], options);
  execFileSync('apt-get', ['install', '-y', '--no-install-recommends', 'chromium'], options);
  const path = inPath();
  if (path === undefined) throw new Error('no chromium in PATH, even after its installation');
  return path;
}
