/** The command quota, and the limits of users. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { oneNode } from './one-node.ts';

const { ok, rejected } = oneNode();

test('[CLI-527] [SRV-84] quotas are set, shown with what is taken, and removed', async () => {
  await ok('put', 'billing/1', 'x');
  await ok('quota', 'set', 'billing/', '--keys', '1', '--bytes', '1000');
  await ok('quota', 'set', '', '--bytes', '100000');
  const full = /"billing\/" would be 2, and their quota is 1: delete some, .*`holdfast quota set`/;
  await rejected(1, full, 'put', 'billing/2', 'x');
  assert.match(await ok('status'), /keys under 'billing\/': 1 of 1/);
  const shown = await ok('quota', 'list');
  assert.match(shown, /^billing\/ +1 +1 +10 +1000$/m);
  assert.match(shown, /^\(all keys\) +1 +- +10 +100000$/m);
  await ok('quota', 'remove', 'billing/');
  await ok('put', 'billing/2', 'x');
  const left: unknown = JSON.parse(await ok('quota', 'list', '-w', 'json'));
  assert.deepEqual(left, [{ prefix: '', keys: 2, bytes: 20, maxBytes: 100_000 }]);
  await rejected(
    1,
    /there is no quota for keys that begin with "billing\/"/,
    'quota',
    'remove',
    'billing/',
  );
  await rejected(2, /specify a limit: --keys/, 'quota', 'set', 'billing/');
});

test('[CLI-527] the limits of a user are set one by one', async () => {
  await ok('user', 'add', 'ada', '--no-password', '--max-sessions', '20');
  await ok('user', 'limit', 'ada', '--writes-per-second', '500');
  assert.match(await ok('user', 'list'), /^ada .* 0 of 20 +500$/m);
  await ok('user', 'limit', 'ada', '--max-sessions', 'none');
  assert.match(await ok('user', 'list'), /^ada .* 0 +500$/m);
  await rejected(2, /specify a limit: --max-sessions/, 'user', 'limit', 'ada');
});

test('[SRV-84] with access closed, users see their own quotas and operators all', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-quotas-'));
  t.after(() => rm(directory, { recursive: true }));
  const loginOf = async (user: string): Promise<string[]> => {
    const file = join(directory, user);
    await writeFile(file, await ok('user', 'token', user), { mode: 0o600 });
    return ['--user-token-file', file];
  };
  await ok('user', 'add', 'ops', '--no-password', '--role', 'root');
  await ok('role', 'add', 'billing');
  await ok('role', 'grant', 'billing', 'readwrite', 'billing/');
  await ok('user', 'add', 'bea', '--no-password', '--role', 'billing');
  const [ops, bea] = [await loginOf('ops'), await loginOf('bea')];
  await ok('put', 'orders/1', 'x');
  await ok('quota', 'set', 'billing/', '--keys', '2');
  await ok('quota', 'set', 'orders/', '--keys', '1');
  await ok('auth', 'enable', ...ops);

  const named = async (...args: string[]): Promise<string[]> => [
    ...((await ok(...args)).match(/billing\/|orders\/|all keys/g) ?? []),
  ];
  assert.deepEqual(await named('status', ...ops), ['billing/', 'orders/']);
  assert.deepEqual(await named('status', '--all', '--wait', '1m', ...bea), ['billing/']);
  assert.deepEqual(await named('status'), []);
  assert.deepEqual(await named('quota', 'list', ...bea), ['billing/']);
  assert.equal((await named('quota', 'list', ...ops)).length, 3);
  await rejected(1, /not-logged-in/, 'quota', 'list');
  assert.deepEqual(await named('status', '--user-token-file', join(directory, 'absent')), []);
  await ok('user', 'remove', 'bea', ...ops);
  assert.match(await ok('status', ...bea), /leader .* not logged in: /);
});
