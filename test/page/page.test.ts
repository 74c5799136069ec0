/** The live page without a browser: its words, times, lists, and how values are edited. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { THEME as REPORT_THEME } from '../../jepsen-lite/report/theme.ts';
import { addressOf, readAddress } from '../../src/gateways/http/page/address.ts';
import type {
  ClusterView,
  LockView,
  NodeView,
  QueueEntryView,
} from '../../src/gateways/http/page/data.ts';
import type { ReplicasView } from '../../src/gateways/http/page/data.ts';
import { editable, valueOf } from '../../src/gateways/http/page/editing.ts';
import { headlineOf, problemOf } from '../../src/gateways/http/page/health.ts';
import { parseTime } from '../../src/gateways/http/page/parse-time.ts';
import { itemsIn, Pages } from '../../src/gateways/http/page/pages.ts';
import { roundTop } from '../../src/gateways/http/page/plot.ts';
import { heldText, holderText, isLate, waitText } from '../../src/gateways/http/page/reasons.ts';
import {
  bytesText,
  durationText,
  lineText,
  nameText,
  positionText,
} from '../../src/gateways/http/page/text.ts';
import { THEME } from '../../src/gateways/http/page/theme.ts';
import { livePage } from '../../src/gateways/http/live-page.ts';

const MINUTE = 60_000;

const holder: QueueEntryView = {
  session: 81,
  client: { name: 'nightly.js', host: 'db-3', pid: 4711 },
  token: 12,
  since: 0,
  grantedAt: 0,
  delayed: false,
};
const lock: LockView = {
  name: 'nightly',
  mode: 'exclusive',
  holders: [holder],
  waiting: [],
  waitingCount: 0,
};

const node = (id: string, more: Partial<NodeView> = {}): NodeView => ({
  id,
  address: '',
  reachable: true,
  role: 'follower',
  term: 7,
  commitIndex: 100,
  appliedIndex: 100,
  lastIndex: 100,
  snapshotIndex: 0,
  revision: 1,
  store: 'sqlite',
  release: '',
  level: 1,
  ...more,
});
const view = (leader: string | undefined, ...nodes: NodeView[]): ClusterView => ({
  now: 0,
  node: 'a',
  clusterName: '',
  clusterId: '',
  nodes,
  ...(leader !== undefined && { leader }),
});

const colors = (theme: string): Map<string, string[]> => {
  const found = new Map<string, string[]>();
  for (const [, name = '', value = ''] of theme.matchAll(/--([\w-]+): (#\w+);/g)) {
    found.set(name, [...(found.get(name) ?? []), value]);
  }
  return found;
};

test('[PAGE-2] without the time of its grant, the time of a holder is a bound', () => {
  const { grantedAt: _grantedAt, ...unknown } = holder;
  assert.equal(heldText({ ...holder, grantedAt: 6000 }, 8000), 'for 2 s');
  assert.equal(heldText(unknown, 8000), 'for at most 8 s');
  assert.equal(heldText({ ...unknown, delayed: true }, 8000), 'for at least 8 s');
});

test('[PAGE-2] a lock says which session holds it, since when, and when that ends', () => {
  const held = (more: Partial<QueueEntryView>): string =>
    holderText({ ...lock, holders: [{ ...holder, ...more }] }, 12 * MINUTE);
  const who = 'Held by session 81 of nightly.js on host db-3, pid 4711, for 12 min';
  assert.equal(held({}), who);
  const late = '; not renewed for 8 s, ends in 7 s unless renewed';
  assert.equal(held({ ttlMs: 15_000, remainingMs: 7000 }), who + late);
  assert.equal(held({ ttlMs: 15_000, remainingMs: 12_000 }), `${who}; renewed 3 s ago`);
  assert.match(held({ delayed: true, remainingMs: 5000 }), /session has ended.* for another 5 s$/);
  assert.equal(holderText({ ...lock, holders: [] }, 0), 'Free');
  // A healthy client renews after a third of the TTL.
  assert.equal(isLate({ ...holder, ttlMs: 9000, remainingMs: 5500 }), false);
});

test('[REPLICA-54] the headline names another cluster, a spare, and a lack of voters', () => {
  const voter = { id: 'a', address: '', zone: '', role: 'voter', state: 'up' } as const;
  const well = { all: [voter], wantedVoters: 1, waitsFor: '', otherCluster: '' };
  const title = (replicas: Partial<ReplicasView>, more: Partial<ClusterView> = {}): string => {
    const headline = headlineOf({
      ...view('a', node('a')),
      replicas: { ...well, ...replicas },
      ...more,
    });
    return `${headline.severity}: ${headline.title}`;
  };
  assert.equal(title({}), 'good: The node is healthy');
  assert.equal(title({ wantedVoters: 3 }), 'warn: Only 1 of 3 voters');
  assert.equal(title({ otherCluster: 'x' }), 'bad: Two clusters');
  assert.equal(title({ waitsFor: 'x' }), 'warn: a is not ready');
  assert.equal(title({}, { isSpare: true, nodes: [] }), 'good: a is a spare');
  assert.equal(title({ recovery: 'x' }), 'warn: The cluster was recovered');
  assert.equal(title({ recovery: 'x', otherCluster: 'x' }), 'bad: Two clusters');
});

test('[PAGE-2] each session in a queue says why it waits', () => {
  const waiting = [{ ...holder, permits: 2 }];
  assert.equal(waitText(lock, 0), 'next, once session 81 ends or releases it');
  assert.equal(waitText(lock, 3), 'behind 3 others');
  const shared: LockView = { ...lock, mode: 'shared', holders: [holder, holder] };
  assert.equal(
    waitText(shared, 0),
    'next in line; needs exclusive access to a lock shared by 2 sessions',
  );
  assert.equal(holderText(shared, MINUTE * 3), 'Shared by 2 sessions, the longest for 3 min');
  const permits: LockView = { ...lock, mode: 'semaphore', limit: 4, permits: 3, waiting };
  assert.equal(waitText(permits, 0), 'next in line; needs 2 permits, 1 free');
  assert.match(holderText(permits, 0), /^3 of 4 permits held by 1 session/);
});

const at = (hours: number, minutes: number, seconds: number, day = 20): number =>
  new Date(2026, 11, day, hours, minutes, seconds).getTime();

test('[PAGE-3] times are read as people type them', () => {
  const now = new Date(2026, 11, 20, 3, 20, 30).getTime();
  const cases: Readonly<Record<string, number | 'live' | undefined>> = {
    '03:12': at(3, 12, 59),
    '3:12:07': at(3, 12, 7),
    '03:20': now,
    '23:59:00': at(23, 59, 0, 19),
    '5 min ago': now - 5 * MINUTE,
    '-30s': now - 30_000,
    '1 hour ago': now - 60 * MINUTE,
    '2026-12-20 03:12:07': at(3, 12, 7),
    '2026-12-20T03:12:07Z': Date.UTC(2026, 11, 20, 3, 12, 7),
    now: 'live',
    '': 'live',
    '25:00': undefined,
    soon: undefined,
  };
  for (const [text, expected] of Object.entries(cases)) {
    assert.equal(parseTime(text, now), expected, text);
  }
});

test('[PAGE-5] the address keeps the whole view, whatever keys are called', () => {
  for (const chosen of ['a/b?c#d&e=f %41+', '', 'ключ\n\0', { hex: 'ff00' }, undefined]) {
    const place = {
      tab: 'keys',
      at: Date.UTC(2026, 11, 20, 3, 12, 7),
      search: 'a&b',
      prefix: chosen ?? '',
      isWaited: true,
      chosen,
    } as const;
    assert.deepEqual(readAddress(addressOf(place)), place);
  }
  assert.equal(readAddress('#nonsense?at=never').tab, 'locks');
  assert.equal(addressOf(readAddress('')), '#locks');
});

test('[PAGE-6] a long list is loaded page by page, and again where it is seen', async () => {
  let all = Array.from({ length: 1000 }, (_, i) => i);
  const asked: (string | undefined)[] = [];
  const pages = new Pages<number>(async (after) => {
    asked.push(after);
    const items = all.filter((item) => item > Number(after ?? -1)).slice(0, 100);
    const next = items.at(-1) === all.at(-1) ? undefined : String(items.at(-1));
    return await Promise.resolve({ items, next, count: all.length });
  });
  await pages.refresh(0, 20);
  assert.deepEqual([pages.items.length, pages.count, pages.isWhole], [100, 1000, false]);
  for (let i = 0; i < 20; i++) await pages.more();
  assert.deepEqual(pages.items, all);
  assert.equal(asked.length, 10);
  asked.length = 0;
  await pages.refresh(250, 280);
  assert.deepEqual([asked, pages.items.length], [['199'], 1000]);
  // A page that ends elsewhere would make the next one repeat items or miss them.
  all = all.filter((item) => item !== 250);
  await pages.refresh(250, 280);
  assert.deepEqual(pages.items, all.slice(0, 300));
  assert.deepEqual(itemsIn(3600, 4500, 36, 1000, 8), { from: 92, to: 133 });
  assert.deepEqual(itemsIn(-500, 400, 36, 5, 8), { from: 0, to: 5 });
});

test("[PAGE-7] users' text is shown in one line, with its hidden characters", () => {
  assert.equal(lineText('a\0b\tc\nd\u001b\u202ee'), 'a‹NUL›b‹TAB›c‹LF›d‹ESC›‹U+202E›e');
  assert.equal(lineText('مفتاح'), '\u2068مفتاح\u2069');
  assert.equal(nameText(''), '(empty)');
  assert.equal(nameText({ hex: 'ff00' }), '0xff00');
});

test('[PAGE-10] a value comes back from its editor as it went in', () => {
  for (const value of ['', 'a\nb', 'a\r\nb\r\n', 'a\rb\nc\r\n', 'ü\r', { hex: 'ff'.repeat(40) }]) {
    const { text, form } = editable(value);
    assert.doesNotMatch(text, /\r/);
    const back = valueOf({ text, form })!;
    const bytes = (one: typeof back): Buffer =>
      typeof one === 'string' ? Buffer.from(one) : Buffer.from(one.hex, 'hex');
    assert.deepEqual(bytes(back), bytes(value));
  }
  assert.equal(valueOf({ text: 'abc', form: 'hex' }), undefined);
});

test('the headline says whether the cluster works, and what its next failure means', () => {
  const lost = { reachable: false };
  const three = view('a', node('a'), node('b'), node('c'));
  assert.deepEqual(headlineOf(three), {
    severity: 'good',
    title: 'All 3 nodes are healthy',
    sentence: 'a is the leader in term 7.',
  });
  const less = headlineOf(view('a', node('a'), node('b'), node('c', lost)));
  assert.equal(less.title, 'c does not respond');
  assert.match(less.sentence, /If one more node fails, no writes are possible/);
  const none = headlineOf(view(undefined, node('a'), node('b', lost), node('c', lost)));
  assert.match(none.sentence, /1 of 3 voters can be reached; a quorum needs 2/);
  const slow = headlineOf(view('a', node('a'), node('b', { unhealthy: 'slow disk' }), node('c')));
  assert.deepEqual([slow.severity, slow.title], ['warn', 'b needs attention']);
  const two = [node('a', { unhealthy: 'slow disk' }), node('b', { unhealthy: 'slow disk' })];
  assert.equal(headlineOf(view('a', ...two, node('c'))).title, 'a, b need attention');
  const full = node('a', { stateBytes: 95, stateLimitBytes: 100 });
  assert.equal(
    problemOf(full, [full]),
    'uses 95 % of its memory limit for the state: delete keys, or add memory',
  );
  assert.equal(headlineOf(view('a', full)).title, 'a needs attention');
  const removed = headlineOf({ ...view(undefined, node('a')), node: 'a', removed: true });
  assert.deepEqual([removed.severity, removed.title], ['warn', 'a was removed from the cluster']);
  const most = { name: 'worker.js', host: 'web-3', sessions: 90 };
  const leak = { ...view('a', node('a')), sessionUse: { open: 95, limit: 100, most } };
  assert.match(headlineOf(leak).sentence, /^95 of 100 .* 90 of them by worker\.js on web-3\. At/);
  const used = headlineOf({ ...leak, sessionUse: { open: 100, limit: 100 } });
  assert.deepEqual([used.severity, used.title], ['bad', 'All sessions are in use']);
  const ends = node('a', { certificate: 'certificate ends in 3 days' });
  assert.equal(problemOf(ends, [ends]), 'certificate ends in 3 days');
  const near = headlineOf({ ...view('a', node('a')), nearLimits: ['one: 9 of 10', 'two: 3 of 3'] });
  assert.equal(near.severity, 'warn');
  assert.match(near.sentence, /^one: 9 of 10, two: 3 of 3\. Requests beyond a limit are rejected/);
});

test('figures are short', () => {
  const spans = [400, 8000, 119_000, 12 * MINUTE, 200 * MINUTE, 72 * 60 * MINUTE];
  assert.deepEqual(spans.map(durationText), [
    'under 1 s',
    '8 s',
    '119 s',
    '12 min',
    '3 h 20 min',
    '3 days',
  ]);
  assert.deepEqual([0, 1023, 1536, 5e8].map(bytesText), ['0 B', '1023 B', '1.5 KiB', '477 MiB']);
  const positions = [1138, 1_797_800_133_044_029].map(positionText);
  assert.deepEqual(positions, ['1\u2009138', '…133\u2009044\u2009029']);
  assert.deepEqual([0.7, 1, 17, 900].map(roundTop), [0.8, 1, 20, 1000]);
});

test('the page has the colours of the reports of simulated runs', () => {
  const report = colors(REPORT_THEME);
  const shared = [...colors(THEME)].filter(([name]) => report.has(name));
  assert.ok(shared.length >= 10);
  for (const [name, values] of shared) assert.deepEqual(values, report.get(name), name);
});

test('[PAGE-1] the page names no other file, and its policy has no exception', () => {
  const { html, policy } = livePage();
  assert.doesNotMatch(html, /\ssrc=|https?:\/\/(?!www\.w3\.org)/);
  assert.doesNotMatch(html, /innerHTML|insertAdjacentHTML|\bon\w+="/);
  assert.doesNotMatch(policy, /unsafe|\*/);
});

test('[AUTO-12] the headline has the age of the last backup, and warns when backups fail', () => {
  const titles = (['working', 'failing', 'taken'] as const).map((state) => {
    const headline = headlineOf({ ...view('a', node('a')), backups: { state, last: '3 s old' } });
    assert.match(headline.sentence, /3 s old/);
    return `${headline.severity}: ${headline.title}`;
  });
  assert.deepEqual(titles, [
    'good: The node is healthy',
    'warn: Backups fail',
    'bad: Two clusters',
  ]);
});
