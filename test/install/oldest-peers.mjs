/** Uses the package with the oldest version of each peer that it accepts. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import semver from 'semver';
import { checkFirstProgram } from './readme.mjs';

const manifest = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
const PEERS = Object.entries(manifest.peerDependencies).map(
  ([name, range]) => `${name}@${semver.minVersion(range).version}`,
);
/** better-sqlite3 12 must be compiled, which is several times as fast without optimisation. */
const WITH_COMPILER = ['env', '-u', 'CC', '-u', 'CXX', 'CFLAGS=-O0', 'CXXFLAGS=-O0'];

/**
 * @param run runs a command in a folder and returns what it prints
 * @param tarball the packed package
 */
export async function checkOldestPeers(run, directory, tarball) {
  const project = join(directory, 'oldest-peers');
  mkdirSync(project);
  const { allowScripts } = manifest;
  writeFileSync(join(project, 'package.json'), JSON.stringify({ private: true, allowScripts }));
  await run(project, ...WITH_COMPILER, 'npm', 'install', tarball, ...PEERS);
  await checkFirstProgram(project, (file) => run(project, 'node', file));
  cpSync(new URL('oldest-peers/backups.mjs', import.meta.url), join(project, 'backups.mjs'));
  assert.match(await run(project, 'node', 'backups.mjs'), /^restored$/m);
  console.log(`peers: works with ${PEERS.join(', ')}`);
}
