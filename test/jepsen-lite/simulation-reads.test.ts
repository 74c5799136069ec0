/** The simulator finds the planted bugs of pages, watches and `local` reads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { thirdOf } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const BUGS = [
  ['[API-1021]', 'page-latest', /the pages of a list/],
  ['[API-1020]', 'page-no-start', /the pages of a list/],
  ['[WATCH-82]', 'watch-silences', /a watch begins before/],
  ['[API-1022]', 'local-stale', /misses its write/],
  ['[SERVICE-70]', 'local-waits', /waits for a silent leader/],
] as const;

for (const [rule, id, message] of thirdOf(BUGS)) {
  test(`${rule} the simulator finds the planted bug ${id}`, async () => {
    const options = ['--only', id, '--time', '5s', '--no-shrink', '-w', 'json'];
    const { code, stdout, stderr } = await runJepsenLite('mutants', ...options);
    assert.match(JSON.stringify(JSON.parse(stdout.split('\n')[0]!).outcome), message, stderr);
    assert.equal(code, 0);
  });
}
