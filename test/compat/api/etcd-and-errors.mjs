/** A restore from etcd, HTTP/2, the fields of errors, and schemas of other libraries than zod. */
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { text } from 'node:stream/consumers';
import * as hf from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { check, deepEqual, equal, finish, has, match, ok, refused } from '../checks.mjs';
import { ETCD_LEASE, ETCD_PASSWORDS, etcdAs, writeEtcdSnapshot } from '../etcd.mjs';

const [listen] = await claimAddresses(1);
const place = { id: 'a', peers: { a: listen }, store: new hf.MemoryLogStore() };

await check('restoreBackup of a snapshot of etcd', async () => {
  const file = writeEtcdSnapshot();
  const { keys, leases, etcd } = await hf.restoreBackup({
    ...place,
    file,
    passwords: ETCD_PASSWORDS,
  });
  deepEqual([keys, leases], [3, 1]);
  deepEqual([etcd.revision, etcd.users, etcd.accessClosed], [7, 3, true]);
  deepEqual(etcd.lostPasswords, ['bob']);
});

const node = await hf.Holdfast.start({
  ...place,
  etcd: true,
  etcdVersion: '3.5.13',
  http: true,
  log: () => undefined,
  settings: { stopTimeoutMs: 5000 },
  serviceLimits: { clientIdleMs: 60_000 },
});
const { registry } = node;
const fieldsOf = async (code, run) => (await refused(code, run)).fields;

await check('imported logins and leases, and etcdVersion', async () => {
  const root = await etcdAs(listen, 'root', ETCD_PASSWORDS.root);
  equal((await root('/lease/timetolive', { ID: ETCD_LEASE })).grantedTTL, '31536000');
  equal((await root('/maintenance/status')).version, '3.5.13');
  const login = { endpoints: [listen], user: 'root', password: 'wrong' };
  match((await hf.statusOf(login))[0].loginError, /./);
  await root('/auth/disable');
});

await check('HTTP/2, and the metrics under the names of etcd', async () => {
  const session = connectHttp2(`http://${listen}`);
  const get = async (path) => {
    const stream = session.request({ ':path': path });
    equal((await once(stream, 'response'))[0][':status'], 200, path);
    return text(stream);
  };
  equal(JSON.parse(await get('/health?serializable=true')).health, 'true');
  match(await get('/metrics'), /^etcd_server_has_leader\S* 1$/m);
  session.close();
});

await check('several renewals in one request', async () => {
  const body = `${JSON.stringify({ ID: ETCD_LEASE })}\n`.repeat(2);
  const response = await fetch(`http://${listen}/v3/lease/keepalive`, { method: 'POST', body });
  const lines = (await response.text()).trim().split('\n');
  deepEqual(
    lines.map((line) => JSON.parse(line).result.ID),
    [ETCD_LEASE, ETCD_LEASE],
  );
});

await check('fields of errors', async () => {
  const { maxKeyBytes } = await registry.limits.get();
  const large = await fieldsOf('too-large', () => registry.put('k'.repeat(maxKeyBytes + 1), ''));
  deepEqual([large.limit, large.limitValue], ['maxKeyBytes', maxKeyBytes]);
  const session = await registry.openSession();
  await registry.lock('held', { session });
  equal((await fieldsOf('locked', () => registry.put('held', ''))).holder, session.id);
  const twice = registry.txn().then(hf.op.put('twice', '1'), hf.op.put('twice', '2'));
  equal((await fieldsOf('invalid-argument', () => twice.commit())).reason, 'duplicate-key');
});

await check('owner of putIfAbsent and compareAndSwap', async () => {
  const owner = await registry.openSession();
  ok(await registry.putIfAbsent('owned', '1', { owner }));
  ok(await registry.compareAndSwap('owned', '1', '2', { owner }));
  equal((await registry.get('owned')).session, owner.id);
});

const validate = (value) =>
  typeof value === 'number' ? { value } : { issues: [{ message: 'not a number' }] };

await check('Standard Schema in codecs and maps', async () => {
  const schema = { '~standard': { version: 1, vendor: 'compat', validate } };
  for (const codec of [hf.codecs.schema(schema), hf.codecs.zod(schema)]) {
    equal(codec.decode(codec.encode(7)), 7);
  }
  const map = await registry.map('numbers', { schema });
  await map.put('seven', 7);
  await refused('invalid-value', () => map.put('text', 'seven'));
});

await check('the capacity of the state', () => has(node.status().state, 'usedBytes limitBytes'));

await node.stop();
finish();
