/** The commands user, role, access and whoami, and how commands log in. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { oneNode } from './one-node.ts';
import { runCli, startCli } from './run-cli.ts';

const cluster = oneNode();
const { ok, rejected } = cluster;

const directory = mkdtempSync(join(tmpdir(), 'holdfast-access-'));
after(() => rmSync(directory, { recursive: true }));

function file(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text, { mode: 0o600 });
  return path;
}

/** Log in as an admin, and as a user with few rights: by tokens, which take no time to check. */
const OPS = ['--user-token-file', join(directory, 'ops.token')];
const ADA = ['--user-token-file', join(directory, 'ada.token')];
/** The same with passwords. */
const OPS_BY_PASSWORD = ['--user', 'ops', '--password-file', file('ops', 'o\n')];
const ADA_BY_PASSWORD = ['--user', 'ada', '--password-file', file('ada', 'a\n')];

test('[CLI-520] role list and user list show who may do what where', async () => {
  await ok('put', 'a leader', 'is there');
  await ok('role', 'add', 'billing');
  const granted = await ok('role', 'grant', 'billing', 'readwrite', 'billing/');
  assert.equal(granted, 'OK, granted: read and write keys that begin with billing/\n');
  const one = await ok('role', 'grant', 'billing', 'read', 'prices', '--kind', 'maps', '--key');
  assert.equal(one, 'OK, granted: read map prices\n');
  await ok('role', 'grant', 'billing', 'sessions');
  const adding = ['user', 'add', 'ada', '--role', 'billing', '--password-file', '-'];
  const added = startCli([...adding, '--endpoints', cluster.endpoint], 'a\n');
  assert.deepEqual(await added.result, { code: 0, stdout: 'OK\n', stderr: '' });
  await ok('user', 'add', 'ops', '--role', 'root', '--password-file', file('new', 'o'));
  for (const name of ['ada', 'ops']) file(`${name}.token`, await ok('user', 'token', name));
  const roles = await ok('role', 'list');
  assert.match(roles, /^root +everything +everywhere +\(everybody\), ops$/m);
  assert.match(roles, /^billing +read, write +keys that begin with billing\/ +ada$/m);
  assert.match(roles, /^ +read +map prices$/m);
  const users = await ok('user', 'list');
  assert.match(users, /^ada +password \(id \d+\) +billing +read, write +keys that begin with/m);
  const found: readonly { name: string; roles: string[] }[] = JSON.parse(
    await ok('user', 'list', '-w', 'json'),
  );
  assert.deepEqual(
    found.map(({ name, roles: has }) => [name, ...has]),
    [
      ['ada', 'billing'],
      ['ops', 'root'],
    ],
  );
});

test('[CLI-521] access is closed by an admin who has logged in, and only on purpose', async () => {
  await rejected(1, /log in as an admin.*--user NAME.*user add ops --role root/, 'auth', 'enable');
  await rejected(
    1,
    /ada is not an admin.*`holdfast user grant ada root`/,
    'auth',
    'enable',
    ...ADA,
  );
  const session = (await ok('session', 'open', '--ttl', '1m', '--label', 'of a guest')).trim();
  const asked = await cluster.start('auth', 'enable', ...OPS).result;
  assert.match(asked.stderr, /authentication stays disabled; pass --yes/);
  assert.match(asked.stderr, new RegExp(`^${session} .* of a guest`, 'm'));
  assert.match(asked.stderr, /^warning: nodes do not authenticate each other/m);
  assert.match(await ok('auth', 'status'), /^authentication is disabled: /);
  const closed: unknown = JSON.parse(await ok('auth', 'enable', '--yes', '-w', 'json', ...OPS));
  assert.deepEqual(closed, { isOpen: false, guestRoles: [], sessions: [Number(session)] });
  assert.match(await ok('auth', 'status'), /^authentication is enabled: .* may do nothing$/m);
  assert.match(await ok('status'), /no certificates: anyone who reaches this port/);
});

test('[CLI-522] a rejection says which right is missing, and how to grant it', async () => {
  await rejected(1, /log in, with --user NAME/, 'put', 'billing/1', 'x');
  await rejected(1, /log in, with --user NAME/, 'get', 'billing/1');
  await ok('put', 'billing/1', 'x', ...ADA);
  const grant = /user "ada" may not write key "jobs\/1": .*role grant ROLE write jobs\/`/;
  await rejected(1, grant, 'put', 'jobs/1', 'x', ...ADA);
  await rejected(1, /may not read all keys that begin with "jobs\/"/, 'list', 'jobs/', ...ADA);
  await rejected(
    1,
    /lacks the permission "admin": .*role grant ROLE admin`/,
    'user',
    'list',
    ...ADA,
  );
});

