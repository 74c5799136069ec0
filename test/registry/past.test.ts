import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  decodeQuery,
  defaultLimits,
  encodeQuery,
  EXCLUSIVE,
  type LockInfo,
  type LockQueueEntry,
  type PastResponse,
  type PastQuery,
  type Revision,
  type SessionId,
} from '../../src/registry/index.ts';
import { QUEUE_ENTRY_UNITS } from '../../src/registry/queries/lock-history.ts';
import type { QueryResponse } from '../../src/registry/schema/query-types.ts';
import { MAX_QUERY_SCANNED } from '../../src/registry/queries/scan.ts';
import { runQuery } from '../../src/registry/query.ts';
import { RegistryState } from '../../src/registry/state.ts';
import { NODE } from '../../src/registry/store/rights.ts';
import { Session } from '../../src/registry/store/session-table.ts';
import { anyLog } from './generate.ts';
import { responseOf, rejected, resultOf, Rig } from './rig.ts';

const ALL = { start: '\x01', end: undefined, limit: 0 } as const;
const rev = (revision: number): Revision => revision as Revision;

/** The fields that do not depend on the time of the query. */
function placeOf({ session, token, terms, held, delayed, since }: LockQueueEntry): object {
  return { session, token, terms, held, delayed, since };
}

function lockOf({ name, held, permits, waiting, holders }: LockInfo): object {
  return { name, held, permits, waiting, holders: holders.map(placeOf) };
}

function locksNow(rig: Rig): object[] {
  return responseOf(rig.ask({ type: 'locks', ...ALL }), 'locks').locks.map(lockOf);
}

function locksAt(rig: Rig, revision: number): object[] {
  const result = rig.ask({ type: 'pastLocks', ...ALL, revision: rev(revision) });
  return responseOf(result, 'pastLocks').locks.map(lockOf);
}

function queueOf(rig: Rig, name: string, revision?: number): object[] {
  const page = { name, after: 0, limit: 0 };
  const result =
    revision === undefined
      ? rig.ask({ type: 'lockQueue', ...page })
      : rig.ask({ type: 'pastQueue', ...page, revision: rev(revision) });
  return responseOf(result, 'lockQueue').queue.map(placeOf);
}

function sessionsAt(rig: Rig, revision: number): number[] {
  const result = rig.ask({ type: 'pastSessions', revision: rev(revision), after: 0, limit: 0 });
  return responseOf(result, 'pastSessions').sessions.map(({ id }) => id);
}

function sessionsNow(rig: Rig): number[] {
  const result = rig.ask({ type: 'sessions', after: 0, limit: 0 });
  return responseOf(result, 'sessions').sessions.map(({ id }) => id);
}

test('[PAST-1] [PAST-2] locks, queues and sessions at a revision are those it had', async () => {
  await fc.assert(
    fc.property(anyLog(50), fc.nat({ max: 50 }), (log, raiseAfter) => {
      const rig = new Rig();
      const seen = new Map<number, { locks: object[]; job: object[]; sessions: number[] }>();
      for (const [i, { command, header, advanceMs }] of log.entries()) {
        rig.time += advanceMs;
        if (i === raiseAfter) rig.raise();
        rig.do(command, header);
        const now = { locks: locksNow(rig), job: queueOf(rig, 'job'), sessions: sessionsNow(rig) };
        seen.set(rig.machine.view.revision, now);
      }
      for (const [revision, then] of seen) {
        if (revision < Math.max(rig.machine.view.compactRevision, 1)) continue;
        assert.deepEqual(locksAt(rig, revision), then.locks, `locks at ${revision}`);
        assert.deepEqual(queueOf(rig, 'job', revision), then.job, `queue at ${revision}`);
        assert.deepEqual(sessionsAt(rig, revision), then.sessions, `sessions at ${revision}`);
      }
    }),
    { numRuns: 30 },
  );
});

type Changes = Extract<PastResponse, { type: 'changes' }>;

function changes(rig: Rig, some: Partial<Extract<PastQuery, { type: 'changes' }>> = {}): Changes {
  const all = { type: 'changes', ...ALL, before: rev(0), after: rev(0) } as const;
  return responseOf(rig.ask({ ...all, ...some }), 'changes');
}

/** Each change as one line: type, key, session, then the cause if it was no command. */
function linesOf({ revisions }: Changes): string[][] {
  return revisions.map((revision) =>
    revision.changes.map(({ type, key, session, cause, reason }) =>
      [type, key, session, cause === 'request' ? '' : cause, reason].filter(Boolean).join(' '),
    ),
  );
}

