/** Sanitizing untrusted text for a line that people read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError, oneLine, printableJson } from '../../src/base/index.ts';

const FORGED = 'x\n2026-01-01 info all is well\u001b[2J\u009b1m\u202egnorw';

test('[API-142] line ends, escape codes and direction marks are escaped', () => {
  const shown = 'x\\n2026-01-01 info all is well\\x1b[2J\\x9b1m\\u202egnorw';
  assert.equal(oneLine(FORGED), shown);
  assert.equal(oneLine(shown), shown);
  assert.equal(oneLine('half \ud800, tab\t, café 😀'), 'half \\ud800, tab\\t, café 😀');
});

test('[API-142] a text that is too long is cut, and ends with an ellipsis', () => {
  assert.equal(oneLine('abcdef', 5), 'abcd…');
  assert.equal(oneLine('abcde', 5), 'abcde');
  assert.equal(oneLine('\n'.repeat(1e6), 5), '\\n\\n…');
});

test('[API-142] the message of an error is one short line, whatever text it quotes', () => {
  const error = new HoldfastError('no-quorum', FORGED.repeat(1_000), { leader: 'a\n' });
  assert.doesNotMatch(error.message + error.leader, /\p{Cc}/u);
  assert.ok(error.message.length <= 4_000);
});

test('[CLI-150] JSON that is escaped for a terminal still parses to the same value', () => {
  const json = printableJson(JSON.stringify({ name: FORGED }));
  assert.doesNotMatch(json, /[\p{Cc}\u202e]/u);
  assert.deepEqual(JSON.parse(json), { name: FORGED });
});
