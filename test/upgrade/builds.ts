/**
 * Builds of releases: compiled from the history of this repository, or taken from a packed file.
 * Each is kept in a folder of `dist`, where Node.js and the compiler find this checkout's packages;
 * where a release needs other versions of them, its folder has packages of its own.
 */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { coerce, gt } from 'semver';
import { packedFile, type Release } from './releases.ts';

/** `bundled` is from the history too, but built as for packing, which takes much longer. */
export type Origin = 'history' | 'bundled' | 'packed';

/** One build of the package, to be run and imported like an installed one. */
export interface Build {
  /** The name for messages, as in "node a runs 0.1.0". */
  readonly name: string;
  readonly directory: string;
}

const BUILDS = resolve('dist/releases');
/** What a server and a client are made from. */
const SOURCES = ['bin', 'src', 'adapters', 'package.json', 'package-lock.json'];
/** The steps of building after the compiler's. Each release has only some of these files. */
const STEPS = ['src/http/join-page.mjs', 'src/gateways/http/join-page.mjs', 'src/link-entries.mjs'];
/** The scripts that bundle the compiled modules. Each release has at most one of them. */
const BUNDLING = ['build:cli', 'build:bundle'];
const COMPILER = resolve('node_modules/typescript/bin/tsc');
/** The build dependencies that affect the output. */
const BUILDING = ['typescript', '@types/node', '@types/better-sqlite3'];
const DRIVERS = ['better-sqlite3', 'classic-level'];

/** Up to 0.8.0, replicas begin their cluster by the option `create`, which later builds reject. */
export function needsInit({ name }: Build): boolean {
  const version = coerce(name);
  return version === null || gt(version, '0.8.0');
}

export function cliOf({ directory }: Build): string {
  return join(directory, 'bin/holdfast.js');
}

/** The file that `import 'holdfast/client'` leads to. */
export function clientEntryOf({ directory }: Build): string {
  return createRequire(join(directory, 'package.json')).resolve('holdfast/client');
}

/** The file that `import 'holdfast'` leads to. */
export function entryOf({ directory }: Build): string {
  return createRequire(join(directory, 'package.json')).resolve('holdfast');
}

/** False in a shallow clone, and where there is no repository. */
export function isInHistory({ commit }: Release): boolean {
  try {
    execFileSync('git', ['cat-file', '-e', `${commit}^{commit}`], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}

export function buildOf(release: Release, origin: Origin): Build {
  const name = `${release.version} (${origin})`;
  const directory = join(BUILDS, `${release.version}-${release.commit.slice(0, 12)}-${origin}`);
  if (existsSync(directory)) return { name, directory };
  mkdirSync(BUILDS, { recursive: true });
  const scratch = mkdtempSync(join(BUILDS, 'new-'));
  try {
    ({ history: compile, bundled: bundle, packed: unpack })[origin](release, scratch);
    put(scratch, directory);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
  return { name, directory };
}

/** A concurrent run may have finished first, with the same result. */
function put(scratch: string, directory: string): void {
  try {
    renameSync(scratch, directory);
  } catch (error) {
    if (!existsSync(directory)) throw error;
  }
}

/** Extracts these paths of a release, or all. Returns whether it got packages of its own. */
function checkOut({ commit }: Release, directory: string, paths: readonly string[] = []): boolean {
  const archive = join(directory, 'release.tar');
  run('git', ['archive', '--output', archive, commit, ...paths], '.');
  run('tar', ['-xf', archive], directory);
  rmSync(archive);
  const hasOwn = !isServedByOurs(directory, BUILDING);
  if (hasOwn) install(['ci'], directory);
  return hasOwn;
}

function bundle(release: Release, directory: string): void {
  compileWithKit(release, directory);
  // The bundler reads the licences of the packages from there.
  const packages = join(directory, 'node_modules');
  if (!existsSync(packages)) symlinkSync(resolve('node_modules'), packages);
  for (const script of BUNDLING) run('npm', ['run', '--if-present', script], directory);
  // Beside its sources, the command `holdfast` up to 0.4.0 runs the modules instead of the bundle.
  rmSync(join(directory, 'src'), { recursive: true });
}

/**
 * Compiles all that a release ships. Its own `build` would also compile its tests and tools, which
 * need packages that this checkout may no longer have.
 */
function compileWithKit(release: Release, directory: string): void {
  const hasOwn = checkOut(release, directory);
  const projects = ['src/cli', 'jepsen-lite/report/page'];
  if (existsSync(join(directory, 'adapters/express'))) projects.push('adapters/express');
  compileProjects(directory, hasOwn, projects);
}

function compile(release: Release, directory: string): void {
  const hasOwn = checkOut(release, directory, ['tsconfig.base.json', ...SOURCES]);
  compileProjects(directory, hasOwn, ['src/cli']);
}

function compileProjects(directory: string, hasOwn: boolean, projects: readonly string[]): void {
  const compiler = hasOwn ? join(directory, 'node_modules/typescript/bin/tsc') : COMPILER;
  run(process.execPath, [compiler, '-b', ...projects], directory);
  for (const step of STEPS) {
    if (existsSync(join(directory, step))) run(process.execPath, [step], directory);
  }
}

function unpack(release: Release, directory: string): void {
  run('tar', ['-xzf', resolve(packedFile(release)), '--strip-components=1'], directory);
  if (isServedByOurs(directory, [])) return;
  install(['install', '--omit=dev', '--no-save', '--no-package-lock'], directory);
}

/** The release uses this checkout's drivers of the stores, since its own would have to compile. */
function install(command: readonly string[], directory: string): void {
  const options = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  run('npm', [...command, ...options], directory);
  for (const driver of DRIVERS) {
    rmSync(join(directory, 'node_modules', driver), { recursive: true, force: true });
  }
}

interface Manifest {
  readonly version: string;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
}

function manifestIn(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Manifest;
}

/** Whether this checkout has the very versions that the release names. */
function isServedByOurs(directory: string, others: readonly string[]): boolean {
  const { dependencies, devDependencies } = manifestIn(directory);
  const needs = [
    ...Object.entries(dependencies),
    ...Object.entries(devDependencies).filter(([name]) => others.includes(name)),
  ];
  return needs.every(([name, version]) => {
    const path = join('node_modules', name);
    return existsSync(path) && manifestIn(path).version === version;
  });
}

/** @throws an error with the command's output when it fails */
export function run(command: string, parameters: readonly string[], cwd: string): void {
  execFileSync(command, parameters, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
}
