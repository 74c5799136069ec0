/** The life of jobs, schedules and workers, with both sides of every period of time. */
import * as fc from 'fast-check';
import { LAST_DATE, NODE, QUEUE_PREFIX, ROOT } from '../../../src/registry/index.ts';
import type { JobClaims, SessionId } from '../../../src/registry/index.ts';
import { grant, oneKey, put, putRole, setGuest, times, txn } from '../commands.ts';
import { add, added, begin, claim, end, listed, lose, POLICY, request } from '../job-commands.ts';
import { scheduled, sweep, sync, want } from '../job-commands.ts';
import type { Recorder, Scenario } from '../recorder.ts';
import { addUser } from './permissions.ts';

const RUN_NOW = request({ type: 'runNow', queue: 'q' });
const retry = (id: string) => request({ type: 'retry', id });
const discard = (id: string) => request({ type: 'discard', id });

function attempts(log: Recorder): void {
  const [a, b] = begin(log);
  log.send(sweep());
  log.checkpoint();
  for (const session of [a, b]) claim(log, session, { policy: { ...POLICY, limit: 2 } });
  const id = added(log, { key: 'k', traceparent: 'trace' });
  log.each([
    add({ key: 'k' }),
    txn([put('k'), add({ delayMs: 500 })]),
    txn([add(), add({ at: -1 })]),
  ]);
  for (let attempt = 1; attempt <= POLICY.attempts; attempt++) {
    const claims = claim(log, a);
    log.each([retry(id), discard(id)]);
    end(log, a, claims, 'failed', 1, 'it has failed');
    claim(log, b);
    log.time += 1;
  }
  const other = added(log, { key: 'k' });
  log.each([retry(id), discard(other), retry(id)]);
  log.time += 500;
  end(log, a, claim(log, a), 'returned', 1);
  log.time += 1;
  const { runs } = claim(log, a);
  log.send(sync(a, { holds: [runs[0]![1]] }), a);
  end(log, b, claim(log, b), 'done');
  log.send(sync(a, { isLeaving: true, wants: [want()] }), a);
  // Numbers follow the date only for as long as they are safe integers.
  log.note(LAST_DATE - 1);
  log.each([add(), add()]);
}

/** Jobs that have lost a run begin one after another, and are dead after `lostRuns`. */
function losses(log: Recorder): void {
  const [a, b] = begin(log);
  log.each([add(), add(), add()]);
  const late = claim(log, a);
  claim(log, b);
  lose(log, a);
  end(log, b, { ...late, runs: late.runs.slice(2) }, 'done');
  for (const afterMs of [POLICY.lostDelayMs - 1, 1, 4999, 1]) {
    log.time += afterMs;
    claim(log, b);
  }
  lose(log, b);
  const c = log.session();
  log.send(retry(late.runs[0]![0]));
  claim(log, c, { policy: { ...POLICY, lostDelayMs: 0 } });
  lose(log, c);
}

/** The voters that the majority needs leave alone what a missing voter ran or failed at. */
function suspicion(log: Recorder): void {
  const [a, b] = begin(log);
  claim(log, b, { count: 0 });
  for (const count of [9, 1, 1]) {
    log.send(txn(times(count, () => add())));
    end(log, a, claim(log, a), 'failed', 60_000, 'it has failed');
    log.checkpoint();
    log.time += 1;
  }
  log.time += 29_998;
  const voters = sweep([`n${a}`], [`n${b}`, 'c']);
  log.each([voters, add()]);
  log.checkpoint();
  lose(log, a, voters);
  for (const afterMs of [299_999, 1]) {
    log.time += afterMs;
    claim(log, b);
  }
  log.each([sweep([], [`n${b}`, 'c']), sweep()]);
  claim(log, b);
}

/** Plans the next date `inMs` after the one that the cluster asks about. */
function plan(log: Recorder, session: SessionId, inMs: number): void {
  const { serial, after } = claim(log, session, { count: 0 }).dateRequest!;
  claim(log, session, { count: 0, plan: [serial, after + inMs] });
}

function schedule(log: Recorder, rule: object): void {
  const [a, b] = begin(log);
  claim(log, a, scheduled(rule));
  plan(log, a, 0);
  for (const lateMs of [0, 60_000, 60_001]) {
    plan(log, a, 1000);
    log.time += 1000 + lateMs;
    end(log, a, claim(log, a, { count: 1 }), 'failed', 100_000, 'it has failed');
    log.send(RUN_NOW);
  }
  end(log, a, claim(log, a), 'done');
  log.send(discard('q'));
  plan(log, a, 1000);
  log.time += 1000;
  claim(log, b, scheduled({ ...rule, timeZone: 'Europe/Berlin' }));
  log.send(sync(b, { isLeaving: true }), b);
  log.send(sync(a, { isLeaving: true }), a);
  log.checkpoint();
  log.send(discard('q'));
}

