/** Runs first in each process of a trial: loads the changed sources, and implements the probes. */
import { appendFileSync, readFileSync } from 'node:fs';
import { loadPlanted } from '../../dist/jepsen-lite/mutants/planted-modules.js';

const { sources, mutants, reachFile } = JSON.parse(readFileSync(process.env.MUTANT_TRIAL, 'utf8'));
/** By the number of a mutant: how often it would have changed a value or dropped a statement. */
const counts = new Float64Array(mutants);
const lefts = Array.from({ length: mutants });

function counted(number, differs, value) {
  if (differs) counts[number] += 1;
  return value;
}

globalThis.mutantProbes = {
  reached: (number, value) => counted(number, true, value),
  truthy: (number, value) => counted(number, value, value),
  falsy: (number, value) => counted(number, !value, value),
  left: (number, value) => (lefts[number] = value),
  equalsLeft: (number, value) => counted(number, value === lefts[number], value),
  /** Returns the numbers of the mutants that were reached since the last call. */
  take() {
    const numbers = [...counts.keys()].filter((number) => counts[number] > 0);
    counts.fill(0);
    return numbers;
  },
};
loadPlanted(sources);
process.on('exit', () => {
  const { user, system } = process.cpuUsage();
  const report = { cpuMs: (user + system) / 1_000, reached: globalThis.mutantProbes.take() };
  appendFileSync(reachFile, `${JSON.stringify(report)}\n`);
});
