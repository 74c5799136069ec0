/** Random runs of the consensus core alone, with a method of the core that is wrong. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCores } from '../../jepsen-lite/cores/run.ts';
import { Raft } from '../../src/raft/index.ts';

async function checkOf(clusters?: number): Promise<string | undefined> {
  const { violation } = await runCores({ seed: 1, clusters });
  return violation?.check;
}

test('[JEPSEN-792] correct cores pass under faults, and a seed repeats', async () => {
  const result = await runCores({ seed: 1, clusters: 1 });
  assert.equal(result.violation, undefined);
  assert.ok(result.situations['leaderElected']! > 1);
  assert.deepEqual(await runCores({ seed: 1, clusters: 1 }), result);
});

test('[JEPSEN-792] a lease that never ends is found', async (t) => {
  t.mock.method(Raft.prototype, 'leaseReadIndex', function (this: Raft) {
    return this.commitIndex;
  });
  assert.equal(await checkOf(), 'read-fresh');
});

test('[JEPSEN-792] a commit without a quorum is found', async (t) => {
  t.mock.getter(Raft.prototype, 'commitIndex', function (this: Raft) {
    return this.lastIndex;
  });
  assert.equal(await checkOf(), 'commit-quorum');
});

test('[JEPSEN-792] a leader that counts entries which are only sent is found', async (t) => {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object
  const { status } = Raft.prototype;
  t.mock.method(Raft.prototype, 'status', function (this: Raft) {
    const real = status.call(this);
    for (const one of Object.values(real.progress)) Object.assign(one, { match: one.next - 1 });
    return real;
  });
  assert.equal(await checkOf(), 'durable-match');
});

test('[JEPSEN-792] a read that never ends is found', async (t) => {
  t.mock.method(Raft.prototype, 'read', () => {});
  assert.equal(await checkOf(), 'liveness');
});
