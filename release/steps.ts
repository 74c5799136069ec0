/** The steps of a release, in order: first those of the command, then those left to a person. */
import { createHash } from 'node:crypto';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ExitError } from '../src/cli/exit.ts';
import { outputOf, run } from './commands.ts';
import { checkSpeed } from './speed.ts';

export interface Step {
  readonly title: string;
  readonly run: () => Promise<void>;
}

interface Manifest {
  readonly repository?: unknown;
  readonly devDependencies: Readonly<Record<string, string>>;
}

/** These checks take minutes, so they can be left to CI. */
export const LONG_CHECKS: readonly string[] = [
  'test',
  'test:long',
  'test:compat',
  'test:upgrade',
  'test:install',
];
/** The log store that the trial installation uses: its driver needs no compiler. */
const DRIVER = 'classic-level';

function manifest(): Manifest {
  return JSON.parse(readFileSync('package.json', 'utf8')) as Manifest;
}

function fileOf(version: string): string {
  return `holdfast-${version}.tgz`;
}

/** The steps after the new version was set. */
export function stepsOf(version: string, leavesChecks: boolean): Step[] {
  const checks = [...(leavesChecks ? [] : LONG_CHECKS), 'check:package'];
  const file = join('dist', fileOf(version));
  return [
    { title: 'build from clean', run: () => run(['npm', 'run', '--silent', 'prepack']) },
    ...checks.map((name) => {
      return { title: `npm run ${name}`, run: () => run(['npm', 'run', '--silent', name]) };
    }),
    { title: 'compare its speed with the last release', run: () => checkSpeed(version) },
    // A build may replace the bundle by links to the modules, so no step may come between these.
    { title: 'bundle it', run: () => run(['npm', 'run', '--silent', 'build:bundle']) },
    { title: `pack ${file}`, run: () => pack(file) },
    { title: 'install it in an empty project, and use it', run: () => tryOut(file, version) },
  ];
}

/** Packs the build that was checked, without building again. */
async function pack(file: string): Promise<void> {
  await run(['npm', 'pack', '--silent', '--ignore-scripts', '--pack-destination', 'dist']);
  const shasum = createHash('sha1').update(readFileSync(file)).digest('hex');
  console.log(`shasum ${shasum}: \`npm pack\` prints the same in CI when it packs the same`);
}

async function tryOut(file: string, version: string): Promise<void> {
  const project = mkdtempSync(join(tmpdir(), 'holdfast-release-'));
  try {
    writeFileSync(join(project, 'package.json'), '{ "type": "module", "private": true }\n');
    cpSync('release/trial.mjs', join(project, 'trial.mjs'));
    const driver = `${DRIVER}@${manifest().devDependencies[DRIVER]}`;
    await run(['npm', 'install', '--no-audit', '--no-fund', resolve(file), driver], project);
    await run([process.execPath, 'trial.mjs'], project);
    const said = outputOf([join(project, 'node_modules/.bin/holdfast'), '--version'], project);
    if (said.trim() !== version) {
      throw new ExitError(1, `\`holdfast --version\` of the packed file says ${said.trim()}`);
    }
  } finally {
    rmSync(project, { recursive: true, force: true });
  }
}

/** The steps that this command leaves to people, as lines to read and paste. */
export function leftForPeople(version: string, leavesChecks: boolean): string[] {
  const file = fileOf(version);
  const repository =
    'Add "repository" to package.json, with the address that CI builds from. It is missing, and ' +
    'npm publishes nothing with provenance without it.';
  const checks = LONG_CHECKS.map((name) => `npm run ${name}`).join(', ');
  return [
    ...(manifest().repository === undefined ? [repository] : []),
    `Keep what this release stores, for later ones to open:
     npm run test:compat -- --record ${version}`,
    `Commit, and push:
     git add --all && git commit -m 'Release ${version}' && git push`,
    ...(leavesChecks ? [`Wait until these have passed in CI: ${checks}.`] : []),
    `Tag the commit, and push the tag:
     git tag v${version} && git push origin v${version}`,
    `Publish from CI, from that tag:
     npm ci && npm pack && npm publish ${file} --provenance --access public`,
    `Add the release to test/upgrade/releases.ts, pack it for clones without history, and commit:
     { version: '${version}', commit: '(what \`git rev-parse v${version}\` prints)' },
     npm run build && node dist/test/upgrade/pack.js ${version}`,
  ];
}
