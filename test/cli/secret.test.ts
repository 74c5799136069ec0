/** `serve` and the other commands with a secret. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { get as getWithTls } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as bodyOf } from 'node:stream/consumers';
import { after, before, test, type TestContext } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Holdfast } from '../../src/index.ts';
import { freeAddresses, freePorts } from '../support/ports.ts';
import { runCli, startCli, type RunningCli } from './run-cli.ts';

const SECRET = 'the-secret-of-this-cluster-0123456789';
const OTHER = SECRET.toUpperCase();
const folder = mkdtempSync(join(tmpdir(), 'holdfast-'));
const file = join(folder, 'secret');
const NODE = ['--id', 'a', '--store', 'memory'];
let at: string[] = [];
let httpAddress = '';
let node: RunningCli;

function startWith(variables: Record<string, string>, ...args: string[]): RunningCli {
  const { env } = process;
  process.env = { PATH: env['PATH'], ...variables };
  const running = startCli(args);
  process.env = env;
  return running;
}

async function holdfast(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runCli([...args, ...at, '--secret-file', file]);
  assert.equal(code, 0, stderr);
  return stdout;
}

before(async () => {
  writeFileSync(file, `${SECRET}\r\n`);
  const [listen = '', http = ''] = await freeAddresses(2);
  httpAddress = http;
  at = ['--endpoints', listen, '--timeout', '20s'];
  const flags = [...NODE, '--listen', listen, '--http', http, '--verbose', '--insecure'];
  node = startWith({ HOLDFAST_SECRET: SECRET }, 'serve', ...flags);
  await node.printed(/a serves/);
  await holdfast('put', 'k', 'private');
});

after(async () => {
  node.kill('SIGKILL');
  await node.result;
  rmSync(folder, { recursive: true });
});

const read = (variables: Record<string, string>, ...flags: string[]) =>
  startWith(variables, 'get', 'k', ...at, ...flags).result;

test('[SECRET-10] commands take the secret from a flag or a variable', async () => {
  assert.equal((await read({ HOLDFAST_SECRET: SECRET })).stdout, 'private\n');
  assert.equal((await read({ HOLDFAST_SECRET_FILE: file })).stdout, 'private\n');
  assert.equal((await read({ HOLDFAST_SECRET: OTHER }, '--secret-file', file)).stdout, 'private\n');
  const { code, stderr } = await read({ HOLDFAST_SECRET: OTHER });
  assert.equal(code, 1);
  assert.match(stderr, /another secret/);
  assert.doesNotMatch(stderr, /--tls|tls\.|signed/);
});

const config = (variables: Record<string, string>, ...flags: string[]) =>
  startWith(variables, 'config', ...NODE, '--listen', '192.0.2.1:7400', ...flags).result;

test('[SECRET-8] [SECRET-10] `config --check` reads the secret and the waiver', async () => {
  const cases: [Record<string, string>, string[], number, RegExp][] = [
    [{}, [], 2, /beyond loopback/],
    [{}, ['--insecure'], 0, /^$/],
    [{ HOLDFAST_INSECURE: 'false' }, [], 2, /beyond loopback/],
    [{ HOLDFAST_SECRET: SECRET }, [], 0, /^$/],
    [{ HOLDFAST_SECRET_FILE: file }, [], 0, /^$/],
    [{ HOLDFAST_SECRET: 'short' }, ['--secret-file', file], 0, /^$/],
    [{ HOLDFAST_SECRET: 'short' }, [], 2, /at least 32/],
    [{ HOLDFAST_SECRET: SECRET, HOLDFAST_SECRET_FILE: file }, [], 2, /unset one/],
    [{ HOLDFAST_SECRETS: SECRET }, [], 2, /did you mean HOLDFAST_SECRET\?/],
  ];
  for (const [variables, flags, expected, text] of cases) {
    const { code, stderr } = await config(variables, '--check', ...flags);
    assert.match(stderr, text);
    assert.equal(code, expected);
  }
});

test('[SECRET-8] `serve` refuses an open port, and creates nothing', async () => {
  const data = join(folder, 'refused');
  const [port] = await freePorts(1);
  // A node takes this host for a name, and the system for 127.0.0.1.
  const flags = ['--id', 'a', '--listen', `127.1:${port}`, '--data', data];
  const { code, stderr } = await startWith({}, 'serve', ...flags).result;
  assert.match(stderr, /beyond loopback.*HOLDFAST_SECRET/);
  assert.deepEqual([code, existsSync(data)], [2, false]);
});

test('[SECRET-1400] `metrics-token` prints the token of the first secret', async () => {
  const { stdout } = await startWith({ HOLDFAST_SECRET: `${SECRET},${OTHER}` }, 'metrics-token')
    .result;
  const token = stdout.trim();
  assert.deepEqual(JSON.parse(await holdfast('metrics-token', '-w', 'json')), { token });
  const headers = { authorization: `Bearer ${token}` };
  const response = await fetch(`http://${httpAddress}/metrics`, { headers });
  assert.match(await response.text(), /^holdfast_/m);
  const { code, stderr } = await startWith({}, 'metrics-token').result;
  assert.match(stderr, /needs HOLDFAST_SECRET or --secret-file/);
  assert.equal(code, 2);
});

test('[SECRET-7] no settings, log or debug bundle show the secret', async () => {
  const { stdout } = await config({ HOLDFAST_SECRET: SECRET, HOLDFAST_INSECURE: 'false' });
  assert.match(stdout, /^secret-file/m);
  const path = join(folder, 'bundle.tar.gz');
  await holdfast('debug', '--duration', '50ms', '-o', path);
  const bundle = gunzipSync(readFileSync(path)).toString();
  assert.match(bundle, /"hasSecret": ?true/);
  assert.match(bundle, /a serves/);
  assert.doesNotMatch(stdout + bundle, RegExp(`${SECRET}|PRIVATE KEY`, 'i'));
});

test('[SECRET-11] with authentication enabled, the secret still has all permissions', async () => {
  const password = join(folder, 'password');
  writeFileSync(password, 'a long password of ops', { mode: 0o600 });
  await holdfast('user', 'add', 'ops', '--role', 'root', '--new-password-file', password);
  const login = ['--user', 'ops', '--password-file', password];
  await holdfast('auth', 'enable', '--yes', ...login);
  await holdfast('put', 'other', 'v');
  assert.match((await read({}, ...login, '--timeout', '2s')).stderr, /no secret/);
});

/** Runs `holdfast page` until the test ends, and returns the address that it prints. */
async function openPage(t: TestContext, ...flags: string[]): Promise<string> {
  const [port] = await freePorts(1);
  const page = startCli(['page', '--port', `${port}`, '--secret-file', file, ...flags]);
  t.after(() => page.kill('SIGKILL'));
  return (await page.printed(/^(http:\S+)\n/))[1]!;
}

