/** Clusters restored from `etcd.db.gz`, a snapshot that etcd 3.4.23 has written. */
import { Holdfast, restoreBackup } from 'holdfast';
import { deepEqual, equal, ok, refused } from '../checks.mjs';
import { base64, ETCD_LEASE, ETCD_PASSWORDS, etcdAs, writeEtcdSnapshot } from '../etcd.mjs';
import { as, readAccess } from './access.mjs';
import { FROM_ETCD, peersOf, placeOf, withNodes } from './clusters.mjs';

/** Has never been started, so its store holds only the result of the restore. */
const UNSTARTED = 'etcd-unstarted';
/** Key, value, create revision, mod revision and version, as `etcdctl get` showed them. */
const KEYS = [
  ['app/config', 'new', 2, 4, 2],
  ['app/leased', 'held', 7, 7, 1],
  ['other', 'secret', 6, 6, 1],
];

const place = (name, directory) =>
  placeOf(name, 'a', directory, FROM_ETCD[name].a, peersOf(FROM_ETCD[name]));

const withNode = async (name, directory, use) =>
  withNodes([await Holdfast.start({ ...place(name, directory), etcd: true })], use);

export async function makeFromEtcd(name, directory) {
  const { listen: _listen, ...options } = place(name, directory);
  await restoreBackup({ ...options, file: writeEtcdSnapshot(), passwords: ETCD_PASSWORDS });
  if (name === UNSTARTED) return {};
  return withNode(name, directory, async (node) => {
    const { modRevision } = await node.registry.put('later', 'after the restore');
    return { modRevision, access: await readAccess(node) };
  });
}

export function checkFromEtcd(name, directory, { modRevision, access }) {
  return withNode(name, directory, async (node) => {
    const { registry } = node;
    for (const [key, ...fields] of KEYS) {
      const one = await registry.get(key);
      deepEqual([one.text(), one.createRevision, one.modRevision, one.version], fields);
    }
    equal(await registry.get('app/deleted'), undefined);
    if (name !== UNSTARTED) {
      deepEqual(await readAccess(node), access);
      equal((await registry.get('later')).modRevision, modRevision);
    }
    await as(node, { user: 'ada', password: ETCD_PASSWORDS.ada }, async (own) => {
      ok((await own.put('app/new', 'allowed')).modRevision > (modRevision ?? 1e9));
      await refused('denied', () => own.get('other'));
    });
    const etcd = await etcdAs(node.address, 'root', ETCD_PASSWORDS.root);
    const { keys } = await etcd('/lease/timetolive', { ID: ETCD_LEASE, keys: true });
    deepEqual(keys, [base64('app/leased')]);
    await etcd('/lease/revoke', { ID: ETCD_LEASE });
    equal(await registry.get('app/leased'), undefined);
  });
}
