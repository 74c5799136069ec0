/** Which of two related clusters has replaced the other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RECOVERED_SEED, wasRecoveredFrom } from '../../src/base/index.ts';
import { relationOf } from '../../src/replica/recognition.ts';

const hash = (digit: string) => digit.repeat(12);
const ORIGINAL = `${hash('a')}-01`;
const RESTORED = `${hash('b')}-5eed-10.${hash('a')}-01`;
const RESTORED_LATER = `${hash('c')}-5eed-20.${hash('a')}-01`;
const RECOVERED = `${hash('d')}-${RECOVERED_SEED}-30.${hash('b')}.${hash('a')}-01`;
const FOREIGN = `${hash('e')}-5eed-40.${hash('f')}-01`;

function relation(own: string, clusterId: string, listsSender = true): string {
  const other = { id: 'b', address: 'b:1', hasCluster: true, clusterId, known: [], listsSender };
  return relationOf({ id: 'a', startId: '1', clusterId: own, node: undefined }, other, true);
}

test('[REPLICA-72] a restore replaces its origin, and earlier restores of it', () => {
  assert.equal(relation(ORIGINAL, RESTORED), 'successor');
  assert.equal(relation(ORIGINAL, RESTORED, false), 'possible-successor');
  assert.equal(relation(RESTORED, RESTORED_LATER), 'successor');
  assert.equal(relation(RESTORED_LATER, RESTORED), 'ancestor');
  assert.equal(relation(RESTORED, FOREIGN), 'other-cluster');
});

test('[REPLICA-78] only the data of the abandoned cluster may be given up', () => {
  assert.equal(wasRecoveredFrom(RECOVERED, RESTORED), true);
  assert.equal(wasRecoveredFrom(RECOVERED, ORIGINAL), false);
  assert.equal(wasRecoveredFrom(RESTORED, ORIGINAL), false);
});
