/** How a node authenticates users, without a network. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { passwordLogin, tokenLogin } from '../../src/client/auth/new-login.ts';
import { systemClientEnvironment } from '../../src/client/time/environment.ts';
import { decodeLoginResponse, type SecretType, type Response } from '../../src/protocol/index.ts';
import { encodeQuery, GUEST, NODE, type Revision } from '../../src/registry/index.ts';
import {
  isNodesProof,
  keysOf,
  keysOfPassword,
  prove,
  type LoginKeys,
  type PasswordHash,
} from '../../src/wire/index.ts';
import { ClosedService, toRead } from './support/rights.ts';
import { delivered, TestChannel, TestService } from './support/service.ts';

const ANY = 0 as Revision;
/** The cluster's record of the password `pass`, and the client's side of it. */
const KEPT = await passwordLogin('pass');
assert.ok(KEPT.type === 'password');
const KEYS = await keysOfPassword('pass', KEPT);
const WRONG = keysOf(new Uint8Array(32));

/** A client that logs in by hand. */
class TestClient {
  readonly channel: TestChannel;
  readonly #service: TestService;
  #id = 0;

  constructor(service: TestService, login?: number) {
    this.#service = service;
    this.channel = new TestChannel(service.service, login ?? GUEST);
  }

  async ask(request: object): Promise<Response> {
    const id = ++this.#id;
    this.channel.send({ id, ...request } as never);
    for (let turn = 0; turn < 3; turn++) {
      this.#service.node.turn();
      await delivered();
    }
    return this.channel.single(id)!;
  }

  /** The code of the error with which a read fails; 'ok' if it does not. */
  async read(key: string): Promise<string> {
    const query = encodeQuery({ type: 'get', key });
    const request = { type: 'query', timeoutMs: 0, consistency: 'local', query };
    const response = await this.ask(request);
    return response.type === 'error' ? response.code : response.type;
  }

  async begin(method: SecretType, name: string): Promise<Attempt> {
    const nonce = randomBytes(16);
    const begun = await this.ask({ type: 'login', step: { type: 'begin', method, name, nonce } });
    return new Attempt(this, name, nonce, begun);
  }
}

class Attempt {
  readonly hash: PasswordHash | undefined;
  readonly #client: TestClient;
  readonly #terms;

  constructor(client: TestClient, name: string, clientNonce: Uint8Array, begun: Response) {
    const response = responseIn(begun);
    assert.equal(response?.type, 'challenge', JSON.stringify(begun));
    this.#client = client;
    this.hash = response.hash;
    this.#terms = { clusterId: 'cluster', name, clientNonce, nodeNonce: response.nonce };
  }

