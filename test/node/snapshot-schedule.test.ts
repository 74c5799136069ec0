/** At which entries snapshots are taken. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SnapshotSchedule } from '../../src/node/snapshots/snapshot-schedule.ts';
import { makeEntry } from '../../src/raft/index.ts';
import type { LogIndex, Term } from '../../src/raft/index.ts';

const MIB = 1024 * 1024;

const hooks = (share = 0) => ({ shareOf: () => share, payback: () => 0 });

interface Setup {
  readonly everyEntries: number;
  readonly everyBytes: number;
  readonly entryBytes: number;
}

/** A member that applies a log of entries of one size. */
class Member {
  readonly #points: SnapshotSchedule;
  readonly #data: Uint8Array;
  #index = 0;

  constructor({ everyEntries, everyBytes, entryBytes }: Setup, share: number) {
    this.#points = new SnapshotSchedule(everyEntries, everyBytes, hooks(share));
    this.#data = new Uint8Array(entryBytes);
  }

  /** The log indexes of the next snapshots, with a state of this size. */
  next(count: number, stateBytes: number): number[] {
    const found: number[] = [];
    while (found.length < count) {
      this.#index += 1;
      const index = this.#index as LogIndex;
      const entry = makeEntry(index, 1 as Term, 0, 'command', this.#data);
      if (this.#points.passed(entry, stateBytes)) found.push(this.#index);
    }
    return found;
  }

  /** A snapshot from another member arrives, as of this index. */
  receive(index: number): void {
    this.#index = index;
    this.#points.restart();
  }
}

/** The distances between neighbours, in entries. */
function distances(indexes: readonly number[]): number[] {
  return indexes.slice(1).map((index, i) => index - indexes[i]!);
}

test('[NODE-21] after a snapshot entries and bytes are counted from nothing', () => {
  const entry = makeEntry(1 as LogIndex, 1 as Term, 0, 'command', new Uint8Array(400));
  const points = new SnapshotSchedule(100, 1_000, hooks());
  const passed = Array.from({ length: 9 }, () => points.passed(entry, 0));
  const third = [false, false, true];
  assert.deepEqual(passed, [...third, ...third, ...third]);
});

test('[NODE-21] each command of an entry counts', () => {
  const entry = makeEntry(1 as LogIndex, 1 as Term, 0, 'command', new Uint8Array(4));
  const points = new SnapshotSchedule(100, MIB, hooks());
  const passed = Array.from({ length: 6 }, () => points.passed(entry, 0, 40));
  assert.deepEqual(passed, [false, false, true, false, false, true]);
});

/** For entries of 1 MiB. */
const LARGE_ENTRIES: Setup = { everyEntries: 2, everyBytes: 16 * MIB, entryBytes: MIB };

/** The log before the first snapshot of a state of this size, in MiB. */
function logMibBeforeFirst(stateMib: number): number {
  return new Member(LARGE_ENTRIES, 0).next(1, stateMib * MIB)[0]!;
}

test('[NODE-76] the size of the state determines how much log is between two snapshots', () => {
  assert.equal(logMibBeforeFirst(0), 2);
  assert.equal(logMibBeforeFirst(1), 2);
  assert.equal(logMibBeforeFirst(2), 16);
  assert.equal(logMibBeforeFirst(8), 64);
  // Members stagger the snapshots of larger states, so these begin a little earlier.
  for (const [stateMib, mostMib] of [
    [10, 80],
    [30, 128],
    [100, 128],
    [200, 200],
  ] as const) {
    const found = distances(new Member(LARGE_ENTRIES, 0).next(5, stateMib * MIB));
    for (const mib of found) {
      const text = `state of ${stateMib} MiB: ${mib} MiB of log, ${mostMib} at most`;
      assert.ok(mib <= mostMib && mib > 0.8 * mostMib, text);
    }
  }
});

/** The first two snapshots of a member may be outside its slot. */
function assertSpread(members: readonly Member[], stateBytes: number, when: string): void {
  const points = members.map((member) => member.next(6, stateBytes).slice(2));
  const third = distances(points[0]!)[0]! / members.length;
  for (const apart of distances(points.flat().toSorted((a, b) => a - b))) {
    const text = `${when}: ${apart} entries apart, not ${third}: ${points.join(' | ')}`;
    assert.ok(Math.abs(apart - third) < 0.05 * third, text);
  }
}

const SETUPS: readonly (Setup & { readonly stateMib: number })[] = [
  { everyEntries: 2, everyBytes: MIB, entryBytes: 1_000, stateMib: 20 },
  // Here `everyBytes` is most of the distance, or more than what the state asks for.
  { everyEntries: 100_000, everyBytes: 64 * MIB, entryBytes: 2_000, stateMib: 10 },
  { everyEntries: 1e7, everyBytes: 128 * MIB, entryBytes: 4_000, stateMib: 10 },
];

test('[NODE-84] members save a large state in turns, and find back after a received one', () => {
  for (const setup of SETUPS) {
    const members = [0, 1 / 3, 2 / 3].map((share) => new Member(setup, share));
    const stateBytes = setup.stateMib * MIB;
    assertSpread(members, stateBytes, 'at first');
    const [sender, ...receivers] = members;
    const from = sender!.next(1, stateBytes)[0]!;
    for (const receiver of receivers) receiver.receive(from);
    assertSpread(members, stateBytes, 'after a received snapshot');
  }
});

/** The sizes in MiB at which a state is saved that grows by this part of its log, up to 4 GiB. */
function sizesSaved(grownPart: number): number[] {
  const entry = makeEntry(1 as LogIndex, 1 as Term, 0, 'command', new Uint8Array(MIB - 32));
  const points = new SnapshotSchedule(1e9, 64 * MIB, hooks());
  const sizes: number[] = [];
  for (let mib = 9; mib < 4096; mib += grownPart) {
    if (points.passed(entry, mib * MIB)) sizes.push(mib);
  }
  return sizes;
}

test('[NODE-76] log that only adds to a large state does not count', () => {
  assert.deepEqual(sizesSaved(1), []);
  assert.ok(sizesSaved(1 / 4).length > 5);
});

test('[NODE-87] a snapshot that pays comes early, but keeps the distance of the settings', () => {
  const entry = makeEntry(1 as LogIndex, 1 as Term, 0, 'command', new Uint8Array(4));
  const firstPoint = (stateMib: number, payback: number): number | undefined => {
    const points = new SnapshotSchedule(100, MIB, { ...hooks(), payback: () => payback });
    for (let i = 1; i < 1000; i++) if (points.passed(entry, stateMib * MIB)) return i;
    return undefined;
  };
  assert.equal(firstPoint(100, 50), 50, 'a turn comes after half of the distance at the earliest');
  assert.equal(firstPoint(100, 0.4), undefined);
  assert.equal(firstPoint(8, 50), undefined, 'all members save a small state at the same index');
});

test('[NODE-85] a large state is not saved before its turn while the log grows', () => {
  const entry = makeEntry(1 as LogIndex, 1 as Term, 0, 'command', new Uint8Array(MIB));
  const points = new SnapshotSchedule(1e9, 64 * MIB, hooks());
  const sizeBytes = 100 * MIB;
  // Nearly half of the way to the next point.
  for (let minute = 0; minute < 50; minute++) {
    assert.ok(!points.isDueEarly(1 as LogIndex, sizeBytes, minute * 60_000));
    for (let i = 0; i < 5; i++) assert.ok(!points.passed(entry, sizeBytes));
  }
  const due = [50, 51, 52, 53].map((minute) => {
    return points.isDueEarly(1 as LogIndex, sizeBytes, minute * 60_000);
  });
  assert.deepEqual(due, [false, false, true, true]);
});
