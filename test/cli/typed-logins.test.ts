/** Names and passwords as shells, editors and HTTP clients deliver them. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { readAdmin } from '../../src/cli/logins/admin-file.ts';
import { secretIn } from '../../src/cli/logins/secret-text.ts';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { runCli, startCli, type CliResult } from './run-cli.ts';

const PASSWORD = 'Grüße-2024';
const MARK = '\ufeff';
const WINDOWS = Buffer.from(`${PASSWORD}\r\n`, 'latin1');

const directory = mkdtempSync(join(tmpdir(), 'holdfast-typed-'));
let node: HoldfastNode;
before(async () => {
  const peers = { a: '127.0.0.1:0' };
  node = await Holdfast.start({ id: 'a', peers, store: new MemoryLogStore(), http: true });
  await node.registry.put('a leader', 'is there');
});
after(async () => {
  await node.stop();
  rmSync(directory, { recursive: true });
});

let files = 0;
function file(content: Uint8Array | string): string {
  const path = join(directory, String(files++));
  writeFileSync(path, content, { mode: 0o600 });
  return path;
}

function holdfast(...args: string[]): Promise<CliResult> {
  return runCli([...args, '--endpoints', node.address]);
}

function piped(input: Uint8Array | string, ...args: string[]): Promise<CliResult> {
  return startCli([...args, '--password-file', '-', '--endpoints', node.address], input).result;
}

function whoami(user: string, password: Uint8Array | string): Promise<CliResult> {
  return holdfast('whoami', '--user', user, '--password-file', file(password));
}

test('[CLI-770] a secret is the same in every encoding and with every line end', async () => {
  for (const end of ['', '\n', '\r\n', '\r', '\r\n\r\n']) {
    const utf16 = Buffer.from(MARK + PASSWORD + end, 'utf16le');
    const utf8 = ['', MARK, MARK + MARK].map((mark) => mark + PASSWORD + end);
    for (const saved of [...utf8, utf16, Buffer.from(utf16).swap16()]) {
      assert.equal((await secretIn(file(saved), 'password')).text, PASSWORD);
    }
    await assert.rejects(secretIn(file(utf16.subarray(2)), 'password'), /save it as UTF-8/);
    const admin = await readAdmin(file(`${MARK}ops\r\n${PASSWORD}${end}`));
    assert.deepEqual(admin, { name: 'ops', password: PASSWORD });
  }
});

test('[CLI-770] what PowerShell pipes is the password that people type', async () => {
  const added = await piped(Buffer.from(`${MARK}${PASSWORD}\r\n`, 'utf16le'), 'user', 'add', 'ada');
  assert.deepEqual(added, { code: 0, stdout: 'OK\n', stderr: '' });
  assert.match((await whoami('ada', PASSWORD)).stdout, /^ada, /);
});

test('[CLI-770] piped UTF-16 without a byte order mark is no new password', async () => {
  const added = await piped(Buffer.from(`${PASSWORD}\r\n`, 'utf16le'), 'user', 'add', 'eve');
  assert.equal(added.code, 2);
  assert.match(added.stderr, /the password in standard input has zero bytes: use UTF-8/);
});

test('[CLI-770] a password in a code page is rejected with its cause', async () => {
  const cause = /the password in '.*' is not valid UTF-8: use UTF-8/;
  const added = await holdfast('user', 'add', 'bob', '--password-file', file(WINDOWS));
  assert.equal(added.code, 2);
  assert.match(added.stderr, cause);
  assert.match((await whoami('ada', WINDOWS)).stderr, cause);
  await assert.rejects(readAdmin(file(Buffer.concat([Buffer.from('ops\n'), WINDOWS]))), cause);
  const echoed = await holdfast('user', 'add', 'bob', '--password-file', file('"secret" \r\n'));
  assert.match(echoed.stderr, /^warning: the new password .* has spaces or quotes around it/);
});

test('[CLI-770] a password that was stored as misread goes on working', async () => {
  await node.registry.access.addUser('marked', { password: MARK + PASSWORD });
  await node.registry.access.addUser('lossy', { password: WINDOWS.toString().trim() });
  const unmarked = Buffer.from(PASSWORD, 'utf16le');
  await node.registry.access.addUser('wide', { password: unmarked.toString() });
  const logins = [
    await piped(unmarked, 'whoami', '--user', 'wide'),
    await piped(`${MARK}${PASSWORD}\r\n`, 'whoami', '--user', 'marked'),
    await whoami('lossy', WINDOWS),
  ];
  for (const { code, stderr } of logins) {
    assert.equal(code, 0, stderr);
    assert.match(stderr, /^warning: .* set it again with `holdfast user password`/);
  }
});

test('[CLI-771] a name may have a colon, but no untypable characters', async () => {
  await holdfast('user', 'add', 'system:master', '--password-file', file('m'));
  assert.match((await whoami('system:master', 'm')).stdout, /^system:master, /);
  assert.doesNotMatch((await whoami('ada:secret', 'm')).stderr, /secret/);
  const inUrl = await runCli(['whoami', '--endpoints', `http://ada:secret@${node.address}`]);
  assert.match(inUrl.stderr, /^(?!.*secret).*without a user or password/);
  for (const name of ['eve\r', `${MARK}eve`, 'eve ', 'j\ufffdrgen']) {
    for (const words of [
      ['user', 'add', name, '--no-password'],
      ['role', 'add', name],
    ]) {
      const { code, stderr } = await holdfast(...words);
      assert.equal(code, 2);
      assert.match(stderr, /check the encoding and the line ends/);
    }
  }
});

test('[API-770] [API-771] HTTP takes a name in both forms, and Basic in Latin-1', async () => {
  const { access } = node.registry;
  await access.addUser('jürgen', { password: PASSWORD, roles: ['root'] });
  await access.grantRole('lossy', 'root');
  await access.enableAuth();
  const status = async (login: string, encoding: BufferEncoding): Promise<number> => {
    const headers = { authorization: `Basic ${Buffer.from(login, encoding).toString('base64')}` };
    const response = await fetch(`http://${node.address}/ui/key?key=a%20leader`, { headers });
    await response.arrayBuffer();
    return response.status;
  };
  assert.equal(await status(`jürgen:${PASSWORD}`.normalize('NFD'), 'utf8'), 200);
  assert.equal(await status(`jürgen:${PASSWORD}`, 'latin1'), 200);
  assert.equal(await status('jürgen:Größe-2024', 'latin1'), 401);
  assert.equal(await status(`lossy:${PASSWORD}`, 'latin1'), 200);
});
