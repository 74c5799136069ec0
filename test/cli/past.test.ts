/** Earlier states and changes, as operators query them. */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { test } from 'node:test';
import { parseTimeSpan } from '../../src/cli/point-in-time.ts';
import { oneNode } from './one-node.ts';

const { ok, rejected, start } = oneNode();

test('[PAST-9] --at takes a time of day, a full time, or a duration ago', () => {
  const now = new Date(2026, 11, 20, 12, 30, 15);
  const spans = ['03:12', '12:30', '12:31', '3:12:05', '2026-12-20T03:12:00', '5m'].map((text) => {
    const { from, to } = parseTimeSpan(text, now);
    return [from.getDate(), from.getHours(), from.getMinutes(), Number(to) - Number(from)];
  });
  assert.deepEqual(spans, [
    [20, 3, 12, 59_999],
    [20, 12, 30, 15_000],
    [19, 12, 31, 59_999],
    [20, 3, 12, 999],
    [20, 3, 12, 999],
    [20, 12, 25, 0],
  ]);
  for (const text of ['25:00', 'noon', '', '2026-13-45T99:99', '2026-12-21T00:00:00']) {
    assert.throws(() => parseTimeSpan(text, now), /--at takes a time/);
  }
});

test('[PAST-9] [PAST-10] locks, keys and changes are shown as of a time', async () => {
  await ok('put', 'past/key', 'old');
  const held: { session: number; token: number } = JSON.parse(
    await ok('lock', 'past/job', '--ttl', '1m', '-w', 'json'),
  );
  const waiting = start('lock', 'past/job', '--ttl', '1m');
  const named = new RegExp(
    `^past/job\\texclusive\\tsession=${held.session}\\ttoken=${held.token}\\twaiting=1\\n` +
      `\\tholds\\tsession=${held.session}\\t.*\\(pid ${process.pid}\\)\\n` +
      '\\twaits\\t.*\\(pid \\d+\\)\\n$',
  );
  let shown = '';
  while (!named.test(shown)) shown = await ok('locks', 'past/job');
  await setTimeout(30);
  const then = new Date().toISOString();
  await setTimeout(30);
  const { session, token } = held;
  await ok('unlock', 'past/job', '--session', `${session}`, '--token', `${token}`);
  await waiting.result;
  await ok('put', 'past/key', 'new');
  assert.doesNotMatch(await ok('locks', 'past/job'), named);
  assert.match(await ok('locks', 'past/job', '--at', then), named);
  const sessions = await ok('session', 'list', '--at', then, '-w', 'table');
  assert.match(sessions, new RegExp(`^${session} .* +(?:[\\d-]+ )?\\d\\d:\\d\\d:\\d\\d +-$`, 'm'));
  assert.equal(await ok('get', 'past/key', '--at', then), 'old\n');
  const changes = await ok('changes', 'past/', '--limit', '2');
  assert.match(
    changes,
    /^\d+\t[\d: -]+\tput\tpast\/key\t.*\tnew\n\d+\t.*\tunlocked\tpast\/job\t.*\n.*\tlocked\t.*\n$/,
  );
  assert.match(await ok('changes', 'past/', '--at', then), /^\d+\t.*\twaits\tpast\/job\t/);
  await rejected(1, /compacted: history reaches back to .* historyMs/, 'locks', '--at', '1h');
  await rejected(2, /get takes --revision or --at/, 'get', 'k', '--at', '1m', '--revision', '1');
});

test('[PAST-10] changes --follow prints new ones as they come', async () => {
  const following = start('changes', 'follow/', '--follow');
  await ok('put', 'follow/a', '1');
  await following.printed(/\tput\tfollow\/a\t/);
  await ok('put', 'follow/b', '2');
  await following.printed(/\tput\tfollow\/a\t[^]*\tput\tfollow\/b\t/);
  following.kill('SIGINT');
  const { code, stdout } = await following.result;
  assert.deepEqual([code, stdout.trim().split('\n').length], [0, 2]);
});
