/** When sessions got their locks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { QueueEntryRef } from '../../src/registry/schema/types.ts';
import { anyLog } from './generate.ts';
import { rejected, responseOf, Rig } from './rig.ts';

function timesOf(rig: Rig, holders: readonly QueueEntryRef[]): readonly (number | undefined)[] {
  return responseOf(rig.ask({ type: 'grants', holders }), 'grants').times;
}

function holdersOf(rig: Rig): QueueEntryRef[] {
  const all = rig.ask({ type: 'locks', start: '\x01', end: undefined, limit: 0 });
  return responseOf(all, 'locks').locks.flatMap(({ name, holders }) =>
    holders.map(({ session, token }) => ({ name, session, token })),
  );
}

test('[PAST-11] a grant is dated when the lock passes, not when the wait begins', () => {
  const rig = new Rig();
  rig.raise();
  const [first, second] = [rig.open(), rig.open()].map((session) => {
    rig.time += 100;
    return { name: 'job', session, token: rig.token('job', session) };
  });
  const both = [first!, second!];
  assert.deepEqual(timesOf(rig, both), [1100, undefined]);
  rig.time = 5000;
  rig.unlock('job', first!.session, first!.token);
  assert.deepEqual(timesOf(rig, both), [1100, 5000]);
  assert.deepEqual(timesOf(rig.restored(rig.snapshot()), both), [1100, 5000]);

  rig.put('later', '1');
  rig.do({ type: 'compact', revision: rig.machine.view.revision });
  assert.deepEqual(timesOf(rig, [second!]), [5000]);
  assert.deepEqual(timesOf(rig.restored(rig.snapshot()), both), [undefined, undefined]);
  const holders = Array.from({ length: 1001 }, () => second!);
  rejected(rig.ask({ type: 'grants', holders }), 'invalid-argument');
});

test('[PAST-11] after any log, a replica knows the true time of a grant, or none', async () => {
  await fc.assert(
    fc.property(anyLog(60), (log) => {
      const rig = new Rig();
      rig.raise();
      const seen = new Map<string, { holder: QueueEntryRef; time: number }>();
      for (const { command, header, advanceMs } of log) {
        rig.time += advanceMs;
        rig.do(command, header);
        for (const holder of holdersOf(rig)) {
          const id = JSON.stringify(holder);
          if (!seen.has(id)) seen.set(id, { holder, time: rig.stats().time });
          assert.deepEqual(timesOf(rig, [holder]), [seen.get(id)!.time]);
        }
      }
      for (const replica of [rig, rig.restored(rig.snapshot())]) {
        for (const { holder, time } of seen.values()) {
          const [found] = timesOf(replica, [holder]);
          const isInHistory = holder.token > (rig.machine.view.compactRevision as number);
          if (isInHistory || found !== undefined) assert.equal(found, time);
        }
      }
    }),
    { numRuns: 50 },
  );
});
