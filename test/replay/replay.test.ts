/** Replays the recorded log of each level; see README.md beside this file. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LEVELS } from '../../src/base/index.ts';
import { THIS_BUILD } from './builds.ts';
import { firstDifference } from './differences.ts';
import { JOB_LEVELS, readLog, type Section } from './log-file.ts';
import { replay } from './replica.ts';

const REMEDY =
  'A replica of this build would diverge from one of the recording release. Undo the change, or ' +
  'keep the old rule at this level and apply the new one from a new level on: see "Adding a ' +
  'level" in docs/releasing.md. Only the log of an unreleased level may be recorded again.';

/** Restores are slow, so `npm test` restores at only some of the checkpoints. */
const RESTORE_EVERY = process.env['HOLDFAST_LONG'] === '1' ? 1 : 4;

/** Keeps the checkpoints at which a replica is restored, counting back from the last but one. */
function withFewerCheckpoints(section: Section): Section {
  const checkpoints = section.entries.filter(({ snapshot }) => snapshot !== undefined).toReversed();
  const kept = new Set(checkpoints.filter((_, i) => i === 0 || (i - 1) % RESTORE_EVERY === 0));
  const entries = section.entries.map((entry) => {
    const { snapshot: _snapshot, ...rest } = entry;
    return kept.has(entry) || entry.changes !== undefined ? entry : rest;
  });
  return { ...section, entries };
}

const LOGS = [
  ...JOB_LEVELS.map((one) => ({ ...one, part: 'jobs' as const, name: 'the log of jobs' })),
  ...LEVELS.map((one) => ({ ...one, part: 'level' as const, name: 'the log' })),
];

for (const { level, release, part, name } of LOGS) {
  test(`[LEVEL-41] ${name} of level ${level} replays as ${release} recorded it`, async () => {
    const log = readLog(level, part);
    assert.deepEqual([log.level, log.releases[0]], [level, release]);
    for (const whole of log.sections) {
      for (const mode of ['continuous', 'restoring'] as const) {
        const section = mode === 'continuous' ? whole : withFewerCheckpoints(whole);
        const difference = firstDifference(section, await replay(THIS_BUILD, level, section, mode));
        if (difference === undefined) continue;
        assert.fail(`level ${level}, ${mode} replay of ${difference}\n${REMEDY}`);
      }
    }
  });
}

test('[LEVEL-41] releases differ only in the text for one malformed command', () => {
  const differences = LOGS.flatMap(({ level, part }) =>
    readLog(level, part).sections.flatMap(({ name, entries }) =>
      entries.flatMap(({ index, changes = [] }) =>
        changes.map(({ release }) => `level ${level}, "${name}", entry ${index}: ${release}`),
      ),
    ),
  );
  assert.deepEqual(differences, [
    'level 1, "changes of limits", entry 8: 0.2.0',
    'level 1, "changes of limits", entry 8: 0.3.0',
    'level 2, "changes of limits", entry 9: 0.3.0',
  ]);
});