test('[PAST-3] changes say which session got a lock, waited, lost it or left the queue', () => {
  const rig = new Rig();
  rig.put('first', '');
  const [first, second, third, fourth] = [rig.open(), rig.open(), rig.open(), rig.open()];
  const token = rig.token('job', first);
  rig.token('job', second, { ...EXCLUSIVE, delayMs: 50 });
  rig.token('job', third);
  // Moves the places to other keys, which changes nothing for the lock.
  rig.raise();
  const lastToken = rig.token('job', fourth);
  rig.unlock('job', third, rig.token('job', third));
  rig.do({ type: 'breakLock', name: 'job', token, reason: 'it hangs' });
  rig.do({ type: 'expireSessions', sessions: [second] });
  rig.time += 50;
  rig.tick();
  rig.put('job', 'v', { by: fourth });
  rig.put('own', 'v', { by: fourth, ephemeral: true });
  rig.close(fourth);
  const result = changes(rig, { before: rev(0), after: rev(1) });
  assert.deepEqual(linesOf(result).toReversed(), [
    [`locked job ${first}`],
    [`waits job ${second}`],
    [`waits job ${third}`],
    [`waits job ${fourth}`],
    [`left job ${third}`],
    [`unlocked job ${first} broken it hangs`, `locked job ${second}`],
    [`delayed job ${second}`],
    [`unlocked job ${second} expired`, `locked job ${fourth}`],
    ['put job'],
    [`put own ${fourth}`],
    [`delete own ${fourth} sessionEnded`, `unlocked job ${fourth} sessionEnded`],
  ]);
  assert.equal(result.next, 0);
  const [ended, ownPut] = result.revisions;
  assert.deepEqual([ended?.session, ownPut?.session, ownPut?.node], [0, fourth, 'a']);
  assert.equal(ended?.changes[1]?.token, lastToken);
  const known = new Map(result.sessions.map(({ id, end }) => [id, end?.why]));
  assert.deepEqual(
    [known.get(second), known.get(third), known.get(fourth)],
    ['expired', undefined, 'closed'],
  );
});

test('[PAST-3] changes of a prefix leave out other keys, maps and tables', () => {
  const rig = new Rig();
  rig.put('a/1', 'v');
  const by = { session: rig.open() };
  const map = { map: 'm', created: rev(0) };
  const opened = rig.do({ type: 'openMap', ...map, persist: true, prune: false }, by);
  const { created } = resultOf(opened, 'map');
  rig.do({ type: 'mapPut', map: 'm', created, key: 'k', value: new Uint8Array(1) }, by);
  rig.put('b/1', 'v');
  rig.lock('a/2', rig.open());
  assert.deepEqual(linesOf(changes(rig, { start: 'a/', end: 'a0' })), [
    ['locked a/2 6'],
    ['put a/1'],
  ]);
  assert.deepEqual(linesOf(changes(rig)), [
    ['locked a/2 6'],
    ['put b/1'],
    ['put \0mm\0k'],
    ['put a/1'],
  ]);
});

test('[PAST-4] changes come in pages, limited by number, size and work', () => {
  const rig = new Rig();
  // Deriving what a change meant for a lock scans its whole queue.
  const waiting = Math.ceil(Math.sqrt((2 * MAX_QUERY_SCANNED) / QUEUE_ENTRY_UNITS));
  for (let i = 0; i < waiting; i++) rig.token('job', rig.open());
  const page = changes(rig);
  assert.ok(page.revisions.length > 0 && page.next > 1, `${page.revisions.length} revisions`);
  const rest = changes(rig, { before: page.next });
  assert.deepEqual([page.revisions.length + rest.revisions.length, rest.next], [waiting, 0]);
  assert.match(linesOf(rest).at(-1)![0]!, /^locked job/);
  for (let i = 0; i < 3; i++) rig.put('b', 'x'.repeat(600_000));
  const newest = rig.machine.view.revision;
  const large = changes(rig);
  assert.deepEqual([large.revisions.length, large.next], [1, newest]);
  const two = changes(rig, { before: rev(newest - 2), limit: 2 });
  assert.deepEqual(
    two.revisions.map(({ revision }) => revision),
    [newest - 3, newest - 4],
  );
  assert.equal(two.next, newest - 4);
});

test('[PAST-4] the loss of thousands of locks takes no more work than other changes', () => {
  const rig = new Rig();
  const session = rig.open();
  const held = (1.05 * MAX_QUERY_SCANNED) / QUEUE_ENTRY_UNITS;
  for (let i = 0; i < held; i++) rig.token(`job${i}`, session);
  rig.close(session);
  const [all] = changes(rig, { limit: 1 }).revisions;
  assert.ok(
    all!.changes.length > 0 && all!.changes.length <= MAX_QUERY_SCANNED / QUEUE_ENTRY_UNITS,
  );
  assert.equal(all!.changes.length + all!.omitted, held);
  // The page is full, so the next one begins with the whole revision.
  rig.put('k', 'v');
  const page = changes(rig);
  assert.deepEqual([page.revisions.length, page.next], [1, rig.machine.view.revision]);
  assert.deepEqual(changes(rig, { before: page.next, limit: 1 }).revisions, [all]);
});