test('[CLI-526] sessions, locks and changes show users to those who may see them', async () => {
  await ok('role', 'add', 'jobs', ...OPS);
  await ok('role', 'grant', 'jobs', 'lock', 'jobs/', ...OPS);
  await ok('role', 'grant', 'jobs', 'read', 'jobs/', ...OPS);
  await ok('user', 'add', 'joe', '--role', 'jobs', '--certificate', 'joe', ...OPS);
  const joe = ['--user-token-file', file('joe', await ok('user', 'token', 'joe', ...OPS))];
  await ok('lock', 'jobs/1', '--ttl', '1m', ...joe);
  assert.match(await ok('locks', 'jobs/1', ...joe), /holds\t.*\tunknown client$/m);
  assert.match(await ok('locks', 'jobs/1', ...OPS), /holds\t.*\tjoe: holdfast lock on /m);
  assert.match(
    await ok('changes', 'jobs/', ...OPS),
    /\tlocked\tjobs\/1\t\d+\tjoe: holdfast lock on /,
  );
  assert.match(await ok('session', 'list', '-w', 'json', ...OPS), /"user":"joe"/);
});

test('[CLI-523] commands log in by options or variables, with a password or a token', async () => {
  const token = file('token', await ok('user', 'token', 'ada', '--expires', '1d', ...OPS));
  assert.match(await ok('whoami', '--user-token-file', token), /^ada, logged in with a token$/m);
  const set = { HOLDFAST_USER: 'ops', HOLDFAST_PASSWORD_FILE: join(directory, 'ops') };
  Object.assign(process.env, set);
  try {
    assert.match(await ok('whoami'), /^ops, logged in with a password$/m);
    assert.match(await ok('whoami', '--user-token-file', token), /^ada, /m);
    assert.match(await ok('whoami', ...ADA_BY_PASSWORD), /^ada, /m);
  } finally {
    for (const name of Object.keys(set)) delete process.env[name];
  }
  await rejected(1, /no user 'ada' with this/, 'whoami', ...OPS_BY_PASSWORD, '--user', 'ada');
  await rejected(2, /two ways to log in/, 'whoami', ...ADA, '--user', 'ada');
  await rejected(2, /requires --user/, 'whoami', '--password-file', token);
  const asInEtcd = /^(?!.*secret).*cannot be passed as an argument: give the name 'ops' alone/s;
  await rejected(2, asInEtcd, 'whoami', '--user', 'ops:secret');
  await rejected(2, asInEtcd, 'user', 'add', 'ops:secret');
  await rejected(
    2,
    /no password in '/,
    'whoami',
    '--user',
    'a',
    '--password-file',
    file('e', '\n'),
  );
});

