/** Keys, their expiry and history, batches, and malformed commands. */
import {
  MAX_COMMAND_ITEMS,
  queueKey,
  type FencingToken,
  type RegistryCommand,
  type Revision,
  type SessionId,
} from '../../../src/registry/index.ts';
import { DATE, get, lock, mapPut, oneKey, openMap, openSession, openTable } from '../commands.ts';
import { put, range, readAt, remove, store, text, times, txn, under } from '../commands.ts';
import type { Recorder, Scenario } from '../recorder.ts';

function keys(log: Recorder): void {
  const session = log.session();
  log.each([put('a'), put('a', 'again'), put('a', ''), remove('a'), remove('a'), put('a')]);
  log.each([put('ttl', 'v', { ttlMs: 100 }), { type: 'persist', key: 'ttl' }]);
  log.each([put('ttl', 'v', { ttlMs: -1 }), put('ttl', 'v', { ttlMs: 0.5 })]);
  const owned = [put('own', 'v', { ephemeral: true }), put('held', 'v', { lock: true })];
  log.each(owned);
  log.each(owned, session);
  log.each([put('held'), remove('held'), { type: 'persist', key: 'held' }]);
  log.each([
    { type: 'persist', key: 'a' },
    { type: 'persist', key: 'absent' },
  ]);
  // Rejections quote these keys in different ways.
  const odd = ['', '\0k', '\0\xff\x1f ~\x7f', `\0${text(79)}`, `\0${text(80)}`, '\0\xc3\xa4'];
  for (const key of [...odd, queueKey('a', session)]) log.each([put(key), remove(key)]);
  // The store keeps values of these lengths in different ways.
  for (const length of [256, 257, 1024, 1025, 16_384, 16_385]) {
    log.send(put(`long/${length}`, text(length)));
  }
  log.send(put(text(40)));
  log.limits({ maxKeyBytes: 8 });
  log.each([put(text(40)), { type: 'persist', key: text(40) }, remove(text(40)), remove(text(40))]);
  // Cluster time is rounded down, and never decreases.
  log.time += 0.75;
  log.send(put('late'));
  log.time -= 500;
  log.send(put('early'));
}

function expiry(log: Recorder): void {
  const session = log.session();
  log.send(put('edge', 'v', { ttlMs: 100 }));
  for (const afterMs of [99, 1]) {
    log.time += afterMs;
    log.send(txn([get('edge')]));
  }
  const token = 1 as FencingToken;
  const commands: RegistryCommand[] = [
    put('e/39'),
    remove('e/38'),
    { type: 'persist', key: 'e/37' },
    lock('e/36'),
    { type: 'unlock', name: 'e/35', session, token },
    { type: 'breakLock', name: 'e/34', token, reason: '' },
    txn(
      [txn([get('e/33')])],
      [{ ...oneKey('e/32'), target: 'version', operator: 'less', operand: 1 }],
    ),
    txn([range(under('e'), { limit: 1 })]),
    openSession(),
    openTable('t'),
    store('k'),
    openMap('m'),
    mapPut('m', 'k'),
    { type: 'lockTree' },
    { type: 'compact', revision: 1 as Revision },
    { type: 'expireSessions', sessions: [] },
  ];
  // Each command meets a backlog of expired keys, some of which expire at the same time.
  for (const command of commands) {
    log.send(txn(times(40, (i) => put(`e/${39 - i}`, '', { ttlMs: 20 - (i >> 2) }))));
    log.time += 20;
    log.send(command, session);
    log.checkpoint();
    log.tick();
  }
}

function largeBacklog(log: Recorder): void {
  log.limits({ maxTxnOps: 2200 });
  log.send(txn(times(2200, (i) => put(`e/${i}`, '', { ttlMs: 10 }))));
  log.tick(10);
  log.checkpoint();
  log.send(openTable('t'));
  log.send({ type: 'compact', revision: log.tick().revision }, { node: '' });
}

/** The summary of compacted deletes is merged when it reaches 2,048 spans. */
function compactedDeletes(log: Recorder): void {
  log.limits({ maxTxnOps: 2047, historyRevisions: 1 });
  for (const count of [2047, 1]) {
    log.send(txn(times(count, (i) => put(`d/${count + i}`, ''))));
    log.each([txn([{ type: 'deleteRange', ...under('d') }]), put('a')]);
    log.checkpoint();
  }
}

/** Moves small records, byte by byte, across the end of a snapshot's first block. */
function snapshotBlocks(log: Recorder): void {
  log.limits({ historyRevisions: 1 });
  log.send(txn([put('b', text(64_800)), ...times(80, (i) => put(`c${i}`, ''))]));
  log.send(put('d'));
  for (let length = 0; length < 20; length++) {
    log.each([put('a', text(length)), put('d'), put('d')]);
    log.checkpoint();
  }
}

