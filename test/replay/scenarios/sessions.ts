/** Sessions, their cached results, leases, locks, and the lock of the hash trees. */
import {
  derivedLease,
  leaseWith,
  queueKey,
  type FencingToken,
  type SessionId,
} from '../../../src/registry/index.ts';
import { get, leasePut, lock, oneKey, openLease, openSession, put, range } from '../commands.ts';
import { remove, times, txn } from '../commands.ts';
import type { Recorder, Scenario } from '../recorder.ts';

const UNKNOWN = 999 as SessionId;

function sessions(log: Recorder): void {
  const [a, b, c] = [log.session(), log.session(), log.session()];
  for (const session of [c, a, b]) {
    log.each([put(`z${session}`, 'v', { ephemeral: true }), lock('l')], session);
    log.send(put(`a${session}`, 'v', { ephemeral: true, ttlMs: 900 }), session);
  }
  log.send(put('a'), UNKNOWN);
  log.send(openSession({ ttlMs: 1000.5 }));
  log.send({ type: 'expireSessions', sessions: [c, UNKNOWN, a, c] });
  log.checkpoint();
  log.each(times(2, () => ({ type: 'closeSession', session: b })));
  const d = log.session();
  log.send({ type: 'closeSession', session: d }, { session: d, sequence: 1 });
}

function retries(log: Recorder): void {
  const session = log.session();
  log.send(put('a'), { sequence: 1 });
  log.send(put('a'), { session, sequence: 1, acknowledged: 1 });
  const increment = txn([{ type: 'increment', key: 'n', by: 1 }, range(oneKey('a'))]);
  const commands = [put('a'), increment, put(''), lock('l'), remove('a'), openSession()];
  // The second round gets the cached results, also for other commands with the same numbers.
  for (const round of [commands, commands, commands.toReversed()]) {
    for (const [i, command] of round.entries())
      log.send(command, { session, sequence: 12 - 2 * i });
  }
  for (const sequence of [11, 7, 6, 5]) log.send(increment, { session, sequence, acknowledged: 4 });
  log.send(increment, { session, sequence: 4 });
  log.send(increment, { session, sequence: 300, acknowledged: 200 });
  log.send(increment, { session, sequence: 200 });
}

const after = (session: SessionId, sequence: number) => ({ after: { session, sequence } });

/** Closes that depend on a lock: of a waiter, with another's token, and of the holder. */
function conditionalCloses(log: Recorder): void {
  const queue = times(2, () => {
    const session = log.session();
    log.send(lock('l'), { session });
    return session;
  });
  for (const session of queue.toReversed()) {
    for (const token of [4, 3, 2, 1] as FencingToken[]) {
      log.send({ type: 'closeSession', session, ifHeld: { name: 'l', token } });
    }
  }
}

/** Opening commands: new, repeated, rejected, after their session's end, and forgotten. */
function openings(log: Recorder): void {
  const request = { ttlMs: 10_000, label: 'l', metadata: new Uint8Array(1), trapExits: false };
  const opens = (id: number, isForLock = false, revision = 0, ttlMs = request.ttlMs) => ({
    opening: {
      ticket: { id: String(id).padStart(16), revision, isForLock },
      request: { ...request, ttlMs },
    },
  });
  const session = log.index as SessionId;
  log.each([put('a'), put('b'), openSession()], opens(1));
  log.each([lock('l'), lock('l')], opens(2, true));
  log.send(put('a'), { ...opens(3), session });
  for (const sequence of [2, 1]) log.send(put('a'), { ...opens(3), ...after(session, sequence) });
  log.send(put('a'), opens(4, false, 1e6));
  log.checkpoint();
  log.send({ type: 'closeSession', session });
  // A rejected session spends its ticket. The 2,048th pushes the first ones out.
  log.withoutCheckpoints(() => {
    for (let i = 0; i < 2_046; i++) log.send(put('a'), opens(10 + i, false, 0, 0));
  });
  for (const sender of [
    opens(1),
    opens(5, false, 0, 0),
    opens(1),
    opens(6, false, 1),
    opens(7, true),
  ]) {
    log.send(put('a'), sender);
  }
}

/** Ordered commands that arrive early, in their turn, again, and late. */
function writeOrder(log: Recorder): void {
  const [a, b] = [log.session(), log.session()];
  const senders = [
    { session: a, sequence: 4, ...after(b, 1) },
    { session: b, sequence: 1, ...after(a, 2) },
    { ...after(a, 2) },
    { session: a, sequence: 2, ...after(a, 1) },
    { session: a, sequence: 1, ...after(UNKNOWN, 0) },
  ];
  for (const sender of [...senders, ...senders.toReversed()]) log.send(put('a'), sender);
  log.checkpoint();
  for (const sender of senders) log.send(put('b'), sender);
  log.send(put('late'), { session: a, sequence: 3, ...after(a, 2) });
  log.send(put('unordered'), { session: a, sequence: 3 });
  log.send(put('c'), { session: a, sequence: 5, acknowledged: 4, ...after(a, 4) });
  log.send(put('c'), { session: a, sequence: 4, ...after(b, 1) });
  log.send(put('c'), { session: a, sequence: 5, ...after(UNKNOWN, 1) });
}

