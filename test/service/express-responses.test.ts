/** A response waits for its session. `test/adapters` shows that with the real express-session. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, get, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { sessionStore } from '../../adapters/express/session.ts';
import { testService, type Registry } from '../../src/index.ts';

class Store {
  declare generate: (request: object) => void;
  createSession(_request: object, data: object): object {
    return data;
  }
}

const late = <Result>(call: () => Promise<Result>) => sleep(50).then(call);

/** Each of its writes begins late, as on a slow disk. */
function slow(registry: Registry): Registry {
  return {
    txn: () => registry.txn(),
    records: (options) => registry.records(options),
    count: (options) => late(() => registry.count(options)),
    deletePrefix: (prefix) => late(() => registry.deletePrefix(prefix)),
  } as Registry;
}

/** As in express-session, `end` sends the body while it saves, and ends afterwards. */
function saveAtEnd(response: ServerResponse, save: () => Promise<void>): void {
  const end = response.end.bind(response);
  response.end = (body?: unknown) => {
    void save().then(() => end());
    if (body !== undefined) response.write(body);
    return response;
  };
}

for (const hook of ['generate', 'createSession'] as const) {
  for (const write of ['the save at its end', 'an unawaited save', 'an unawaited destroy']) {
    test(`[FRAMEWORK-14] after ${hook}, a response waits for ${write}`, async (t) => {
      await using node = testService();
      const store = sessionStore({ Store }, slow(node.registry));
      const otherProcess = sessionStore({ Store }, node.registry);
      const isLogout = write === 'an unawaited destroy';
      if (isLogout) await otherProcess.set('id', { user: 'ada' });
      store.generate = () => undefined;
      const save = () => store.set('id', { user: 'ada' });
      const hasResponded: boolean[] = [];
      const server = createServer((_request, res) => {
        if (write === 'the save at its end') saveAtEnd(res, save);
        else void (isLogout ? store.destroy('id') : save());
        store[hook]({ res, sessionID: 'id' }, {});
        res.statusCode = 302;
        res.end('moved');
        hasResponded.push(res.headersSent);
      }).listen(0, '127.0.0.1');
      t.after(() => server.close().closeAllConnections());
      await once(server, 'listening');

      const { port } = server.address() as AddressInfo;
      const request = get({ host: '127.0.0.1', port, agent: false });
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      assert.deepEqual(await otherProcess.get('id'), isLogout ? null : { user: 'ada' });
      const body = (await response.toArray()).join('');
      assert.deepEqual([response.statusCode, body, hasResponded], [302, 'moved', [true]]);
    });
  }
}

const BODY = ['a'.repeat(100_000), 'b'.repeat(100_000)];
const STREAMS = {
  'is piped': (res) => Readable.from(BODY).pipe(res),
  'ends once it is sent': (res) => res.write(BODY.join(''), () => res.end()),
} satisfies Record<string, (res: ServerResponse) => unknown>;

for (const [how, send] of Object.entries(STREAMS)) {
  test(`[FRAMEWORK-14] a body of a known length that ${how} arrives whole`, async (t) => {
    await using node = testService();
    const store = sessionStore({ Store }, slow(node.registry));
    let finished: Promise<unknown> | undefined;
    const server = createServer((_request, res) => {
      saveAtEnd(res, () => store.set('id', { user: 'ada' }));
      finished = once(res, 'finish');
      store.createSession({ res, sessionID: 'id' }, {});
      res.setHeader('content-length', BODY.join('').length);
      send(res);
    }).listen(0, '127.0.0.1');
    t.after(() => server.close().closeAllConnections());
    await once(server, 'listening');

    const { port } = server.address() as AddressInfo;
    const request = get({ host: '127.0.0.1', port, agent: false });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    assert.equal((await response.toArray()).join(''), BODY.join(''));
    const session = await sessionStore({ Store }, node.registry).get('id');
    if (how === 'is piped') assert.deepEqual(session, { user: 'ada' });
    await finished;
  });
}
