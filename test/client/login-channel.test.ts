/** How a client logs in on one connection, against a mock node. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { credentialsOf } from '../../src/client/auth/credentials.ts';
import { withLogin } from '../../src/client/auth/login-channel.ts';
import { tokenLogin } from '../../src/client/auth/new-login.ts';
import { systemClientEnvironment } from '../../src/client/time/environment.ts';
import type { EndpointEvents } from '../../src/client/link/link.ts';
import {
  encodeLoginResponse,
  type Channel,
  type LoginResponse,
  type Request,
  type Response,
} from '../../src/protocol/index.ts';
import { newPasswordHash } from '../../src/wire/index.ts';

type ErrorCode = 'wrong-version' | 'not-logged-in';

/** A client's connection, and the node at its other end. */
class Connection {
  readonly events: string[] = [];
  readonly asked: Request[] = [];
  readonly channel: Channel;
  #node: EndpointEvents | undefined = undefined;

  constructor(token = tokenLogin(systemClientEnvironment).textFor(7)) {
    const open = withLogin((_address, node) => {
      this.#node = node;
      return { send: (request) => void this.asked.push(request), close: () => undefined };
    }, credentialsOf({ token })!);
    this.channel = open('node', {
      opened: (id) => this.events.push(`opened ${id}`),
      closed: (reason, code) => this.events.push(`closed ${code}: ${reason}`),
      response: (response) => this.events.push(`${response.type} ${response.id}`),
    });
    this.#node?.opened('a', undefined, 'cluster');
    this.post({ type: 'leader', id: 0, address: 'a' });
  }

  post(response: Response): void {
    this.#node?.response(response);
  }

  /** Responds to the last request. */
  async respond(response: LoginResponse | ErrorCode): Promise<void> {
    const { id } = this.asked.at(-1)!;
    if (typeof response === 'string') {
      const error = { type: 'error', id, code: response, message: 'no' } as const;
      this.post({ ...error, outcome: 'not-applied', leader: '' });
    } else this.post({ type: 'ok', id, payload: encodeLoginResponse(response) });
    await new Promise(setImmediate);
  }

  get types(): readonly string[] {
    return this.asked.map((request) => request.type);
  }
}

test('[SRV-77] a client goes on without a login where there are no users yet', async () => {
  const connection = new Connection();
  assert.deepEqual(connection.events, []);
  await connection.respond('wrong-version');
  assert.deepEqual(connection.events, ['opened a', 'leader 0']);
  connection.channel.send({ type: 'status', id: 1 });
  assert.deepEqual(connection.types, ['login', 'status']);
  // The client logs in once the level has risen.
  connection.post({ type: 'leader', id: 0, address: 'a', level: 3 });
  connection.channel.send({ type: 'status', id: 2 });
  assert.deepEqual(connection.types, ['login', 'status', 'login']);
});

test('[SRV-71] a client leaves a node that cannot prove to know its user', async () => {
  const connection = new Connection();
  await connection.respond({ type: 'challenge', nonce: randomBytes(16), hash: undefined });
  await connection.respond({ type: 'accepted', proof: randomBytes(32) });
  assert.equal(connection.events.length, 1);
  assert.match(
    connection.events[0]!,
    /^closed wrong-cluster: the server failed mutual authentication/,
  );
});

test('[API-525] a client proves nothing to a node that asks for a cheap hash', async () => {
  const connection = new Connection();
  const hash = { ...newPasswordHash(), log2N: 1 };
  await connection.respond({ type: 'challenge', nonce: randomBytes(16), hash });
  assert.match(connection.events[0]!, /^closed .*too weak/);
  assert.deepEqual(connection.types, ['login']);
});

test('[API-528] a login that is rejected ends the connection with the reason', async () => {
  const connection = new Connection();
  await connection.respond({ type: 'challenge', nonce: randomBytes(16), hash: undefined });
  await connection.respond('not-logged-in');
  assert.deepEqual(connection.events, ['closed not-logged-in: no']);
});
