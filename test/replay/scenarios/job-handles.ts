/** The rules of jobs from level 6 on: losses, keys as handles, and retention. */
import assert from 'node:assert/strict';
import { JOB_LIMITS, LAST_DATE, type SessionId } from '../../../src/registry/index.ts';
import { text, times, txn } from '../commands.ts';
import { add, added, begin, claim, end, listed, lose, POLICY, request } from '../job-commands.ts';
import { scheduled, sweep, sync, want } from '../job-commands.ts';
import { PLENTY, type Recorder, type Scenario } from '../recorder.ts';

const { batch, resultChars, textChars } = JOB_LIMITS;
const RULE = { cron: '* * * * *', timeZone: 'UTC' };
const keyed = (more: object = {}) => add({ type: 'addKeyed', key: 'k', replace: true, ...more });
const discard = (key: unknown = 'k') => request({ type: 'discardKeyed', queue: 'q', key });
const keeping = (more: object) => ({ policy: { ...POLICY, ...more } });

/** Responds to the request for a date, and lets that date come. */
function nextDate(log: Recorder, session: SessionId, more: object = {}): void {
  const { serial, after } = claim(log, session, { ...more, count: 0 }).dateRequest!;
  claim(log, session, { ...more, count: 0, plan: [serial, after + 1000] });
  log.time += 1000;
}

/** Whatever `prepare` makes due loses two processes. The third worker is a needed voter. */
function withheld(log: Recorder, more: object, prepare: (session: SessionId) => void): void {
  const [a, b] = begin(log);
  const c = log.session();
  prepare(a);
  for (const session of [a, b]) {
    claim(log, session, more);
    lose(log, session, sweep([], [`n${c}`, 'other']));
    log.time += POLICY.lostDelayMs;
  }
  if (claim(log, c, more).dateRequest) nextDate(log, c, more);
  log.time += 299_999;
  claim(log, c, more);
  log.time += 1;
  end(log, c, claim(log, c, more), 'done');
  log.checkpoint();
}

/** Repeats on nodes begin one after another, and that of a schedule goes first. */
function trials(log: Recorder): void {
  const [a, b] = begin(log);
  const c = log.session();
  const schedule = scheduled({}, { queue: 's', count: 1 });
  const plain = { policy: POLICY };
  log.each([add(), add(), add()]);
  claim(log, a, schedule);
  log.send(request({ type: 'runNow', queue: 's' }));
  for (const session of [a, b]) for (const more of [schedule, plain]) claim(log, session, more);
  lose(log, a);
  log.time += POLICY.lostDelayMs;
  claim(log, b, plain);
  end(log, b, claim(log, b, schedule), 'done');
  claim(log, b, plain);
  log.time += 1;
  log.send(sweep([`n${b}`], [`n${c}`]));
  for (const afterMs of [0, 29_999, 1]) {
    log.time += afterMs;
    claim(log, c);
  }
}

/** A lost run that waits behind a long repeat runs at a date, once it has waited a minute. */
function patience(log: Recorder): void {
  const [a, b] = begin(log);
  const other = { queue: 'other' };
  log.each([add(other), keyed({ rule: RULE })]);
  nextDate(log, a);
  for (const more of [{}, other]) claim(log, a, more);
  lose(log, a);
  log.time += POLICY.lostDelayMs;
  claim(log, b, other);
  for (const afterMs of [59_999, 1]) {
    const { serial, after } = claim(log, b).dateRequest!;
    log.time += afterMs;
    claim(log, b, { plan: [serial, after + 1] });
  }
}