function leases(log: Recorder): void {
  const session = log.session();
  log.each([openLease(0), openLease(77), openLease(77), openLease(session)]);
  log.each([openLease(78, { ttlMs: 2 ** 33 }), openLease(79, { ttlMs: 2 ** 40 })]);
  const named = [
    leaseWith(77),
    leaseWith(76),
    leaseWith(88),
    derivedLease(session, 3),
    derivedLease(session, 4),
  ];
  for (const [i, lease] of named.entries()) {
    log.each([
      txn([leasePut(`k${i}`, { lease })]),
      txn([leasePut('s', { lease, isSession: true })]),
    ]);
    for (const operator of ['equal', 'notEqual', 'less', 'greater'] as const) {
      log.send(txn([], [{ ...oneKey('k0'), target: 'lease', operator, operand: lease }]));
    }
  }
  for (const key of ['k0', 'absent']) {
    log.send(txn([leasePut(key, { lease: undefined, ttlMs: 50 })]));
    log.send(txn([leasePut(key, { value: undefined }), get(key)]), {
      session,
      sequence: log.index,
    });
  }
  const last = log.expect('session', openLease(90)).session;
  log.send(txn([leasePut('last', { lease: leaseWith(90) })]));
  log.each([{ type: 'closeSession', session: last }, openLease(90)]);
}

const permits = (count: number, limit = 3) =>
  lock('s', { mode: 'semaphore', permits: count, limit });

function mixedLimits(log: Recorder): void {
  const callers = [1, 2, 3, 4, 0, 3].map((limit) => {
    const session = log.session();
    const terms = limit === 0 ? {} : ({ mode: 'semaphore', permits: 1, limit } as const);
    log.each([lock('mixed', terms), lock('mixed', { ...terms, limit: 1 })], session);
    return session;
  });
  for (const session of callers) {
    log.send(lock('mixed', { mode: 'semaphore', permits: 1, limit: 3 }, false), callers.at(-1));
    log.send({ type: 'closeSession', session });
  }
}

function locks(log: Recorder): void {
  mixedLimits(log);
  const [a, b, c] = [log.session(), log.session(), log.session()];
  log.send(lock('l'));
  const { token } = log.expect('lock', lock('l'), a);
  log.each([lock('l'), lock('l', { mode: 'shared' }), lock('l', { delayMs: 5 }), put('l')], a);
  log.each([lock('l', {}, false), lock('l'), lock('l', {}, false), put('l'), txn([put('l')])], b);
  const holds = {
    ...oneKey(queueKey('l', a)),
    target: 'createRevision',
    operator: 'equal',
  } as const;
  const fenced = txn([get(queueKey('l', a))], [{ ...holds, operand: token }]);
  const unlock = { type: 'unlock', name: 'l', session: a, token } as const;
  log.each([fenced, { ...unlock, session: b }, unlock, unlock, fenced, { ...unlock, name: '' }]);
  const next = log.expect('lock', lock('l'), b).token;
  for (const broken of [(next + 1) as FencingToken, next, next]) {
    log.send({ type: 'breakLock', name: 'l', token: broken, reason: 'stuck' });
  }
  log.send(lock('rw', { mode: 'shared' }), a);
  log.each([lock('rw', { mode: 'shared' }), put('rw'), put('rw', 'v', { lock: true })], b);
  log.send(lock('rw'), c);
  log.each(
    [permits(0), permits(4), lock('s', { permits: 1 }), permits(2), permits(1), put('s')],
    a,
  );
  log.each([permits(1, 4), lock('s'), permits(1), put('s')], b);
  log.each([permits(3), put('s')], c);
  log.each([lock('delayed', { delayMs: 100 }), lock('other', { delayMs: 0.5 })], a);
  log.send(lock('delayed'), b);
  log.send({ type: 'expireSessions', sessions: [a] });
  for (const afterMs of [99, 1]) {
    log.time += afterMs;
    log.each([lock('delayed'), put('delayed')], b);
  }
  log.send({ type: 'closeSession', session: b });
  log.each([lock('rw'), permits(3)], c);
}

function fences(log: Recorder): void {
  const [a, b] = [log.session(), log.session()];
  const { token: fence } = log.expect('lock', lock('l'), a);
  const fenced = { fences: new Map([['l', fence]]) };
  const writes = [
    put('l', 'v', { fence, ttlMs: 9000 }),
    { type: 'persist', key: 'l', fence },
    { ...txn([{ type: 'deleteRange', ...oneKey('l') }]), ...fenced },
    { ...txn([txn([{ type: 'increment', key: 'l', by: 1 }])]), ...fenced },
    { ...txn([get('l'), put('other')], [], [put('l')]), ...fenced },
    { ...txn([remove('l')]), ...fenced },
    { ...remove('l'), fence },
    put('l', 'v', { fence, lock: true }),
  ] as const;
  log.each(writes, a);
  log.each(writes, b);
  log.send({ type: 'breakLock', name: 'l', token: fence, reason: 'stuck' });
  log.each([...writes, lock('l'), ...writes], a);
  const shared = log.expect('lock', lock('rw', { mode: 'shared' }), a).token;
  const permit = log.expect('lock', permits(1), a).token;
  log.each([put('rw', 'v', { fence: shared }), put('s', 'v', { fence: permit })], a);
}

function trees(log: Recorder): void {
  const [a, b] = [log.session(), log.session()];
  const all = [{ type: 'updateTree' }, { type: 'releaseTree' }, { type: 'lockTree' }] as const;
  log.each(all);
  log.each([...all, put('a'), { type: 'lockTree' }], a);
  log.each(all, b);
  log.each(all, a);
  log.send({ type: 'closeSession', session: a });
  log.each(all, b);
}

export const SESSIONS: readonly Scenario[] = [
  { name: 'sessions', since: 1, write: sessions },
  { name: 'retries', since: 1, write: retries },
  { name: 'locks', since: 1, write: locks },
  { name: 'hash trees', since: 1, write: trees },
  { name: 'leases', since: 3, write: leases },
  { name: 'write order', since: 5, write: writeOrder },
  { name: 'opening commands', since: 6, write: openings },
  { name: 'conditional closes', since: 6, write: conditionalCloses },
  { name: 'fences', since: 5, write: fences },
];
