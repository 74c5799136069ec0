/** The accounts of timers, schedules, effects and events: an example of each violation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jobsChecker } from '../../jepsen-lite/checkers/jobs/checker.ts';
import {
  topicOf,
  type Audit,
  type Job,
  type Run,
} from '../../jepsen-lite/checkers/jobs/records.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { done, open, seen } from './support/operations.ts';

const add = (job: Pick<Job, 'type' | 'name' | 'missed'>, number = 0): Operation =>
  done(0, 'add', [0, 1], { value: { delayMs: 10, ...job }, output: { number, date: 1_500 } });
const run = (name: string, rest: Partial<Run> = {}): Run => {
  return { name, number: 9, date: 5_000, due: 5_000, lateMs: 0, ...rest };
};
const audit = (found: Partial<Audit>): Operation => {
  const output = { runs: [], waiting: [], dead: [], handled: [], events: 0, ...found };
  return done(0, 'audit', [8, 9], { output });
};
const found = (f: string, key: string): Operation =>
  done(0, f, [2, 3], { key, output: { value: true } });
const events = (numbers: readonly number[], hasGap = false): Operation =>
  seen(1, 'events', 4, { output: { events: numbers.map((n) => [n, topicOf(n)]), hasGap } });

const timer = add({ type: 'at', name: 'a' });
const effect = add({ type: 'effect', name: 'e' });
const schedule = add({ type: 'schedule', name: 's', missed: 'all' });
const ran = audit({ runs: [run('a')] });
const handled = (successes: number, ids = ['1/0']) => [{ name: 'e', ids, successes }];

function verdictOf(history: readonly Operation[]): string {
  const verdict = jobsChecker.check(history);
  return verdict.type === 'illegal' ? verdict.message : verdict.type;
}

test('[SM-240] work that is lost, doubled, early, stuck or out of order is found', () => {
  const cases: readonly (readonly [message: RegExp, ...history: Operation[]])[] = [
    [/^a is lost/, timer, audit({})],
    [/^a is lost/, timer, found('retry', 'a'), audit({})],
    [/^e is lost/, effect, audit({ handled: handled(0) })],
    [/^s@2000 is lost/, schedule, found('unschedule', 's'), audit({ runs: [run('s@3000')] })],
    [/^a ran, and ran$/, timer, audit({ runs: [run('a'), run('a')] })],
    [/^a ran, and is a dead letter$/, timer, audit({ runs: [run('a')], dead: ['a'] })],
    [/^a ran, and was discarded$/, timer, found('discard', 'a'), ran],
    [/^a exists, and was never accepted$/, { ...timer, type: 'fail' }, ran],
    [/^a ran too early$/, timer, audit({ runs: [run('a', { date: 1_509 })] })],
    [/^a still waits/, timer, audit({ waiting: [{ name: 'a', isOverdue: true }] })],
    [/^e had several ids/, effect, audit({ handled: handled(1, ['1/0', '2/0']) })],
    [
      /^the date went back by 3500 ms/,
      timer,
      add({ type: 'at', name: 'b' }, 12),
      found('cancel', 'b'),
      ran,
    ],
    [/a client gave an internal command$/, done(0, 'forge', [0, 1]), audit({})],
    [/event 2 of the topic even came out of turn$/, timer, events([0, 2, 1]), ran],
    [/event 4 of the topic even came out of turn$/, timer, events([0, 1]), events([4]), ran],
    [/^3 events were emitted, and only 2 delivered$/, events([0, 1]), audit({ events: 3 })],
  ];
  for (const [message, ...history] of cases) assert.match(verdictOf(history), message);
});

test('[SM-240] work may wait, be a dead letter or be removed, and an effect may repeat', () => {
  const histories: readonly (readonly Operation[])[] = [
    [timer, ran],
    [timer, audit({ dead: ['a'] })],
    [timer, audit({ waiting: [{ name: 'a', isOverdue: false }], events: 1 }), events([0])],
    [timer, found('discard', 'a'), audit({})],
    [timer, open(0, 'cancel', 2, { key: 'a' }), events([0]), audit({ events: 1 })],
    [effect, audit({ handled: handled(2), dead: ['e'] })],
    [timer, events([0, 1]), events([4], true), ran],
    // No date was accepted before, so the cluster may be below level 4.
    [add({ type: 'after', name: 'a' }), events([0, 2, 1]), audit({ events: 3 })],
  ];
  for (const history of histories) assert.equal(verdictOf(history), 'ok');
});
