/** Every phase of the saver against every event, and every reason against every condition. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blocker, nextPhase, type Conditions } from '../../src/node/snapshots/saver-phase.ts';
import type { SaveReason, SaverEvent, SaverPhase } from '../../src/node/snapshots/saver-phase.ts';

test('[NODE-971] each event leads from each phase of the saver to the expected one', () => {
  const events: SaverEvent<string>[] = [
    { type: 'begin', save: 'new' },
    { type: 'end' },
    { type: 'hurry' },
    { type: 'stop' },
  ];
  const expected: Record<SaverPhase<string>['type'], string[]> = {
    idle: ['saving new', 'idle', 'stopping', 'stopped'],
    saving: ['saving old', 'idle', 'saving-at-stop old', 'stopped'],
    stopping: ['saving-at-stop new', 'stopping', 'stopping', 'stopped'],
    'saving-at-stop': ['saving-at-stop old', 'stopping', 'saving-at-stop old', 'stopped'],
    stopped: ['stopped', 'stopped', 'stopped', 'stopped'],
  };
  for (const [type, row] of Object.entries(expected)) {
    const phase = { type, save: type.startsWith('saving') ? 'old' : undefined };
    const next = events.map((event) => nextPhase(phase as SaverPhase<string>, event));
    assert.deepEqual(
      next.map((one) => `${one.type} ${one.save ?? ''}`.trim()),
      row,
      type,
    );
  }
});

const CALM: Conditions = {
  stopped: false,
  saving: false,
  unreadable: false,
  forbidden: false,
  replaying: false,
  replayingLarge: false,
  suspect: false,
  keepsLog: false,
  failed: false,
};
const REASONS: SaveReason[] = ['scheduled', 'tick', 'requested', 'repair', 'restart', 'unfinished'];

test('[NODE-971] each condition blocks the expected reasons for a snapshot', () => {
  const expected: Record<keyof Conditions, SaveReason[]> = {
    stopped: REASONS,
    saving: ['scheduled', 'tick', 'requested'],
    unreadable: ['tick', 'requested'],
    forbidden: ['scheduled', 'tick', 'requested', 'repair'],
    replaying: ['tick', 'restart', 'unfinished'],
    replayingLarge: ['scheduled'],
    suspect: ['repair'],
    keepsLog: ['scheduled', 'tick', 'restart'],
    failed: ['repair'],
  };
  for (const [name, reasons] of Object.entries(expected)) {
    const blocked = REASONS.filter((reason) => blocker({ ...CALM, [name]: true }, reason) === name);
    assert.deepEqual(blocked, reasons, name);
  }
  for (const reason of REASONS) assert.equal(blocker(CALM, reason), undefined);
});

test('[NODE-971] a scheduled snapshot is skipped only if nothing but a save blocks it', () => {
  for (const name of ['forbidden', 'keepsLog', 'replayingLarge']) {
    assert.equal(blocker({ ...CALM, saving: true, [name]: true }, 'scheduled'), name);
  }
});