test('[CLI-528] a world-readable secret gives a warning', async () => {
  const path = file('shown', 'o\n');
  const asking = ['whoami', '--endpoints', cluster.endpoint, '--user', 'ops'];
  const ask = async (): Promise<string> =>
    (await runCli([...asking, '--password-file', path])).stderr;
  assert.equal(await ask(), '');
  chmodSync(path, 0o644);
  assert.match(await ask(), /^warning: everybody can read the password in '.*shown': run `chmod/);
});

test("[CLI-524] own and other users' passwords are distinguished by position", async () => {
  const own = ['--endpoints', cluster.endpoint, ...OPS_BY_PASSWORD];
  const adding = ['user', 'add', 'bob', '--password-file', file('bob', 'b')];
  assert.deepEqual(await runCli([...own, ...adding]), { code: 0, stdout: 'OK\n', stderr: '' });
  assert.match(await ok('whoami', '--user', 'bob', '--password-file', file('b', 'b')), /^bob, /);
  await ok('user', 'add', 'eve', '--password-file', file('eve', 'e'), ...OPS_BY_PASSWORD);
  await ok('user', 'password', 'eve', ...OPS_BY_PASSWORD, `--password-file=${file('eve', 'f')}`);
  assert.match(await ok('whoami', '--user', 'eve', '--password-file', file('f', 'f')), /^eve, /);
  await rejected(2, /--password-file is ambiguous/, ...adding, '--user', 'ops');
  await rejected(
    2,
    /not support wildcards: 'jobs\/' stands/,
    'role',
    'grant',
    'billing',
    'read',
    'jobs/*',
  );
  await rejected(
    2,
    /'' stands for all names, so remove the \*$/m,
    'role',
    'grant',
    'billing',
    'read',
    '*',
  );
  await rejected(2, /unknown permission 'delete'/, 'role', 'grant', 'billing', 'delete', 'jobs/');
  await rejected(2, /takes no prefix/, 'role', 'grant', 'billing', 'admin', 'jobs/');
});

/** Types each of the inputs on a terminal after a question, and prints what the terminal showed. */
const ON_TERMINAL = `
import os, pty, sys
pid, terminal = pty.fork()
if pid == 0:
    os.execvp(sys.argv[2], sys.argv[2:])
said = b''
for line in sys.argv[1].split(','):
    if line.endswith('\\x04'):  # The command's own input, which has no prompt.
        os.write(terminal, line.encode())
        continue
    asked = len(said)
    while b': ' not in said[asked:]:
        said += os.read(terminal, 4096)
    os.write(terminal, line.encode() + b'\\r')
while True:
    try:
        said += os.read(terminal, 4096)
    except OSError:
        break
print(said.decode())
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
`;

async function typed(lines: string, ...args: readonly string[]): Promise<string> {
  const login = args.some((arg) => arg.startsWith('--user')) ? [] : OPS;
  const program = [process.execPath, CLI, '--endpoints', cluster.endpoint, ...login, ...args];
  // The least capable terminal, for which readline has no line editing.
  const options = { timeout: 60_000, env: { ...process.env, TERM: 'dumb' } };
  const child = spawn('python3', ['-c', ON_TERMINAL, lines, ...program], options);
  let said = '';
  for await (const chunk of child.stdout) said += String(chunk);
  return said;
}

test('[CLI-525] a new password is asked for twice, and never shown', async () => {
  const different = await typed('first,second', 'user', 'password', 'bob');
  assert.match(different, /new password of bob: \s+repeat the password: \s+.*two passwords differ/);
  const same = await typed('third,third', 'user', 'password', 'bob');
  assert.match(same, /repeat the password: \s+OK/);
  assert.doesNotMatch(different + same, /first|second|third/);
  assert.match(await ok('whoami', '--user', 'bob', '--password-file', file('3', 'third')), /^bob/);
});

test('[CLI-525] pasted passwords all count, and `-` at a terminal asks', async () => {
  const change = ['user', 'password', 'bob', '--user', 'bob'];
  const pasted = await typed('third\rfourth\r\nfourth', ...change);
  assert.match(pasted, /^password of bob: \s+new password of bob: \s+repeat the password: \s+OK/);
  const dash = await typed('fourth', 'whoami', '--user', 'bob', '--password-file', '-');
  assert.match(dash, /^password of bob: \s+bob, /);
  assert.doesNotMatch(pasted + dash, /third|fourth/);
});

test('[CLI-525] Backspace edits a password, and Ctrl-Z begins it anew', async () => {
  assert.match(await typed('foux\x7frth', 'whoami', '--user', 'bob'), /^bob, /m);
  const resumed = await typed('x\x1afourth', 'whoami', '--user', 'bob');
  assert.match(resumed, /^password of bob: \s+password of bob: \s+bob, /);
});

test('[CLI-525] a password is hidden after the input of the command, and on /dev/tty', async () => {
  const input = await typed('value\r\x04,fourth', 'put', 'typed', '-', '--user', 'bob');
  assert.match(input, /password of bob: \s+.*user "bob" may not write key "typed"/);
  const named = await typed('fourth', 'whoami', '--user', 'bob', '--password-file', '/dev/tty');
  assert.match(named, /^password of bob: \s+bob, /);
  assert.doesNotMatch(input + named, /fourth/);
});

test('[CLI-525] Ctrl-C after pasted passwords changes nothing', async () => {
  await typed('fourth\rfifth\rfifth\r\x03', 'user', 'password', 'bob', '--user', 'bob');
  const login = ['--user', 'bob', '--password-file', file('4', 'fourth')];
  assert.match(await ok('whoami', ...login), /^bob/);
});
