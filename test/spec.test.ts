/** The pages of rules and the tests name the same ids, and contributors' pages name real files. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { ruleIds } from './tidy/rules.ts';
import { sourceFiles } from './tidy/sources.ts';

const AREAS = [
  'RAFT',
  'LOG',
  'NET',
  'DIAL',
  'SECRET',
  'NODE',
  'SERVICE',
  'OWN',
  'SM',
  'REG',
  'LOCK',
  'SESS',
  'WATCH',
  'TABLE',
  'MAP',
  'TREE',
  'SKIP',
  'BACKUP',
  'AUTO',
  'LEVEL',
  'SRV',
  'API',
  'CLI',
  'CONF',
  'FRAMEWORK',
  'HTTP',
  'PAGE',
  'METRIC',
  'PAST',
  'WHO',
  'CHECK',
  'JEPSEN',
  'KIT',
  'EXPLORE',
  'REAL',
  'PLAN',
  'ETCD',
  'HTTP2',
  'CONN',
  'REPLICA',
  'DURABLE',
  'SHARE',
  'SWAP',
  'START',
  'BUSY',
  'LOAD',
  'SHUTDOWN',
  'JOB',
];
const ID = new RegExp(`\\[((?:${AREAS.join('|')})-\\d+|[LMTBH]\\d+)\\]`, 'g');

/**
 * Retired short rule ids, and the exact rules that replace them. Test titles may still have the
 * short ones.
 */
const RETIRED: Readonly<Record<string, string>> = {
  L2: 'LOG-12',
  L3: 'LOG-18 LOG-19',
  L5: 'LOG-1 LOG-2 LOG-4',
  L8: 'LOG-8',
  L10: 'LOG-1',
  L12: 'LOG-10 LOG-17',
  M2: 'API-1 LOCK-7 LOCK-8 REG-5',
  M3: 'LOCK-7 REG-3',
  M4: 'LOCK-2 LOCK-3 LOCK-4 LOCK-50 LOCK-55',
  M5: 'LOCK-5 LOCK-6 LOCK-52',
  M6: 'LOCK-7 REG-4',
  M8: 'API-2 REG-10',
  M9: 'LOCK-9 SESS-2',
  M10: 'API-50 NODE-23 NODE-24 NODE-35',
  T1: 'TABLE-1',
  T2: 'TABLE-50',
  T3: 'TABLE-2',
  T4: 'TABLE-50 TABLE-51',
  T5: 'TABLE-3 TABLE-50',
  T7: 'TABLE-7 TABLE-69',
  T9: 'TABLE-4 TABLE-68',
  T10: 'TABLE-3 TABLE-4 TABLE-8 TABLE-9',
  T11: 'TABLE-3',
  B1: 'MAP-1',
  B2: 'MAP-4 MAP-45',
  B3: 'MAP-2 MAP-41 MAP-43',
  B4: 'MAP-2',
  B8: 'MAP-31 MAP-39',
  B9: 'MAP-6 SESS-11',
  B10: 'MAP-6',
  B11: 'MAP-5',
  B12: 'MAP-3 MAP-22 MAP-42',
  B13: 'NODE-23 REG-17',
  H1: 'TREE-9',
  H2: 'TREE-3',
  H3: 'TREE-4',
  H4: 'TREE-5',
  H5: 'TREE-6',
  H6: 'TREE-8',
  H7: 'TREE-11 TREE-12',
  H8: 'TREE-14',
  H9: 'TREE-2 TREE-15',
};

/** Every id that stands in a string of a test, or of the suite that users run. */
function idsInTests(): Set<string> {
  const ids = new Set<string>();
  for (const file of sourceFiles()) {
    const isTest = /^(test|jepsen-lite)\//.test(file.path);
    if (!isTest && !file.path.startsWith('src/log-store/conformance/')) continue;
    for (const line of file.code) {
      if (!/['"`]/.test(line)) continue;
      for (const match of line.matchAll(ID)) ids.add(match[1] ?? '');
    }
  }
  return ids;
}

test('each rule is listed once', () => {
  const listed = ruleIds();
  const repeated = listed.filter((id, i) => listed.indexOf(id) !== i);
  assert.deepEqual(repeated, []);
  assert.ok(listed.length > 0);
});

test('every rule is carried by a test, and every id in a test is listed', () => {
  const [listed, tested] = [new Set(ruleIds()), idsInTests()];
  assert.deepEqual(
    [...listed].filter((id) => !tested.has(id)),
    [],
    'listed, but in no test',
  );
  assert.deepEqual(
    [...tested].filter((id) => !listed.has(id) && !Object.hasOwn(RETIRED, id)),
    [],
    'tested, but not listed',
  );
});

test('the rules that took the place of retired ones are listed, and retired ones are not', () => {
  const listed = new Set(ruleIds());
  for (const [id, exact] of Object.entries(RETIRED)) {
    assert.ok(!listed.has(id), id);
    for (const one of exact.split(' ')) assert.ok(listed.has(one), `${one}, for ${id}`);
  }
});

test('files, folders and links that the pages for contributors name exist', () => {
  const decisions = 'docs/internals/decisions';
  const decisionPages = readdirSync(decisions).map((name) => join(decisions, name));
  const pages = [
    'ARCHITECTURE.md',
    'CONTRIBUTING.md',
    'docs/internals/modules.md',
    ...decisionPages,
  ];
  const paths = sourceFiles().map(({ path }) => `/${path}`);
  const faults: string[] = [];
  for (const page of pages) {
    const text = readFileSync(page, 'utf8');
    // Names of files may leave out the folders that the text has named before.
    for (const [, name = ''] of text.matchAll(/`([\w./-]+(?:\.ts|\/))`/g)) {
      const isThere = paths.some((path) => {
        return name.endsWith('/') ? path.includes(`/${name}`) : path.endsWith(`/${name}`);
      });
      if (!isThere) faults.push(`${page}: ${name}`);
    }
    for (const [, link = ''] of text.matchAll(/\]\(([^)#]+)[^)]*\)/g)) {
      if (!existsSync(join(dirname(page), link))) faults.push(`${page}: ${link}`);
    }
  }
  assert.deepEqual(faults, []);
});

test('each invariant of ARCHITECTURE.md names a rule, and checks that its checker has', () => {
  const row = /^\| \d+ \| .* \| (\S+) \| `src\/.*` \| (.*)`(\S+)` \|$/gm;
  const rows = [...readFileSync('ARCHITECTURE.md', 'utf8').matchAll(row)];
  assert.equal(rows.length, 10);
  const listed = new Set(ruleIds());
  for (const [, rule = '', checks = '', file = ''] of rows) {
    assert.ok(listed.has(rule), rule);
    const checker = readFileSync(join('jepsen-lite', file), 'utf8');
    for (const [, name] of checks.matchAll(/`(\S+)`/g)) {
      assert.ok(checker.includes(`'${name}'`), `${file} has no check ${name}`);
    }
  }
});

test('the diagram of ARCHITECTURE.md has every folder', () => {
  const [diagram = ''] = /^┌[^]*?^```/m.exec(readFileSync('ARCHITECTURE.md', 'utf8'))!;
  const withoutPurposes = diagram.replaceAll(/^(│[A-Z ]+\S+).*|\(.*?\)/gm, '$1');
  const names = withoutPurposes.toLowerCase().split(/[\s,]+/);
  const missing = ['src', 'src/gateways', 'adapters']
    .flatMap((folder) => readdirSync(folder, { withFileTypes: true }))
    .filter((entry) => entry.isDirectory() && !names.includes(entry.name));
  assert.deepEqual(missing, []);
});
