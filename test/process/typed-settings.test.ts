/** Paths and numbers as people write them. These tests change HOME and the working directory. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { expandedPath } from '../../src/cli/paths.ts';
import { FileLogStore, Holdfast, inspectBackup, MemoryLogStore } from '../../src/index.ts';
import { runCli } from '../cli/run-cli.ts';

const home = mkdtempSync(join(tmpdir(), 'holdfast-paths-'));
const data = join(home, 'data');
mkdirSync(data);
process.env['HOME'] = home;
process.chdir(home);
after(() => rmSync(home, { recursive: true }));

const FORMS = [
  `"${data}"`,
  `'${data}'`,
  `“${data}”`,
  `${data}\r`,
  `"${data}"\r`,
  ` ${data} `,
  `${data} # of node a`,
  `${home}\r/data`,
  '~/data',
  '"~/data"',
  '${HOME}/data',
  '"$HOME"/data',
  '$(HOME)/data',
  '%HOME%/data',
];

async function withVariables<T>(set: Record<string, string>, run: () => Promise<T>): Promise<T> {
  Object.assign(process.env, set);
  try {
    return await run();
  } finally {
    for (const name of Object.keys(set)) delete process.env[name];
  }
}

test('[CLI-774] a path is read as a shell would have read it, or rejected', () => {
  for (const form of FORMS) assert.equal(expandedPath('--data', form), data, form);
  for (const plain of ['-', "ada's data", 'a~b/~c', '/mnt/c$/50%/a#1', "james'"]) {
    assert.equal(expandedPath('--data', plain), plain);
  }
  const unknown = [
    ['${HOLDFAST_UNSET}/data', 'has a variable'],
    ['${HOME:-/srv}/data', 'has a variable'],
    ['~ada/data', 'begins with ~'],
    ['"/srv/my', 'has a quote that is not closed'],
    ['file:///srv/data', 'is a URL'],
    ['/srv/m\ufffdller', 'is not valid UTF-8'],
  ] as const;
  for (const [form, cause] of unknown) {
    assert.throws(() => expandedPath('--data', form), new RegExp(`--data: '.*' ${cause}, which`));
  }
});

test('[CLI-774] a directory that exists only under such a name stays in use', () => {
  mkdirSync('"kept"');
  mkdirSync('$kept');
  for (const path of ['"kept"', '$kept/new']) assert.equal(expandedPath('--data', path), path);
});

test('[CLI-774] [API-773] a path that may mean two places is rejected', () => {
  mkdirSync('"both"');
  mkdirSync('both');
  const message = /may mean 'both(\/new)?', but '"both"' exists under that very name: write the/;
  assert.throws(() => expandedPath('--data', '"both"'), message);
  assert.throws(() => expandedPath('--data', '"both"/new'), message);
  assert.throws(() => new FileLogStore({ path: '"both"' }), { code: 'invalid-argument', message });
});

test('[CLI-774] every source of a setting has its paths resolved', async () => {
  writeFileSync('node.yaml', 'id: a\nlisten: 127.0.0.1:7400\ndata: ~/data\ntls-ca: ${HOME}/ca\n');
  const set = { HOLDFAST_CONFIG: '"~/node.yaml"\r', HOLDFAST_AUDIT: `"${home}/audit"` };
  const { stdout, stderr } = await withVariables(set, () =>
    runCli(['config', '--admin-file=~/ops']),
  );
  for (const [name, file] of Object.entries({
    data: 'data',
    'tls-ca': 'ca',
    audit: 'audit',
    'admin-file': 'ops',
  })) {
    assert.ok(stdout.includes(`${name}\t${join(home, file)}\t`), `${name}: ${stderr}`);
  }
});

test('[CLI-774] an empty path creates no cluster in the working directory', async () => {
  const args = [
    'config',
    '--id',
    'a',
    '--listen',
    '127.0.0.1:7400',
    '--store',
    'file',
    '--data',
    '',
  ];
  assert.match((await runCli(args)).stderr, /--data is needed/);
  mkdirSync('holdfast-log');
  assert.equal((await runCli(args)).code, 0);
});

test('[CLI-776] a number with a point before three digits is rejected as ambiguous', async () => {
  writeFileSync(
    'numbers.yaml',
    'id: a\nlisten: 127.0.0.1:7400\nstore: memory\nmaxClients: 1.000\n',
  );
  for (const more of [[], ['--set', 'maxClients=1.000']]) {
    const { stderr } = await runCli(['config', '--config', 'numbers.yaml', ...more]);
    assert.match(stderr, /(?:numbers.yaml:4: maxClients|--set): '1.000' may mean 1000/);
  }
});

test('[CLI-774] all commands resolve paths in options, arguments and variables', async () => {
  const peers = { a: '127.0.0.1:0' };
  await using node = await Holdfast.start({ id: 'a', peers, store: new MemoryLogStore() });
  await node.registry.access.addUser('ada');
  const { token } = await node.registry.access.createToken('ada');
  writeFileSync('token', token, { mode: 0o600 });
  const to = ['--endpoints', node.address];
  assert.match((await runCli(['whoami', '--user-token-file=~/token', ...to])).stdout, /^ada/);
  const set = { HOLDFAST_USER_TOKEN_FILE: '"${HOME}/token"\r' };
  assert.match((await withVariables(set, () => runCli(['whoami', ...to]))).stdout, /^ada/);
  const tls = await withVariables({ HOLDFAST_TLS_CA: '~/no-ca\r' }, () =>
    runCli(['whoami', ...to]),
  );
  assert.ok(tls.stderr.includes(`PEM file '${join(home, 'no-ca')}'`), tls.stderr);
  await runCli(['snapshot', 'save', '~/backup', ...to]);
  assert.ok(existsSync(join(home, 'backup')));
});

test('[API-773] the library creates no store beside the one that was meant', async () => {
  const rejection = { code: 'invalid-argument', message: /did you mean '.*data', which exists/ };
  for (const path of FORMS) assert.throws(() => new FileLogStore({ path }), rejection, path);
  await assert.rejects(inspectBackup('~/data'), rejection);
  const node = { id: 'a', peers: { a: '127.0.0.1:0' }, store: new MemoryLogStore() };
  await assert.rejects(Holdfast.start({ ...node, audit: '~/data' }), rejection);
});

test('[API-773] the library creates no directory whose name is shell syntax', async () => {
  const message = /'~\/new' begins with ~, .* pass the plain path, or first create '~'/;
  assert.throws(() => new FileLogStore({ path: '~/new' }), { code: 'invalid-argument', message });
  await assert.rejects(
    async () => await Holdfast.service('paths', { data: '~/new' }).registry.get('k'),
    message,
  );
  assert.equal(existsSync('~'), false);
});

test('[API-773] data that exist only under the literal name open', async () => {
  mkdirSync('~');
  const node = { id: 'a', peers: { a: '127.0.0.1:0' } };
  const first = await Holdfast.start({ ...node, store: new FileLogStore({ path: '~/old' }) });
  await first.registry.put('k', 'v');
  await first.stop();
  await using second = await Holdfast.start({
    ...node,
    store: new FileLogStore({ path: '~/old' }),
  });
  assert.notEqual(await second.registry.get('k'), undefined);
  assert.equal(expandedPath('--data', '~/old'), '~/old');
});