  async prove(keys: LoginKeys): Promise<Response> {
    const response = await this.#client.ask(this.proof(keys));
    const result = responseIn(response);
    if (result?.type === 'accepted') {
      assert.ok(isNodesProof(result.proof, keys, this.#terms), 'the node proves itself');
    }
    return response;
  }

  proof(keys: LoginKeys): object {
    return { type: 'login', step: { type: 'prove', proof: prove(keys, this.#terms) } };
  }
}

function responseIn(response: Response): ReturnType<typeof decodeLoginResponse> | undefined {
  return response.type === 'ok' ? decodeLoginResponse(response.payload) : undefined;
}

/** A service with the user `ann`, who may read `a`, and her password `pass`. */
function withAnn(): { service: ClosedService; user: number; login: number } {
  const service = new ClosedService();
  const role = service.role('ann', [toRead('a', 'b')]);
  const record = { id: 0, name: 'ann', roles: [role], maxSessions: 0, writesPerSecond: 0 };
  const user = service.change({ type: 'putUser', at: ANY, user: record });
  const login = service.change({
    type: 'putLogin',
    at: ANY,
    login: { id: 0, user, endsAt: 0, method: KEPT },
  });
  return { service, user, login };
}

test('[SRV-73] a client with the password has the rights of its user, until it ends', async () => {
  const { service, login } = withAnn();
  const client = new TestClient(service);
  assert.equal(await client.read('a'), 'not-logged-in');
  const attempt = await client.begin('password', 'ann');
  assert.equal((await attempt.prove(KEYS)).type, 'ok');
  assert.equal(await client.read('a'), 'ok');
  assert.equal(await client.read('b'), 'denied');
  service.change({ type: 'dropLogin', at: ANY, id: login });
  assert.equal(await client.read('a'), 'not-logged-in');
  // Any client may request a status.
  assert.equal((await client.ask({ type: 'status' })).type, 'status');
});

test('[SRV-73] a token is a login of its own', async () => {
  const { service, user } = withAnn();
  const { method, textFor } = tokenLogin(systemClientEnvironment);
  const login = service.change({
    type: 'putLogin',
    at: ANY,
    login: { id: 0, user, endsAt: 0, method },
  });
  const [, id, secret] = textFor(login).split('.');
  const client = new TestClient(service);
  const attempt = await client.begin('token', id!);
  assert.equal(attempt.hash, undefined);
  assert.equal((await attempt.prove(keysOf(Buffer.from(secret!, 'base64url')))).type, 'ok');
  assert.equal(await client.read('a'), 'ok');
});

test('[SRV-72] a wrong password and an unknown user get the same responses', async () => {
  const { service } = withAnn();
  const messages = [];
  for (const name of ['ann', 'eve']) {
    const client = new TestClient(service);
    const first = await client.begin('password', name);
    const again = await client.begin('password', name);
    assert.deepEqual(again.hash, first.hash);
    const rejected = await again.prove(WRONG);
    assert.ok(rejected.type === 'error' && rejected.code === 'not-logged-in');
    assert.equal(rejected.outcome, 'not-applied');
    messages.push(rejected.message.replaceAll(name, 'NAME'));
    assert.equal(await client.read('a'), 'not-logged-in');
  }
  assert.equal(messages[0], messages[1]);
  assert.match(messages[0]!, /no user 'NAME' with this password.*holdfast user password NAME/);
  assert.equal(service.log.filter((line) => /could not log in/.test(line)).length, 2);
});

test('[SRV-74] a challenge is good for one proof, which no other client can use', async () => {
  const { service } = withAnn();
  const client = new TestClient(service);
  const attempt = await client.begin('password', 'ann');
  const proof = attempt.proof(KEYS);
  assert.equal((await attempt.prove(KEYS)).type, 'ok');
  const thief = new TestClient(service);
  for (const who of [client, thief]) {
    const response = await who.ask(proof);
    assert.ok(response.type === 'error' && response.code === 'invalid-argument');
  }
  await thief.begin('password', 'ann');
  const response = await thief.ask(proof);
  assert.ok(response.type === 'error' && response.code === 'not-logged-in');
});

test('[SRV-75] a node that has not heard of a new password asks for another proof', async () => {
  const { service, user, login } = withAnn();
  const client = new TestClient(service);
  const attempt = await client.begin('password', 'ann');
  const method = { ...KEPT, salt: randomBytes(16) };
  service.change({ type: 'putLogin', at: ANY, login: { id: login, user, endsAt: 0, method } });
  const response = responseIn(await attempt.prove(WRONG));
  assert.equal(response?.type, 'challenge');
  assert.notDeepEqual(response.hash, attempt.hash);
  assert.ok(!service.log.some((line) => /could not log in/.test(line)));
});

test('[SRV-75] a node that has not heard of the end of a login learns of it first', async () => {
  const { service, user, login } = withAnn();
  const client = new TestClient(service);
  await (await client.begin('password', 'ann')).prove(KEYS);
  const method = await passwordLogin('next');
  assert.ok(method.type === 'password');
  // The leader has rejected the login that this node still knows.
  const step = { type: 'begin', method: 'password', name: 'ann', nonce: randomBytes(16) } as const;
  client.channel.send({ type: 'login', id: 99, step });
  service.change({ type: 'putLogin', at: ANY, login: { id: login, user, endsAt: 0, method } });
  await client.ask({ type: 'status' });
  const response = responseIn(client.channel.single(99)!);
  assert.ok(response?.type === 'challenge');
  assert.deepEqual(response.hash?.salt, new Uint8Array(method.salt));
});

test('[SRV-76] after 5 wrong proofs in a second, responses wait, right ones too', async () => {
  const { service } = withAnn();
  const client = new TestClient(service);
  for (let tries = 0; tries < 4; tries++) {
    const attempt = await client.begin('password', 'ann');
    assert.equal((await attempt.prove(WRONG)).type, 'error');
  }
  const fifth = await client.begin('password', 'ann');
  assert.equal(await client.ask(fifth.proof(WRONG)), undefined);
  const step = { type: 'begin', method: 'password', name: 'ann', nonce: randomBytes(16) };
  assert.equal(await client.ask({ type: 'login', step }), undefined);
  service.timers.splice(0).forEach((ring) => ring());
  await delivered();
  assert.equal(client.channel.responses.at(-1)?.type, 'ok');
  service.unseenMs = 1_000;
  const after = await client.begin('password', 'ann');
  assert.ok(after.hash !== undefined);
});

test('[SRV-77] a cluster without users says so, and its clients go on', async () => {
  const client = new TestClient(new TestService());
  const step = { type: 'begin', method: 'password', name: 'ann', nonce: randomBytes(16) };
  const response = await client.ask({ type: 'login', step });
  assert.ok(response.type === 'error' && response.code === 'wrong-version');
  assert.equal(await client.read('a'), 'ok');
});

test('[SRV-75] a client that met a node without a cluster keeps its credential', async (t) => {
  const { service } = withAnn();
  const blank = { ...service.node.status(), clusterId: '' };
  const { mock } = t.mock.method(service.node, 'status', () => blank);
  const early = new TestClient(service);
  mock.restore();
  const codes = [];
  for (const client of [early, new TestClient(service)]) {
    const response = await (await client.begin('password', 'ann')).prove(WRONG);
    codes.push(response.type === 'error' && response.code);
  }
  assert.deepEqual(codes, ['connection-lost', 'not-logged-in']);
  // Its proofs count towards the throttle, so the response to the fifth waits.
  for (const _ of [3, 4]) await (await early.begin('password', 'ann')).prove(WRONG);
  assert.equal(await early.ask((await early.begin('password', 'ann')).proof(WRONG)), undefined);
});

test('[SRV-79] only a node may act for another login, and then has no more rights', async () => {
  const { service, login } = withAnn();
  const outsider = new TestClient(service);
  const actFor = { type: 'login', step: { type: 'actFor', login } };
  const rejected = await outsider.ask(actFor);
  assert.ok(rejected.type === 'error' && rejected.code === 'not-logged-in');
  assert.equal(await outsider.read('a'), 'not-logged-in');
  const node = new TestClient(service, NODE);
  assert.equal(await node.read('b'), 'ok');
  assert.equal((await node.ask(actFor)).type, 'ok');
  assert.deepEqual([await node.read('a'), await node.read('b')], ['ok', 'denied']);
  const back = await node.ask({ type: 'login', step: { type: 'actFor', login: NODE } });
  assert.equal(back.type, 'error');
  assert.equal(await node.read('b'), 'denied');
});