function replacements(log: Recorder): void {
  const [a, b] = begin(log);
  log.each([keyed({ delayMs: 9 }), keyed({ at: 1, traceparent: 't' }), keyed({ replace: false })]);
  for (const retryMs of [999, 1000]) {
    const claims = claim(log, a);
    log.each([keyed(), keyed({ delayMs: 1000 }), add({ key: 'k' })]);
    claim(log, b, { overdue: [claims.runs[0]![0]] });
    claim(log, a, { overdue: [claims.runs[0]![0], 'q:1'] });
    log.checkpoint();
    end(log, a, claims, 'failed', retryMs, 'it has failed');
    log.time += retryMs;
  }
  const claims = claim(log, a);
  log.each([keyed(), discard(), discard(), keyed()]);
  end(log, a, claims, 'returned', 5);
  end(log, a, claims, 'done');
  claim(log, a);
  log.each([sync(a, { leaves: ['q', 'none'] }), sync(a, { leaves: [1] })], a);
  log.each([discard(), discard(), discard(1), keyed({ key: undefined })]);
  log.each(
    [1, { cron: 1 }, { ...RULE, timeZone: text(textChars + 1) }].map((rule) => keyed({ rule })),
  );
}

function repetitions(log: Recorder): void {
  const [a] = begin(log);
  log.each([keyed({ rule: RULE }), keyed({ rule: RULE })]);
  for (const outcome of ['done', 'dead']) {
    nextDate(log, a);
    log.send(keyed({ rule: RULE }));
    end(log, a, claim(log, a), outcome);
  }
  const [letter] = listed(log).filter(({ state }) => state === 'dead');
  log.send(request({ type: 'retry', id: letter!.id }));
  log.checkpoint();
  end(log, a, claim(log, a), 'done');
  for (const change of [keyed({ rule: { ...RULE, cron: '@daily' } }), discard()]) {
    nextDate(log, a);
    const claims = claim(log, a);
    log.each([change, keyed({ rule: RULE, replace: false })]);
    end(log, a, claims, 'failed', 0);
    end(log, a, claim(log, a), 'done');
  }
  log.send(keyed({ rule: RULE, data: '2' }));
  log.send(request({ type: 'retry', id: listed(log).find(({ rule }) => rule)!.id }));
  end(log, a, claim(log, a), 'failed', 1);
  log.each([keyed({ rule: RULE, data: '3' }), discard()]);
  log.expect('txn', txn(times(101, (i) => keyed({ key: `k${i}`, rule: RULE }))));
  claim(log, a, { count: 0, plan: [claim(log, a, { count: 0 }).dateRequest!.serial, 0] });
  log.checkpoint();
  for (let i = 0; i < 2; i++) {
    const { serial, after } = claim(log, a, { count: 0 }).dateRequest!;
    claim(log, a, { count: 0, plan: [serial, after + 1000] });
  }
  log.time += 1000;
  claim(log, a);
  log.checkpoint();
}

function retention(log: Recorder): void {
  const [a, b] = begin(log);
  for (const ms of [-1, 0, LAST_DATE, LAST_DATE + 1]) {
    const wants = [{ keepDoneMs: ms }, { keepDeadMs: ms }].map((one) => want(keeping(one)));
    for (const one of wants) log.send(sync(b, { wants: [one] }), b);
  }
  lose(log, b);
  const keep = keeping({ keepDoneMs: 100_000, keepDeadMs: 200_000 });
  for (const outcome of ['done', 'dead']) {
    added(log, { key: 'k' });
    const claims = claim(log, a, keep);
    for (const chars of [resultChars + 1, resultChars])
      end(log, a, claims, outcome, 0, '', text(chars));
  }
  added(log, { key: 'lost result' });
  const unkept = claim(log, a, keep);
  for (const chars of [textChars + 1, textChars]) end(log, a, unkept, 'done', 0, text(chars), '');
  for (const afterMs of [39_999, 2, 59_998, 1, 99_999, 1]) {
    log.time += afterMs;
    claim(log, a, keep);
  }
}

/** Finishes one job more than a command deletes. */
function finishMany(log: Recorder, session: SessionId, keep: object): void {
  log.limits({ maxTxnOps: batch + 2 });
  log.expect('txn', txn(times(batch + 1, () => add({ data: '' }))));
  for (let i = 0; i < 2; i++)
    end(log, session, claim(log, session, { ...keep, count: batch }), 'done', 0, '', '');
}

