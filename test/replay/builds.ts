/** The builds that can apply a recorded log: this one, and those of releases. */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { RELEASE } from '../../src/base/index.ts';
import { codecs } from '../../src/client/values/codecs.ts';
import { JobsMachine } from '../../src/jobs/index.ts';
import { defineStateMachine, SortedMap, StateMap } from '../../src/machine/index.ts';
import { RegistryStateMachine } from '../../src/registry/index.ts';
import { WallClock } from '../../src/server/lifecycle/wall-clock.ts';

/** The parts of a build that apply a log. An early release lacks those that it has no use for. */
export interface Build {
  readonly release: string;
  readonly RegistryStateMachine: typeof RegistryStateMachine;
  readonly JobsMachine: typeof JobsMachine;
  readonly WallClock: typeof WallClock;
  readonly defineStateMachine: typeof defineStateMachine;
  readonly StateMap: typeof StateMap;
  readonly SortedMap: typeof SortedMap;
  readonly codecs: typeof codecs;
}

export const THIS_BUILD: Build = {
  release: RELEASE,
  RegistryStateMachine,
  JobsMachine,
  WallClock,
  defineStateMachine,
  StateMap,
  SortedMap,
  codecs,
};

/** The modules that export the parts of a `Build`. Each release has only some of them. */
const MODULES = [
  'registry/index.js',
  'jobs/index.js',
  'machine/index.js',
  'client/values/codecs.js',
  'server/life/wall-clock.js',
  'server/lifecycle/wall-clock.js',
];

/** Loads the build in a directory: a built checkout, or an unpacked package. */
export async function loadBuild(directory: string): Promise<Build> {
  const manifest = readFileSync(join(directory, 'package.json'), 'utf8');
  const build = { release: (JSON.parse(manifest) as { version: string }).version };
  for (const module of MODULES) {
    const path = resolve(directory, 'dist/src', module);
    if (existsSync(path)) Object.assign(build, await import(pathToFileURL(path).href));
  }
  if (!('RegistryStateMachine' in build)) throw new Error(`${directory} is not built`);
  return build as Build;
}
