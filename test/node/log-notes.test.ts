/** Notes that leaders put into the log, beside the commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogNotes, noteAt } from '../../src/node/calls/log-notes.ts';
import type { LogNoteKeeper } from '../../src/node/index.ts';
import { emptyMembership, makeEntry, type Membership, type Raft } from '../../src/raft/index.ts';
import { bytes } from './support/machine.ts';

/** A leader alone, with the parts that notes need. */
class Leader implements LogNoteKeeper {
  membership: Membership = { ...emptyMembership, level: 3 };
  outdated = false;
  readonly heard: string[] = [];
  readonly marks: string[] = [];
  readonly notes: LogNotes = new LogNotes(this as unknown as Raft, this);

  write(time: number): Uint8Array {
    return bytes(`at ${time}`);
  }

  isOutdated(): boolean {
    return this.outdated;
  }

  read(note: Uint8Array): void {
    this.heard.push(Buffer.from(note).toString());
  }

  mark(data: Uint8Array): boolean {
    this.marks.push(Buffer.from(data.subarray(1)).toString());
    return true;
  }

  apply(data: Uint8Array, time: number): boolean {
    return this.notes.applied(makeEntry(1 as never, 1 as never, time, 'noop', data));
  }
}

test('[NODE-180] notes are distinguished from comparison marks, and terms without one', () => {
  const leader = new Leader();
  assert.equal(leader.apply(noteAt(leader, leader, 7), 7), true);
  assert.equal(leader.apply(bytes('some-mark'), 8), false);
  assert.equal(leader.apply(bytes(''), 9), true);
  assert.deepEqual(leader.heard, ['at 7']);
  leader.membership = { ...emptyMembership, level: 2 };
  assert.equal(noteAt(leader, leader, 7).length, 0, 'release 0.2 would hash its state for it');
});

test('[NODE-180] a note is repeated once it is outdated, at most once a second', () => {
  const leader = new Leader();
  leader.apply(noteAt(leader, leader, 0), 0);
  leader.notes.tick(70_000, 0);
  assert.deepEqual(leader.marks, []);
  leader.outdated = true;
  for (const time of [70_000, 70_020, 70_999, 71_000]) leader.notes.tick(time, 0);
  assert.deepEqual(leader.marks, ['at 70000', 'at 71000']);
  for (const time of [71_300, 71_320]) leader.notes.tick(time, 1);
  assert.deepEqual(leader.marks.slice(2), ['at 71300'], 'a stall does not wait for that second');
});
