/** Routes of HTTP for scripts: etcd's API in JSON, logins, and probes without the live page. */
import { Holdfast, MemoryLogStore } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { check, deepEqual, equal, finish, has, ok } from '../checks.mjs';
import { base64, etcdAs, etcdAt } from '../etcd.mjs';

const [listen, bare] = await claimAddresses(2);
const start = (address, options) =>
  Holdfast.start({ id: 'a', listen: address, store: new MemoryLogStore(), ...options });
const node = await start(listen, { etcd: true, http: true });
const etcd = etcdAt(listen);
const [key, value] = ['key', 'value'].map(base64);
const statusOf = async (address, path, options) =>
  (await fetch(`http://${address}${path}`, options)).status;

/** The first message of a streamed response. */
async function firstOf(path, body) {
  const url = `http://${listen}/v3${path}`;
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
  let text = '';
  for await (const chunk of response.body) {
    text += Buffer.from(chunk).toString();
    if (text.includes('\n')) break;
  }
  return JSON.parse(text.split('\n')[0]).result;
}

await check('etcd: keys', async () => {
  const { header } = await etcd('/kv/put', { key, value });
  has(header, 'cluster_id member_id revision raft_term');
  const [found] = (await etcd('/kv/range', { key })).kvs;
  deepEqual([found.value, found.mod_revision, found.version], [value, header.revision, '1']);
  const compare = [{ key, target: 'VALUE', result: 'EQUAL', value }];
  const success = [{ request_put: { key, value } }];
  equal((await etcd('/kv/txn', { compare, success })).succeeded, true);
  equal((await firstOf('/watch', { create_request: { key } })).created, true);
  equal((await etcd('/kv/deleterange', { key })).deleted, '1');
  await etcd('/kv/compaction', { revision: header.revision });
  equal(
    await statusOf(listen, '/v3beta/kv/range', { method: 'POST', body: `{"key":"${key}"}` }),
    200,
  );
});

await check('etcd: leases, locks and elections', async () => {
  const { ID } = await etcd('/lease/grant', { TTL: 600 });
  equal((await firstOf('/lease/keepalive', { ID })).TTL, '600');
  for (const base of ['/lease', '/kv/lease']) {
    equal((await etcd(`${base}/timetolive`, { ID })).grantedTTL, '600');
    ok((await etcd(`${base}/leases`)).leases.some((one) => one.ID === ID));
  }
  const name = base64('name');
  await etcd('/lock/unlock', { key: (await etcd('/lock/lock', { name, lease: ID })).key });
  const { leader } = await etcd('/election/campaign', { name, lease: ID, value: key });
  await etcd('/election/proclaim', { leader, value });
  equal((await etcd('/election/leader', { name })).kv.value, value);
  ok((await firstOf('/election/observe', { name })).kv);
  await etcd('/election/resign', { leader });
  await etcd('/lease/revoke', { ID });
});

await check('etcd: the cluster', async () => {
  equal((await etcd('/cluster/member/list')).members[0].name, 'a');
  has(await etcd('/maintenance/status'), 'version dbSize leader raftIndex raftTerm');
  for (const path of ['alarm', 'defragment', 'hashkv']) ok(await etcd(`/maintenance/${path}`));
  ok((await firstOf('/maintenance/snapshot', {})).blob);
  equal((await (await fetch(`http://${listen}/health`)).json()).health, 'true');
  has(await (await fetch(`http://${listen}/version`)).json(), 'etcdserver etcdcluster');
});

await check('etcd: users and roles', async () => {
  await etcd('/auth/user/add', { name: 'root', password: 'first' });
  await etcd('/auth/user/changepw', { name: 'root', password: 'secret' });
  await etcd('/auth/role/add', { name: 'jobs' });
  await etcd('/auth/role/grant', { name: 'jobs', perm: { permType: 'READWRITE', key } });
  equal((await etcd('/auth/role/get', { role: 'jobs' })).perm[0].key, key);
  await etcd('/auth/role/revoke', { role: 'jobs', key });
  for (const role of ['root', 'jobs']) await etcd('/auth/user/grant', { user: 'root', role });
  await etcd('/auth/user/revoke', { name: 'root', role: 'jobs' });
  await etcd('/auth/role/delete', { role: 'jobs' });
  await etcd('/auth/user/add', { name: 'gone', password: 'gone' });
  await etcd('/auth/user/delete', { name: 'gone' });
  await etcd('/auth/enable');
  const root = await etcdAs(listen, 'root', 'secret');
  equal((await root('/auth/status')).enabled, true);
  deepEqual((await root('/auth/user/list')).users, ['root']);
  deepEqual((await root('/auth/user/get', { name: 'root' })).roles, ['root']);
  deepEqual((await root('/auth/role/list')).roles, ['root']);
});

await check('logins of the live page', async () => {
  const keysWith = (headers) => statusOf(listen, '/ui/keys', { headers });
  equal(await keysWith({}), 401);
  equal(await keysWith({ authorization: `Basic ${base64('root:secret')}` }), 200);
  const { token } = await node.registry.access.createToken('root');
  equal(await keysWith({ authorization: `Bearer ${token}` }), 200);
  const body = JSON.stringify({ user: 'root', password: 'secret' });
  const headers = { 'content-type': 'application/json' };
  const login = await fetch(`http://${listen}/login`, { method: 'POST', headers, body });
  const [cookie] = login.headers.get('set-cookie').split(';');
  equal(await keysWith({ cookie }), 200);
  equal(
    await statusOf(listen, '/logout', { method: 'POST', headers: { ...headers, cookie } }),
    200,
  );
  equal(await keysWith({ cookie }), 401);
  await (
    await etcdAs(listen, 'root', 'secret')
  )('/auth/disable');
  equal(await keysWith({}), 200);
});

await check('probes without the live page', async () => {
  const other = await start(bare, { http: { page: false } });
  await other.registry.put('ready', 'now');
  const paths = ['/livez', '/readyz', '/metrics', '/', '/ui/keys'];
  const statuses = await Promise.all(paths.map((path) => statusOf(bare, path)));
  await other.stop();
  deepEqual(statuses, [200, 200, 200, 404, 404]);
});

await node.stop();
finish();
