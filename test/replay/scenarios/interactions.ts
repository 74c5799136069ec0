/** Rules that show only when two features meet, such as expiry and compares. */
import {
  leaseWith,
  type RegistryCommand,
  type SessionId,
  type TxnCompare,
  type TxnOp,
} from '../../../src/registry/index.ts';
import { derivedLease, queueKey } from '../../../src/registry/schema/index.ts';
import {
  fence,
  get,
  leasePut,
  lock,
  oneKey,
  openLease,
  openSession,
  put,
  putQuota,
} from '../commands.ts';
import { range, remove, selected, text, times, txn, under } from '../commands.ts';
import { toBytes } from '../log-file.ts';
import type { Recorder, Scenario } from '../recorder.ts';

const EXISTS = { target: 'version', operator: 'greater', operand: 0 } as const;

/** Lets more keys expire than one command deletes. The key `e/late` is the last of them. */
function backlog(log: Recorder): void {
  const early = times(20, (i) => put(`e/${i}`, 'v', { ttlMs: 1 }));
  log.send(txn([...early, put('e/late', '5', { ttlMs: 2 })]));
  log.time += 2;
}

function expiry(log: Recorder): void {
  const commands: RegistryCommand[] = [
    txn([], [{ ...under('e'), ...EXISTS }]),
    txn([], [{ ...oneKey('e/late'), ...EXISTS }]),
    txn([txn([get('e/late')])]),
    txn([txn([], [{ ...under('e'), ...EXISTS }])]),
    txn([], [{ ...oneKey('none'), ...EXISTS }], [get('e/late')]),
    txn([{ type: 'increment', key: 'e/late', by: 1 }]),
    { type: 'persist', key: 'e/late' },
    { type: 'joined', commands: [log.encode(remove('e/late'))] },
  ];
  log.withoutCheckpoints(() => {
    for (const command of commands) {
      backlog(log);
      log.send(command);
      log.tick();
    }
  });
  // The queue entry of an expired session ends with its lock-delay, behind the backlog.
  const session = log.session();
  const { token } = log.expect('lock', lock('l', { delayMs: 2 }), session);
  log.send({ type: 'expireSessions', sessions: [session] });
  backlog(log);
  log.send(txn([], [fence('l', session, token)]));
}

function locks(log: Recorder): void {
  const [one, other] = [log.session(), log.session()];
  log.send(lock('shared', { mode: 'shared' }), one);
  log.send(lock('semaphore', { mode: 'semaphore', permits: 1, limit: 2 }), one);
  log.send(lock('exclusive'), one);
  const { revision } = log.tick();
  for (const sender of [one, other]) {
    for (const key of ['shared', 'semaphore']) log.send(put(key, 'v', { lock: true }), sender);
  }
  log.send(put('exclusive'), one);
  const everything = { start: '\x01', end: undefined };
  log.each([txn([range(everything, { revision })]), txn([get(queueKey('shared', one))])]);
  log.send(txn([{ type: 'deleteRange', ...under('shared') }]), other);
  log.send({ type: 'closeSession', session: one });
  log.send(txn([range(everything, { revision })]));
}

/** A client chooses the lease id that a later session would derive. */
function leaseIds(log: Recorder): void {
  const [first, second] = [log.session(), log.session()];
  const later = (second + 4 * (second - first)) as SessionId;
  const leases = [leaseWith(later), derivedLease(later, log.level)];
  log.each(leases.map((lease) => ({ ...openLease(0), lease })));
  for (const session of times(5, () => log.session())) {
    log.send(put('k', 'v', { ephemeral: true }), session);
    const compares = [leaseWith(0), ...leases].map((operand): TxnCompare => ({
      ...oneKey('k'),
      target: 'lease',
      operator: 'equal',
      operand,
    }));
    log.send(txn(compares.map((compare) => txn([], [compare]))));
  }
}

function nestedChanges(log: Recorder): void {
  const changes: TxnOp[] = [put('k/a'), remove('k/a'), { type: 'deleteRange', ...under('k') }];
  for (const one of changes) {
    for (const other of changes) {
      log.each([txn([txn([one], [], [other])]), txn([txn([one]), txn([], [], [other])])]);
      log.each([txn([], [], [one, other]), txn([txn([one, other])])]);
      log.send(txn([txn([put('x')], [], [one]), other]));
    }
  }
}

/** More keys than one step of a read handles, and values that are stored as bytes. */
function longRanges(log: Recorder): void {
  const all = under('k');
  for (const part of times(6, (i) => i * 100)) {
    log.send(txn(times(100, (i) => put(`k/${part + i}`, `${(i * 7) % 10}`))));
  }
  log.each(['a', 'b', ''].map((end) => put(`k/long${end}`, text(600) + end)));
  const { revision } = log.tick();
  log.send(txn([{ type: 'deleteRange', start: 'k/2', end: 'k/3' }]));
  log.send(txn([selected(all, { countOnly: true }), range(all, { limit: 1, revision })]));
  for (const descending of [false, true]) {
    for (const sortBy of ['key', 'value', 'modRevision'] as const) {
      log.send(txn([selected(all, { sortBy, descending }, 4)]));
    }
  }
  log.send(txn([selected({ start: 'k/1', end: 'k/6' }, { sortBy: 'value' })]));
  const compare = { ...oneKey('k/longa'), target: 'value', operator: 'less' } as const;
  for (const end of ['a', 'b'])
    log.send(txn([], [{ ...compare, operand: toBytes(text(600) + end) }]));
  log.send(txn([{ type: 'deleteRange', ...all }]));
}

function quotas(log: Recorder): void {
  // A deleted key stays in the history, and counts for no quota.
  log.each([put('q/a'), put('q/b'), remove('q/a'), putQuota('q/', 2), putQuota('q/c', 0, 9)]);
  log.each([put('q/c'), put('q/d'), txn([txn([put('q/d')])])]);
  log.each([txn([txn([remove('q/b')]), put('q/d')]), txn([put('q/c', text(7))])]);
  log.send(txn([remove('q/d'), { type: 'deleteRange', ...oneKey('q/d') }, put('q/e'), put('q/f')]));
  log.send(txn([leasePut('q/c', { value: undefined })]));
}

/** Ended sessions and their leases are kept until the history of their keys is compacted. */
function endedSessions(log: Recorder): void {
  for (const id of [1001, 1002]) {
    const opening = log.has(openLease(id)) ? openLease(id) : openSession();
    const { session } = log.expect('session', opening);
    log.send(put('k', 'v', { ephemeral: true }), session);
    log.send({ type: 'closeSession', session });
    log.checkpoint();
    log.each([put('other'), { type: 'compact', revision: log.tick().revision }]);
    log.checkpoint();
  }
}

export const INTERACTIONS: readonly Scenario[] = [
  { name: 'expired keys behind a backlog', since: 1, write: expiry },
  { name: 'locks and the keys of their names', since: 1, write: locks },
  { name: 'two changes of a key in nested transactions', since: 1, write: nestedChanges },
  { name: 'long ranges', since: 1, write: longRanges },
  { name: 'ended sessions and compaction', since: 1, write: endedSessions },
  { name: 'colliding lease ids', since: 3, write: leaseIds },
  { name: 'quotas and deleted keys', since: 3, write: quotas },
];