/** With `overlap: 'wait'`, a run by hand has its turn between the dates before and after it. */
function turns(log: Recorder): void {
  const a = log.session();
  // The first run by hand gets the lowest number that is no date.
  log.note((LAST_DATE + 1) / 1000 - 1);
  claim(log, a, scheduled({ missed: 'all', overlap: 'wait' }));
  for (let round = 0; round < 2; round++) {
    plan(log, a, 2);
    log.time += 1;
    log.send(RUN_NOW);
    log.time += 1;
    claim(log, a, { count: 0 });
  }
  log.note(LAST_DATE - 1);
  log.send(RUN_NOW);
  const { serial } = claim(log, a, { count: 0 }).dateRequest!;
  log.time += 1;
  claim(log, a, { count: 0, plan: [serial, LAST_DATE] });
  for (let run = 0; run < 6; run++) {
    end(log, a, claim(log, a, { count: 1 }), 'failed', 1);
    log.time += 1;
    end(log, a, claim(log, a, { count: 1 }), 'done');
  }
}

function permissions(log: Recorder): void {
  begin(log);
  addUser(log, 'admin', [ROOT.id]);
  const logins = ([['read'], ['write'], ['read', 'write']] as const).map((verbs) => {
    const grants = [grant(oneKey(`${QUEUE_PREFIX}q`), { kind: 'machines', verbs })];
    const name = verbs.join('-');
    return addUser(log, name, [log.expect('rights', putRole(name, { grants })).id])[1];
  });
  log.send(setGuest([]));
  for (const login of logins) {
    const session = log.session({ login });
    const worker = sync(session, { wants: [want(), want({ queue: 'other' })] });
    const commands = [add(), add({ queue: 'other' }), retry('q:1'), discard('q:1'), RUN_NOW];
    log.each([...commands, sweep(), worker], { login, session });
  }
  log.send(sweep(), { login: NODE });
}

/** Seeded commands of three workers, for interactions that no script foresees. */
async function random(log: Recorder, seed: number): Promise<void> {
  const numbers = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 5000 });
  const pick = <T>(all: readonly T[]): T => all[numbers.pop()! % all.length]!;
  const sessions = [...begin(log), log.session()];
  const claimed: JobClaims[] = [{ runs: [], nextInMs: null }];
  const someId = (): string => pick(listed(log))?.id ?? 'q';
  const voters = (): string[] => sessions.filter(() => pick([true, false])).map((one) => `n${one}`);
  const work = (session: SessionId): void => {
    const rule = {
      missed: pick(['once', 'all', 'skip']),
      overlap: pick(['skip', 'wait', 'allow']),
    };
    const asked = claimed.at(-1)!.dateRequest;
    const planned = asked && [asked.serial, asked.after + pick([1, 3000, 70_000])];
    const more = { ...(seed % 2 === 0 && scheduled(rule)), count: pick([1, 3]), plan: planned };
    claimed.push(claim(log, session, more));
  };
  const report = (session: SessionId): void => {
    const outcome = pick(['done', 'failed', 'failed', 'dead', 'returned']);
    end(log, session, pick(claimed.slice(-3)), outcome, pick([0, 2000]), 'error');
  };
  const produce = () => log.send(add({ key: pick(['k', undefined]), delayMs: pick([0, 4000]) }));
  const operate = () => log.send(pick([retry(someId()), discard(someId()), RUN_NOW]));
  const replace = (session: SessionId): void => {
    log.send(sync(session, pick([{}, { holds: [] }, { isLeaving: true }])), session);
    lose(log, session, sweep(voters(), voters()));
    sessions[sessions.indexOf(session)] = log.session();
  };
  const observe = () => log.send(sweep(voters(), voters()));
  const steps = [work, work, work, report, report, produce, produce, operate, observe, replace];
  for (let step = 0; step < 120; step++) {
    log.time += pick([0, 0, 1, 1000, 5000, 40_000]);
    pick(steps)(pick(sessions));
  }
}

const RULES = ['once skip', 'all wait', 'skip allow'].map((both) => both.split(' '));

export const JOBS: readonly Scenario[] = [
  { name: 'attempts', since: 5, write: attempts },
  { name: 'lost runs', since: 5, write: losses },
  { name: 'missing voters', since: 5, write: suspicion },
  ...RULES.map(([missed, overlap]) => ({
    name: `schedule with missed ${missed} and overlap ${overlap}`,
    since: 5,
    write: (log: Recorder) => schedule(log, { missed, overlap }),
  })),
  { name: 'turns of a schedule', since: 5, write: turns },
  { name: 'permissions on queues', since: 5, write: permissions },
  ...[1, 2, 3, 4].map((seed) => ({
    name: `random jobs ${seed}`,
    since: 5,
    write: (log: Recorder) => random(log, seed),
  })),
];
