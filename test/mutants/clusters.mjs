/** Tries a mutant with `explore`, and with the simulated runs that reach it. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { openSources } from '../../dist/jepsen-lite/exploration/expose-private-fields.js';
import { hashOf } from './generate.mjs';
import { trial } from './trial.mjs';

const MAIN = fileURLToPath(new URL('clusters-main.mjs', import.meta.url));
const VIOLATION = /^violation (.*)/;
/** The seeds that are run once with probes. Each draws its workload and faults. */
const SEEDS = Array.from({ length: 40 }, (_, at) => at + 1);
const LONGEST_BASELINE_MS = 600_000;
/** The time to load and compile the simulator, and for a run that the mutant makes longer. */
const SPARE_MS = 20_000;

export async function killByExploring(build, mutant, result, budgetMs) {
  const key = `explore ${budgetMs}`;
  if (mutant.group !== 'raft' || key in result.passed) return undefined;
  const sources = await openSources(build.sourcesWith(mutant));
  return await attempt('explore', [budgetMs], { sources, budgetMs }, result, [key]);
}

export async function killBySimulating(build, mutant, result, budgetMs) {
  const version = hashOf(readFileSync('dist/jepsen-lite/tsconfig.tsbuildinfo', 'utf8'));
  const runs = await build.baseline(`simulate ${version}`, async (probed) => {
    const options = { ...probed, limitMs: LONGEST_BASELINE_MS, stopAt: VIOLATION };
    const { ended, failure, lines } = await trial([MAIN, 'simulate', ...SEEDS], options);
    if (ended !== 'passed') throw new Error(`without a mutant: ${failure ?? ended}`);
    return lines.map((line) => JSON.parse(line));
  });
  const keyOf = (seed) => `simulate ${version} ${seed}`;
  const reaching = runs.filter(({ reached }) => reached.includes(mutant.number));
  if (reaching.length > 0) result.isReached = true;
  let leftMs = budgetMs;
  const seeds = reaching
    .filter(({ seed }) => !(keyOf(seed) in result.passed))
    .toSorted((a, b) => a.cpuMs - b.cpuMs)
    .filter(({ cpuMs }) => (leftMs -= cpuMs) >= 0)
    .map(({ seed }) => seed);
  if (seeds.length === 0) return undefined;
  const sources = build.sourcesWith(mutant);
  return await attempt('simulate', seeds, { sources, budgetMs }, result, seeds.map(keyOf));
}

/** Both programs are deterministic, so only a process that waited too long proves nothing. */
async function attempt(by, args, { sources, budgetMs }, result, keys) {
  const options = { sources, limitMs: 3 * budgetMs + SPARE_MS, stopAt: VIOLATION };
  const { ended, failure } = await trial([MAIN, by, ...args], options);
  if (ended === 'failed' || ended === 'endless') return { by, failure: failure ?? ended };
  if (ended === 'passed') for (const key of keys) result.passed[key] = by;
  return undefined;
}
