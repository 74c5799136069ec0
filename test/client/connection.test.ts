/** One connection, with responses that arrive twice or after their calls were given up. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { Connection } from '../../src/client/link/connection.ts';
import type { EndpointEvents, WatchSubscriber } from '../../src/client/link/link.ts';
import { ResumableWatch } from '../../src/client/link/resumable-watch.ts';
import type { ClientEnvironment } from '../../src/client/time/environment.ts';

const ignore = (): void => {};

function connecting(onOpen: (node: EndpointEvents) => void = ignore) {
  const seen: string[] = [];
  const timers = new Set<() => void>();
  const setTimer = (_: number, fire: () => void) => {
    timers.add(fire);
    return () => void timers.delete(fire);
  };
  const environment = { now: () => 0, setTimer } as ClientEnvironment;
  let node!: EndpointEvents;
  const close = mock.fn();
  const connection = new Connection({
    address: 'a:1',
    open: (_, events) => {
      node = events;
      onOpen(node);
      return { send: ({ type, id }) => seen.push(`${type} ${id}`), close };
    },
    environment,
    events: { opened: ignore, closed: () => seen.push('closed'), leader: ignore, arrival: ignore },
    connectTimeoutMs: 1,
    silenceMs: 0,
  });
  connection.connect();
  const send = (): void =>
    connection.send({
      request: (_, id) => ({ type: 'status', id }),
      response: ({ id }) => seen.push(`response ${id}`),
      lost: () => seen.push('lost'),
    });
  const respond = (id: number): void => node.response({ type: 'ok', id, payload: Buffer.alloc(0) });
  return { close, connection, environment, node, send, respond, seen, timers };
}

function connected(): ReturnType<typeof connecting> {
  const scene = connecting();
  scene.node.opened('a');
  return scene;
}

test('a response reaches its call once, and never after the call was given up', () => {
  const { connection, send, respond, seen } = connected();
  for (let i = 0; i < 3; i++) send();
  seen.length = 0;
  for (const id of [2, 2]) connection.forget(id);
  connection.retire();
  for (const id of [1, 1, 2, 3, 3]) respond(id);
  assert.deepEqual(seen, ['cancel 2', 'response 1', 'response 3', 'closed']);
});

test('a success resets the count of rejections in a row', () => {
  const { connection, send, respond } = connected();
  assert.deepEqual([connection.countRejection(), connection.countRejection()], [1, 2]);
  send();
  respond(1);
  assert.equal(connection.countRejection(), 1);
});

test('a connection keeps the last level that its node has named', () => {
  const { connection, node } = connected();
  node.response({ type: 'leader', id: 0, address: '', level: 3 });
  node.response({ type: 'leader', id: 0, address: '' });
  assert.equal(connection.level, 3);
});

test('a connection that ends loses each call once, and keeps neither calls nor timers', () => {
  const opening = connecting();
  opening.connection.close('the test is over');
  assert.equal(opening.timers.size, 0);
  const { connection, node, send, seen } = connected();
  send();
  for (const reason of ['reset', 'reset again']) node.closed(reason);
  assert.deepEqual(seen, ['status 1', 'closed', 'lost']);
  assert.equal(connection.isIdle, true);
});

test('a connection that ends while its channel is opened closes that channel', () => {
  const { close, seen } = connecting((node) => node.closed('refused'));
  assert.deepEqual([close.mock.callCount(), seen], [1, ['closed']]);
});

test('a watch whose node stops is detached, and placed again after a pause', () => {
  const { connection, environment, node, seen, timers } = connected();
  const subscriber = {
    request: (id: number) => ({ type: 'watch', id }),
    detached: () => void seen.push('detached'),
  } as WatchSubscriber;
  const place = (one: ResumableWatch): void => connection.send(one);
  const random = { ...environment, random: () => 0 };
  new ResumableWatch(subscriber, random, {
    attach: place,
    rejected: ignore,
    closed: ignore,
  }).resume();
  node.response({ type: 'watchEnded', id: 1, code: 'stopped', message: '', resumeFrom: 0 });
  assert.deepEqual(seen, ['watch 1', 'detached']);
  for (const fire of timers) fire();
  assert.deepEqual(seen, ['watch 1', 'detached', 'watch 2']);
});

test('a watch that is renewed or moves to another connection cancels its request', () => {
  const { connection, environment, seen } = connected();
  const subscriber = { request: (id: number) => ({ type: 'watch', id }) } as WatchSubscriber;
  const host = {
    attach: (one: ResumableWatch) => connection.send(one),
    rejected: ignore,
    closed: ignore,
  };
  const watch = new ResumableWatch(subscriber, environment, host);
  watch.resume();
  watch.renew();
  watch.leave(connection);
  assert.deepEqual(seen.splice(0), ['watch 1', 'cancel 1', 'watch 2']);
  watch.leave(connected().connection);
  assert.deepEqual([seen, watch.isAttached], [['cancel 2'], false]);
});

test('a connection that has ended ignores what still arrives', () => {
  const { connection, node } = connected();
  connection.close('the test is over');
  node.response({ type: 'leader', id: 0, address: '', level: 3 });
  assert.equal(connection.level, 0);
});
