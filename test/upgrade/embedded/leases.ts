/** Leases of etcd's API, each with a key. A logged-in user manages them in JSON at any node. */
import assert from 'node:assert/strict';

export const USER = { user: 'ada', password: 'the password of ada' };
const TTL_S = '600';
const REPEATABLE = new Set(['lease/timetolive', 'lease/keepalive', 'kv/range']);

type Fields = Readonly<Record<string, unknown>>;

const keyOf = (lease: string): string => Buffer.from(`work/lease/${lease}`).toString('base64');

export class Leases {
  readonly #granted: string[] = [];
  /** etcd's token, which the first node issues and all later ones have to accept. */
  #token = '';

  /** Checks and renews all earlier leases through this node, and grants one more. */
  async useAt(address: string): Promise<void> {
    if (this.#token === '') {
      const login = { name: USER.user, password: USER.password };
      this.#token = String((await this.#call(address, 'auth/authenticate', login))['token']);
    }
    for (const ID of this.#granted) {
      const found = await this.#call(address, 'lease/timetolive', { ID, keys: true });
      assert.deepEqual([found['grantedTTL'], found['keys']], [TTL_S, [keyOf(ID)]]);
      const renewed = await this.#call(address, 'lease/keepalive', { ID });
      assert.equal((renewed['result'] as Fields)['TTL'], TTL_S);
    }
    // Every other id is chosen by the client.
    const chosen = this.#granted.length % 2 === 0 ? 0 : 1e12 + this.#granted.length;
    const { ID } = await this.#call(address, 'lease/grant', { ID: chosen, TTL: TTL_S });
    await this.#call(address, 'kv/put', { key: keyOf(String(ID)), lease: ID });
    this.#granted.push(String(ID));
  }

  /** Revokes each lease, which has to delete its key. */
  async revokeAt(address: string): Promise<void> {
    for (const ID of this.#granted) {
      await this.#call(address, 'lease/revoke', { ID });
      assert.equal((await this.#call(address, 'kv/range', { key: keyOf(ID) }))['kvs'], undefined);
    }
  }

  async #call(address: string, path: string, body: Fields, isRetry = false): Promise<Fields> {
    const response = await fetch(`http://${address}/v3/${path}`, {
      method: 'POST',
      // A connection that is kept would outlive the node's process.
      headers: { connection: 'close', ...(this.#token !== '' && { authorization: this.#token }) },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    // As etcd's own client does, repeat a call without effect that ended as `Unavailable`.
    if (response.status === 503 && !isRetry && REPEATABLE.has(path)) {
      console.log(`${path} is repeated after ${text}`);
      return await this.#call(address, path, body, true);
    }
    assert.equal(response.status, 200, `${path}: ${text}`);
    return JSON.parse(text) as Fields;
  }
}
