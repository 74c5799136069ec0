/** The list of public names is up to date, and has every kind of name. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { SURFACE_FILE, surfaceText } from '../../release/reference/surface.ts';

const lines = new Set((await surfaceText()).split('\n'));

test(`${SURFACE_FILE} is up to date`, () => {
  const stored = new Set(readFileSync(SURFACE_FILE, 'utf8').split('\n'));
  const changes = [
    ...[...lines].filter((line) => !stored.has(line)).map((line) => `+ ${line}`),
    ...[...stored].filter((line) => !lines.has(line)).map((line) => `- ${line}`),
  ];
  const remedy = 'the public names have changed. If you meant that, run `npm run docs:reference`';
  assert.ok(changes.length === 0, [remedy, ...changes].join('\n'));
});

test('the list has exports, methods, inherited and nested options, variables and flags', () => {
  const missing = [
    'export holdfast Holdfast',
    'export holdfast/client PutOptions',
    'member Holdfast.service(options)',
    'member Holdfast.start(options).peers',
    'member ServiceOptions.backups',
    "member StartOptions.store = 'sqlite'",
    'member ReplicaOptions.http',
    'member NodeSettings.electionTimeoutMs',
    'member Registry.put',
    'member Registry.[asyncDispose]',
    'member PutOptions.signal',
    "member ErrorCode = 'not-held'",
    'variable HOLDFAST_ELECTION_TIMEOUT_MS (serve)',
    'variable HOLDFAST_USER (commands)',
    'command holdfast snapshot save',
    'command jepsen-lite replicas --backups',
  ].filter((line) => !lines.has(line));
  assert.deepEqual(missing, []);
});
