/**
 * Compares verdicts on small random transactions with a search through all executions.
 * `HOLDFAST_HISTORIES` sets the number of histories: 100000 for a soak.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LEVELS } from '../../jepsen-lite/checkers/transactions/anomaly.ts';
import { transactions } from '../../jepsen-lite/checkers/transactions/transactions.ts';
import { IS_FULL } from '../support/forms.ts';
import { isAllowed } from './support/all-executions.ts';
import { typeOf } from './support/operations.ts';
import { oneOf, randomOf } from './support/small-histories.ts';
import { blindWrites, smallTransactions } from './support/small-transactions.ts';

const HISTORIES = Number(process.env.HOLDFAST_HISTORIES ?? (IS_FULL ? 20_000 : 2_000));

test('[CHECK-412] small histories get the verdict of all executions, at every level', (t) => {
  const illegal = new Map(LEVELS.map((level) => [level, 0]));
  let [searched, withoutReads] = [0, 0];
  for (let seed = 1; seed <= HISTORIES; seed++) {
    const random = randomOf(seed);
    const history = seed % 5 === 0 ? blindWrites(random) : smallTransactions(random);
    const skewMs = oneOf(random, [0, 0, 2]);
    for (const level of LEVELS) {
      const verdict = transactions.check(history, { level, skewMs });
      const expected = isAllowed(history, level, skewMs * 1e6) ? 'ok' : 'illegal';
      if (typeOf(verdict) !== expected) {
        const lines = [...history, verdict].map((one) => JSON.stringify(one)).join('\n');
        assert.fail(`seed ${seed} is ${expected} at ${level}, skew ${skewMs}:\n${lines}`);
      }
      if (verdict.type === 'unknown') withoutReads++;
      if (verdict.type !== 'illegal') continue;
      illegal.set(level, illegal.get(level)! + 1);
      if (verdict.message.includes('every order of writes')) searched++;
    }
  }
  const counts = [...illegal.values()];
  t.diagnostic(`illegal: ${counts.join(', ')}; by search: ${searched}; no reads: ${withoutReads}`);
  assert.ok(counts.every((count, i) => count > (counts[i - 1] ?? 0) && count < HISTORIES * 0.7));
  assert.ok(searched > 0);
});