test('[SECRET-1402] `page` serves only the address that it has printed', async (t) => {
  const [url, other] = await Promise.all([openPage(t, ...at), openPage(t, ...at)]);
  const { origin, pathname } = new URL(url);
  assert.match(pathname, /^\/[\da-f]{48}\/$/);
  for (const prefix of ['/', new URL(other).pathname, `${pathname.slice(0, -2)}/`]) {
    for (const route of ['', 'ui/key?key=k', 'metrics']) {
      const response = await fetch(origin + prefix + route);
      assert.match(await response.text(), /lacks the page's token/);
      assert.equal(response.status, 403);
    }
  }
  assert.match(await (await fetch(`${url}metrics`)).text(), /^holdfast_/m);
});

test('[SECRET-9] `page` serves the live page to this machine, and to no other site', async (t) => {
  const url = await openPage(t, ...at);
  const { origin, port } = new URL(url);
  assert.match(await (await fetch(url)).text(), /<html/);
  assert.match(await (await fetch(`${url}ui/key?key=k`)).text(), /private/);
  const put = await fetch(`${url}ui/key`, {
    method: 'PUT',
    headers: { origin, 'content-type': 'application/json' },
    body: JSON.stringify({ key: 'edited', value: 'yes', modRevision: 0 }),
  });
  assert.equal(put.status, 200, await put.text());
  assert.equal(await holdfast('get', 'edited'), 'yes\n');
  const statusWith = (headers: Record<string, string>) =>
    new Promise((resolve) => {
      get(`${url}ui/keys`, { headers }, (response) => resolve(response.resume().statusCode));
    });
  assert.equal(await statusWith({ host: `other.example:${port}` }), 421);
  assert.equal(await statusWith({ origin: 'http://other.example' }), 403);
  assert.equal(await statusWith({ 'x-forwarded-for': '192.0.2.1' }), 403);
  node.kill('SIGKILL');
  await node.result;
  assert.equal(await statusWith({}), 502);
});

test('[SECRET-9] a service with a secret serves its page only to `page`', async (t) => {
  const secret = readFileSync(file, 'utf8').trim();
  for (const http of [undefined, false]) {
    const data = join(folder, `service-${http}`);
    const options = { discover: 'local', data, secret, ...(http === false && { http }) };
    await using service = Holdfast.service('page', options);
    await service.start();
    await service.registry.put('k', 'private');
    const { address } = service.status().node!;
    const response = await fetch(`${await openPage(t, '--endpoints', address)}ui/key?key=k`);
    const body = await response.text();
    assert.equal(body.includes('private'), http === undefined, body);
    const url = `${address}/ui/key?key=k`;
    const plain = await fetch(`http://${url}`).then((one) => one.text(), String);
    const anonymous = await new Promise<string>((resolve) => {
      const anyServer = { rejectUnauthorized: false };
      const request = getWithTls(`https://${url}`, anyServer, (one) => resolve(bodyOf(one)));
      request.on('error', (error) => resolve(error.message));
    });
    assert.doesNotMatch(plain + anonymous, /private/);
  }
});
