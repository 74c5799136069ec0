/** Calls etcd's API in JSON, as Patroni and scripts do. Also provides a snapshot of etcd. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { equal, scratch } from './checks.mjs';

export const base64 = (text) => Buffer.from(text).toString('base64');

/** Returns a function that posts to a path below `/v3` and resolves to the JSON of a success. */
export const etcdAt =
  (address, token) =>
  async (path, body = {}) => {
    const response = await fetch(`http://${address}/v3${path}`, {
      method: 'POST',
      headers: token === undefined ? {} : { authorization: token },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    equal(response.status, 200, `${path}: ${text}`);
    return JSON.parse(text);
  };

/** The same, logged in with a password. */
export async function etcdAs(address, name, password) {
  const { token } = await etcdAt(address)('/auth/authenticate', { name, password });
  return etcdAt(address, token);
}

/** The lease of the key `app/leased` in the snapshot. */
export const ETCD_LEASE = '1516766078036527114';
/** The snapshot has a third user, `bob`. */
export const ETCD_PASSWORDS = { root: 'the password of root', ada: 'the password of ada' };

/** Unpacks a snapshot of etcd 3.4.23 with authentication enabled, and returns its path. */
export function writeEtcdSnapshot() {
  const file = join(scratch(), 'etcd.db');
  writeFileSync(file, gunzipSync(readFileSync(new URL('data/etcd.db.gz', import.meta.url))));
  return file;
}
