/** The gateways show a user no data that it may not read, and nothing derived from such data. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import { UI_ROUTES } from '../../src/gateways/http/ui/routes.ts';
import { connect } from '../../src/index.ts';
import { served } from './support/node.ts';

const both = served({ http: true });
/** In the names, values, labels and clients that the user may not see. */
const SECRET = 'payroll';
/** Longer than the page shares a response among equal requests. */
const SHARED_MS = 850;
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const OWN = { key: base64('own/'), range_end: base64('own0') };
const ALL = { key: base64('\0'), range_end: base64('\0') };

/** `totals`: the response has figures of the whole cluster, which `/metrics` has, too. */
const PAGE: Readonly<Record<string, readonly string[] | 'totals'>> = {
  'GET /ui/cluster': 'totals',
  'GET /ui/pulse': 'totals',
  'GET /ui/timeline': [''],
  'GET /ui/machine': ['machine=pay'],
  'GET /ui/queue': ['queue=pay', 'queue=pay&part=waiting'],
  'GET /ui/changes': ['', 'limit=1'],
  'GET /ui/locks': ['', 'search=pay', 'name=own/lock', 'name=pay/lock'],
  'GET /ui/sessions': ['', 'search=pay'],
  'GET /ui/keys': ['', 'prefix=own/', 'prefix=pay/', 'search=pay'],
  'GET /ui/key': ['key=own/key', 'key=own/lock', 'key=pay/key'],
};

const ETCD: readonly (readonly [path: string, body: object])[] = [
  ['/kv/range', OWN],
  ['/kv/range', { ...OWN, count_only: true }],
  ['/kv/range', ALL],
  ['/kv/txn', { compare: [{ key: base64('pay/key'), target: 'VERSION' }] }],
  ['/lease/leases', {}],
  ['/election/leader', { name: base64('pay') }],
  ['/maintenance/hashkv', {}],
  ['/auth/status', {}],
  ['/auth/user/list', {}],
  ['/auth/user/get', { name: 'ada' }],
  ['/auth/role/list', {}],
  ['/auth/role/get', { role: 'hidden' }],
];

/** Revisions and times move with every write. */
const MOVING = /^(?:revision|authRevision|now|newest|remainingMs)$/;

test('[SM-155] every view of the page is checked', () => {
  const views = Object.keys(UI_ROUTES).filter((route) => route.startsWith('GET '));
  assert.deepEqual(Object.keys(PAGE).toSorted(), views.toSorted());
});

test('[SM-155] the page and the API of etcd respond alike whatever is hidden', async () => {
  const { node } = both();
  const { access } = node.registry;
  await access.addRole('own');
  await access.grant('own', { to: ['read', 'write'], prefix: 'own/' });
  await access.addUser('ada', { roles: ['own'] });
  await access.addUser(SECRET, { roles: ['root'] });
  const { token } = await access.createToken('ada');
  const { token: hidden } = await access.createToken(SECRET);
  await access.enableAuth();
  await using other = await connect({ endpoints: [node.address], token: hidden, name: SECRET });
  const session = await other.registry.openSession({ label: SECRET, ttl: '10m' });
  await other.registry.put('own/key', 'shown', { session, ephemeral: true });
  await other.registry.lock('own/lock', { session });

  const ask = async (path: string, body?: object): Promise<unknown> => {
    const headers = { authorization: `Bearer ${token}` };
    const post = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`http://${node.address}${path}`, { headers, ...post });
    const text = await response.text();
    assert.ok(!text.includes(SECRET) && !text.includes(base64(SECRET).slice(0, 8)), text);
    if (!response.ok) return [path, response.status, text];
    return [path, JSON.parse(text, (key, value: unknown) => (MOVING.test(key) ? 0 : value))];
  };
  const responses = async (): Promise<unknown[]> => {
    const all: unknown[] = [];
    for (const [route, queries] of Object.entries(PAGE)) {
      const path = route.slice('GET '.length);
      if (queries === 'totals') await ask(path);
      else for (const query of queries) all.push(await ask(`${path}?${query}`));
    }
    for (const [path, body] of ETCD) all.push(await ask(`/v3${path}`, body));
    return all;
  };

  const before = await responses();
  assert.match(JSON.stringify(before), /shown/);
  await other.registry.put('pay/key', SECRET, { session, ephemeral: true });
  await other.registry.lock('pay/lock', { session });
  await other.registry.openSession({ label: SECRET });
  for (const name of ['pay', SECRET]) await other.jobs.queue(name).add(SECRET);
  await access.addRole('hidden');
  await access.addUser(`${SECRET}-2`);
  await sleep(SHARED_MS);
  assert.deepEqual(await responses(), before);
});
