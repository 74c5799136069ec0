/** Level 5 must not take a request of a later level for one of its own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { levelFor } from '../../src/base/index.ts';
import { JOB_REQUESTS, type FieldTable } from '../../src/registry/schema/index.ts';

function levelsIn(table: FieldTable): number[] {
  return Object.values(table).flatMap((field) => {
    const [feature, parts = {}] = typeof field === 'string' ? [field] : field;
    return [levelFor(feature), ...levelsIn(Array.isArray(parts) ? parts[0] : parts)];
  });
}

test('[JOB-23] only the command of workers has fields that a level would ignore', () => {
  const mixed = Object.entries(JOB_REQUESTS).filter(([, table]) => {
    return levelFor(table.type) === 5 && levelsIn(table).some((level) => level > 5);
  });
  assert.deepEqual(Object.keys(Object.fromEntries(mixed)), ['sync']);
  // Level 6 rejects a later field, so a worker would have to leave that out.
  assert.equal(Math.max(...levelsIn(JOB_REQUESTS.sync)), 6);
});
