/**
 * Checks that the evidence named on the page of known bugs exists. `spec.test.ts` checks that tests
 * have the ids of the rules.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { checkers } from '../../jepsen-lite/checkers/index.ts';
import { EXTRAS } from '../../jepsen-lite/faults/extras.ts';
import { mutants } from '../../jepsen-lite/mutants/index.ts';
import { simulatedWorkloads } from '../../jepsen-lite/workloads/index.ts';
import { ruleIds } from '../tidy/rules.ts';

/** The first group of each match. */
function named(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map((match) => match[1] ?? '');
}

const KINDS: readonly (readonly [named: (line: string) => string[], there: readonly string[]])[] = [
  [(line) => named(line, /\[([A-Z]+-\d+)\]/g), ruleIds()],
  [
    (line) => {
      const lists = named(line, /scenarios? ((?:`[\w-]+`(?:, | and )?)+)/g);
      return lists.flatMap((list) => named(list, /`([\w-]+)`/g));
    },
    readdirSync('test/raft/scenarios').map((name) => name.replace('.txt', '')),
  ],
  [
    (line) => {
      const lists = named(line, /[Pp]lanted bugs? ((?:\d+b?(?:, | and )?)+)/g);
      return lists.flatMap((list) => named(list, /(\d+b?)/g));
    },
    mutants.map(({ id }) => id),
  ],
  [
    // The messages of the oracle in the random runs.
    (line) => {
      const reported = named(line, /\*[Rr]andom\*([^;.]*)/g);
      return reported.flatMap((text) => named(text, /"([^"]+)"/g));
    },
    ['oracle', 'message-rules', 'cluster'].flatMap((file) => {
      return named(readFileSync(`test/raft/${file}.ts`, 'utf8'), /['`]([a-z][\w ,]+)/gi);
    }),
  ],
  [(line) => named(line, /[Ww]orkload `([\w-]+)`/g), Object.keys(simulatedWorkloads)],
  [(line) => named(line, /checker `([\w-]+)`/g), Object.keys(checkers)],
];

test('[KIT-20] the tests, scenarios and planted bugs that known-bugs.md names exist', () => {
  const text = readFileSync('docs/internals/known-bugs.md', 'utf8');
  const lines = text.split('\n').filter((line) => line.startsWith('- '));
  assert.ok(lines.length > 60, `${lines.length} lines`);
  for (const [namesIn, there] of KINDS) {
    const names = lines.flatMap(namesIn);
    assert.ok(names.length > 0);
    assert.deepEqual(
      names.filter((name) => !there.includes(name)),
      [],
    );
  }
});

test('[KIT-410] each group of promises has a row, and what the rows name exists', () => {
  const spec = readFileSync('SPEC.md', 'utf8');
  const page = readFileSync('docs/fault-testing/planted-bugs.md', 'utf8');
  const table = page.slice(page.indexOf('| promises |')).split('\n\n', 1)[0]!;
  const rows = named(table, /^\| (.*) \|$/gm).slice(1);
  const cells = rows.map((row) => row.split('|').map((cell) => cell.trim()));
  assert.deepEqual(
    cells.map(([group]) => group),
    named(spec, /^## (.*)$/gm),
  );
  const nouns = new Set<string>([
    ...Object.keys(simulatedWorkloads),
    ...EXTRAS,
    'simulate',
    'replicas',
    'replicas --backups',
    'one-machine',
    'real --machine',
    'crash-images',
  ]);
  const ids = new Set(mutants.map(({ id }) => id));
  for (const [, noticedBy = '', bugs = ''] of cells) {
    for (const name of named(noticedBy, /`([^`]+)`/g)) assert.ok(nouns.has(name), name);
    for (const id of named(bugs, /`([^`]+)`/g)) assert.ok(ids.has(id), id);
  }
});
