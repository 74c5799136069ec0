/**
 * Compares verdicts on small random histories with a search through all possible orders.
 * `HOLDFAST_HISTORIES` sets the number of histories: 100000 for a soak.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { append } from '../../jepsen-lite/checkers/append.ts';
import { bank } from '../../jepsen-lite/checkers/bank.ts';
import { lock } from '../../jepsen-lite/checkers/lock.ts';
import { register } from '../../jepsen-lite/checkers/register.ts';
import { set } from '../../jepsen-lite/checkers/set.ts';
import type { Checker, Verdict } from '../../jepsen-lite/checkers/verdict.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { hasOrder, isOrder, type SlowObject } from './support/all-orders.ts';
import { done, open, typeOf } from './support/operations.ts';
import { oneOf, randomOf, smallHistory, type Random } from './support/small-histories.ts';
import {
  accounts,
  cells,
  distinctCells,
  openingOfAccounts,
  registers,
  tallies,
  texts,
  type SmallObject,
} from './support/small-objects.ts';

const HISTORIES = Number(process.env.HOLDFAST_HISTORIES ?? 2_000);

interface Met {
  ok: number;
  illegal: number;
  unknown: number;
}

/** Checks each random history; both verdicts must occur often enough. */
function forEachHistory(check: (random: Random) => Verdict['type']): void {
  const met: Met = { ok: 0, illegal: 0, unknown: 0 };
  for (let seed = 1; seed <= HISTORIES; seed++) {
    try {
      met[check(randomOf(seed))]++;
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
  assert.ok(met.ok > HISTORIES / 8 && met.illegal > HISTORIES / 8, JSON.stringify(met));
}

function summary(history: readonly Operation[]): string {
  return history.map((one) => JSON.stringify(one)).join('\n');
}

function withoutRevision(operation: Operation): Operation {
  const { revision: _, ...rest } = operation;
  return rest;
}

function reveals({ type, output }: Operation): boolean {
  return type === 'ok' && output !== false;
}

/**
 * Changes the revisions, as if the history came from a program that uses them for something else.
 */
function misdated(random: Random, history: readonly Operation[]): Operation[] {
  return history.map((one) => (random() < 0.3 ? withoutRevision(one) : redated(random, one)));
}

function redated(random: Random, operation: Operation): Operation {
  return { ...operation, revision: Math.floor(random() * 5) };
}

/** The checker's orders must explain their parts; a `stuck` order must be the longest beginning. */
function assertOrdersHold(
  checker: Checker,
  slow: SlowObject<string>,
  history: readonly Operation[],
): void {
  for (const { part, order, end } of checker.orders!(history)) {
    const own = history.filter(({ key }) => (key ?? '') === part);
    assert.equal(end === 'whole', hasOrder(slow, own), `${part}: ${end}`);
    if (end === 'whole') assert.ok(isOrder(slow, own, order), summary(order));
  }
}

function checkedAgainstAllOrders(random: Random, object: SmallObject): Verdict['type'] {
  const { history, isSound } = smallHistory(random, object);
  if (!history.some(({ type }) => type === 'ok')) return 'unknown';
  const expected = hasOrder(object.slow, history) ? 'ok' : 'illegal';
  assert.ok(!isSound || expected === 'ok', summary(history));
  const verdict = register.check(history);
  assert.equal(typeOf(verdict), expected, summary(history));
  if (isSound && verdict.type !== 'unknown')
    assert.equal(verdict.type === 'ok' && verdict.how, 'witness', summary(history));
  assert.equal(typeOf(register.check(history.map(withoutRevision))), expected, summary(history));
  const lied = misdated(random, history);
  assert.equal(typeOf(register.check(lied)), expected, summary(lied));
  assertOrdersHold(register, object.slow, oneOf(random, [history, lied]));
  return expected;
}

test('[CHECK-27] registers: search and witness agree with brute force', () => {
  forEachHistory((random) => checkedAgainstAllOrders(random, registers));
});

test('[CHECK-27] registers without increments: verdicts agree with brute force', () => {
  forEachHistory((random) => checkedAgainstAllOrders(random, cells));
});

test('[CHECK-27] registers with distinct values: verdicts agree with brute force', () => {
  forEachHistory((random) => checkedAgainstAllOrders(random, distinctCells));
});

test('[CHECK-27] texts that grow: verdicts agree with brute force', () => {
  forEachHistory((random) => checkedAgainstAllOrders(random, texts));
});

test('[CHECK-27] many equal calls of unknown outcome: verdicts agree with brute force', () => {
  forEachHistory((random) => checkedAgainstAllOrders(random, tallies));
});

test('[CHECK-27] accounts: search and witness agree with brute force', () => {
  forEachHistory((random) => {
    const { history, isSound } = smallHistory(random, accounts);
    if (!history.some(reveals)) return 'unknown';
    const expected = hasOrder(accounts.slow, history) ? 'ok' : 'illegal';
    assert.ok(!isSound || expected === 'ok', summary(history));
    const opened = [openingOfAccounts, ...history];
    const undated = opened.map(withoutRevision);
    assert.equal(typeOf(bank.check(undated)), expected, summary(history));
    // This checker trusts the revisions of reads, which is safe only if they are right.
    if (isSound) assert.equal(typeOf(bank.check(opened)), 'ok', summary(history));
    else if (expected === 'illegal') assert.equal(bank.check(opened).type, 'illegal');
    return expected;
  });
});

/** The holder; '' if there is none. */
const slowMutex: SlowObject<string> = {
  initial: '',
  step(holder, { f, process }) {
    const own = String(process % 3);
    if (f === 'lock') return holder === '' ? own : undefined;
    return holder === own ? '' : undefined;
  },
};

test('[CHECK-27] locks without tokens: verdicts agree with brute force', () => {
  forEachHistory((random) => {
    const clocks = [0, 0, 0];
    const count = 2 + Math.floor(random() * 6);
    const history = Array.from({ length: count }, (_, i): Operation => {
      const process = Math.floor(random() * 3);
      const f = i % 2 === 0 || random() < 0.2 ? 'lock' : 'unlock';
      const call = clocks[process]! + Math.floor(random() * 3);
      const end = call + Math.floor(random() * 6);
      clocks[process] = end;
      const type = oneOf(random, ['ok', 'ok', 'ok', 'ok', 'fail', 'info'] as const);
      const timing = { call, return: type === 'info' ? null : end, type };
      return { process, f, key: 'l', ...timing, output: null };
    });
    if (!history.some(({ type }) => type === 'ok')) return 'unknown';
    const expected = hasOrder(slowMutex, history) ? 'ok' : 'illegal';
    assert.equal(typeOf(lock.check(history)), expected, summary(history));
    return expected;
  });
});

/** The elements of a set or list, in the order in which they were added. */
const slowElements: SlowObject<readonly unknown[]> = {
  initial: [],
  step(elements, { f, type, value, output }) {
    if (f === 'read')
      return type === 'info' || JSON.stringify(output) === JSON.stringify(elements)
        ? elements
        : undefined;
    if (f === 'append') return [...elements, value];
    const isNew = !elements.includes(value);
    if (output === !isNew) return undefined;
    return isNew ? [...elements, value].toSorted((a, b) => Number(a) - Number(b)) : elements;
  },
};

for (const [checker, f] of [
  [set, 'add'],
  [append, 'append'],
] as const) {
  test(`[CHECK-27] ${checker.name} agrees with brute force`, () => {
    forEachHistory((random) => {
      let appended = 0;
      const element = (): number => (f === 'add' ? oneOf(random, [1, 2, 3]) : ++appended);
      const { history } = smallHistory(random, {
        most: 8,
        plan: () => (random() < 0.5 ? { f: 'read' } : { f, value: element() }),
        object: () => {
          let elements = slowElements.initial;
          return (plan) => {
            if (plan.f === 'read') return elements;
            const isNew = !elements.includes(plan.value);
            elements = slowElements.step(elements, open(0, f, 0, plan))!;
            return f === 'add' && random() < 0.7 ? isNew : null;
          };
        },
        wrong: (_, { f: called, output }) => {
          if (called !== 'read') return f === 'add' ? output === false : null;
          const some = [1, 2, 3].filter(() => random() < 0.5);
          return f === 'append' && random() < 0.5 ? some.toReversed() : some;
        },
        isWrite: () => false,
      });
      if (!history.some(({ type }) => type === 'ok')) return 'unknown';
      const expected = hasOrder(slowElements, history) ? 'ok' : 'illegal';
      assert.equal(typeOf(checker.check(history)), expected, summary(history));
      return expected;
    });
  });
}

test('[CHECK-27] a list to which one element was appended twice is not checked', () => {
  const appends = [0, 1].map((process) => done(process, 'append', [0, 1], { value: 7 }));
  const history = [...appends, done(0, 'read', [2, 3], { output: [7] })];
  assert.equal(append.check(history).type, 'unknown');
});
