/** The sequence numbers of writes, and which results the registry may delete. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Sequencer } from '../../src/client/calls/write-sequencer.ts';

test('[SESS-59] results of later writes do not acknowledge a pending one', () => {
  const sequencer = new Sequencer(4);
  for (const expected of [1, 2, 3, 4, undefined]) assert.equal(sequencer.next(), expected);
  sequencer.settle(3);
  sequencer.settle(2);
  assert.equal(sequencer.acknowledged, 0);
  assert.equal(sequencer.next(), undefined, 'the registry keeps answers from the first on');
  sequencer.settle(1);
  assert.equal(sequencer.acknowledged, 3);
  assert.equal(sequencer.next(), 5);
});
