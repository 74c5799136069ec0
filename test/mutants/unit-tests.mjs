/** Tries a mutant with the test files that reach it, the likeliest and quickest first. */
import { readFileSync } from 'node:fs';
import { hashOf } from './generate.mjs';
import { testsFor } from './targets.mjs';
import { trial } from './trial.mjs';

const SEEDED = new URL('seeded.mjs', import.meta.url).href;
const FAILED_TEST = /^\s*not ok \d+ - (.*)/;
const LONGEST_FILE_MS = 60_000;
/** These tests use no timers, so a busy machine cannot make them fail. */
const DETERMINISTIC = /^test\/(raft|registry)\//;

/** Returns the test that kills the mutant, if one does within the budget. */
export async function killByTests(build, mutant, result, budgetMs) {
  for (const files of testsFor(mutant.file)) {
    const candidates = [];
    for (const file of files) {
      const baseline = await baselineOf(build, file);
      if (!baseline.reached.includes(mutant.number)) continue;
      const score = likelihood(build, mutant, file, baseline.reached) / baseline.cpuMs;
      candidates.push({ file, score, ...baseline });
    }
    for (const { file, version, cpuMs } of candidates.toSorted((a, b) => b.score - a.score)) {
      result.isReached = true;
      if (version in result.passed) continue;
      if (cpuMs > budgetMs) {
        result.untried += 1;
        continue;
      }
      budgetMs -= cpuMs;
      const failure = await confirmedFailure(build.sourcesWith(mutant), file, 3 * cpuMs + 2_000);
      if (failure !== undefined) return { by: file, failure };
      result.passed[version] = file;
    }
  }
  return undefined;
}

/** Runs a file once with the probes. A file that fails without a mutant is not used. */
async function baselineOf(build, file) {
  const version = hashOf(file, readFileSync(`dist/${file}`, 'utf8'));
  return await build.baseline(version, async (probed) => {
    const { ended, cpuMs, reached } = await runFile(file, { ...probed, limitMs: LONGEST_FILE_MS });
    if (ended !== 'passed') console.log(`${file} is not used: ${ended} without a mutant`);
    return { version, cpuMs, reached: ended === 'passed' ? reached : [] };
  });
}

/**
 * A test is likelier to kill if it has the name of the mutated file, has killed its mutants, or
 * reaches many of them.
 */
function likelihood(build, mutant, file, reached) {
  const words = mutant.file.split('/').at(-1).split(/\W/).slice(0, -1);
  const kills = Object.values(build.results).filter(({ kill }) => kill?.by === file);
  const nearKills = kills.filter((one) => one.file === mutant.file);
  const isNamed = words.some((word) => file.includes(word.slice(0, 5)));
  const nearReached = reached.filter((number) => build.mutants[number].file === mutant.file);
  return (1 + kills.length / 20 + nearKills.length + (isNamed ? 3 : 0)) * nearReached.length ** 3;
}

/** A test with timers has to pass without the mutant, and then fail with it a second time. */
async function confirmedFailure(sources, file, limitMs) {
  const { ended, failure } = await runFile(file, { sources, limitMs });
  if (ended === 'passed') return undefined;
  if (ended === 'waiting' || !DETERMINISTIC.test(file)) {
    const only = async (changed) => await runFile(file, { sources: changed, limitMs }, failure);
    if ((await only({})).ended !== 'passed') return undefined;
    let again = await only(sources);
    // A test may fail only after the tests before it, or be nested in another one.
    if (again.ended === 'passed' && failure !== undefined) {
      again = await runFile(file, { sources, limitMs });
    }
    if (again.ended !== ended || again.failure !== failure) return undefined;
  }
  return failure ?? ended;
}

async function runFile(file, options, name) {
  const path = `dist/${file}`;
  const pattern = name?.replaceAll(/\\(.)/g, '$1').replaceAll(/[^\w ]/g, '.');
  const args = [
    ...(readFileSync(path, 'utf8').includes("from 'fast-check'") ? ['--import', SEEDED] : []),
    ...(name === undefined ? [] : [`--test-name-pattern=${pattern}`]),
    '--test-reporter=tap',
    path,
  ];
  return await trial(args, { ...options, stopAt: FAILED_TEST });
}
