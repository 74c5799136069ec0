/** Comparing replicas while the trees' lock is lost or a member lags behind: no false alarm. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError, type StateDifference } from '../../src/base/index.ts';
import type { TreeReply } from '../../src/client/verify/hash-tree.ts';
import type { TreeLocked } from '../../src/client/api/hash-trees.ts';
import type { Session } from '../../src/client/api/sessions.ts';
import type { Verification } from '../../src/client/api/verify.ts';
import { Verify, type VerifyHost } from '../../src/client/verify/verify.ts';
import type { StatusReport } from '../../src/protocol/index.ts';
import type { Revision, TreeResponse } from '../../src/registry/index.ts';
import { VirtualTime } from './support/virtual-time.ts';
import { fixedDeadline } from '../../src/client/time/call-deadline.ts';

/** The responses of the trees' lock and of three members. */
interface Script {
  /** The results of attempts to lock; the last one is repeated. */
  readonly locks: readonly TreeLocked[];
  /** Returns the response of a member's tree at index 7. */
  readonly reports: (id: string) => TreeReply;
  readonly resets?: (id: string) => 'ok' | 'postponed';
  /** The state machines of users; by default there are none. */
  readonly machines?: VerifyHost['machines'];
}

const REVISION = 3 as Revision;
const SESSION: Session = {
  id: 1,
  ttlMs: 1_000,
  signal: new AbortController().signal,
  lock: () => Promise.reject(new Error('not used')),
  keepAlive: () => Promise.resolve(),
  close: () => Promise.resolve(),
  [Symbol.asyncDispose]: () => Promise.resolve(),
};
const LOCKED: TreeLocked = { type: 'ok', index: 7, revision: 3 };

function root(hash: string, index = 7, locked = true): TreeReply {
  const state = { type: 'ready', index, revision: REVISION, keys: 1, locked } as const;
  const response: TreeResponse = {
    type: 'tree',
    revision: REVISION,
    state,
    hashes: [{ name: '', hash }],
    more: false,
  };
  return { type: 'ok', state, result: response };
}

function hostOf(time: VirtualTime, { locks, reports, resets, machines }: Script): VerifyHost {
  let asked = 0;
  const status = { appliedIndex: 9 } as StatusReport;
  const members = ['a', 'b', 'c'].map((id) => ({ id, role: 'voter', address: `${id}:1` }) as const);
  return {
    members: {
      environment: time,
      members: () => Promise.resolve(members),
      status: () => Promise.resolve(status),
    },
    machines: machines ?? (() => Promise.resolve(undefined)),
    openSession: () => Promise.resolve(SESSION),
    hashTree: {
      lock: () => Promise.resolve(locks[Math.min(asked++, locks.length - 1)]!),
      release: () => Promise.resolve({ type: 'ok' }),
      reset: ({ node }) => Promise.resolve({ type: resets?.(node) ?? 'ok' }),
      ask: (node) => Promise.resolve(reports(node)),
      compared: () => assert.fail('nothing differs, so nothing is compared'),
      record: () => assert.fail('nothing differs, so nothing is read'),
    },
  };
}

function run(script: Script): Promise<Verification> {
  const time = new VirtualTime();
  const verify = new Verify(hostOf(time, script), {
    quick: false,
    maxDifferences: 10,
    values: false,
    deadline: fixedDeadline(time, 60_000),
    progress: () => undefined,
  });
  return time.until(verify.run());
}

function shown({ diverged, members }: Verification): string {
  return [diverged, ...members.map(({ id, state }) => `${id} ${state}`)].join(' ');
}

/** Member `c` has applied the lock, but its tree is not locked. */
const withoutC = (id: string): TreeReply => (id === 'c' ? root('x', 7, false) : root('x'));

const cPostpones = (id: string): 'ok' | 'postponed' => (id === 'c' ? 'postponed' : 'ok');
const cIsLate = (id: string): TreeReply => (id === 'c' ? { type: 'ongoing_update' } : root('x'));

