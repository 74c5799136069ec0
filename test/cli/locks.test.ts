/** Locks in every mode, their list, and elections, as users type them. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { statOf } from '../../src/cli/locks/locked-processes.ts';
import { until } from '../support/until.ts';
import { oneNode } from './one-node.ts';

const { ok, rejected, start } = oneNode();

interface LockJson {
  readonly name: string;
  readonly mode: string;
  readonly held: number;
  readonly waiting: number;
  readonly holders: readonly { session: number; token: number; metadata: string; ageMs: number }[];
}

test('[CLI-50] lock --shared: readers share the lock, writers wait', async () => {
  await ok('lock', 'cli/shared', '--shared', '--ttl', '1m');
  await ok('lock', 'cli/shared', '--shared', '--try', '--ttl', '1m');
  await rejected(1, /locked \(shared\)/, 'lock', 'cli/shared', '--try');
  await rejected(1, /locked/, 'put', 'cli/shared', 'v');
});

test('[CLI-51] lock --limit sets the number of permits, which may differ', async () => {
  const licences = ['lock', 'cli/permits', '--limit', '3'];
  await ok(...licences, '--permits', '2', '--ttl', '1m');
  await rejected(1, /locked/, ...licences, '--permits', '2', '--try');
  await ok(...licences, '--try', '--ttl', '1m');
  await ok('lock', 'cli/permits', '--limit', '4', '--try', '--ttl', '1m');
  await rejected(1, /locked \(semaphore\)/, 'lock', 'cli/permits', '--try');
  await rejected(2, /--permits needs --limit/, 'lock', 'k', '--permits', '2');
  await rejected(2, /--shared and --limit/, 'lock', 'k', '--shared', '--limit', '2');
  await rejected(2, /permits must be from 1/, 'lock', 'k', '--limit', '2', '--permits', '3');
});

test("[CLI-52] a holder's time begins when it gets the lock", async () => {
  const { session, token } = JSON.parse(await ok('lock', 'age/a', '--ttl', '5m', '-w', 'json'));
  const waiter = start('lock', 'age/a', '--ttl', '5m');
  const listed = async () => JSON.parse(await ok('locks', 'age/a', '-w', 'json'))[0].queue;
  await until('it has waited', async () => (await listed())[1]?.ageMs > 700, { everyMs: 100 });
  const freedAt = Date.now();
  await ok('unlock', 'age/a', '--session', `${session}`, '--token', `${token}`);
  await waiter.result;
  const [{ ageMs, heldMs }] = await listed();
  assert.ok(ageMs > 700 && Number.isInteger(heldMs));
  const shown = [await ok('locks', 'age/a'), await ok('locks', 'age/a', '-w', 'table')];
  for (const ms of [heldMs, ...shown.map((text) => Number(/\s([\d.]+) s/.exec(text)![1]) * 1000)]) {
    assert.ok(ms <= Date.now() - freedAt + 200, `${ms} ms`);
  }
});

test('[CLI-52] locks prints held locks as lines, a table, or JSON', async () => {
  await ok('lock', 'list/a', '--ttl', '1m', '--metadata', 'host-7', '--delay', '1s');
  await ok('lock', 'list/b', '--limit', '5', '--permits', '2', '--ttl', '1m');
  const locks: LockJson[] = JSON.parse(await ok('locks', 'list/', '-w', 'json'));
  assert.deepEqual(
    locks.map(({ name, mode, held, waiting }) => [name, mode, held, waiting]),
    [
      ['list/a', 'exclusive', 1, 0],
      ['list/b', 'semaphore', 1, 0],
    ],
  );
  const [holder] = locks[0]!.holders;
  assert.equal(holder?.metadata, 'host-7');
  const table = await ok('locks', 'list/', '-w', 'table');
  assert.match(table, /^NAME +MODE +SESSION +TOKEN +WAITING +AGE +LEFT +METADATA +CLIENT\n/);
  assert.match(
    table,
    new RegExp(`list/a +exclusive +${holder?.session} +${holder?.token} +0 .*host-7`),
  );
  assert.match(table, /list\/b +2 of 5/);
  assert.match(
    await ok('locks', 'list/', '--limit', '1'),
    /^list\/a\texclusive\tsession=\d+\t.*\n$/,
  );
  assert.equal(await ok('locks', 'nothing/'), '');
});

test('[CLI-53] lock-break ends only the hold with this token, and records why', async () => {
  const held: { token: number } = JSON.parse(
    await ok('lock', 'cli/break', '--ttl', '1m', '-w', 'json'),
  );
  const token = String(held.token);
  await rejected(1, /not-held/, 'lock-break', 'cli/break', '--token', '1', '--reason', 'wrong');
  await rejected(2, /reason/, 'lock-break', 'cli/break', '--token', token);
  assert.equal(
    await ok('lock-break', 'cli/break', '--token', token, '--reason', 'it hangs'),
    'OK\n',
  );
  await ok('lock', 'cli/break', '--try', '--ttl', '1m');
});

test('[CLI-54] elect leads while its command runs; --observe prints the leaders', async () => {
  const observer = start('elect', 'cli/office', '--observe');
  const script = 'echo "token $HOLDFAST_LOCK_TOKEN"; exit 7';
  const first = await start('elect', 'cli/office', 'me', '--', 'sh', '-c', script).result;
  assert.equal(first.code, 7, first.stderr);
  assert.match(first.stdout, /^token \d+\n$/);
  const second = start('elect', 'cli/office', 'you');
  await second.printed(/^leading cli\/office session=\d+ token=\d+\n/);
  await rejected(1, /locked/, 'elect', 'cli/office', 'third', '--try');
  await observer.printed(/elected\tyou\ttoken=\d+/);
  second.kill('SIGTERM');
  assert.equal((await second.result).code, 0, 'stopped, it resigns');
  await observer.printed(/elected\tyou[^]*vacant/);
  observer.kill('SIGINT');
  const { code, stdout } = await observer.result;
  assert.equal(code, 0);
  assert.match(stdout, /elected\tyou\ttoken=\d+\nvacant\trevision=\d+\n$/);
});

test('[CLI-55] a leader whose lock is broken ends with the reason', async () => {
  const leader = start('elect', 'cli/lost', 'me');
  await leader.printed(/leading/);
  const [lock]: LockJson[] = JSON.parse(await ok('locks', 'cli/lost', '-w', 'json'));
  const token = String(lock?.holders[0]?.token);
  await ok('lock-break', 'cli/lost', '--token', token, '--reason', 'enough');
  const { code, stderr } = await leader.result;
  assert.equal(code, 3);
  assert.match(stderr, /the leadership is lost/);
  await rejected(2, /needs a value/, 'elect', 'cli/lost');
  await rejected(2, /not both/, 'elect', 'cli/lost', 'me', '--observe');
});

test('[LOCK-183] put and delete with --token change a key only for its holder', async () => {
  const held: { session: number; token: number } = JSON.parse(
    await ok('lock', 'cli/fenced', '--ttl', '1m', '-w', 'json'),
  );
  const holder = ['--session', `${held.session}`, '--token', `${held.token}`];
  assert.match(await ok('put', 'cli/fenced', 'mine', ...holder), /^OK \d+/);
  await ok('lock-break', 'cli/fenced', '--token', `${held.token}`, '--reason', 'test');
  await rejected(1, /not-held/, 'put', 'cli/fenced', 'stale', ...holder);
  await rejected(1, /not-held/, 'delete', 'cli/fenced', ...holder);
  await rejected(2, /--token needs --session/, 'delete', 'cli/fenced', '--token', '1');
  assert.equal(await ok('get', 'cli/fenced'), 'mine\n');
});

const skip = process.platform !== 'linux';

test('[CLI-777] lock kills a job that has left the group of its command', { skip }, async () => {
  const file = join(mkdtempSync(join(tmpdir(), 'holdfast-job-')), 'pid');
  const job = 'set -m; sleep 60 >/dev/null 2>&1 & echo $! >"$0"';
  await ok('lock', 'cli/job', '--', 'bash', '-c', job, file);
  const pid = readFileSync(file, 'utf8').trim();
  rmSync(dirname(file), { recursive: true });
  assert.match(pid, /^\d+$/);
  await until('the job has ended', () => statOf(pid)?.isZombie !== false);
});
