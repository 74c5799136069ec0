/** Sessions and locks in a state that is far beyond its memory limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXCLUSIVE, type RegistryCommand, type TxnOp } from '../../src/registry/index.ts';
import { rejected, resultOf, Rig } from './rig.ts';

const LIMIT_BYTES = 1_200_000;

function opening(metadataBytes: number): RegistryCommand {
  const metadata = new Uint8Array(metadataBytes);
  return { type: 'openSession', ttlMs: 10_000, label: '', metadata, trapExits: false };
}

test('[SRV-60] a state far beyond its limit admits a few small sessions, to shrink it', () => {
  for (const smaller of ['heapBytes', 'totalBytes']) {
    const rig = new Rig();
    rig.raise();
    for (let i = 0; i < 10; i++) rig.put(`long/${i}`, 'x'.repeat(500_000));
    const limit = { heapBytes: 2 * LIMIT_BYTES, totalBytes: 2 * LIMIT_BYTES };
    rig.do({ type: 'setMemoryLimit', limit: { ...limit, [smaller]: LIMIT_BYTES } });
    rejected(rig.do(opening(2000)), 'state-full');
    const sessions = Array.from({ length: 10 }, () => resultOf(rig.do(opening(0)), 'session'));
    rejected(rig.do(opening(0)), 'state-full');
    assert.notEqual(rig.delete('long/0', sessions[0]!.session).type, 'error');
  }
});

test('[SRV-60] without memory for results, a session still has one write at a time', () => {
  const rig = new Rig();
  rig.raise();
  const session = rig.open();
  const write = (sequence: number, acknowledged: number) =>
    rig.do({ type: 'tick' }, { session, sequence, acknowledged });
  resultOf(write(1, 0), 'done');
  // The cached result of an idle session takes all memory that is reserved for results.
  rig.do({ type: 'tick' }, { session: rig.open(), sequence: 1 });
  rig.put('long', 'x'.repeat(500_000));
  resultOf(rig.do({ type: 'setMemoryLimit', limit: { heapBytes: 1, totalBytes: 1 } }), 'done');
  rejected(write(2, 0), 'overloaded');
  resultOf(write(1, 0), 'done');
  resultOf(write(2, 1), 'done');
});

test('[REG-920] from level 6 on, a state far beyond its limit admits some small locks', () => {
  for (const level of [5, 6]) {
    const rig = new Rig();
    rig.raise({ level });
    const session = rig.open();
    for (let i = 0; i < 10; i++) rig.put(`long/${i}`, 'x'.repeat(500_000));
    rig.do({ type: 'setMemoryLimit', limit: { heapBytes: LIMIT_BYTES, totalBytes: LIMIT_BYTES } });
    const lock = (name: string, metadata = new Uint8Array(0)) =>
      rig.do({ type: 'lock', name, wait: false, metadata, terms: EXCLUSIVE }, { session });
    rejected(lock('l'.repeat(500), new Uint8Array(800)), 'state-full');
    const results = Array.from({ length: 30 }, (_, i) => lock(`l${i}`));
    assert.equal(results.filter(({ type }) => type !== 'error').length, level === 6 ? 25 : 0);
    rejected(results.at(-1)!, 'state-full');
  }
});

test('[API-1001] a full state sets TTLs without end, but takes no data with them', () => {
  const rig = new Rig();
  rig.raise();
  for (let i = 0; i < 61; i++) rig.put(`k${i}`, 'x'.repeat(20_000));
  rig.do({ type: 'setMemoryLimit', limit: { heapBytes: LIMIT_BYTES, totalBytes: LIMIT_BYTES } });
  const run = (...success: TxnOp[]) => rig.do({ type: 'txn', compares: [], success, failure: [] });
  const expire = { type: 'expire', key: 'k0', ttlMs: 60_000 } as const;
  for (let i = 0; i < 200; i++) resultOf(run(expire), 'txn');
  const put = { ...expire, type: 'leasePut', lease: undefined, isSession: true } as const;
  resultOf(run({ ...put, value: undefined }), 'txn');
  rejected(run({ ...put, value: new Uint8Array(1) }), 'state-full');
  rejected(run(expire, { type: 'increment', key: 'n', by: 1 }), 'state-full');
});
