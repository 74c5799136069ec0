/**
 * `npm run test:upgrade`: upgrades clusters of earlier releases to this build under load, and
 * adds a state machine to a cluster of this build. Exits 1 when anything went wrong. README.md
 * beside this file describes the runs and the options.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { runsThird, type Third } from '../support/thirds.ts';
import { buildOf, isInHistory, type Build, type Origin } from './builds.ts';
import { upgradeEmbedded, type EmbeddedUpgradeOptions } from './embedded/run.ts';
import type { Finding } from './findings.ts';
import { upgradeMachines } from './machines/run.ts';
import type { Store } from './nodes.ts';
import { slowLoadBy } from './pace.ts';
import { ROLLING_RELEASES, type Release } from './releases.ts';
import { DISKS, upgradeReplicas } from './replicas/run.ts';
import { LAYOUTS } from './services/deployment.ts';
import { exchangeFormats } from './services/formats.ts';
import { upgradeService } from './services/run.ts';
import { shareFolder } from './services/sharing.ts';
import { swapStores } from './services/stores.ts';
import { CAUSES, startStuck } from './stuck/run.ts';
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
    replicas: { type: 'boolean' },
    services: { type: 'boolean' },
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

/** A run that reports its own steps. `directory` is for its files, and the run removes it. */
interface Run {
  readonly title: string;
  readonly act: (directory: string, report: (finding: Finding) => void) => Promise<void>;
}

const isQuick = values.quick === true;
// At full pace the load fills two slow cores, where the start of a node then takes 20 s.
if (isQuick) slowLoadBy(4);
const chosen = ROLLING_RELEASES.filter(({ version }) => (values.from ?? version) === version);
const releases = chosen.slice(isQuick ? -1 : 0);

function rollingRuns(release: Release): readonly Run[] {
  const cases = CASES.slice(isQuick ? -1 : 0).filter(
    ({ store }) => (values.store ?? store) === store,
  );
  return cases.map(({ store, origin }) => {
    const from = buildOf(release, isInHistory(release) ? origin : 'packed');
    return {
      title: `${release.version} on ${store}`,
      act: (directory, report) => upgrade({ store, from, to, directory, report }),
    };
  });
}

/** In a process of its own, since it is built with the tests of the command line. */
function accessRun({ version }: Release): Run {
  const main = fileURLToPath(new URL('../access-upgrade/main.js', import.meta.url));
  const act: Run['act'] = async (directory, report) => {
    rmSync(directory, { recursive: true });
    const child = fork(main, [version]);
    child.on('message', report);
    const [code] = (await once(child, 'exit')) as [number | null];
    if (code !== 0) throw new Error(`code ${code}`);
  };
  return { title: `access after ${version}`, act };
}

function buildsOf(release: Release): Omit<EmbeddedUpgradeOptions, 'directory'> {
  return { from: buildOf(release, 'packed'), version: release.version, to };
}

function embeddedRun(release: Release): Run {
  const builds = buildsOf(release);
  return {
    title: `embedded nodes of ${release.version}`,
    act: (directory, report) => upgradeEmbedded({ ...builds, directory }, report),
  };
}

function replicaRuns(release: Release): readonly Run[] {
  const builds = buildsOf(release);
  return DISKS.slice(0, isQuick ? 1 : undefined).map((disks) => ({
    title: `replicas of ${release.version} on ${disks}`,
    act: (directory, report) => upgradeReplicas({ ...builds, disks, directory }, report),
  }));
}

function serviceRuns(release: Release): readonly Run[] {
  const builds = buildsOf(release);
  const formats: Run = {
    title: `formats of ${release.version}`,
    act: (directory, report) => exchangeFormats({ ...builds, directory }, report),
  };
  const deploys = LAYOUTS.map((layout): Run => ({
    title: `a service of ${release.version} from ${layout}`,
    act: (directory, report) => upgradeService({ ...builds, layout, isQuick, directory }, report),
  }));
  const stores: Run = {
    title: `stores of ${release.version}`,
    act: (directory, report) => swapStores({ ...builds, directory }, report),
  };
  const sharing: Run = {
    title: `a folder shared with ${release.version}`,
    act: (directory, report) => shareFolder({ ...builds, directory }, report),
  };
  return [formats, ...deploys, stores, sharing];
}

function stuckRuns(): readonly Run[] {
  return CAUSES.filter(({ fillsState }) => !(isQuick && fillsState)).map((cause) => ({
    title: cause.name,
    act: (directory, report) => startStuck(cause, { to, directory }, report),
  }));
}

const PARTS = ['access', 'embedded', 'machines', 'replicas', 'services', 'stuck'] as const;
const named = PARTS.filter((name) => values[name]);

/** A part runs if it is named, or if none is and no other option excludes it. */
function part(
  name: (typeof PARTS)[number],
  excludedBy: string | boolean | undefined,
  runs: () => readonly Run[],
): readonly Run[] {
  return (named.length > 0 ? named.includes(name) : excludedBy === undefined) ? runs() : [];
}

/** Excludes a part from the other thirds of CI. */
function exceptIn(third: Third): true | undefined {
  return runsThird(third) ? undefined : true;
}

/** An error outside of a run's steps is a failure, too. */
async function runInTurn(runs: Iterable<Run>): Promise<void> {
  for (const { title, act } of runs) {
    const directory = mkdtempSync(join(tmpdir(), 'holdfast-upgrade-'));
    await act(directory, (finding) => send(title, finding)).catch((error: unknown) => {
      send(title, { what: 'it comes to its end', isGood: false, why: String(error) });
    });
  }
}

// All releases are built here, before the first run, since building blocks this process.
const rolling = named.length === 0 ? releases.flatMap(rollingRuns) : [];
const waiting = [
  ...part('replicas', values.store, () => releases.flatMap(replicaRuns)),
  ...part('services', values.store, () => releases.flatMap(serviceRuns)),
  ...part('embedded', values.store, () => releases.map(embeddedRun)),
  ...part('access', values.store ?? values.to ?? exceptIn(2), () => releases.map(accessRun)),
  ...part('machines', values.from ?? values.store ?? values.to ?? exceptIn(1), () => [
    { title: 'a state machine', act: upgradeMachines },
  ]),
];
const stuck = part('stuck', values.from ?? values.store ?? exceptIn(3), stuckRuns);
// Nothing is installed from here on, and reading these certificates slows the start of each node.
delete process.env['NODE_EXTRA_CA_CERTS'];

// Two lanes share the runs after the rolling ones. Stuck nodes fill their heaps, and so run alone.
const shared = waiting.values();
await Promise.all([runInTurn(rolling).then(() => runInTurn(shared)), runInTurn(shared)]);
await runInTurn(stuck);
console.log(`${counts.passed} passed, ${counts.failed} failed`);
process.exitCode = counts.failed === 0 && counts.passed > 0 ? 0 : 1;
