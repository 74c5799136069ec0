/** How a client logs in on one connection, with a node that the test plays. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { credentialsOf } from '../../src/client/auth/credentials.ts';
import { withLogin } from '../../src/client/auth/login-channel.ts';
import { tokenLogin } from '../../src/client/auth/new-login.ts';
import type { EndpointEvents } from '../../src/client/link/link.ts';
import {
  encodeLoginAnswer,
  type Channel,
  type LoginAnswer,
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

  constructor(token = tokenLogin().textFor(7)) {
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
    this.tell({ type: 'leader', id: 0, address: 'a' });
  }

  tell(response: Response): void {
    this.#node?.response(response);
  }

  /** Answers the last request. */
  async answer(answer: LoginAnswer | ErrorCode): Promise<void> {
    const { id } = this.asked.at(-1)!;
    if (typeof answer === 'string') {
      const error = { type: 'error', id, code: answer, message: 'no' } as const;
      this.tell({ ...error, outcome: 'not-applied', leader: '' });
    } else this.tell({ type: 'ok', id, payload: encodeLoginAnswer(answer) });
    await new Promise(setImmediate);
  }

  get types(): readonly string[] {
    return this.asked.map((request) => request.type);
  }
}

test('[SRV-77] a client goes on without a login where there are no users yet', async () => {
  const connection = new Connection();
  assert.deepEqual(connection.events, []);
  await connection.answer('wrong-version');
  assert.deepEqual(connection.events, ['opened a', 'leader 0']);
  connection.channel.send({ type: 'status', id: 1 });
  assert.deepEqual(connection.types, ['login', 'status']);
  // It logs in once the level has risen.
  connection.tell({ type: 'leader', id: 0, address: 'a', level: 3 });
  connection.channel.send({ type: 'status', id: 2 });
  assert.deepEqual(connection.types, ['login', 'status', 'login']);
});

test('[SRV-71] a client leaves a node that cannot prove to know its user', async () => {
  const connection = new Connection();
  await connection.answer({ type: 'challenge', nonce: randomBytes(16), hash: undefined });
  await connection.answer({ type: 'accepted', proof: randomBytes(32) });
  assert.equal(connection.events.length, 1);
  assert.match(connection.events[0]!, /^closed wrong-cluster: it does not know this user/);
});

test('[API-525] a client proves nothing to a node that asks for a cheap hash', async () => {
  const connection = new Connection();
  const hash = { ...newPasswordHash(), log2N: 1 };
  await connection.answer({ type: 'challenge', nonce: randomBytes(16), hash });
  assert.match(connection.events[0]!, /^closed .*too easy to guess/);
  assert.deepEqual(connection.types, ['login']);
});

test('[API-528] a login that is refused ends the connection with the reason', async () => {
  const connection = new Connection();
  await connection.answer({ type: 'challenge', nonce: randomBytes(16), hash: undefined });
  await connection.answer('not-logged-in');
  assert.deepEqual(connection.events, ['closed not-logged-in: no']);
});
