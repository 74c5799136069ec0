/** The rules that came with level 4 do not hold at level 3, where older replicas apply the log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NODE, type Grant, type Revision } from '../../src/registry/index.ts';
import type { Rig } from '../registry/rig.ts';
import { deadLettersOf, digestsOf } from './support/calendar.ts';
import { commandOf, run, scriptedRig } from './support/scripted.ts';

/** A rule, what shows it, and the outcomes at the levels 3 and 4. */
const ROWS: readonly (readonly [string, (rig: Rig) => unknown, unknown, unknown])[] = [
  ['the size of permissions', addLargeRole, 'rights', 'error'],
  ['the length of a number', incrementLongNumber, 'txn', 'error'],
  ['timers with a date', (rig) => rig.do(commandOf({ at: [1, {}] })).type, 'error', 'machine'],
  ['dead letters', countDeadLetters, 0, 1],
  ['the order of topics', countEventRecords, 2, 3],
  ['digests', (rig) => (run(rig, { note: 'x' }), digestsOf(rig).length), 0, 1],
];

function addLargeRole(rig: Rig): string {
  const grants = Array.from({ length: 100 }, (_, i): Grant => {
    return { kind: 'keys', verbs: ['read'], start: `${i}`.padEnd(45_000), end: undefined };
  });
  const role = { id: 0, name: 'r', powers: [], auditsReads: false, grants };
  rig.do({ type: 'changeLimits', limits: { maxKeyBytes: 45_000 } });
  return rig.do({ type: 'putRole', at: 0 as Revision, role }, { login: NODE }).type;
}

function incrementLongNumber(rig: Rig): string {
  rig.put('n', '1'.padStart(1_025, '0'));
  const success = [{ type: 'increment', key: 'n', by: 1 }] as const;
  return rig.do({ type: 'txn', compares: [], success, failure: [] }).type;
}

function countDeadLetters(rig: Rig): number {
  run(rig, { after: [[1, { fails: true }]] });
  rig.time += 1;
  rig.tick();
  return deadLettersOf(rig).length;
}

function countEventRecords(rig: Rig): number {
  run(rig, { emit: ['t', 'u', 't'].map((topic) => [topic, 1]) });
  return rig.events(rig.machine.view.revision, '\0v', '\0w')[0]!.events.length;
}

for (const [rule, outcomeOf, ...expected] of ROWS) {
  test(`[LEVEL-20] the rule for ${rule} begins with level 4`, () => {
    assert.deepEqual([outcomeOf(scriptedRig(3)), outcomeOf(scriptedRig(4))], expected);
  });
}
