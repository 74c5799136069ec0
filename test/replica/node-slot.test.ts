/** When a replica stops its node and empties its store. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { RaftNode } from '../../src/node/index.ts';
import type { ReplicaHost } from '../../src/replica/index.ts';
import { NodeSlot } from '../../src/replica/node-slot.ts';

/** A slot with a running node whose log ends at 10. */
function running(emptyStore = (): Promise<void> => Promise.resolve()) {
  const calls: string[] = [];
  const status = { storeId: 'store', lastIndex: 10, membership: { voters: ['other'] } };
  const raft = { status: () => status } as unknown as RaftNode;
  const host: Pick<ReplicaHost, 'startNode' | 'emptyStore' | 'editStore'> = {
    editStore: ({ type }) => Promise.resolve(void calls.push(type)),
    startNode: ({ type }) => {
      calls.push(type);
      return { raft, stop: () => Promise.resolve(void calls.push('stop')) };
    },
    emptyStore: () => {
      calls.push('empty');
      return emptyStore();
    },
  };
  const slot = new NodeSlot(host as ReplicaHost, (error) => calls.push(String(error)));
  slot.start({ type: 'resume' });
  calls.length = 0;
  return { slot, status, calls };
}

test('[REPLICA-4] a removed node is stopped and emptied, and none starts meanwhile', async () => {
  const { slot, calls } = running();
  slot.drop(10);
  slot.drop(10);
  slot.start({ type: 'bootstrap' });
  assert.equal(slot.isEmpty, false);
  await settled();
  assert.deepEqual(calls, ['stop', 'empty']);
  assert.equal(slot.isEmpty, true);
});

test('[REPLICA-4] a node stays if its log goes beyond the removal, or is unknown', async () => {
  const { slot, status, calls } = running();
  slot.drop(9);
  Object.assign(status, { storeId: '', lastIndex: 0 });
  slot.drop(10);
  await settled();
  assert.deepEqual(calls, []);
});

test('[REPLICA-4] a node that gets entries while it stops resumes on its store', async () => {
  const { slot, status, calls } = running();
  slot.drop(10);
  status.lastIndex = 11;
  await settled();
  assert.deepEqual(calls, ['stop', 'resume']);
});

test('[REPLICA-4] a slot that is closed during a removal starts no node', async () => {
  const { slot, status, calls } = running();
  slot.drop(10);
  status.lastIndex = 11;
  await slot.close(false);
  assert.deepEqual(calls, ['stop']);
});

test('[REPLICA-4] a store that cannot be emptied ends the replica, and stays unused', async () => {
  const { slot, calls } = running(() => Promise.reject(new Error('EIO')));
  slot.drop(10);
  await settled();
  slot.start({ type: 'bootstrap' });
  assert.deepEqual(calls, ['stop', 'empty', 'Error: EIO']);
});

test('[REPLICA-144] the stopped node can be collected while its store is rewritten', async () => {
  setFlagsFromString('--expose-gc');
  const nodes: WeakRef<object>[] = [];
  const startNode = () => {
    const node = { raft: undefined, stop: () => Promise.resolve() };
    nodes.push(new WeakRef(node));
    return node;
  };
  const editing = new Promise(() => undefined);
  const host = { startNode, editStore: () => editing };
  const slot = new NodeSlot(host as unknown as ReplicaHost, assert.ifError);
  slot.start({ type: 'resume' });
  slot.rewrite({ type: 'recover', clusterId: 'c', hasData: true });
  await settled();
  runInNewContext('gc')();
  assert.deepEqual([nodes[0]!.deref(), slot.hasData], [undefined, true]);
});

/** A slot whose node was removed while too few members had the data. */
async function keeping() {
  const made = running();
  made.slot.drop(10, true);
  await settled();
  assert.deepEqual(made.calls.splice(0), ['stop', 'keep']);
  return made;
}

test('[BUSY-4] a kept copy runs no node, and is emptied once others have the data', async () => {
  const { slot, calls } = await keeping();
  slot.drop(12, true);
  slot.drop(9);
  assert.equal(slot.remember('cluster'), true);
  await settled();
  assert.deepEqual(
    [calls.length, slot.raft, slot.hasData, slot.kept?.lastIndex],
    [0, undefined, true, 10],
  );
  slot.drop(12);
  await settled();
  assert.deepEqual([calls, slot.isEmpty, slot.hasData], [['empty'], true, false]);
});

test('[BUSY-4] a replica joins again on its kept copy, or recovers from it', async () => {
  const joining = await keeping();
  joining.slot.start({ type: 'join', cluster: { clusterId: 'cluster', members: new Map() } });
  assert.deepEqual([joining.calls, joining.slot.kept], [['join'], undefined]);
  const { slot, calls } = await keeping();
  slot.rewrite({ type: 'recover', clusterId: 'cluster', hasData: true });
  await settled();
  assert.deepEqual(calls, ['recover', 'resume']);
});
