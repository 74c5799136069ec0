/** The advice that a command adds to an error. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import { errorLine } from '../../src/cli/exit.ts';

const lineFor = (address: string): string =>
  errorLine(new HoldfastError('connection-lost', `${address}: connect ECONNREFUSED ${address}`));

test('a command that finds nobody at the default port says how to reach a service', () => {
  assert.match(lineFor('127.0.0.1:7400'), /set its HOLDFAST_DATA or HOLDFAST_DISCOVER/);
  assert.doesNotMatch(lineFor('10.0.0.1:7400'), /HOLDFAST_DATA/);
});

test('only `serve` is advised to use another data directory', () => {
  const error = new HoldfastError('data-in-use', 'it is in use');
  assert.match(errorLine(error, 'serve'), /--data$/);
  assert.equal(errorLine(error, 'recover'), 'data-in-use: it is in use');
});