function manyFinished(log: Recorder): void {
  const [a] = begin(log);
  const keep = keeping({ keepDoneMs: 1000 });
  log.withoutCheckpoints(() => {
    finishMany(log, a, keep);
    log.time += 1000;
    for (let i = 0; i < 2; i++) claim(log, a, keep);
  });
}

function givingWay(log: Recorder): void {
  const [a] = begin(log);
  const keep = keeping({ keepDoneMs: LAST_DATE });
  const finish = (one: Recorder) => end(one, a, claim(one, a, keep), 'done', 0, '', '1');
  log.edge(1, PLENTY, (one, maxMachineBytes) => {
    one.limits({ maxMachineBytes: PLENTY });
    const id = added(one);
    one.limits({ maxMachineBytes });
    finish(one);
    const kept = claim(one, a, keep).nextInMs !== null;
    one.send(request({ type: 'discard', id }));
    return kept;
  });
  log.limits({ maxMachineBytes: PLENTY });
  added(log);
  finish(log);
  log.limitEdge('maxMachineBytes', add({ queue: 'other', data: text(2000) }));
  log.limits({ maxMachineBytes: PLENTY });
  log.send(keyed({ rule: RULE }));
  nextDate(log, a);
  log.limits({ maxMachineBytes: 1 });
  claim(log, a);
  log.limits({ maxMachineBytes: PLENTY });
  const claims = claim(log, a);
  assert.equal(claims.runs.length, 1);
  log.limits({ maxMachineBytes: 1 });
  end(log, a, claims, 'dead', 0, 'error', 'stack');
  log.checkpoint();
}

/** A node without room for all repeats waits. Two of them are then lost together. */
function jointLosses(log: Recorder): void {
  const [a, b] = begin(log);
  log.each(times(4, () => add()));
  claim(log, a);
  lose(log, a);
  log.time += POLICY.lostDelayMs + 1999;
  claim(log, b, { count: 3 });
  log.time += 1;
  const claims = claim(log, b, { count: 3 });
  end(log, b, { ...claims, runs: claims.runs.slice(2) }, 'done');
  log.checkpoint();
  lose(log, b);
  log.time += 30_000;
  const [c, d] = [log.session(), log.session()];
  end(log, c, claim(log, c), 'done');
  claim(log, c);
  lose(log, c);
  log.checkpoint();
  log.time += 30_000;
  end(log, d, claim(log, d), 'done');
}

/** A key is replaced or discarded between two dead letters. */
function supersessions(log: Recorder): void {
  const [a] = begin(log);
  for (const command of [keyed(), discard(), keyed({ rule: RULE, data: '2', traceparent: 't' })]) {
    log.send(keyed());
    end(log, a, claim(log, a), 'dead');
    log.send(keyed({ replace: false }));
    const running = claim(log, a);
    log.checkpoint();
    log.send(command);
    end(log, a, running, 'dead');
    end(log, a, claim(log, a), 'done');
    const dead = listed(log).filter(({ state }) => state === 'dead');
    log.each(dead.map(({ id }) => request({ type: 'retry', id })));
  }
  for (let i = 0; i < 2; i++) {
    nextDate(log, a);
    end(log, a, claim(log, a), 'done');
  }
}

export const JOB_HANDLES: readonly Scenario[] = Object.entries({
  'a withheld job': (log: Recorder) => withheld(log, keeping({ lostRuns: 3 }), () => added(log)),
  'a withheld schedule': (log: Recorder) =>
    withheld(log, scheduled({}, { count: 1 }), (session) => nextDate(log, session, scheduled())),
  'a withheld repeating job': (log: Recorder) =>
    withheld(log, {}, (session) => (log.send(keyed({ rule: RULE })), nextDate(log, session))),
  'trials of lost jobs': trials,
  'a date behind a long repeat': patience,
  'jobs that are lost together': jointLosses,
  'superseded dead letters': supersessions,
  'replaced jobs': replacements,
  'repeating jobs': repetitions,
  'kept jobs': retention,
  'many finished jobs': manyFinished,
  'finished jobs in a full queue': givingWay,
}).map(([name, write]) => ({ name, since: 6, write }));
