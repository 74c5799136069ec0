/** The steps that move data from a real etcd to Holdfast, and back. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { InstalledEtcd } from '../../bench/peers/newest-etcd.ts';
import type { EtcdClient } from '../etcd/support/client.ts';
import type { Api, ApiObject } from './api.ts';
import type { Lab } from './lab.ts';
import { allKeys, Etcd, type Nodes, type Store } from './stores.ts';
import { forEach, until } from './waits.ts';
import { deploy, DEPLOYMENTS, SHELVES, SHOP, statusOf } from './workload.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const uids = ({ items }: ApiObject): string[] => items.map(({ metadata }) => metadata.uid);
const KINDS = ['pods', 'services', 'secrets', 'configmaps', 'serviceaccounts', 'events'];
const LISTS = [...KINDS.map((kind) => `${SHOP}/${kind}`), DEPLOYMENTS, SHELVES, '/api/v1/nodes'];
const LEASED_PREFIXES = ['/registry/events/', '/registry/masterleases/'];
const PASSWORDS = { root: 'of root', ada: 'of ada' };

/** Leaves a tree of several levels with large values, old versions, deletions and free pages. */
async function fill(client: EtcdClient): Promise<void> {
  for (const ID of [1n, -2n, 0x694d7a1b2c3d4e5fn]) {
    await client.call('LeaseGrant', { ID, TTL: 3_600 });
    await client.call('Put', { key: bytes(`leased/${ID}`), lease: ID });
  }
  const put = (i: number, size: number): Promise<unknown> =>
    client.call('Put', { key: bytes(`jobs/${i % 700}`), value: randomBytes(size) });
  await forEach(1_000, (i) => put(i, i % 250 === 249 ? 1_200_000 : (i * 37) % 3_000));
  const removal = { key: bytes('jobs/2'), range_end: bytes('jobs/3') };
  const { header } = await client.call('DeleteRange', removal);
  await client.call('Compact', { revision: header!.revision, physical: true });
  await forEach(300, (i) => put(i, 10));
  await client.call('DeleteRange', { key: bytes('jobs/4'), range_end: bytes('jobs/5') });
  await client.call('Put', { key: Buffer.alloc(5_000, 0xff) });
  for (const name of ['root', 'jobs']) await client.call('RoleAdd', { name });
  const perm = { permType: 0, key: bytes('jobs/'), range_end: bytes('jobs0') };
  await client.call('RoleGrantPermission', { name: 'jobs', perm });
  for (const [name, password] of Object.entries(PASSWORDS)) {
    await client.call('UserAdd', { name, password });
    await client.call('UserGrantRole', { user: name, role: name === 'root' ? name : 'jobs' });
  }
  await client.call('AuthEnable', {});
}

/** What clients can see of a store that `fill` has filled. */
async function contentsOf(store: Store): Promise<object> {
  return await store.ask(async (client) => {
    const login = async (name: keyof typeof PASSWORDS): Promise<{ token: string }> => {
      const { token } = await client.call('Authenticate', { name, password: PASSWORDS[name] });
      return { token };
    };
    const [root, ada] = [await login('root'), await login('ada')];
    const key = bytes('jobs/1');
    await assert.rejects(client.call('Range', { key }));
    await assert.rejects(client.call('Put', { key }, ada), /permission denied/);
    const { perm } = await client.call('RoleGet', { role: 'jobs' }, root);
    const { leases } = await client.call('LeaseLeases', {}, root);
    return {
      keys: await allKeys(store, root),
      readByAda: (await client.call('Range', { key }, ada)).count,
      leases: leases.map(({ ID }) => String(ID)).toSorted(),
      ttl: (await client.call('LeaseTimeToLive', { ID: -2n }, root)).grantedTTL,
      users: (await client.call('UserList', {}, root)).users,
      roles: (await client.call('UserGet', { name: 'ada' }, root)).roles,
      permissions: perm.map((one) => [one.permType, ...one.key, ...one.range_end]),
    };
  });
}

export async function snapshot(lab: Lab): Promise<string> {
  const { oldest, newest } = lab.etcds;
  for (const release of [oldest, newest]) await restoreSnapshotOf(lab, release);
  const versions = `${oldest.version} and ${newest.version}`;
  return `keys, leases, users and roles are the same as in etcd ${versions}`;
}

async function restoreSnapshotOf(lab: Lab, release: InstalledEtcd): Promise<void> {
  const nodes = await lab.newNodes(1);
  const etcd = await Etcd.start(lab.programs, release);
  await etcd.ask(fill);
  const expected = await contentsOf(etcd);
  const file = await etcd.saveSnapshot(`--user=root:${PASSWORDS.root}`);
  await etcd.stop();
  await assert.rejects(nodes.restore(file), /give at least the password of root/);
  const passwords = join(lab.programs.directory, 'passwords.json');
  writeFileSync(passwords, JSON.stringify(PASSWORDS));
  await nodes.restore(file, '--passwords', passwords);
  await nodes.start();
  assert.deepEqual(await contentsOf(nodes), expected);
  await lab.stop();
}

