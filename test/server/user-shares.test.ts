/** The limits on pending requests and write rate that all clients of one user share at a node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeLeaseQuery, GUEST, type Revision } from '../../src/registry/index.ts';
import { type Request, UNFILTERED } from '../../src/protocol/index.ts';
import { put } from './support/registry.ts';
import { ClosedService, ROOT_ROLE, toRead } from './support/rights.ts';
import { delivered, TestChannel, TestService } from './support/service.ts';

const CAPACITY = 12;
const SENT = 2 * CAPACITY;

let lastId = 0;

function propose(command = put('k', 'v')): Request {
  return { type: 'propose', id: ++lastId, command, timeoutMs: 0 };
}

function watch(id: number): Request {
  return { type: 'watch', id, start: 'a', end: 'b', from: 1, filter: UNFILTERED };
}

/** Sends more writes than the limit allows, and returns how many are pending. */
async function fill(...clients: readonly TestChannel[]): Promise<number> {
  const before = clients.map(({ responses }) => responses.length);
  for (let i = 0; i < SENT; i++) for (const client of clients) client.send(propose());
  await delivered();
  const rejections = clients.flatMap(({ responses }, i) => responses.slice(before[i]));
  for (const rejection of rejections) {
    assert.ok(rejection.type === 'error' && rejection.code === 'overloaded');
    assert.equal(rejection.outcome, 'not-applied');
  }
  return SENT * clients.length - rejections.length;
}

test('[SRV-80] one user fills half of a node, and two a third each', async () => {
  const service = new ClosedService({ capacity: CAPACITY });
  const ada = service.user('ada', [ROOT_ROLE]);
  const bob = service.user('bob', [ROOT_ROLE]);
  const open = (login: number): TestChannel => new TestChannel(service.service, login);
  const [first, second, other] = [open(ada), open(ada), open(bob)];
  assert.equal(await fill(first, second), CAPACITY / 2);
  const query = encodeLeaseQuery({ type: 'keepAlive', sessions: [] });
  first.send({ type: 'leaderQuery', id: ++lastId, timeoutMs: 0, query });
  await delivered();
  assert.equal(first.single(lastId), undefined, 'sessions are still renewed');
  service.node.turn();
  await delivered();
  assert.equal(await fill(first, other), (CAPACITY / 3) * 2);
  service.node.turn();
  other.channel.close();
  await delivered();
  assert.equal(await fill(second), CAPACITY / 2);
});

test('[SRV-81] while no user has logged in, one client has all the capacity', async () => {
  const service = new TestService({ capacity: CAPACITY });
  const guest = new TestChannel(service.service, GUEST);
  assert.equal(await fill(guest), SENT);
});

test('[SRV-82] the watches of a user are limited over all of its connections', async () => {
  const service = new ClosedService({ service: { maxWatchesPerUser: 2 } });
  const login = service.user('ada', [service.role('reader', [toRead('a', 'b')])]);
  const [one, two] = [1, 2].map(() => new TestChannel(service.service, login));
  one!.send(watch(1));
  two!.send(watch(1), watch(2));
  await delivered();
  assert.equal(two!.single(1)?.type, 'watchStarted');
  const rejection = two!.single(2);
  assert.ok(rejection?.type === 'error' && rejection.code === 'overloaded');
  assert.match(rejection.message, /user 'ada' has 2 watches .*\(maxWatchesPerUser\)/);
  assert.deepEqual(service.service.statusReport().nearLimits, ["watches of 'ada': 2 of 2"]);
  one!.channel.close();
  two!.send(watch(3));
  await delivered();
  assert.equal(two!.single(3)?.type, 'watchStarted');
});

test('[SRV-83] a user writes only so often, and hears when to go on', async () => {
  const service = new ClosedService();
  const login = service.user('ada', [ROOT_ROLE], { writesPerSecond: 10 });
  const ada = new TestChannel(service.service, login);
  for (let i = 0; i < 12; i++) ada.send(propose());
  await delivered();
  const rejections = ada.responses.map((response) =>
    response.type === 'error' ? response.message : response.type,
  );
  assert.equal(rejections.length, 2);
  assert.match(rejections[0]!, /user 'ada' .* 10 writes a second.*: try again in 100 ms$/);
  assert.match(rejections[1]!, /try again in 200 ms$/);
  assert.deepEqual(service.service.statusReport().nearLimits, [
    "writes a second of 'ada': 10 of 10",
  ]);
  assert.equal(service.service.statusReport(GUEST).nearLimits, undefined);
  service.node.clock.ticks += 20_000;
  ada.send(propose());
  await delivered();
  assert.equal(ada.responses.length, 2, 'the write is under way');
});

test('[SRV-84] quotas and users near their limits are counted, and named to some', () => {
  const service = new ClosedService();
  const quota = { prefix: 'team/', maxKeys: 0, maxBytes: 100 };
  service.change({ type: 'putQuota', at: 0 as Revision, quota });
  const near = (): unknown => service.service.statusReport().nearLimits;
  assert.equal(near(), undefined);
  service.write(put('team/a', 'v'.repeat(90)));
  assert.deepEqual(near(), ["bytes under 'team/': 96 of 100"]);
  const metric = service.service.metrics().find(({ name }) => name === 'holdfast_near_limits');
  const counts = metric?.samples.map(({ labels, value }) => [labels?.['limit'], value]);
  assert.deepEqual(counts, [
    ['keys', 0],
    ['bytes', 1],
    ['sessions', 0],
    ['writes', 0],
    ['watches', 0],
    ['queue', 0],
    ['state', 0],
    ['heap', 0],
    ['maxSessions', 0],
    ['maxClients', 0],
    ['queues', 0],
    ['maxMachineBytes', 0],
    ['maxMachineTimers', 0],
  ]);
});
