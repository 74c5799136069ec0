import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkKnownOptions } from '../../src/base/index.ts';

test('the error for options that are no object keeps its text, since `apply` can throw it', () => {
  assert.throws(() => checkKnownOptions('keys.put', '10s', new Set(['ttl'])), {
    code: 'invalid-argument',
    message: 'keys.put takes an object of options',
  });
});
