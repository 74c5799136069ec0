/** Watches as etcd's clients use them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Draft, Message } from '../../src/gateways/etcd/api/index.ts';
import { bytes, served, text } from './support/node.ts';

const both = served();

async function write(key: string, value: string): Promise<number> {
  const { header } = await both().etcd.call('Put', { key: bytes(key), value: bytes(value) });
  return header!.revision;
}

function shown({ events }: Message<'WatchResponse'>): readonly string[] {
  return events.map(({ type, kv, prev_kv: before }) => {
    const previous = before === undefined ? '' : ` was ${text(before.value)}`;
    return `${type === 1 ? 'delete' : 'put'} ${text(kv?.key)}=${text(kv?.value)}${previous}`;
  });
}

const under = (prefix: string): Draft<'WatchCreateRequest'> => ({
  key: bytes(`${prefix}/`),
  range_end: bytes(`${prefix}0`),
});

test('[ETCD-6] a watch confirms its creation, and then sends each change', async () => {
  const { etcd } = both();
  const watches = etcd.open('Watch');
  watches.send({ create_request: { ...under('a'), prev_kv: true } });
  const created = await watches.next();
  assert.deepEqual([created.watch_id, created.created, created.canceled], [0n, true, false]);
  const revision = await write('a/1', 'x');
  assert.equal(created.header?.revision, revision - 1);
  await write('b/1', 'elsewhere');
  await write('a/1', 'y');
  await etcd.call('DeleteRange', { key: bytes('a/1') });
  const seen = [await watches.next(), await watches.next(), await watches.next()];
  assert.deepEqual(seen.flatMap(shown), ['put a/1=x', 'put a/1=y was x', 'delete a/1= was y']);
  const last = seen.at(-1)!;
  assert.equal(last.events[0]?.kv?.mod_revision, last.header?.revision);
  watches.cancel();
});

test('[ETCD-6] a watch can begin earlier, and leave out puts or deletes', async () => {
  const { etcd } = both();
  const start = await write('f/1', 'x');
  await write('f/2', 'y');
  await etcd.call('DeleteRange', under('f'));
  const watches = etcd.open('Watch');
  const [NO_PUT, NO_DELETE] = [0, 1];
  watches.send({ create_request: { ...under('f'), start_revision: start, filters: [NO_DELETE] } });
  watches.send({ create_request: { ...under('f'), start_revision: start, filters: [NO_PUT] } });
  const seen = new Map<bigint, string[]>([
    [0n, []],
    [1n, []],
  ]);
  while ([...seen.values()].some((events) => events.length < 2)) {
    const message = await watches.next();
    seen.get(message.watch_id)!.push(...shown(message));
  }
  assert.deepEqual(seen.get(0n), ['put f/1=x', 'put f/2=y']);
  assert.deepEqual(seen.get(1n), ['delete f/1=', 'delete f/2=']);
  watches.cancel();
});

test('[ETCD-6] a watch has the id that its client chose, or a free one', async () => {
  const watches = both().etcd.open('Watch');
  watches.send({ create_request: { ...under('i'), watch_id: 1n } });
  watches.send({ create_request: under('i') });
  watches.send({ create_request: under('i') });
  const ids = [await watches.next(), await watches.next(), await watches.next()];
  assert.deepEqual(
    ids.map((one) => one.watch_id),
    [1n, 0n, 2n],
  );
  watches.send({ create_request: { ...under('i'), watch_id: 2n } });
  const { cancel_reason: reason, watch_id: id, canceled } = await watches.next();
  assert.deepEqual([id, canceled], [-1n, true]);
  assert.equal(reason, 'mvcc: duplicate watch ID provided on the WatchStream');
  watches.send({ create_request: { key: bytes('b'), range_end: bytes('a') } });
  assert.equal((await watches.next()).cancel_reason, 'mvcc: watcher range is empty');
  // A rejected watch uses up no id.
  watches.send({ create_request: { ...under('i'), start_revision: 1 } });
  const { watch_id: next, header } = await watches.next();
  assert.deepEqual([next, header?.revision], [3n, 1]);
  watches.send({ cancel_request: { watch_id: 3n } });
  assert.equal((await watches.next()).canceled, true);
  for (const watch_id of [0n, 5n, 1n]) watches.send({ cancel_request: { watch_id } });
  const cancelled = [await watches.next(), await watches.next()];
  assert.deepEqual(
    cancelled.map((one) => [one.watch_id, one.canceled]),
    [
      [0n, true],
      [1n, true],
    ],
  );
  await write('i/1', 'x');
  assert.equal((await watches.next()).watch_id, 2n);
  watches.cancel();
});

test('[ETCD-6] on request a client learns that it was sent everything', async () => {
  const watches = both().etcd.open('Watch');
  watches.send({ create_request: under('p') });
  watches.send({ create_request: under('q') });
  await watches.next();
  await watches.next();
  await write('p/1', 'x');
  const revision = await write('elsewhere', 'y');
  assert.deepEqual(shown(await watches.next()), ['put p/1=x']);
  watches.send({ progress_request: {} });
  const { watch_id: id, header, events } = await watches.next();
  assert.deepEqual([id, header?.revision, events], [-1n, revision, []]);
  // A watch from an earlier revision gets progress, too, though nothing is written.
  watches.send({ create_request: { ...under('q'), start_revision: revision - 1 } });
  assert.equal((await watches.next()).created, true);
  watches.send({ progress_request: {} });
  const again = await watches.next();
  assert.deepEqual([again.watch_id, again.header?.revision], [-1n, revision]);
  watches.cancel();
});

test('[ETCD-6] no watch was sent more than a progress response reports', async () => {
  const { etcd } = both();
  const watches = etcd.open('Watch');
  for (const prefix of ['u', 'v', 'w']) watches.send({ create_request: under(prefix) });
  for (let i = 0; i < 3; i++) await watches.next();
  const writing = Array.from({ length: 200 }, (_, i) => write(`${i % 2 === 0 ? 'u' : 'v'}/1`, ''));
  const requests = 5;
  for (let i = 0; i < requests; i++) {
    watches.send({ progress_request: {} });
    await sleep(2);
  }
  let last = 0;
  for (let received = 0; received < requests;) {
    const { watch_id: id, header, events } = await watches.next();
    if (id === -1n) received += 1;
    else last = Math.max(last, events.at(-1)?.kv?.mod_revision ?? 0);
    assert.ok(id !== -1n || header!.revision >= last, `${header!.revision} after ${last}`);
  }
  await Promise.all(writing);
  watches.cancel();
});

test('[ETCD-6] a watch is notified if the events of the latest revision are gone', async () => {
  const { node, etcd } = both();
  await write('last/1', 'x');
  const { revision } = (await etcd.call('DeleteRange', { key: bytes('last/1') })).header!;
  await node.registry.compact(revision);
  const watch = etcd.open('Watch');
  watch.send({ create_request: { ...under('last'), start_revision: revision } });
  assert.equal((await watch.next()).created, true);
  const end = await watch.next();
  assert.deepEqual([end.canceled, end.compact_revision], [true, revision + 1]);
  watch.send({ create_request: { ...under('last'), start_revision: end.compact_revision } });
  assert.equal((await watch.next()).created, true);
  await write('last/2', 'y');
  assert.deepEqual(shown(await watch.next()), ['put last/2=y']);
  watch.cancel();
});

test('[ETCD-6] a watch of what was compacted ends with the revision to go on from', async () => {
  const { etcd } = both();
  const first = await write('c/1', 'x');
  const revision = await write('c/1', 'y');
  await write('c/1', 'z');
  await etcd.call('Compact', { revision });
  const watches = etcd.open('Watch');
  watches.send({ create_request: { ...under('c'), start_revision: first } });
  assert.equal((await watches.next()).created, true);
  const end = await watches.next();
  assert.deepEqual([end.canceled, end.compact_revision, end.cancel_reason], [true, revision, '']);
  watches.send({ create_request: { ...under('c'), start_revision: end.compact_revision } });
  assert.equal((await watches.next()).created, true);
  assert.deepEqual(shown(await watches.next()), ['put c/1=y', 'put c/1=z']);
  watches.cancel();
});

test('[ETCD-6] watches of the same keys get the events as each of them wants them', async () => {
  const { etcd } = both();
  await write('s/1', 'x');
  const [NO_PUT, NO_DELETE] = [0, 1];
  const wishes = [{}, { watch_id: 7n }, { prev_kv: true }, { filters: [NO_PUT, NO_DELETE] }, {}];
  const streams = wishes.map((wish) => {
    const stream = etcd.open('Watch');
    stream.send({ create_request: { ...under('s'), ...wish } });
    return stream;
  });
  for (const stream of streams) await stream.next();
  await write('s/1', 'y');
  // The fourth watch gets no events, so its next message confirms the cancellation.
  streams[3]!.send({ cancel_request: { watch_id: 0n } });
  const seen: unknown[] = [];
  for (const stream of streams) {
    const message = await stream.next();
    seen.push([message.watch_id, ...shown(message)]);
    stream.cancel();
  }
  const plain = [0n, 'put s/1=y'];
  assert.deepEqual(seen, [plain, [7n, 'put s/1=y'], [0n, 'put s/1=y was x'], [0n], plain]);
});

test('[ETCD-6] a watch without a key is created, and no key is in it', async () => {
  const { etcd } = both();
  const watches = etcd.open('Watch');
  watches.send({ create_request: {} });
  const { created, canceled } = await watches.next();
  assert.deepEqual([created, canceled], [true, false]);
  watches.send({ create_request: under('keyless') });
  await watches.next();
  await write('keyless/1', 'x');
  assert.equal((await watches.next()).watch_id, 1n);
  watches.cancel();
});

test('[ETCD-6] the id of a watch has 64 bits', async () => {
  const watches = both().etcd.open('Watch');
  const ids = [2n ** 62n, 2n ** 62n + 1n];
  for (const watch_id of ids) watches.send({ create_request: { ...under('wide'), watch_id } });
  assert.deepEqual([(await watches.next()).watch_id, (await watches.next()).watch_id], ids);
  watches.send({ cancel_request: { watch_id: ids[0] } });
  assert.equal((await watches.next()).watch_id, ids[0]);
  await write('wide/1', 'x');
  assert.equal((await watches.next()).watch_id, ids[1]);
  watches.cancel();
});

test('[ETCD-764] events of the compacted revision have no previous value', async () => {
  const { etcd } = both();
  await write('prev/1', 'x');
  const revision = await write('prev/1', 'y');
  await write('prev/1', 'z');
  await etcd.call('Compact', { revision });
  const watches = etcd.open('Watch');
  watches.send({ create_request: { ...under('prev'), start_revision: revision, prev_kv: true } });
  await watches.next();
  assert.deepEqual(shown(await watches.next()), ['put prev/1=y', 'put prev/1=z was y']);
  watches.cancel();
});