function history(log: Recorder): void {
  for (const key of ['a', 'b', text(128), `${text(128)}y`, 'c']) log.each([put(key), remove(key)]);
  const { revision: last } = log.tick();
  for (const revision of [last + 1, 4, 4, 3, last - 1] as Revision[]) {
    log.send({ type: 'compact', revision }, { node: revision === 4 ? 'a' : '' });
    log.each([readAt(revision - 1), readAt(revision)]);
    log.checkpoint();
  }
  log.limits({ historyMs: 100 });
  log.tick(100);
  log.each([readAt(last - 1), readAt(last)]);
  log.limits({ historyRevisions: 2 });
  const takeover = { type: 'compact', revision: last, takesOver: true } as const;
  log.each([takeover, takeover, put('a'), put('b'), put('c'), put('d')]);
  if (log.level < 4) return;
  // A client's takeover suspends the limits of history for an hour, while there is spare memory.
  log.memory(1_000_000);
  const { revision } = log.tick();
  log.send({ ...takeover, revision });
  log.each(times(4, (i) => put(`k${i}`)));
  for (const afterMs of [3_599_999, 1]) {
    log.tick(afterMs);
    log.send(readAt(revision));
  }
}

const batch = (...commands: Uint8Array[]): RegistryCommand => ({ type: 'joined', commands });

function batches(log: Recorder): void {
  const session = log.session();
  const parts = [put('a'), lock('l'), txn([get('a')]), remove('a'), put(''), openSession()];
  const numbered = parts.map((part, i) => log.encode(part, { session, sequence: i + 1 }));
  log.each([batch(...numbered), batch(...numbered), batch()]);
  log.send(batch(log.encode(batch()), Uint8Array.of(5), log.encode({ type: 'persist', key: 'a' })));
  log.send(batch(...times(40, (i) => log.encode(put(`k${i}`, 'v', { ttlMs: 5 })))));
  log.time += 5;
  log.send(batch(log.encode(put('a')), log.encode(put('b'))));
  if (log.level < 4) return;
  log.raw(log.encode(put('skipped'), { session, sequence: 9 }), '0');
  log.send(put('skipped'), { session, sequence: 9 });
  log.raw(log.encode(batch(log.encode(put('c')), log.encode(put('d')))), '2');
}

function malformed(log: Recorder): void {
  const whole = log.encode(put('key'));
  const withByte = (at: number, byte: number): Uint8Array => whole.with(at, byte);
  for (const length of [0, 1, 5, 8, whole.length - 1]) log.raw(whole.subarray(0, length));
  log.raw(Uint8Array.of(...whole, 0));
  // The format version, the command's number, and its flags.
  for (const bytes of [withByte(0, 4), withByte(6, 0), withByte(6, 200), withByte(-1, 4)]) {
    log.raw(bytes);
  }
  for (const count of [MAX_COMMAND_ITEMS, MAX_COMMAND_ITEMS + 1]) {
    log.send({ type: 'expireSessions', sessions: times(count, () => 99 as SessionId) });
  }
}

function changedTtls(log: Recorder): void {
  const session = log.session();
  log.each([put('plain'), put('ttl', 'v', { ttlMs: 100 })]);
  log.each([put('own', 'v', { ephemeral: true }), put('held', 'v', { lock: true })], session);
  for (const key of ['absent', 'plain', 'ttl', 'own', 'held', '\0k']) {
    log.time += 1;
    log.send(txn([{ type: 'expire', key: `${key}/none`, ttlMs: 5 }]));
    log.send(put(key, 'kept', { ttlMs: 70, keepTtl: true, ephemeral: true }), { session });
    for (const ttlMs of [-1, 0, 50]) log.send(txn([{ type: 'expire', key, ttlMs }, get(key)]));
    log.send(txn([put(key, 'again', { keepTtl: true })]));
  }
  log.send(txn([put('twice'), { type: 'expire', key: 'twice', ttlMs: 5 }]));
  log.send(txn([{ type: 'expire', key: 'twice', ttlMs: 5 }, put('twice')]));
  for (const ttlMs of [-1, 20, 90]) log.send(txn([{ type: 'increment', key: 'n', by: 1, ttlMs }]));
  log.time += 50;
  log.send(txn([{ type: 'expire', key: 'ttl', ttlMs: 5 }]));
}

function dates(log: Recorder): void {
  const day = 86_400_000;
  // Differences within the tolerance are ignored, and a clock far ahead is forgotten.
  for (const aheadMs of [0, 50, 51, 1, 0, day, 0, day + 1, 0]) {
    log.time += 10;
    log.note(DATE + log.time + aheadMs);
    log.checkpoint();
  }
  for (let i = 0; i < 66; i++) log.note(DATE + 10_000 + 100 * i);
}

export const KEYS: readonly Scenario[] = [
  { name: 'keys', since: 1, write: keys },
  { name: 'expiry', since: 1, write: expiry },
  { name: 'a large backlog of expired keys', since: 1, write: largeBacklog },
  { name: 'history', since: 1, write: history },
  { name: 'compacted deletes', since: 4, write: compactedDeletes },
  { name: 'blocks of a snapshot', since: 1, write: snapshotBlocks },
  { name: 'malformed commands', since: 1, write: malformed },
  { name: 'batches', since: 3, write: batches },
  { name: "leaders' dates", since: 3, write: dates },
  { name: 'changed and kept TTLs', since: 7, write: changedTtls },
];
