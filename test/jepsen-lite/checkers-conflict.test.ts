/** A violation that the search finds is narrowed down to the calls that contradict each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lock } from '../../jepsen-lite/checkers/lock.ts';
import { register } from '../../jepsen-lite/checkers/register.ts';
import type { Checker } from '../../jepsen-lite/checkers/verdict.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { linearizability, type Model } from '../../jepsen-lite/index.ts';
import { hasOrder, type SlowObject } from './support/all-orders.ts';
import { done, open } from './support/operations.ts';
import { randomOf, smallHistory } from './support/small-histories.ts';
import { registers, tallies, texts } from './support/small-objects.ts';

const increment = (process: number, call: number, end: number, output: number): Operation =>
  done(process, 'increment', [call, end], { key: 'n', value: 1, output });

/** Increments, one every 100 ms. A paused process returns the sum `lost` too, 1.6 s later. */
function lostUpdate(length: number, lost: number) {
  const history = Array.from({ length }, (_, i) => {
    return increment(i + 1 === lost ? 8 : 1, 100 * (i + 1), 100 * (i + 1) + 50, i + 1);
  });
  const twins = [increment(7, 100 * lost - 10, 100 * lost + 1_590, lost), history[lost - 1]!];
  return { history: [...history, twins[0]!], twins };
}

function violationOf(checker: Checker, history: readonly Operation[]) {
  const verdict = checker.check(history);
  assert.ok(verdict.type === 'illegal', verdict.type);
  return verdict;
}

test('[CHECK-425] a lost update is shown as the two increments that returned one sum', () => {
  const { history, twins } = lostUpdate(20, 5);
  const unknown = [150, 520, 900].map((call) => open(call, 'increment', call, { key: 'n' }));
  for (const whole of [history, [...history, ...unknown]]) {
    const { message, operations } = violationOf(register, whole);
    assert.deepEqual(operations, twins);
    assert.equal(
      message,
      'n: no order explains it: increment n 1 by process 7 (490.000 ms to 2090.000 ms: 5) and ' +
        'increment n 1 by process 8 (500.000 ms to 550.000 ms: 5) contradict each other, ' +
        'whatever the other calls did',
    );
  }
});

test('[CHECK-425] in a long history the search ends, and says which calls it presumes', () => {
  const { history, twins } = lostUpdate(3_000, 2_900);
  const { message, operations } = violationOf(register, history);
  assert.deepEqual(operations, twins);
  assert.match(message, /contradict each other, given the calls that returned by [\d.]+ ms$/);
});

const short = (process: number, f: string, at: number) => done(process, f, [at, at + 1]);

test('[CHECK-425] two holders of a mutex are shown without their earlier rounds', () => {
  const rounds = Array.from({ length: 30 }, (_, i) => {
    return [short(i % 2, 'lock', 10 * i), short(i % 2, 'unlock', 10 * i + 5)];
  });
  const both = [short(0, 'lock', 400), short(1, 'lock', 410)];
  const history = [...rounds.flat(), ...both, short(1, 'unlock', 420), short(0, 'unlock', 430)];
  assert.deepEqual(violationOf(lock, history).operations, both);
});

const counter: Model<number> = {
  name: 'counter',
  initial: 0,
  part: () => '',
  step: (sum, { type, output }) => (type !== 'ok' || output === sum + 1 ? sum + 1 : undefined),
  textOf: String,
  readsOnly: () => false,
};

test("[CHECK-425] a user's model is narrowed too, and may throw for an unknown outcome", () => {
  const { history, twins } = lostUpdate(20, 5);
  assert.deepEqual(violationOf(linearizability(counter, ''), history).operations, twins);
  const step: Model<number>['step'] = (sum, operation) => {
    assert.equal(operation.type, 'ok');
    return counter.step(sum, operation);
  };
  const { message } = violationOf(linearizability({ ...counter, step }, ''), history);
  assert.match(message, /after 20 operations the state is 20, and .* fits nowhere/);
});

/** Whether any subset of the other calls, with any results, gives the `strict` ones an order. */
function isExplained(
  slow: SlowObject<string>,
  history: readonly Operation[],
  strict: readonly Operation[],
): boolean {
  const others = history.filter((one) => !strict.includes(one));
  const lenient: SlowObject<string> = {
    initial: slow.initial,
    step: (state, one) => slow.step(state, strict.includes(one) ? one : { ...one, type: 'info' }),
  };
  return Array.from({ length: 2 ** others.length }).some((_, subset) => {
    return hasOrder(lenient, [...strict, ...others.filter((__, i) => (subset >> i) & 1)]);
  });
}

test('[CHECK-425] by brute force: the calls contradict each other, and each is needed', () => {
  let narrowed = 0;
  for (let seed = 1; seed <= 1_500; seed++) {
    const object = [registers, tallies, texts][seed % 3]!;
    const { history } = smallHistory(randomOf(seed), object);
    const verdict = register.check(history);
    if (verdict.type !== 'illegal' || !verdict.message.includes('whatever the other')) continue;
    narrowed++;
    const { operations } = verdict;
    const part = history.filter(({ key }) => key === operations[0]!.key);
    assert.ok(!isExplained(object.slow, part, operations), `seed ${seed}`);
    for (const one of operations) {
      const fewer = operations.filter((other) => other !== one);
      assert.ok(isExplained(object.slow, part, fewer), `seed ${seed}`);
    }
  }
  assert.ok(narrowed > 50, String(narrowed));
});
