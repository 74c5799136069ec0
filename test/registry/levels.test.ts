/** The effects of a rise of the cluster's level. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  decodeResult,
  defaultLimits,
  encodeCommand,
  queueKey,
  type SessionId,
} from '../../src/registry/index.ts';
import { everyLog, anyLog, type Step } from './generate.ts';
import { Model } from './model.ts';
import { rejected, resultOf, Rig } from './rig.ts';

const LIMITS = { ...defaultLimits, maxWindow: 6, historyRevisions: 9, maxTxnOps: 10 };
const DEFAULT_RUNS = process.env['HOLDFAST_LONG'] === undefined ? 100 : 300;
const RUNS = Number(process.env['REGISTRY_RUNS'] ?? DEFAULT_RUNS);
const MAX_STEPS = 100;

function act(rig: Rig, step: Step): Buffer {
  rig.time += step.advanceMs;
  return Buffer.from(rig.applyBytes(encodeCommand(step.header, step.command)));
}

function compareReads(rig: Rig, model: Model): void {
  const { machine } = rig;
  assert.deepEqual(
    [machine.view.revision, machine.view.compactRevision],
    [model.revision, model.compactRevision],
  );
  for (let at = Math.max(model.compactRevision, 1); at <= model.revision; at++) {
    assert.deepEqual(rig.list('', at), model.list(at), `as of revision ${at}`);
  }
  for (const name of ['a', 'b', 'job']) assert.deepEqual(rig.view(name), model.view(name));
}

test('[LEVEL-20] a log in which the level rises gets the results of the model', async () => {
  await fc.assert(
    fc.property(anyLog(MAX_STEPS), fc.nat({ max: MAX_STEPS }), (log, raisedAt) => {
      const rig = new Rig(LIMITS);
      const model = new Model(LIMITS);
      for (const [at, step] of log.entries()) {
        if (at === raisedAt) {
          rig.raise();
          model.raise(rig.time);
          compareReads(rig, model);
        }
        rig.time += step.advanceMs;
        const result = rig.do(step.command, step.header);
        const expected = model.apply(step.header, step.command, rig.index, rig.time);
        const shown =
          result.type === 'error' ? { type: result.type, code: result.code, message: '' } : result;
        assert.deepEqual(shown, expected);
        if (at % 16 === 0) compareReads(rig, model);
      }
      compareReads(rig, model);
    }),
    { numRuns: 3 * RUNS },
  );
});

test('[LEVEL-21] replicas agree byte for byte on a rising level, restored or not', async () => {
  const place = fc.nat({ max: MAX_STEPS });
  await fc.assert(
    fc.property(everyLog(MAX_STEPS), place, place, (log, raisedAt, restoredAt) => {
      const rig = new Rig(LIMITS);
      const other = new Rig(LIMITS);
      let copy: Rig | undefined;
      for (const [at, step] of log.entries()) {
        if (at === restoredAt) copy = rig.restored(rig.snapshot());
        if (at === raisedAt) for (const one of [rig, other, copy]) one?.raise();
        const result = act(rig, step);
        assert.deepEqual(act(other, step), result);
        if (copy !== undefined) assert.deepEqual(act(copy, step), result);
      }
      const whole = rig.snapshot();
      assert.ok(other.snapshot().equals(whole));
      if (copy !== undefined) assert.ok(copy.snapshot().equals(whole));
    }),
    { numRuns: RUNS },
  );
});

test('[LEVEL-22] holders and waiters keep places and tokens, grants go on in order', () => {
  const rig = new Rig();
  const [first, second, third] = [rig.open(), rig.open(), rig.open()];
  rig.put('early', '1');
  const tokens = [first, second, third].map((session) => rig.token('jobs/nightly', session));
  const before = rig.machine.view.revision;
  rig.raise();
  assert.equal(rig.machine.view.revision, before + 1);
  const place = queueKey('jobs/nightly', first);
  assert.equal(rig.get(place), undefined, 'it is no key of a client any more');
  assert.deepEqual(rig.view('jobs/nightly').lock, { session: first, token: tokens[0] });
  const [leaves] = tokens;
  resultOf(rig.unlock('jobs/nightly', first, leaves!), 'done');
  assert.deepEqual(rig.view('jobs/nightly').lock, { session: second, token: tokens[1] });
  rig.close(second);
  assert.deepEqual(rig.view('jobs/nightly').lock, { session: third, token: tokens[2] });
  assert.ok(rig.token('jobs/nightly', rig.open()) > tokens[2]!);
});

test('[REG-13] [LEVEL-22] at the second level clients may use keys that look like places', () => {
  const rig = new Rig();
  const session = rig.open();
  const token = rig.token('jobs', session);
  const like = queueKey('jobs', session);
  rejected(rig.put(like, 'refused at the first level'), 'invalid-key');
  rig.raise();
  resultOf(rig.put(like, 'mine'), 'key');
  assert.equal(rig.get(like)?.version, 1);
  assert.deepEqual(rig.view('jobs').lock, { session, token }, 'a key of that shape is no place');
  resultOf(rig.delete(like), 'key');
  assert.deepEqual(rig.view('jobs').lock, { session, token });
  rejected(rig.put('\0x', ''), 'invalid-key');
});

test('[LEVEL-22] a key that looks like a place does not hide the place from a compare', () => {
  const rig = new Rig();
  const session = rig.open();
  const token = rig.token('jobs', session);
  const key = queueKey('jobs', session);
  rig.raise();
  const compare = { start: key, end: `${key}\0`, target: 'createRevision' } as const;
  const isHeld = (): boolean => {
    const compares = [{ ...compare, operator: 'equal', operand: token }] as const;
    const result = rig.do({ type: 'txn', compares, success: [], failure: [] });
    assert.ok(result.type === 'txn');
    return result.succeeded;
  };
  assert.ok(isHeld());
  resultOf(rig.put(key, 'mine'), 'key');
  assert.ok(isHeld());
  rig.close(session);
  assert.ok(!isHeld());
});

test('[LEVEL-23] the newest revision can be watched however old it is, and the first is 1', () => {
  const fresh = new Rig();
  fresh.raise();
  assert.deepEqual([fresh.machine.view.revision, fresh.machine.view.compactRevision], [1, 0]);
  assert.equal(fresh.list('\x01').length, 0, 'no client sees what made it');
  const rig = new Rig({ historyMs: 1000 });
  rig.raise();
  rig.put('a', '1');
  rig.time += 90_000_000;
  rig.tick();
  const { revision } = rig.machine.view;
  const found = rig.machine.feed.eventsSince(revision, '', undefined, 10);
  assert.equal(found.type, 'events');
  assert.equal(found.type === 'events' && found.events.length, 1);
});

test('[LEVEL-1] a command of a later level is rejected under the version of an earlier one', () => {
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };
  const command = encodeCommand(header, { type: 'changeLimits', limits: { maxKeyBytes: 9 } });
  const disguised = command.slice();
  disguised[0] = encodeCommand(header, { type: 'tick' })[0]!;
  const rig = new Rig();
  rejected(decodeResult(rig.applyBytes(disguised)), 'invalid-command');
  rig.raise();
  rejected(decodeResult(rig.applyBytes(disguised)), 'invalid-command');
  resultOf(decodeResult(rig.applyBytes(command)), 'done');
});

test('[LEVEL-24] a raise to a level that was reached already changes nothing', () => {
  const rig = new Rig();
  rig.put('a', '1');
  rig.raise();
  const whole = rig.snapshot();
  const restored = rig.restored(whole);
  for (const one of [rig, restored]) {
    // As after a restore, there are log entries in between that are not commands.
    one.time += 1_000;
    one.index += 1;
    one.raise();
    assert.ok(one.snapshot().equals(whole));
  }
});

test('[LEVEL-22] only a comparison with a token finds a place by its old key', () => {
  const rig = new Rig();
  rig.raise();
  const session = rig.open();
  rig.put('makes the token larger than 1', '');
  const token = rig.token('jobs', session);
  const start = queueKey('jobs', session);
  const holds = (
    target: 'createRevision' | 'version',
    operator: 'equal' | 'greater',
    operand: number,
  ) => {
    const compares = [{ start, end: `${start}\0`, target, operator, operand }];
    return resultOf(rig.do({ type: 'txn', compares, success: [], failure: [] }), 'txn').succeeded;
  };
  assert.equal(holds('createRevision', 'equal', token), true);
  assert.equal(holds('createRevision', 'equal', 0), true, 'no key of a client has this name');
  assert.equal(holds('createRevision', 'greater', 1), false);
  assert.equal(holds('version', 'equal', 1), false);
});
