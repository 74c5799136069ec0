/** The addresses that a client tries in addition to its configured endpoints. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RetryingLink } from '../../src/client/link/retrying-link.ts';
import { Endpoints } from '../../src/client/link/endpoints.ts';
import type { LinkCall, OpenEndpoint } from '../../src/client/link/link.ts';
import { failure } from './support/harness.ts';
import { VirtualTime } from './support/virtual-time.ts';
import { fixedDeadline } from '../../src/client/time/call-deadline.ts';

const query = (time: VirtualTime, timeoutMs = 10_000): LinkCall => ({
  request: { type: 'query', consistency: 'local', query: new Uint8Array(0) },
  repeatable: true,
  deadline: fixedDeadline(time, timeoutMs),
});

/** The error of a call by a client with this one endpoint. */
function failureOver(endpoint: string, open: OpenEndpoint, time: VirtualTime) {
  const timing = { environment: time, connectTimeoutMs: 500, silenceMs: 0 };
  const endpoints = [endpoint];
  const link = new RetryingLink({ endpoints, open, followLeader: true, maxInFlight: 1, ...timing });
  return failure(time.until(link.call(query(time)))).finally(() => link.close());
}

test('[REPLICA-14] a client behind a proxy tries it again after one silent member', async () => {
  const time = new VirtualTime();
  const members = ['a:1', 'b:1', 'c:1'];
  const opened: string[] = [];
  const open: OpenEndpoint = (address, events) => {
    if (opened.push(address) === 1) {
      time.setTimer(1, () => {
        events.opened('a');
        events.response({ type: 'leader', id: 0, address: '', members });
      });
      time.setTimer(200, () => events.closed('the node has stopped'));
    } else if (address === 'proxy:1') {
      time.setTimer(1, () => events.closed('connection refused'));
    }
    return { send: () => undefined, close: () => undefined };
  };
  await failureOver('proxy:1', open, time);
  const rounds = members.flatMap((member) => ['proxy:1', member]);
  assert.deepEqual(opened.slice(1, 7), rounds);
});

test('[REPLICA-14] a client calls a discovery that hangs only every 10 s', async () => {
  const time = new VirtualTime();
  let calls = 0;
  const endpoints = new Endpoints([], time, () => new Promise(() => void (calls += 1)));
  for (let second = 0; second < 15; second++) {
    void endpoints.rediscover();
    await time.advance(1_000);
  }
  assert.equal(calls, 2);
});

test('[REPLICA-14] a client that knows only a spare learns that its login is wrong', async () => {
  const time = new VirtualTime();
  const open: OpenEndpoint = (address, events) => {
    time.setTimer(1, () => {
      if (address === 'leader:1') return events.closed('wrong password', 'not-logged-in');
      events.response({ type: 'leader', id: 0, address: 'leader:1' });
      events.closed('it holds no data');
    });
    return { send: () => undefined, close: () => undefined };
  };
  const { code, message } = await failureOver('spare:1', open, time);
  assert.equal(code, 'not-logged-in');
  assert.match(message, /wrong password/);
});

test('[DIAL-5] a client outlasts a balancer that chooses a vanished node six times', async () => {
  const time = new VirtualTime();
  const members = ['a:1', 'b:1', 'c:1'];
  let dials = 0;
  const open: OpenEndpoint = (address, events) => {
    const dial = address === 'balancer:1' ? ++dials : 0;
    if (dial > 0) events.reached?.();
    if (dial === 1 || dial > 7) {
      events.opened(dial === 1 ? 'c' : 'b');
      time.setTimer(1, () => events.response({ type: 'leader', id: 0, address: 'a:1', members }));
    }
    const respond = (id: number) => events.response({ type: 'ok', id, payload: Buffer.of(dial) });
    return { send: ({ id }) => void (dial > 7 && respond(id)), close: () => undefined };
  };
  const timing = { environment: time, connectTimeoutMs: 1_000, silenceMs: 1_000, maxInFlight: 1 };
  const link = new RetryingLink({ endpoints: ['balancer:1'], open, followLeader: true, ...timing });
  await time.until(link.call(query(time)));
  assert.equal(dials, 8);
});

