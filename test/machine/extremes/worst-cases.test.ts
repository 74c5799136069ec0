/** The most work that one command can cause with the default limits, on a large state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import {
  decodeResult,
  defaultLimits,
  encodeCommand,
  encodeBatch,
  type RangeQuery,
  type RegistryCommand,
  type Revision,
  type SortTarget,
  type TxnOp,
} from '../../../src/registry/index.ts';
import { BARE_HEADER } from '../../../src/registry/schema/codec/command.ts';
import { hoard } from './hoarder.ts';
import { fill, Replicas, rigAt } from './replicas.ts';
import { nest } from './transactions.ts';

const IS_LONG = process.env['HOLDFAST_LONG'] !== undefined;
const { maxTxnOps, maxTxnScanned, maxKeyBytes, maxValueBytes } = defaultLimits;
const KEYS = IS_LONG ? maxTxnScanned - 1000 : 20_000;
const MAX_STEP_MS = 100;
const NOW = 0 as Revision;
const ALL = { start: 'k/', end: 'k0' };
const RANGE: RangeQuery = { type: 'range', ...ALL, limit: 0, keysOnly: false, revision: NOW };
const LONG_KEY = 'x'.repeat(maxKeyBytes / 4);

function sorted(sortBy: SortTarget, limit = 0): RangeQuery {
  const revisions = { minModRevision: NOW, maxModRevision: NOW };
  const created = { minCreateRevision: NOW, maxCreateRevision: NOW };
  const select = { countOnly: false, sortBy, descending: true, ...revisions, ...created };
  return { ...RANGE, limit, select };
}

function full(make: (i: number) => TxnOp): RegistryCommand {
  return nest(
    Array.from({ length: maxTxnOps }, (_, i) => make(i)),
    1,
  );
}

function batch(count: number, command: RegistryCommand): Uint8Array {
  return encodeBatch(Array<Uint8Array>(count).fill(encodeCommand(BARE_HEADER, command)));
}

const put = (key: string, value = new Uint8Array(0)) =>
  ({ type: 'put', key, value, ttlMs: 0, ephemeral: false }) as const;
const compare = { ...ALL, target: 'version', operator: 'greater', operand: 0 } as const;
const keep = {
  type: 'leasePut',
  value: undefined,
  ttlMs: 0,
  lease: undefined,
  isSession: false,
} as const;

/** Each with the type of its result, or the code of its rejection. */
const CASES: Record<string, readonly [RegistryCommand | Uint8Array, string]> = {
  'all keys, again and again': [full(() => RANGE), 'txn'],
  'all names, again and again': [full(() => ({ ...RANGE, keysOnly: true })), 'txn'],
  'ranges at a revision without keys': [
    full(() => ({ ...RANGE, revision: 1 as Revision })),
    'too-large',
  ],
  'all keys, sorted by value': [nest([sorted('value')], 1), 'txn'],
  'all keys, sorted by revision': [nest([sorted('modRevision')], 1), 'txn'],
  'the last key, again and again': [full(() => sorted('key', 1)), 'txn'],
  'the highest value, again and again': [full(() => sorted('value', 1)), 'too-large'],
  'compares of all keys': [
    { ...nest([], 1), compares: Array.from({ length: maxTxnOps }, () => compare) },
    'too-large',
  ],
  'puts beside range deletes, with long keys': [
    full((i) =>
      i % 2 === 0
        ? put(`${LONG_KEY}${i}`)
        : { type: 'deleteRange', start: `${LONG_KEY}-`, end: `${LONG_KEY}.` },
    ),
    'txn',
  ],
  'the longest value, again and again': [full(() => ({ type: 'get', key: 'long' })), 'too-large'],
  'the longest value, compared again and again': [
    batch(200, {
      ...nest([], 1),
      compares: Array.from({ length: 50 }, () => ({
        start: 'long',
        end: 'long\0',
        target: 'value',
        operator: 'greater',
        operand: Uint8Array.of(0),
      })),
    }),
    'batch',
  ],
  'the longest value, incremented': [
    batch(100, nest([{ type: 'increment', key: 'long', by: 1 }], 1)),
    'batch',
  ],
  'the longest value, kept': [batch(50, nest([{ ...keep, key: 'long' }], 1)), 'batch'],
  'commands of a machine': [
    full((i) => hoard({ way: 'objects', name: `${i}`, size: 64_000 })),
    'txn',
  ],
  'many small transactions': [
    batch(
      30,
      full(() => ({ type: 'get', key: 'k' })),
    ),
    'batch',
  ],
  'a range delete': [nest([{ type: 'deleteRange', start: 'k/1', end: 'k/18' }], 1), 'txn'],
};

test('[REG-120] each command of a machine in a batch is a step of its own', () => {
  const rig = rigAt(NEWEST_LEVEL);
  const bytes = batch(10, hoard({ way: 'parse', name: 'k', size: 0 }));
  const steps = rig.machine.applyInSteps(bytes, { index: 9, term: 1, time: rig.time }, true);
  assert.ok(!(steps instanceof Uint8Array));
  // The first step was taken at once, and the last one returns the results.
  assert.equal([...steps].length, 8);
});

test('[REG-120] the largest commands are carried out in short steps', (t) => {
  const rig = rigAt(NEWEST_LEVEL);
  fill(rig, KEYS);
  rig.do({ ...put('long', Buffer.alloc(maxValueBytes, '1')), lock: false });
  const session = rig.open();
  const replicas = new Replicas(rig);
  let sequence = 0;
  const slow: string[] = [];
  for (const [name, [command, expected]] of Object.entries(CASES)) {
    const header = { session, acknowledged: sequence, sequence: ++sequence, node: '' };
    const bytes = command instanceof Uint8Array ? command : encodeCommand(header, command);
    const { result, stepMs } = replicas.apply(bytes);
    t.diagnostic(`${name}: ${Math.round(stepMs)} ms`);
    if (stepMs > MAX_STEP_MS) slow.push(`${name}: ${stepMs} ms`);
    if (expected === 'batch') continue;
    const decoded = decodeResult(result);
    assert.equal(decoded.type === 'error' ? decoded.code : decoded.type, expected, name);
  }
  assert.deepEqual(slow, []);
});
