/** A node ends a token by its own clock, without an entry in the log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tokenLogin } from '../../src/client/auth/new-login.ts';
import { systemClientEnvironment } from '../../src/client/time/environment.ts';
import { UNFILTERED } from '../../src/protocol/index.ts';
import { encodeQuery, type Revision } from '../../src/registry/index.ts';
import { put } from './support/registry.ts';
import { ClosedService, ROOT_ROLE } from './support/rights.ts';
import { delivered, TestChannel } from './support/service.ts';

const at = 0 as Revision;
const query = encodeQuery({ type: 'get', key: 'a' });
const READ = { type: 'query', timeoutMs: 0, consistency: 'local', query } as const;

async function withWatch(): Promise<{ service: ClosedService; client: TestChannel }> {
  const service = new ClosedService();
  service.node.registry.dates.note({ from: 0, origin: service.date });
  const record = { id: 0, name: 'ann', roles: [ROOT_ROLE], maxSessions: 0, writesPerSecond: 0 };
  const user = service.change({ type: 'putUser', at, user: record });
  const login = { id: 0, user, endsAt: 5_000, method: tokenLogin(systemClientEnvironment).method };
  const client = new TestChannel(service.service, service.change({ type: 'putLogin', at, login }));
  client.send({ type: 'watch', id: 1, start: 'a', end: 'b', from: 0, filter: UNFILTERED });
  service.node.turn();
  await delivered();
  return { service, client };
}

test('[SM-131] at its date a token loses its watch and its reads that still wait', async () => {
  const { service, client } = await withWatch();
  const after = async (ms: number): Promise<string[]> => {
    service.date += ms;
    for (const timer of service.timers.splice(0)) timer();
    await delivered();
    return client.of(1).map(({ type }) => type);
  };
  assert.deepEqual(await after(4_999), ['watchStarted']);
  client.send({ ...READ, id: 2 });
  assert.deepEqual(await after(1), ['watchStarted', 'watchEnded']);
  client.send({ ...READ, id: 3 });
  service.node.turn();
  await delivered();
  const codes = [client.single(2), client.single(3)].map(
    (one) => one?.type === 'error' && one.code,
  );
  assert.deepEqual(codes, ['not-logged-in', 'not-logged-in']);
});

test('[SM-131] a node whose timer is late sends no event after the date', async () => {
  const { service, client } = await withWatch();
  service.date += 5_000;
  service.write(put('a', 'late'));
  service.node.turn();
  await delivered();
  assert.deepEqual(
    client.of(1).map(({ type }) => type),
    ['watchStarted', 'watchEnded'],
  );
});