test('[DIAL-5] a client does not only alternate between members without a leader', async () => {
  const time = new VirtualTime();
  const members = ['a:1', 'b:1'];
  const open: OpenEndpoint = (address, events) => {
    const serves = address === 'new:1';
    time.setTimer(1, () => {
      if (serves && time.now() < 2_000) return events.closed('connection refused');
      events.opened(address);
      events.response({ type: 'leader', id: 0, address: serves ? address : '', members });
    });
    const respond = (id: number) => events.response({ type: 'ok', id, payload: Buffer.of() });
    return { send: ({ id }) => void (serves && respond(id)), close: () => undefined };
  };
  const timing = { environment: time, connectTimeoutMs: 500, silenceMs: 0, maxInFlight: 1 };
  const link = new RetryingLink({
    endpoints: ['a:1', 'new:1'],
    open,
    followLeader: true,
    ...timing,
  });
  await time.until(link.call(query(time)));
  assert.equal(link.nodeId, 'new:1');
});

/** Makes a call with the default timeouts, and returns the id of the node that has served it. */
async function servedBy(endpoints: string[], open: OpenEndpoint, time: VirtualTime) {
  const timing = { environment: time, connectTimeoutMs: 1_000, silenceMs: 0, maxInFlight: 1 };
  const link = new RetryingLink({ endpoints, open, followLeader: true, ...timing });
  await time.until(link.call(query(time, 5_000)));
  return link.nodeId;
}

for (const login of ['with', 'without']) {
  test(`[DIAL-5] a client ${login} a login gets past seven spares behind a balancer`, async () => {
    const time = new VirtualTime();
    let dials = 0;
    const open: OpenEndpoint = (address, events) => {
      const isSpare = address === 'balancer:1' && ++dials <= 7;
      const isRejected = isSpare && login === 'with';
      time.setTimer(1, () => {
        if (address !== 'balancer:1') return;
        if (!isRejected) events.opened(isSpare ? `spare ${dials}` : 'member');
        events.response({ type: 'leader', id: 0, address: 'a:1', members: ['a:1', 'b:1'] });
        if (isRejected) events.closed('it holds no data');
      });
      const error = {
        code: 'no-leader',
        message: '',
        outcome: 'not-applied',
        leader: 'a:1',
      } as const;
      const respond = (id: number) =>
        events.response(
          isSpare ? { type: 'error', id, ...error } : { type: 'ok', id, payload: Buffer.of() },
        );
      return { send: ({ id }) => void time.setTimer(1, () => respond(id)), close: () => undefined };
    };
    assert.equal(await servedBy(['balancer:1'], open, time), 'member');
  });
}

test('[DIAL-8] a distant client logs in at its first attempt', async () => {
  const time = new VirtualTime();
  let dials = 0;
  const open: OpenEndpoint = (_address, events) => {
    const node = `attempt ${++dials}`;
    time.setTimer(220, () => events.reached?.());
    time.setTimer(1_600, () => events.opened(node));
    const respond = (id: number) => events.response({ type: 'ok', id, payload: Buffer.of() });
    return { send: ({ id }) => respond(id), close: () => undefined };
  };
  assert.equal(await servedBy(['a:1', 'b:1', 'c:1'], open, time), 'attempt 1');
});

test('[BUSY-9] a slow handshake goes on while the client tries the other nodes', async () => {
  const time = new VirtualTime();
  const open: OpenEndpoint = (address, events) => {
    events.reached?.();
    const close = time.setTimer(3_500, () => events.opened(address));
    return { send: ({ id }) => events.response({ type: 'ok', id, payload: Buffer.of() }), close };
  };
  assert.match(await servedBy(['a:1', 'b:1', 'c:1'], open, time), /^[abc]:1$/);
});
