import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { PacedWrites } from '../../src/server/connections/paced-writes.ts';

test('[SRV-53] writes to many clients leave in several turns, and new ones first', async () => {
  let time = 0;
  const paced = new PacedWrites(() => time);
  const written: string[] = [];
  const write = (name: string): void => {
    paced.addWrite(() => {
      written.push(name);
      time += 1;
    });
  };
  for (let i = 0; i < 12; i++) write(`notice ${i}`);
  assert.equal(written.length, 0, 'first all work of the present event is done');
  await Promise.resolve();
  process.nextTick(() => write('answer'));
  await nextTurn();
  const at = written.indexOf('answer');
  assert.ok(at > 0 && at < 12, `${at} writes before the answer`);
  while (written.length < 13) await nextTurn();
  const notices = Array.from({ length: 12 }, (_, i) => `notice ${i}`);
  assert.deepEqual(written.toSpliced(at, 1), notices);
});

test('[SRV-53] few writes leave at once', async () => {
  const paced = new PacedWrites(() => 0);
  const written: number[] = [];
  for (let i = 0; i < 100; i++) paced.addWrite(() => written.push(i));
  await new Promise<void>((resolve) => process.nextTick(resolve));
  assert.equal(written.length, 100);
});

test('[SRV-53] early writes take 5 ms of a tick at most', async () => {
  let time = 0;
  const paced = new PacedWrites(() => time);
  for (let tick = 0; tick < 2; tick++) {
    let early = 0;
    for (let client = 0; client < 12; client++, time++) {
      paced.addWrite(() => undefined);
      if (paced.allowsEarlyWrite) early++;
    }
    assert.equal(early, 5);
    await nextTurn();
  }
});
