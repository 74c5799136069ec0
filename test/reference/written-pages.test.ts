/** The pages on errors and configuration name all that exists, with defaults, and nothing else. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { shownValue } from '../../release/reference/setting-tables.ts';
import { DEFAULT_SERVICE_LIMITS, defaultLimits, defaultSettings } from '../../src/index.ts';
import { manualPages } from '../docs/pages.ts';
import { sourceFiles } from '../tidy/sources.ts';

const read = (file: string): string => readFileSync(`docs/reference/${file}`, 'utf8');
const errors = read('errors.md');
const configuration = read('configuration.md');
const api = ['holdfast', 'holdfast-client', 'holdfast-adapters-sqlite', 'holdfast-adapters-level']
  .map((entry) => read(`api/${entry}.md`))
  .join('\n');
const sources = sourceFiles().filter(({ path }) => /^(src|adapters)\//.test(path));

/** What stands below a heading, up to the next one. */
function chapter(page: string, heading: string): string {
  const [, rest] = page.split(`\n${heading}\n`);
  assert.ok(rest !== undefined, `there is no heading '${heading}'`);
  return rest.split(/^#/m)[0]!;
}

/** Rows of the tables whose first cell is a name in code. */
function rows(text: string): [name: string, ...cells: string[]][] {
  return [...text.matchAll(/^\| `([^`]+)` \|(.*)\|$/gm)].map(([, name = '', cells = '']) => [
    name,
    ...cells.split(' | ').map((cell) => cell.trim()),
  ]);
}

/** Members of a type, as the reference of the API shows it. */
function membersOf(type: string): string[] {
  const members = chapter(api, `### \`${type}\``).matchAll(/^ {2}(?:readonly )?(\w+)\??[:(]/gm);
  return [...members].map(([, name = '']) => name);
}

test('errors.md has each error code once, and no other', () => {
  const [, union = ''] = /^type ErrorCode =([^;]*);/m.exec(api) ?? [];
  const codes = [...union.matchAll(/'([a-z-]+)'/g)].map(([, code = '']) => code);
  assert.ok(codes.length > 40);
  const [, tables = ''] = errors.split('## The cluster cannot serve now');
  assert.deepEqual(
    rows(tables)
      .map(([code]) => code)
      .toSorted(),
    codes.toSorted(),
  );
});

test('no code is thrown that errors.md says is never returned', () => {
  const unused = rows(errors).filter(([, meaning]) => meaning?.startsWith('This release never'));
  assert.ok(unused.length > 0);
  for (const [code] of unused) {
    const thrown = new RegExp(`(HoldfastError|failure|refuse)\\(\\s*'${code}'`);
    const locations = sources.filter(({ text }) => thrown.test(text)).map(({ path }) => path);
    assert.deepEqual(locations, [], code);
  }
});

const OPTIONS: Readonly<Record<string, readonly string[]>> = {
  'Node options': [
    'SecretOptions',
    'StartOptions',
    'RegistryNodeOptions',
    'StateMachineNodeOptions',
  ],
  'Options of replicas': ['DiscoveryOptions'],
  'Settings of a node': ['NodeSettings'],
  'Limits of the cluster': ['RegistryLimits'],
  'Limits for the clients of a node': ['ServiceLimits'],
  'TLS of a node': ['ServerTls'],
  'Registry options': ['RegistryOptions'],
  'Client options': ['ConnectOptions', 'DiscoverOptions', 'LoginOptions'],
  'TLS of a client': ['ClientTls'],
  'SQLite store': ['SqliteLogStoreOptions'],
  'LevelDB store': ['LevelLogStoreOptions'],
  'Restore options': ['RestoreOptions'],
};

for (const [heading, types] of Object.entries(OPTIONS)) {
  test(`configuration.md has every option of ${types.join(', ')}`, () => {
    const described = rows(chapter(configuration, `## ${heading}`)).map(([name]) => name);
    const declared = new Set(types.flatMap(membersOf));
    assert.deepEqual(described.toSorted(), [...declared].toSorted());
  });
}

test('the manual writes a value in the unit of its name', () => {
  const values = { aMs: 400, bMs: 60_000, aBytes: 1_572_864, aBytesPerUser: 1024, count: 10_000 };
  assert.deepEqual(
    Object.entries(values).map(([name, value]) => shownValue(name, value)),
    ['400 ms', '1 min', '1.5 MiB', '1 KiB', '10,000'],
  );
});

const DEFAULTS: Readonly<Record<string, object>> = {
  'Settings of a node': defaultSettings,
  'Limits of the cluster': defaultLimits,
  // A node takes its own setting for the longest command of a client.
  'Limits for the clients of a node': {
    ...DEFAULT_SERVICE_LIMITS,
    maxCommandBytes: defaultSettings.maxCommandBytes,
  },
};

for (const [heading, defaults] of Object.entries(DEFAULTS)) {
  test(`[SRV-51] configuration.md has the defaults of: ${heading}`, () => {
    const described = rows(chapter(configuration, `## ${heading}`));
    const expected = Object.entries(defaults).map(([name, value]) => [
      name,
      shownValue(name, value),
    ]);
    assert.deepEqual(
      Object.fromEntries(described.map(([name, value]) => [name, value])),
      Object.fromEntries(expected),
    );
  });
}

/** Like "(`historyBytes`, 256 MiB)". */
const DEFAULT_IN_PROSE = /`(\w+)`, (\d+(?:[.,]\d+)*(?: (?:[KM]iB|ms|s|min|d)\b)?)/g;

test('a default that another page repeats beside its name is the right one', () => {
  const defaults: Readonly<Record<string, number | boolean>> = Object.assign(
    {},
    ...Object.values(DEFAULTS),
  );
  const repeated = manualPages().flatMap((page) => {
    const locations = readFileSync(page, 'utf8').matchAll(DEFAULT_IN_PROSE);
    return [...locations].map(([, name = '', value = '']) => ({ page, name, value }));
  });
  assert.ok(repeated.length > 0);
  for (const { page, name, value } of repeated) {
    const known = defaults[name];
    if (known !== undefined) assert.equal(value, shownValue(name, known), `${page}: ${name}`);
  }
});

test('configuration.md has the defaults of registry options', () => {
  const code = sources.map(({ text }) => text).join('\n');
  const written = Object.fromEntries(rows(chapter(configuration, '## Registry options')));
  const durations = [...code.matchAll(/(\w+): duration\('\1', ([\d_]+)[,)]/g)];
  assert.equal(durations.length, 3);
  for (const [, name = '', text = ''] of durations) {
    const value = Number(text.replaceAll('_', ''));
    assert.equal(written[name], value === 0 ? 'none' : shownValue('Ms', value), name);
  }
  const [, most = ''] = /maxInFlight: z[\s\S]{0,200}?\.default\(([\d_]+)\)/.exec(code) ?? [];
  assert.equal(written['maxInFlight'], shownValue('', Number(most.replaceAll('_', ''))));
});

test('configuration.md has every environment variable that the product reads or sets', () => {
  const described = rows(chapter(configuration, '## Environment variables')).map(([name]) => name);
  const used = sources.flatMap(({ text }) => [
    ...[...text.matchAll(/(?:process\.env(?:\.|\[')|pathInVariable\(')(\w+)/g)].map(
      ([, name = '']) => name,
    ),
    ...[...text.matchAll(/^\s+(HOLDFAST_LOCK_\w+):/gm)].map(([, name = '']) => name),
    // The description of the host takes its variables as an argument.
    ...(text.match(/(?<=variables\[')(NODE_ENV|KUBERNETES_SERVICE_HOST)\b/g) ?? []),
  ]);
  assert.deepEqual(described.toSorted(), [...new Set(used)].toSorted());
});
