/** Messages, responses and calls that arrive twice, and the check of numbered commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partsOf, RetrySafety } from '../../jepsen-lite/simulation/retry-safety.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import type { Violations } from '../../jepsen-lite/simulation/violations.ts';
import { encodeCommand, encodeBatch } from '../../src/registry/schema/index.ts';
import type { CommandHeader, RegistryResult } from '../../src/registry/schema/index.ts';
import { encodeResult } from '../../src/registry/schema/codec/result.ts';

test('[JEPSEN-415] late messages and lost responses change no result', async () => {
  const extras = ['lateMessages', 'lostResponses'] as const;
  const overrides = { workload: 'lock', nodes: 3, clients: 2, faultsMs: 1_500, extras };
  const { record } = await runSimulation({ seed: 1, overrides, faults: [] });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  for (const name of ['messageLate', 'responseLost', 'writeRepeated']) {
    assert.ok(record.sometimes[name]! > 0, name);
  }
});

function tick(sequence: number, acknowledged = 0): Uint8Array {
  const header = { session: 7, sequence, acknowledged, node: '' } as CommandHeader;
  return encodeCommand(header, { type: 'tick' });
}

const done = (revision: number) => ({ type: 'done', revision }) as RegistryResult;
const error = (code: string) => ({ type: 'error', code, message: '' }) as RegistryResult;

/** Sends each command, returns its result if it has one, and lists the violations. */
function violationsOf(...calls: readonly (readonly [Uint8Array, RegistryResult?])[]): string {
  const messages: string[] = [];
  const report = (_check: string, message: string): void => void messages.push(message);
  const safety = new RetrySafety({ report } as Violations);
  for (const [command, result] of calls) {
    const parts = partsOf(command);
    safety.sent(parts);
    if (result) safety.responded(parts, { type: 'ok', id: 1, payload: encodeResult(result) });
  }
  return messages.join('\n');
}

test('[JEPSEN-416] a command that returns two results is a violation', () => {
  assert.equal(violationsOf([tick(1), done(4)], [tick(1), done(4)]), '');
  assert.equal(violationsOf([tick(1), error('overloaded')], [tick(1), done(4)]), '');
  assert.equal(
    violationsOf([tick(1), done(4)], [tick(1), done(5)]),
    'tick number 1 of session 7 returned done at revision 4, and then done at revision 5',
  );
  assert.match(violationsOf([tick(1), error('not-held')], [tick(1), done(5)]), /not-held, and/);
});

test('[JEPSEN-416] a number that is acknowledged early, or used twice, is a violation', () => {
  assert.equal(violationsOf([encodeBatch([tick(1), tick(2)])], [tick(1)], [tick(3, 2)]), '');
  assert.match(violationsOf([encodeBatch([tick(1), tick(2, 1)])], [tick(1)]), /sent after it/);
  assert.match(violationsOf([tick(2), error('sequence-too-old')]), /which it was not/);
  assert.match(violationsOf([tick(2)], [tick(2, 1)]), /number of another command/);
});
