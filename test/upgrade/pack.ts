/**
 * `node dist/test/upgrade/pack.js VERSION` packs a release of the list, for clones whose history
 * does not reach back to it: only what runs of a server and a client, without types and maps.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { buildOf, run } from './builds.ts';
import { packedFile, ROLLING_RELEASES, type Release } from './releases.ts';

const FILES = ['bin/holdfast.js', 'dist/src/**/*.js', 'dist/adapters/**/*.js', 'dist/bundle/*.js'];

function pack(release: Release): void {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-pack-'));
  try {
    const build = buildOf(release, 'history');
    for (const part of ['bin', 'dist', 'package.json']) {
      cpSync(join(build.directory, part), join(directory, part), { recursive: true });
    }
    const path = join(directory, 'package.json');
    const manifest = JSON.parse(readFileSync(path, 'utf8')) as Readonly<Record<string, unknown>>;
    writeFileSync(path, JSON.stringify({ ...manifest, files: FILES }));
    run('npm', ['pack', '--ignore-scripts'], directory);
    cpSync(join(directory, `holdfast-${release.version}.tgz`), resolve(packedFile(release)));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

const [version] = process.argv.slice(2);
const release = ROLLING_RELEASES.find((one) => one.version === version);
if (release === undefined) {
  const known = ROLLING_RELEASES.map((one) => one.version).join(', ');
  console.error(`usage: node dist/test/upgrade/pack.js VERSION, one of: ${known}`);
  process.exitCode = 2;
} else {
  pack(release);
  console.log(packedFile(release));
}
