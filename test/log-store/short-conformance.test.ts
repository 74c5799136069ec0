/** The quick cases of the conformance suite, for each store. Other files run the whole suite. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { createFile, createLevel, createMemory, createSqlite, module } from './stores.ts';

/** Each method of the contract, batches, snapshots and damage. */
const BASIC = /\[(L\d+|LOG-(1|3|6|14|15|36))\]/;
const SLOW = /a kill|long log|\[L9\].* every index|in entry (?!8 )/;
const MIN_CASES = 20;

for (const create of [createMemory, createFile, createSqlite, createLevel]) {
  describe(create.name, () => {
    let count = 0;
    const quickTest = (name: string, run: () => Promise<void>): void => {
      if (!BASIC.test(name) || SLOW.test(name)) return;
      count += 1;
      test(name, run);
    };
    if (create === createMemory) testLogStore({ test: quickTest, create, durable: false });
    else testLogStore({ test: quickTest, create, module, exportName: create.name });
    assert.ok(count >= MIN_CASES, `only ${count} cases have the expected names`);
  });
}
