/** The copy of Holdfast that a run measures: this checkout's modules, or its bundled package. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { makeWorkspace } from './workspace.ts';

const CHECKOUT = fileURLToPath(new URL('../../', import.meta.url));
const COPIED = ['package.json', 'release', 'dist/src', 'dist/adapters', 'dist/jepsen-lite'];

let root = CHECKOUT;

/** Returns the command `holdfast`, and the modules `holdfast` and `holdfast/client`. */
export function measured(): Readonly<Record<'cli' | 'library' | 'client', string>> {
  return {
    cli: join(root, 'bin/holdfast.js'),
    library: join(root, 'dist/bundle/index.js'),
    client: join(root, 'dist/bundle/client.js'),
  };
}

/** Bundles a copy of the build as `npm pack` does, and measures that copy from now on. */
export async function measurePackage(): Promise<void> {
  root = await makeWorkspace();
  const manifest = readFileSync(join(CHECKOUT, 'package.json'), 'utf8');
  const { files }: { files: string[] } = JSON.parse(manifest);
  const packed = files.filter((one) => !/^(!|dist)/.test(one)).map((one) => one.split('/*')[0]!);
  for (const path of [...COPIED, ...packed])
    cpSync(join(CHECKOUT, path), join(root, path), { recursive: true });
  symlinkSync(realpathSync(join(CHECKOUT, 'node_modules')), join(root, 'node_modules'));
  execFileSync('npm', ['run', '--silent', 'build:bundle'], { cwd: root, stdio: 'inherit' });
}
