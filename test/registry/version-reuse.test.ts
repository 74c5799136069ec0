/**
 * Versions and the memory of values are reused. This must not change anything that is still in use.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type {
  KeyEvent,
  KeyRecord,
  RegistryResult,
  Revision,
  SessionId,
} from '../../src/registry/index.ts';
import { bytes, Rig } from './rig.ts';

const STEPS = 4_000;
/** So small that most versions are reused while something in the test still shows them. */
const LIMITS = { historyRevisions: 8, maxWindow: 40 };
const KEYS = 7;
const SESSION = 1 as SessionId;
/** Retries fetch results that are up to this many commands old. */
const UNACKNOWLEDGED = 30;

/** Long enough that slabs fill and empty all the time. */
function textOf(step: number): string {
  return `${step}.`.repeat(200).slice(0, (step * 37) % 900);
}

function opened(historyRevisions: number = LIMITS.historyRevisions): Rig {
  const rig = new Rig({ ...LIMITS, historyRevisions });
  assert.equal(rig.open(), SESSION);
  return rig;
}

function act(rig: Rig, step: number): RegistryResult {
  const result = commandAt(rig, step);
  assert.notEqual(result.type, 'error');
  return result;
}

/** Puts, deletes, and transactions that return what they read. */
function commandAt(rig: Rig, step: number): RegistryResult {
  const key = `k${(step * 31) % KEYS}`;
  const value = bytes(textOf(step));
  const header = {
    session: SESSION,
    sequence: step,
    acknowledged: Math.max(0, step - UNACKNOWLEDGED),
  };
  const put = { key, value, ttlMs: 0, ephemeral: false };
  if (step % 11 === 0) return rig.do({ type: 'delete', key }, header);
  if (step % 5 !== 0) return rig.do({ type: 'put', ...put, lock: false }, header);
  const read = { type: 'get', key: `k${step % KEYS}` } as const;
  const success = [read, { type: 'put', ...put } as const];
  return rig.do({ type: 'txn', compares: [], success, failure: [] }, header);
}

function plain(record: KeyRecord | undefined): unknown {
  if (record === undefined) return undefined;
  const { key, createRevision, modRevision, version, time } = record;
  return [key, createRevision, modRevision, version, time, Buffer.from(record.value).toString()];
}

function shown({ type, record, previous }: KeyEvent): unknown {
  return [type, plain(record), plain(previous)];
}

test('[REG-27] [REG-8] a retry gets the original result', () => {
  const rig = opened();
  const given: unknown[] = [undefined];
  for (let step = 1; step <= STEPS; step++) {
    given.push(act(rig, step));
    const again = step - (step % (UNACKNOWLEDGED - 1));
    if (again > 0) assert.deepEqual(act(rig, again), given[again], `${again} at ${step}`);
  }
});

test('[REG-27] [WATCH-1] events read from history do not change later', () => {
  const rig = opened();
  const kept: { readonly events: readonly KeyEvent[]; readonly meant: readonly unknown[] }[] = [];
  for (let step = 1; step <= STEPS; step++) {
    act(rig, step);
    if (step % 13 !== 0) continue;
    const from = (rig.machine.view.revision - 4) as Revision;
    const part = rig.machine.feed.eventsSince(from, '', undefined, 10);
    assert.ok(part.type === 'events');
    const events = part.events.flatMap((revision) => revision.events);
    kept.push({ events, meant: events.map(shown) });
  }
  for (const { events, meant } of kept) assert.deepEqual(events.map(shown), meant);
});

test('[REG-27] [REG-20] a snapshot does not show later commands', () => {
  const rig = opened(1_000);
  for (let step = 1; step <= STEPS; step++) {
    act(rig, step);
    if (step % 400 !== 0) continue;
    // Many versions are released at once while the snapshot is read and results are acknowledged.
    rig.do({ type: 'compact', revision: rig.machine.view.revision });
    rig.machine.feed.skipEvents();
    const expected = Buffer.concat([...rig.machine.snapshotChunks()]);
    const chunks = rig.machine.snapshotChunks();
    for (let i = 0; i < 300; i++) act(rig, ++step);
    assert.ok(Buffer.concat([...chunks]).equals(expected), `the snapshot at ${step}`);
  }
});
