/** Calls etcd's API in JSON, as Patroni and scripts do. */
import { equal } from './checks.mjs';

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
