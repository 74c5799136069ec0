/**
 * Measures the processor time that simulations need to find planted bugs without hints, in this
 * build and in an earlier release. See docs/fault-testing/planted-bugs.md.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { compileWithKit } from '../../dist/test/upgrade/builds.js';
import { RELEASES } from '../../dist/test/upgrade/releases.js';

const RELEASE = RELEASES.find(({ version }) => version === '0.6.0');
const DIRECTORY = resolve('dist/detection');
const FAULTS_MS = 10_000;

const { values: options } = parseArgs({
  options: {
    count: { type: 'string', default: '20' },
    budget: { type: 'string', default: '60' },
    'first-seed': { type: 'string', default: '1' },
    resume: { type: 'boolean', default: false },
  },
});
const budgetMs = 1_000 * Number(options.budget);
const firstSeed = Number(options['first-seed']);

/** Compiles the release, once, where it finds this checkout's packages. */
function releaseBuild() {
  const directory = join(DIRECTORY, RELEASE.version);
  if (existsSync(join(directory, 'dist/jepsen-lite/mutants/runner.js'))) return directory;
  mkdirSync(directory, { recursive: true });
  compileWithKit(RELEASE, directory);
  return directory;
}

/** A build with its own planted bugs and its own simulator. */
async function sideOf(name, directory) {
  const load = (file) => import(pathToFileURL(join(directory, 'dist/jepsen-lite/mutants', file)));
  const { mutants } = await load('index.js');
  const { MutantRunner } = await load('runner.js');
  const bugs = mutants.filter(
    (bug) =>
      bug.noticedBy === undefined &&
      !['replicas', 'replicas --backups', 'one-machine'].includes(bug.workload),
  );
  const path = join(DIRECTORY, `${name}-${firstSeed}-${budgetMs}.json`);
  return {
    name,
    path,
    bugs: new Map(bugs.map((bug) => [bug.id, bug])),
    runner: new MutantRunner({ budgetMs, shrinkMs: 0, faultsMs: FAULTS_MS, firstSeed }),
    outcomes: options.resume && existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : {},
  };
}

const hashOf = (id) => createHash('sha256').update(id).digest('hex');

/** The bugs that all sides have, in the order of the hashes of their ids: no result has a say. */
function sampleOf(sides) {
  return [...sides[0].bugs.keys()]
    .filter((id) => sides.every(({ bugs }) => bugs.has(id)))
    .toSorted((a, b) => (hashOf(a) < hashOf(b) ? -1 : 1))
    .slice(0, Number(options.count));
}

async function measure({ bugs, runner, outcomes, path }, id) {
  const { breaks, file, text, replacement, also } = bugs.get(id);
  outcomes[id] ??= (await runner.run({ id, breaks, file, text, replacement, also })).outcome;
  writeFileSync(path, JSON.stringify(outcomes));
  return outcomes[id];
}

/** Infinity for a bug that was not found within the budget. */
function timeOf({ type, cpuMs }) {
  return type === 'killed' && cpuMs <= budgetMs ? cpuMs : Infinity;
}

function timeText(ms) {
  return ms === Infinity ? `> ${budgetMs / 1_000} s` : `${(ms / 1_000).toFixed(1)} s`;
}

function ratioText(before, now) {
  if (before === Infinity && now === Infinity) return 'unknown';
  const ratio = (Math.min(now, budgetMs) / Math.min(before, budgetMs)).toFixed(2);
  return `${before === Infinity ? '< ' : ''}${now === Infinity ? '> ' : ''}${ratio}x`;
}

function printRow(...cells) {
  console.log(`| ${cells.join(' | ')} |`);
}

const sides = [await sideOf(RELEASE.version, releaseBuild()), await sideOf('current', '.')];
const sample = sampleOf(sides);
printRow('bug', ...sides.map(({ name }) => name), 'ratio');
printRow('---', '--:', '--:', '--:');
try {
  for (const id of sample) {
    // The sides take turns, so that a change in the machine's speed affects both.
    const outcomes = [];
    for (const side of sides) outcomes.push(await measure(side, id));
    const cells = outcomes.map((one) => `${timeText(timeOf(one))}, ${one.seeds} seeds`);
    printRow(id, ...cells, ratioText(...outcomes.map(timeOf)));
  }
} finally {
  for (const { runner } of sides) runner.end();
}
const times = sides.map(({ outcomes }) =>
  sample.map((id) => timeOf(outcomes[id])).toSorted((a, b) => a - b),
);
printRow('found', ...times.map((all) => all.filter(Number.isFinite).length), '');
for (const [name, share] of [
  ['median', 0.5],
  ['90th percentile', 0.9],
]) {
  const both = times.map((all) => all[Math.ceil(share * all.length) - 1]);
  printRow(name, ...both.map(timeText), ratioText(...both));
}
