/** Keys, names and bounds in queries may be as long as keys that can exist. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  queueKey,
  type FencingToken,
  type RegistryQuery,
  type Revision,
  type SessionId,
  type TxnCompare,
  type TxnOp,
} from '../../src/registry/index.ts';
import { responseOf, rejected, resultOf, Rig } from './rig.ts';

const LIMIT = 20;
const FITS = 'k'.repeat(LIMIT);
const LONG = 'k'.repeat(LIMIT + 1);
const NOBODY = 0 as SessionId;
const NEVER = 0 as FencingToken;
const NOW = 0 as Revision;

function range(start: string, end: string | undefined): RegistryQuery & TxnOp {
  return { type: 'range', start, end, limit: 0, keysOnly: false, revision: NOW };
}

/** Every query that names a key, a bound or a lock. */
function queries(name: string): readonly RegistryQuery[] {
  return [
    { type: 'get', key: name },
    range(name, undefined),
    range('', name),
    { type: 'lockQueue', name, after: NEVER, limit: 0 },
    { type: 'lockPlace', name, session: NOBODY, token: NEVER },
    { type: 'locks', start: name, end: undefined, limit: 0 },
    { type: 'locks', start: '', end: name, limit: 0 },
  ];
}

function compare(start: string, end: string): TxnCompare {
  return { start, end, target: 'version', operator: 'equal', operand: 0 };
}

function raised(): Rig {
  const rig = new Rig({ maxKeyBytes: LIMIT });
  rig.raise();
  return rig;
}

test('[REG-85] keys, bounds and locks too long to exist are rejected with the limit', () => {
  const rig = raised();
  const rule = /of 21 bytes: the limit is 20 \(maxKeyBytes\)/;
  for (const query of queries(LONG)) {
    assert.match(rejected(rig.ask(query), 'too-large'), rule, query.type);
  }
  for (const query of queries(FITS)) {
    const result = rig.ask(query);
    assert.ok(result.type !== 'error' || result.code !== 'too-large', query.type);
  }
});

test('[REG-85] so are compares and reads in any branch of a transaction', () => {
  const rig = raised();
  const none = { compares: [], success: [], failure: [] } as const;
  const parts = (name: string) => [
    { ...none, compares: [compare(name, `${name}\0`)] },
    { ...none, compares: [compare('', name)] },
    { ...none, success: [{ type: 'get', key: name } as const] },
    { ...none, failure: [range(name, undefined)] },
    { ...none, failure: [{ type: 'deleteRange', start: '', end: name } as const] },
  ];
  for (const txn of parts(LONG)) {
    assert.match(rejected(rig.do({ type: 'txn', ...txn }), 'too-large'), /maxKeyBytes/);
  }
  for (const txn of parts(FITS)) resultOf(rig.do({ type: 'txn', ...txn }), 'txn');
});

test("[REG-85] what a reserved key adds to a client's key does not count", () => {
  const rig = raised();
  const place = queueKey(FITS, 7 as SessionId);
  for (const key of [FITS, place, `\0m${'m'.repeat(255)}\0${FITS}`]) {
    assert.equal(rig.machine.view.checkRange({ start: key, end: `${key}\0` }), undefined);
  }
  assert.notEqual(rig.machine.view.checkRange({ start: `${LONG}/`, end: undefined }), undefined);
});

test('[REG-84] a key beyond a lowered limit can be read, and a list continues after it', () => {
  const rig = new Rig({ maxKeyBytes: LIMIT + 1 });
  rig.raise();
  rig.put(LONG, 'kept');
  const session = rig.open();
  const token = rig.token(LONG, session);
  resultOf(rig.do({ type: 'changeLimits', limits: { maxKeyBytes: 5 } }), 'done');
  assert.equal(rig.get(LONG)?.key, LONG);
  assert.deepEqual(responseOf(rig.ask(range(`${LONG}\0`, undefined)), 'range').views, []);
  const place = rig.ask({ type: 'lockPlace', name: LONG, session, token });
  assert.equal(responseOf(place, 'lockPlace').held, true);
  assert.equal(rig.machine.view.checkRange({ start: LONG, end: `${LONG}\0` }), undefined);
  rejected(rig.ask({ type: 'get', key: FITS }), 'too-large');
});
