/** Planted bugs: their edits and files, and what `jepsen-lite mutants` reports. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { SITUATIONS } from '../../jepsen-lite/simulation/sometimes.ts';
import { mutants } from '../../jepsen-lite/mutants/index.ts';
import { resultsPage } from '../../jepsen-lite/mutants/results-page.ts';
import { summaryOf } from '../../jepsen-lite/mutants/results-text.ts';
import { BACKUPS, CORES, ONE_MACHINE, REPLICAS, STORES } from '../../jepsen-lite/mutants/mutant.ts';
import { parseMutants } from '../../jepsen-lite/mutants/mutant-file.ts';
import type { MutantResult } from '../../jepsen-lite/mutants/outcome.ts';
import { PlantingError, withEdit } from '../../jepsen-lite/mutants/planting.ts';
import { plannedRuns } from '../../jepsen-lite/mutants/search-plan.ts';
import { simulatedWorkloads } from '../../jepsen-lite/workloads/index.ts';
import { inThird } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-mutants-'));
after(() => rmSync(directory, { recursive: true, force: true }));

function mutantFile(name: string, ...content: readonly unknown[]): string {
  const path = join(directory, name);
  writeFileSync(path, JSON.stringify(content));
  return path;
}

test('[KIT-7] each mutant has its own id, and names what exists', () => {
  assert.equal(new Set(mutants.map(({ id }) => id)).size, mutants.length);
  const workloads = [undefined, REPLICAS, BACKUPS, ONE_MACHINE, ...Object.keys(simulatedWorkloads)];
  for (const { id, workload, noticedBy } of mutants) {
    assert.ok(workloads.includes(workload), id);
    assert.ok(noticedBy === undefined || Object.hasOwn(SITUATIONS, noticedBy.name), id);
  }
});

test('[KIT-7] the check that finds a mutant is named in the kit', () => {
  const kit = readdirSync('jepsen-lite', { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts') && !path.startsWith('mutants'))
    .map((path) => readFileSync(join('jepsen-lite', path), 'utf8'))
    .join('');
  const unknown = mutants.filter(({ foundBy }) => foundBy && !kit.includes(`'${foundBy}'`));
  assert.deepEqual(unknown, []);
});

test('[KIT-7] a text that does not occur exactly once is rejected', () => {
  const edit = { file: 'src/x.js', text: 'a', replacement: 'b' };
  assert.equal(withEdit('cat', edit), 'cbt');
  assert.throws(() => withEdit('banana', edit), {
    name: PlantingError.name,
    message: 'its text occurs 3 times in src/x.js, not once: a',
  });
  assert.throws(() => withEdit('', edit), /occurs 0 times/);
});

test('[KIT-7] files of mutants are rejected by the rule they break', () => {
  const mutant = { id: 'x', breaks: 'all', file: 'src/x.js', text: 'a', replacement: '' };
  assert.deepEqual(parseMutants(JSON.stringify([mutant])), [mutant]);
  assert.throws(() => parseMutants('{}'), /^MutantFileError: the file: /);
  assert.throws(() => parseMutants('[]'), /^MutantFileError: the file: /);
  assert.throws(() => parseMutants(JSON.stringify([{ ...mutant, text: '' }])), /0\.text: /);
  assert.throws(
    () => parseMutants(JSON.stringify([mutant, mutant])),
    /two planted bugs have the id x/,
  );
});

test('[KIT-8] mutants finds a bug, with exit code 0', inThird(2), async () => {
  const file = mutantFile('found.json', {
    id: 'early-vote',
    breaks: 'a vote is answered before it is durable',
    file: 'src/raft/elections.js',
    text: "core.out.sendAfterPersist.push({\n        type: 'voteResponse',",
    replacement: "core.out.sendNow.push({\n        type: 'voteResponse',",
    workload: 'register',
    nodes: 3,
    explored: { isEmpty: true, timeouts: 1 },
  });
  const options = ['--file', file, '--time', '1s', '--no-shrink', '-w', 'json'];
  const { code, stdout, stderr } = await runJepsenLite('mutants', ...options);
  const [result, summary] = stdout.split('\n').map((line) => JSON.parse(line || 'null'));
  assert.equal(result?.outcome?.check, 'vote-durable', stderr);
  assert.equal(result.explored.check, 'vote-durable');
  assert.equal(result.explored.options, '--empty --timeouts 1');
  assert.equal(summary.killed, 1);
  assert.equal(code, 0);
});

const isOfPart = (workload?: string): boolean => workload === CORES || workload === STORES;

const countsFor = (file: string) => {
  const bug = { id: 'x', breaks: 'all', file, text: 'a', replacement: '' };
  const runs = plannedRuns(bug, 1, 10_000).take(100);
  const groups = Map.groupBy(runs, ({ overrides }) => overrides.workload);
  return [CORES, STORES, REPLICAS].map((name) => groups.get(name)?.length ?? 0);
};

test('[KIT-8] the folder of a bug shifts the shares of the runs, and leaves out no kind', () => {
  const usual = countsFor('src/x.js');
  for (const [at, folder] of ['raft', 'log-store', 'replica'].entries()) {
    const counts = countsFor(`src/${folder}/x.js`);
    assert.ok(counts[at]! > 2 * usual[at]! && !counts.includes(0), `${folder}: ${counts.join()}`);
  }
});

test('[KIT-8] without hints, each simulator and most workloads take turns', () => {
  const bug = { id: 'x', breaks: 'all', file: 'src/x.js', text: 'a', replacement: '' };
  const runs = plannedRuns(bug, 7, 10_000)
    .filter(({ overrides: { workload, isStorm } }) => !isStorm && !isOfPart(workload))
    .take(120)
    .toArray();
  const seedsOf = (name?: string) =>
    runs.filter(({ overrides }) => overrides.workload === name).map(({ seed }) => seed);
  for (const name of [undefined, REPLICAS, BACKUPS, ONE_MACHINE])
    assert.deepEqual(seedsOf(name).slice(0, 3), [7, 8, 9], name);
  const missing = Object.keys(simulatedWorkloads).filter((name) => seedsOf(name).length === 0);
  assert.deepEqual(missing, ['lock-unfenced', 'extremes', 'overload']);

  const hinted = plannedRuns({ ...bug, workload: 'lock' }, 7, 10_000).take(2);
  assert.deepEqual(hinted.map(({ seed, overrides }) => `${seed} ${overrides.workload}`).toArray(), [
    '7 lock',
    '8 lock',
  ]);
});

test('[KIT-7] the bugs that measure the search can be planted', async () => {
  const options = ['--file', 'test/detection/bugs.json', '--list'];
  const { code, stdout, stderr } = await runJepsenLite('mutants', ...options);
  assert.equal(code, 0, stderr);
  assert.equal(stdout.trim().split('\n').length, 40);
});

test('[KIT-8] bugs that every run shows are found at once', inThird(3), async () => {
  const options = ['--only', '5,20,29', '--time', '1s', '--no-shrink', '-w', 'json'];
  const { code, stdout, stderr } = await runJepsenLite('mutants', ...options);
  const lines = stdout.trim().split('\n');
  const found = lines.map((line) => JSON.parse(line)?.outcome?.check).slice(0, -1);
  assert.deepEqual(found, ['election-quorum', 'vote-durable', 'state-equal'], stderr);
  assert.equal(code, 0);
});

test('[KIT-8] mutants lists a change that no run shows, with exit code 1', inThird(3), async () => {
  const file = mutantFile('survives.json', {
    id: 'harmless',
    breaks: 'nothing',
    file: 'src/raft/elections.js',
    text: '//# sourceMappingURL=elections.js.map',
    replacement: '',
    workload: 'register',
    nodes: 1,
  });
  const options = ['--file', file, '--time', '1s', '--budget', '1ms'];
  const { code, stdout } = await runJepsenLite('mutants', ...options);
  assert.match(stdout, /^harmless: nothing: NOT FOUND after 1 seed,/);
  assert.match(stdout, /\n0 found, 1 not found\n$/);
  assert.equal(code, 1);
});

test('[KIT-8] mutants rejects with exit code 2 what it cannot plant', async () => {
  const file = mutantFile('stale.json', {
    id: 'stale',
    breaks: 'nothing',
    file: 'src/raft/quorum.js',
    text: 'no such text',
    replacement: '',
  });
  const { code, stderr } = await runJepsenLite('mutants', '--file', file);
  assert.match(
    stderr,
    /planted bug stale: its text occurs 0 times in src\/raft\/quorum\.js, not once/,
  );
  assert.equal(code, 2);
  const unknown = await runJepsenLite('mutants', '--only', 'nobody');
  assert.equal(unknown.code, 2);
});

test('[KIT-8] the results page also lists the bugs that were not found', () => {
  const cost = { seeds: 3, simulatedMs: 42_000, cpuMs: 2_000, wallMs: 5_000 };
  const small = { faults: 1, operations: 2, nodes: 3 };
  const run = { seed: 3, workload: 'register', faults: 40, operations: 500, small };
  const named = { breaks: 'a rule', file: 'src/x.js', noticedBy: 'violation' } as const;
  const results: MutantResult[] = [
    {
      ...named,
      id: '1',
      outcome: { type: 'killed', check: 'fence', message: '', ...cost, run },
      explored: { options: '--reads 1', check: 'read-fresh', states: 3, cpuMs: 100 },
    },
    { ...named, id: '2', outcome: { type: 'survived', ...cost } },
  ];
  assert.deepEqual(summaryOf(results), {
    killed: 1,
    survived: 1,
    medianCpuMs: 2_000,
    medianWallMs: 5_000,
    medianFaults: 1,
    medianOperations: 2,
  });
  const page = resultsPage(results, { date: '2026-01-31', machine: 'one core', command: 'it' });
  const lines = page.split('\n');
  assert.ok(
    lines.includes(
      '| `1` | a rule | fence | 3 | 42.0 | 2.0 | 5.0 | 1 | 2 | 3 | `--reads 1`: 0.1 s |',
    ),
    page,
  );
  assert.ok(lines.includes('| `2` | a rule | **not found** | 3 | 42.0 | 2.0 | 5.0 |  |  |  |  |'));
  assert.match(page, /1 found, 1 not found; in the median after 2\.0 s of one core, 5\.0 s on the/);
  assert.match(page, /written by\n`it` on 2026-01-31 \(one core\)/);
});