test("[TREE-49] if the trees' lock is lost, no member counts as diverged", async () => {
  const lost: TreeLocked[] = [
    { type: 'ok', index: 20, revision: 9 },
    { type: 'locked', holder: 5 },
  ];
  for (const now of lost) {
    const found = await run({ locks: [LOCKED, now], reports: withoutC });
    assert.equal(shown(found), 'false a equal b equal c behind');
    assert.match(found.members[2]?.note ?? '', /lost its internal lock/);
  }
});

test('[TREE-49] a member that rejects a lock held the whole time has diverged', async () => {
  const found = await run({ locks: [LOCKED], reports: withoutC });
  assert.equal(shown(found), 'true a equal b equal c diverged');
});

test('[TREE-49] a member that lags behind an earlier lock does not stop a comparison', async () => {
  const found = await run({ locks: [LOCKED], reports: cIsLate, resets: cPostpones });
  assert.equal(shown(found), 'false a equal b equal c behind');
});

const TEXT = 'orders.asks, key 17: a and c agree, b differs';
const DIFFERENCE: StateDifference = {
  property: 'orders.asks',
  key: 17,
  kind: 'value',
  groups: [
    { members: ['a', 'c'], isMissing: false },
    { members: ['b'], isMissing: false },
  ],
  text: TEXT,
};

test('[TREE-59] a member with the same keys and another state machine has diverged', async () => {
  const members = ['a', 'b', 'c'].map((id) => ({ id, hash: id === 'b' ? 'y' : 'x' }));
  const compared = { index: 8, diverged: true, members, differences: [DIFFERENCE] };
  const found = await run({
    locks: [LOCKED],
    reports: () => root('x'),
    machines: () => Promise.resolve(compared),
  });
  assert.equal(shown(found), 'true a equal b diverged c equal');
  assert.equal(found.members[1]?.note, 'its keys match those of a, but its state machines differ');
  assert.deepEqual(found.machines, { differences: [DIFFERENCE], hasMore: false, note: '' });
});

test('[TREE-59] a member whose state machines are not known is behind, not equal', async () => {
  const members = [
    { id: 'a', hash: 'x' },
    { id: 'b', hash: 'x' },
    { id: 'c', problem: 'slow' },
  ];
  const asked: string[] = [];
  const script = { locks: [LOCKED], reports: () => root('x') };
  const found = await run({
    ...script,
    machines: (id) => {
      asked.push(id);
      if (id === 'a') return Promise.reject(new HoldfastError('connection-lost', 'gone'));
      return Promise.resolve({ index: 8, diverged: false, members });
    },
  });
  assert.deepEqual(asked, ['a', 'b']);
  assert.equal(shown(found), 'false a equal b equal c behind');
  assert.equal(found.members[2]?.note, 'its state machines were not compared: slow');
  assert.equal(found.machines, undefined);

  const error = new HoldfastError('no-quorum', 'no majority');
  const none = await run({ ...script, machines: () => Promise.reject(error) });
  assert.equal(shown(none), 'false a behind b behind c behind');
});

test('[TREE-46] trees locked by another session are reported as locked', async () => {
  const time = new VirtualTime();
  const host = hostOf(time, { locks: [{ type: 'locked', holder: 5 }], reports: () => root('x') });
  let attempts = 0;
  const late = new HoldfastError('timeout', 'no answer in time');
  const lock: VerifyHost['hashTree']['lock'] = (options) => {
    if (attempts++ < 3) return host.hashTree.lock(options);
    time.stall(60_000);
    return Promise.reject(late);
  };
  const verify = new Verify(
    { ...host, hashTree: { ...host.hashTree, lock } },
    {
      quick: true,
      maxDifferences: 10,
      values: false,
      deadline: fixedDeadline(time, 60_000),
      progress: () => undefined,
    },
  );
  await assert.rejects(time.until(verify.run()), (error) => {
    return error instanceof HoldfastError && error.code === 'locked';
  });
});