async function objectsOf(api: Api): Promise<ApiObject[]> {
  const lists = await Promise.all(LISTS.map((path) => until(path, () => api.get(path))));
  return lists.flatMap(({ items }) => items);
}

/** A kubelet resumes its watch from a revision of the old store, and has to list again. */
async function assertGone(api: Api, resourceVersion: string): Promise<void> {
  const watch = api.watch(`${SHOP}/pods`, resourceVersion);
  assert.equal((await until('the end of an old watch', () => watch.events[0])).object.code, 410);
  watch.close();
}

export async function move(lab: Lab): Promise<string> {
  const { plane } = lab;
  const { api } = plane;
  const nodes = await lab.newNodes();
  const etcd = await Etcd.start(lab.programs, lab.etcds.newest);
  await plane.startApiserver(etcd);
  // Their successors would have to wait for the end of their leadership.
  plane.startControllers('--leader-elect=false');
  await deploy(api, 50);
  await plane.stopControllers();
  const shelf = await api.get(`${SHELVES}/top`);
  // Requests of the controllers may still be in flight.
  const objects = await until('the last write', async () => {
    const [first, second] = [await objectsOf(api), await objectsOf(api)];
    return JSON.stringify(first) === JSON.stringify(second) && second;
  });
  await plane.stop();
  const file = await etcd.saveSnapshot();
  const keys = await allKeys(etcd);
  await etcd.stop();

  await nodes.restore(file);
  await nodes.start();
  assert.deepEqual(await allKeys(nodes), keys);
  await plane.startApiserver(nodes);
  assert.deepEqual(await objectsOf(api), objects);

  await assertGone(api, shelf.metadata.resourceVersion);
  const changed = await api.call('PUT', `${SHELVES}/top`, { ...shelf, books: 2 });
  assert.equal(await statusOf(api.call('PUT', `${SHELVES}/top`, { ...shelf, books: 3 })), 409);
  const { resourceVersion } = changed.metadata;
  assert.match(resourceVersion, /^\d{10,14}$/);
  const { version } = lab.etcds.newest;
  return `${keys.length} keys are as in etcd ${version}; it goes on at ${resourceVersion}`;
}

/** Follows "Go back" in docs/operators/how-to/back-kubernetes.md. */
export async function back(lab: Lab): Promise<string> {
  const { plane, programs, etcds } = lab;
  const { api } = plane;
  const nodes = await lab.running();
  await deploy(api, 200);
  const before = await api.get(`${SHOP}/pods`);
  await plane.stop();
  const etcdctl = join(etcds.newest.folder, 'etcdctl');
  const status = [...nodes.etcdctlOptions, 'endpoint', 'status', '-w', 'json'];
  const revision = /"revision":(\d+)/.exec(await programs.run(etcdctl, status))![1]!;
  const file = await snapshotOfMirror(lab, nodes);
  const bump = ['--bump-revision', revision, '--mark-compacted'];
  const etcd = await Etcd.start(programs, etcds.newest, file, ...bump);
  await plane.startApiserver(etcd);
  const after = await api.get(`${SHOP}/pods`);
  assert.deepEqual(uids(after), uids(before));
  await assertGone(api, before.metadata.resourceVersion);
  const shelf = await api.get(`${SHELVES}/top`);
  const { metadata } = await api.call('PUT', `${SHELVES}/top`, { ...shelf, books: 4 });
  assert.ok(Number(metadata.resourceVersion) > Number(revision), 'resource versions go back');
  await plane.stop();
  await etcd.stop();
  return `${after.items.length} Pods are in etcd again; it goes on at ${metadata.resourceVersion}`;
}

/** Mirrors the objects without a lease into an empty etcd, and resolves to its snapshot. */
async function snapshotOfMirror({ programs, etcds }: Lab, nodes: Nodes): Promise<string> {
  const etcd = await Etcd.start(programs, etcds.newest);
  const options = [...nodes.etcdctlOptions, 'make-mirror', '--prefix', '/registry/', etcd.address];
  const mirror = programs.start(join(etcds.newest.folder, 'etcdctl'), options);
  // The mirror copies keys in their order and then each change, so this key arrives last.
  const key = bytes('/registry/~last');
  await nodes.ask((client) => client.call('Put', { key }));
  await until('the mirror', async () => {
    return (await etcd.ask((client) => client.call('Range', { key }))).count === 1;
  });
  await mirror.stop();
  for (const store of [nodes, etcd]) {
    await store.ask((client) => client.call('DeleteRange', { key }));
  }
  for (const prefix of LEASED_PREFIXES) await etcd.etcdctl('del', '--prefix', prefix);
  const lasting = (await allKeys(nodes))
    .filter(({ lease }) => lease === 0n)
    .filter((kv) => Buffer.from(kv.key).toString().startsWith('/registry/'));
  const pairs = (kvs: Readonly<typeof lasting>): Uint8Array[][] =>
    kvs.map((kv) => [kv.key, kv.value]);
  assert.deepEqual(pairs(await allKeys(etcd)), pairs(lasting));
  const file = await etcd.saveSnapshot();
  await etcd.stop();
  return file;
}
