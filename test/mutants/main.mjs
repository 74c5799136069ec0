/**
 * Mutation testing: `npm run test:mutants -- --seed 1`. It changes the built code mechanically, one
 * place at a time, and reports the changes that no test notices. See
 * docs/internals/workloads/mutation-testing.md.
 */
import { Command, InvalidArgumentError } from 'commander';
import { Build } from './build.mjs';
import { killByExploring, killBySimulating } from './clusters.mjs';
import { GROUPS } from './targets.mjs';
import { killByTests } from './unit-tests.mjs';

const STAGES = { tests: killByTests, explore: killByExploring, simulate: killBySimulating };

function wholeNumber(text) {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('It must be a whole number.');
  return Number(text);
}

const program = new Command('npm run test:mutants --')
  .option('--seed <number>', 'chooses the sample', wholeNumber, 1)
  .option('--count <number>', 'the size of the sample', wholeNumber, 75)
  .option('--only <ids>', 'try these mutants instead of a sample')
  .option('--tests <seconds>', 'processor time of unit tests for a mutant', wholeNumber, 10)
  .option('--explore <seconds>', 'the same for explore', wholeNumber, 2)
  .option('--simulate <seconds>', 'the same for the simulator', wholeNumber, 3)
  .option('--results <directory>', 'where results are stored', 'dist/mutation-testing')
  .parse();
const options = program.opts();

function chosenMutants(build) {
  if (options.only === undefined) return build.sample(options.seed, options.count);
  return options.only
    .split(',')
    .map((id) => build.mutants.find((one) => one.id === id) ?? program.error(`no mutant ${id}`));
}

async function tryMutant(build, mutant) {
  const earlier = build.results[mutant.id];
  if (earlier?.kill !== undefined) return;
  const result = { file: mutant.file, isReached: false, passed: {}, ...earlier };
  if (options.tests > 0) result.untried = 0;
  for (const [name, kill] of Object.entries(STAGES)) {
    if (options[name] > 0) result.kill ??= await kill(build, mutant, result, options[name] * 1_000);
  }
  build.save(mutant.id, result);
}

function lineOf({ id, file, line, kind, text }, { kill, isReached, untried }) {
  const change = `${id} dist/${file}:${line} ${kind}: ${text.replaceAll(/\s+/g, ' ').slice(0, 100)}`;
  if (kill !== undefined) return `killed    ${change}\n          ${kill.by}: ${kill.failure}`;
  const left = untried > 0 ? ` (${untried} test files exceed the time)` : '';
  return `${isReached ? 'SURVIVED ' : 'UNREACHED'} ${change}${left}`;
}

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
const build = new Build(options.results);
const mutants = chosenMutants(build);
for (const mutant of mutants) {
  await tryMutant(build, mutant);
  console.log(lineOf(mutant, build.results[mutant.id]));
}
for (const group of Object.keys(GROUPS)) {
  const [all, tried] = [build.mutants, mutants].map((list) =>
    list.filter((one) => one.group === group),
  );
  const killed = tried.filter(({ id }) => build.results[id].kill !== undefined);
  console.log(`${group}: ${killed.length} of ${tried.length} killed; ${all.length} mutants exist`);
}
