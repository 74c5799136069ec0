/** Nodes that accept a client and close the connection at once, as a stopping node does. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RetryingLink } from '../../src/client/link/retrying-link.ts';
import type { LinkCall, OpenEndpoint } from '../../src/client/link/link.ts';
import { failure } from './support/harness.ts';
import { VirtualTime } from './support/virtual-time.ts';
import { fixedDeadline } from '../../src/client/time/call-deadline.ts';

/**
 * Number of connections after which the nodes stop rejecting, so that a client without backoff
 * cannot block the test forever.
 */
const MOST_OPENED = 1_000;

function linkTo(endpoints: readonly string[], open: OpenEndpoint, time: VirtualTime): RetryingLink {
  return new RetryingLink({
    endpoints,
    open,
    environment: time,
    followLeader: false,
    maxInFlight: 10,
    connectTimeoutMs: 500,
    silenceMs: 0,
  });
}

const query = (time: VirtualTime, timeoutMs = 10_000): LinkCall => ({
  request: { type: 'query', consistency: 'local', query: new Uint8Array(0) },
  repeatable: true,
  deadline: fixedDeadline(time, timeoutMs),
});

test('[API-22] a node that closes connections at once is tried less often each time', async () => {
  const time = new VirtualTime();
  const openedAt: number[] = [];
  // Within one process all of this happens in one turn of the event loop.
  const open: OpenEndpoint = (address, events) => {
    openedAt.push(time.now());
    events.opened(address);
    if (openedAt.length < MOST_OPENED) queueMicrotask(() => events.closed('the node stopped'));
    return { send: () => undefined, close: () => undefined };
  };
  const link = linkTo(['this node'], open, time);
  const error = await failure(time.until(link.call(query(time))));
  assert.equal(error.code, 'connection-lost');
  assert.ok(openedAt.length > 5 && openedAt.length < 50, `${openedAt.length} connections`);
  link.close();
});

test('[API-22] the other endpoints are tried meanwhile', async () => {
  const time = new VirtualTime();
  let opened = 0;
  const open: OpenEndpoint = (address, events) => {
    opened++;
    events.opened(address);
    if (address !== 'c' && opened < MOST_OPENED) {
      queueMicrotask(() => events.closed('the node stopped'));
    }
    return {
      send: (request) => {
        if (address !== 'c' || request.type !== 'query') return;
        const payload = new Uint8Array(0);
        queueMicrotask(() => events.response({ type: 'ok', id: request.id, payload }));
      },
      close: () => undefined,
    };
  };
  const link = linkTo(['a', 'b', 'c'], open, time);
  const { response } = await time.until(link.call(query(time)));
  assert.equal(response.type, 'ok');
  assert.ok(opened <= 3, `${opened} connections`);
  link.close();
});

/** Endpoints that respond after `responseMs`, and the times at which they were tried. */
function slowEndpoints(
  time: VirtualTime,
  responseMs: number,
  isReached: boolean,
): { readonly open: OpenEndpoint; readonly triedAt: readonly number[] } {
  const triedAt: number[] = [];
  const open: OpenEndpoint = (address, events) => {
    triedAt.push(time.now());
    if (isReached) time.setTimer(1, () => events.reached?.());
    const cancel = time.setTimer(responseMs, () => events.opened(address));
    return {
      send: ({ type, id }) => {
        if (type === 'query') events.response({ type: 'ok', id, payload: new Uint8Array(0) });
      },
      close: cancel,
    };
  };
  return { open, triedAt };
}

test('[API-511] a node that responds late because it is busy gets more time', async () => {
  const time = new VirtualTime();
  const { open, triedAt } = slowEndpoints(time, 3_000, true);
  const link = linkTo(['busy'], open, time);
  const { response } = await time.until(link.call(query(time)));
  assert.equal(response.type, 'ok');
  assert.ok(triedAt.length <= 4, `${triedAt.length} attempts`);
  link.close();
});

test('[API-511] a machine that cannot be reached gets no more time', async () => {
  const time = new VirtualTime();
  const { open, triedAt } = slowEndpoints(time, 3_000, false);
  const link = linkTo(['gone'], open, time);
  assert.equal((await failure(time.until(link.call(query(time))))).code, 'connection-lost');
  assert.ok(triedAt.length > 6, `${triedAt.length} attempts`);
  link.close();
});

test('[API-511] a client that stood still waits again for the response', async () => {
  const time = new VirtualTime();
  const { open, triedAt } = slowEndpoints(time, 600, false);
  const link = linkTo(['a'], open, time);
  const called = link.call(query(time, 60_000));
  // The response has arrived, but the timeout fires before it is read.
  time.stall(20_000);
  assert.equal((await time.until(called)).response.type, 'ok');
  assert.equal(triedAt.length, 1);
  link.close();
});