test('[PAST-4] a page of sessions takes the same work wherever it begins', () => {
  const state = new RegistryState(defaultLimits);
  const { sessions } = state.store;
  const ended = new Set<number>();
  let looks = 0;
  for (let i = 1; i <= 1000; i++) {
    const session = new Session({
      id: i as SessionId,
      ttlMs: 1,
      label: '',
      metadata: new Uint8Array(0),
      openedAt: 0,
      trapExits: false,
      lease: undefined,
      owner: 0,
    });
    Object.defineProperty(session, 'ttlMs', { get: () => ++looks });
    sessions.add(session);
    if (i % 3 === 0) ended.add(i);
  }
  for (const id of ended) sessions.delete(id as SessionId);
  for (const type of ['sessions', 'pastSessions'] as const) {
    for (const after of [0, 1, 3, 800, 998, 1000]) {
      looks = 0;
      const query = encodeQuery({ type, revision: rev(0), after, limit: 5 });
      const leases = { now: 0, remainingMs: () => undefined };
      const result = responseOf(runQuery(state, leases, query, NODE) as QueryResponse, type);
      const wanted = Array.from({ length: 8 }, (_, i) => after + 1 + i);
      assert.deepEqual(
        result.sessions.map(({ id }) => id),
        wanted.filter((id) => id <= 1000 && !ended.has(id)).slice(0, 5),
      );
      assert.ok(looks <= 6, `${type} after ${after} looked at ${looks} sessions`);
    }
  }
});

test('[PAST-1] [PAST-5] a revision out of history is rejected, and the timeline says so', () => {
  const rig = new Rig({ historyMs: 1000 });
  rig.raise();
  const session = rig.open();
  rig.time = 2000;
  rig.token('job', session);
  rig.time = 4500;
  rig.put('a', '');
  rig.time = 5000;
  rig.put('a', '');
  // Revision 2 is compacted for its age, and can be read until the next one was made.
  const timeline = (time?: number) => rig.ask({ type: 'timeline', time });
  const { oldest, newest, found } = responseOf(timeline(), 'timeline');
  assert.deepEqual(
    [oldest, newest, found],
    [{ revision: 2, time: 2000 }, { revision: 4, time: 5000 }, 4],
  );
  const at = [2000, 4499, 4500, 4999, 5000, 9000].map(
    (time) => responseOf(timeline(time), 'timeline').found,
  );
  assert.deepEqual(at, [2, 2, 3, 3, 4, 4]);
  rejected(timeline(1999), 'compacted');
  assert.equal(locksAt(rig, 2).length, 1);
  for (const [revision, code] of [
    [1, 'compacted'],
    [5, 'invalid-argument'],
  ] as const) {
    const asked = { revision: rev(revision), after: 0, limit: 0 };
    rejected(rig.ask({ type: 'pastLocks', ...ALL, ...asked }), code);
    rejected(rig.ask({ type: 'pastQueue', name: 'job', ...asked }), code);
    rejected(rig.ask({ type: 'pastSessions', ...asked }), code);
  }
});

test('[PAST-6] a replica knows what it has applied since it restored a snapshot', () => {
  const rig = new Rig();
  const session = rig.open();
  const ended = rig.open();
  rig.put('k', '1', { by: session });
  rig.close(ended);
  const restored = rig.restored(rig.snapshot());
  for (const one of [rig, restored]) one.put('k', '2', { by: session });
  const [here, there] = [changes(rig), changes(restored)];
  assert.deepEqual([here.knownAfter, there.knownAfter], [0, 1]);
  assert.deepEqual(
    [here, there].map(({ revisions }) => revisions.map((one) => one.session)),
    [
      [session, session],
      [session, 0],
    ],
  );
  assert.deepEqual([sessionsAt(rig, 1), sessionsAt(restored, 1)], [[session], [session]]);
});

test('[PAST-3] each revision in history has its author', () => {
  const rig = new Rig({ historyRevisions: 2500 });
  const sessions = [rig.open(), rig.open(), rig.open()];
  for (let i = 1; i <= 4000; i++) rig.put('k', '', { by: sessions[i % 3]! });
  const authorsFrom = (first: number) => {
    const revisions = Array.from({ length: 1000 }, (_, i) => rev(first + i));
    return responseOf(rig.ask({ type: 'authors', revisions }), 'authors').authors;
  };
  for (const first of [1501, 2501, 3001]) {
    const wanted = Array.from({ length: 1000 }, (_, i) => sessions[(first + i) % 3]);
    assert.deepEqual(authorsFrom(first), wanted);
  }
  assert.deepEqual(new Set(authorsFrom(4001)), new Set([0]));
  rejected(rig.ask({ type: 'authors', revisions: Array(1001).fill(rev(1)) }), 'invalid-argument');
});

test('[PAST-1] queries about the past decode to what was encoded', () => {
  const page = { revision: rev(300), after: 7, limit: 9 };
  const queries: PastQuery[] = [
    { type: 'pastLocks', start: 'a', end: 'b', revision: rev(300), limit: 9 },
    { type: 'pastQueue', name: 'job', ...page },
    { type: 'pastSessions', ...page },
    { type: 'timeline', time: undefined },
    { type: 'timeline', time: 0 },
    { type: 'changes', start: 'a', end: undefined, before: rev(5), after: rev(3), limit: 2 },
    { type: 'authors', revisions: [rev(3), rev(300)] },
    { type: 'owners', sessions: [7, 2 ** 40] as SessionId[], revisions: [rev(9)] },
  ];
  for (const query of queries) assert.deepEqual(decodeQuery(encodeQuery(query)), query);
});
