/**
 * `npm run test:upgrade`: upgrades clusters of every earlier release to this build node by node,
 * under load, and then adds a state machine to a cluster of this build. Exits 1 when anything went
 * wrong. `--from VERSION`, `--store KIND`, `--machines`, `--access`, `--embedded`, `--stuck`: only
 * these; `--to DIRECTORY`: to the build in there; `--quick`: one store for each older release.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { gte } from 'semver';
import { buildOf, isInHistory, type Build, type Origin } from './builds.ts';
import { FIRST_WITH_MACHINES, upgradeEmbedded } from './embedded/run.ts';
import type { Finding } from './findings.ts';
import { upgradeMachines } from './machines/run.ts';
import type { Store } from './nodes.ts';
import { RELEASES, type Release } from './releases.ts';
import { CAUSES } from './stuck/causes.ts';
import { startStuck, STUCK_RELEASE } from './stuck/run.ts';
import { upgrade } from './upgrade.ts';

/** Each store takes the old release from another source, so that both sources are tested. */
const CASES: readonly { readonly store: Store; readonly origin: Origin }[] = [
  { store: 'sqlite', origin: 'history' },
  { store: 'level', origin: 'packed' },
];

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: {
    from: text,
    store: text,
    to: text,
    machines: { type: 'boolean' },
    access: { type: 'boolean' },
    embedded: { type: 'boolean' },
    stuck: { type: 'boolean' },
    quick: { type: 'boolean' },
  },
});
const to: Build = { name: 'the new build', directory: resolve(values.to ?? '.') };
const counts = { passed: 0, failed: 0 };

function say(line: string): void {
  console.log(`${(performance.now() / 1_000).toFixed(1).padStart(6)} s  ${line}`);
}

function send(title: string, { what, isGood, why }: Finding): void {
  counts[isGood ? 'passed' : 'failed'] += 1;
  say(`${title}: ${what}${isGood ? '' : `\n          FAILED: ${why}`}`);
}

async function upgradeFrom(release: Release, store: Store, wanted: Origin): Promise<void> {
  const origin = isInHistory(release) ? wanted : 'packed';
  const title = `${release.version} on ${store}`;
  say(`${title}: the release is taken from ${origin === 'history' ? 'history' : 'its pack'}`);
  try {
    await upgrade({
      store,
      from: buildOf(release, origin),
      to,
      directory: mkdtempSync(join(tmpdir(), 'holdfast-upgrade-')),
      report: (finding) => send(title, finding),
    });
  } catch (error) {
    send(title, { what: 'it comes to its end', isGood: false, why: String(error) });
  }
}

const releases = RELEASES.filter(({ version }) => (values.from ?? version) === version);
const cases = releases.flatMap((release) =>
  casesOf(release)
    .filter(({ store }) => (values.store ?? store) === store)
    .map((one) => ({ release, ...one })),
);

/** With `--quick`, the releases before the last one alternate between the stores. */
function casesOf(release: Release): typeof CASES {
  if (values.quick !== true || release === RELEASES.at(-1)) return CASES;
  return [CASES[RELEASES.indexOf(release) % CASES.length]!];
}

/** A run that reports its own steps. An error outside of them is a failure, too. */
async function runTitled(
  title: string,
  run: (directory: string, report: (finding: Finding) => void) => Promise<void>,
): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-upgrade-'));
  await run(directory, (finding) => send(title, finding)).catch((error: unknown) => {
    send(title, { what: 'it comes to its end', isGood: false, why: String(error) });
  });
}

/** In a process of its own, since it is built with the tests of the command line. */
async function closeAccessAfter({ version }: Release): Promise<void> {
  const main = fileURLToPath(new URL('../access-upgrade/main.js', import.meta.url));
  const child = fork(main, [version]);
  const title = `access after ${version}`;
  child.on('message', (finding: Finding) => send(title, finding));
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) send(title, { what: 'it comes to its end', isGood: false, why: `code ${code}` });
}

const parts = (['access', 'embedded', 'machines', 'stuck'] as const).filter((part) => values[part]);
/** A part runs if it is named, or if none is and no other option excludes it. */
function runs(part: (typeof parts)[number], excludedBy: string | undefined): boolean {
  return parts.length > 0 ? parts.includes(part) : excludedBy === undefined;
}

if (parts.length === 0) {
  for (const { release, store, origin } of cases) await upgradeFrom(release, store, origin);
}
if (runs('access', values.store ?? values.to)) {
  for (const release of releases) await closeAccessAfter(release);
}
if (runs('embedded', values.store)) {
  for (const release of releases.filter(({ version }) => gte(version, FIRST_WITH_MACHINES))) {
    await runTitled(`embedded nodes of ${release.version}`, async (directory, report) =>
      upgradeEmbedded({ from: buildOf(release, 'packed'), to, directory }, report),
    );
  }
}
const stuck = releases.find(({ version }) => version === STUCK_RELEASE);
if (stuck !== undefined && runs('stuck', values.store)) {
  for (const cause of CAUSES) {
    await runTitled(cause.name, async (directory, report) =>
      startStuck(cause, { from: buildOf(stuck, 'packed'), to, directory }, report),
    );
  }
}
if (runs('machines', values.from ?? values.store ?? values.to)) {
  await runTitled('a state machine', upgradeMachines);
}
console.log(`${counts.passed} passed, ${counts.failed} failed`);
process.exitCode = counts.failed === 0 && counts.passed > 0 ? 0 : 1;
