/** A member that leaves while its leader rejects offers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Environment, RaftNode } from '../../src/node/index.ts';
import { Replica } from '../../src/replica/index.ts';
import type { Offer, OfferResult } from '../../src/transport/index.ts';

async function member() {
  const lines: string[] = [];
  let nowMs = 0;
  let tick: (() => void) | undefined;
  let respond: ((result: OfferResult) => void) | undefined;
  let hasStopped = false;
  const status = { ready: true, leaderAddress: 'leader:1', clusterId: 'c' };
  const raft = { status: () => status } as RaftNode;
  const environment: Pick<Environment, 'now' | 'log' | 'setTimer' | 'newId'> = {
    newId: () => 'start',
    now: () => nowMs,
    log: (_level, line) => lines.push(line),
    setTimer: (_delayMs, callback) => {
      tick = callback;
      return () => undefined;
    },
  };
  const versions = { release: '', newestLevel: 4, holdsLevel: false, machines: [] };
  const own = { id: 'a', address: 'a:1', zone: '', voters: 3, clusterName: 'shop' };
  const replica = new Replica(
    { ...own, storedClusterId: 'c', versions },
    {
      environment: environment as Environment,
      discover: () => Promise.resolve([]),
      send: (_address, _offer, done) => (respond = done),
      startNode: () => ({ raft, stop: () => Promise.resolve(void (hasStopped = true)) }),
      emptyStore: () => Promise.resolve(),
      editStore: () => Promise.resolve(),
    },
  );
  const hasStoppedAt = async (atMs: number, isRejected = true): Promise<boolean> => {
    respond!({ reason: 'it closed the connection', isRejected });
    nowMs = atMs;
    tick!();
    await Promise.resolve();
    return hasStopped;
  };
  replica.start();
  // The node resumes once discovery has responded.
  await Promise.resolve();
  tick!();
  return { replica, hasStoppedAt, lines };
}

test('[REPLICA-4] the time of a drain does not count as a wait for a replacement', async () => {
  const { replica, hasStoppedAt, lines } = await member();
  replica.announceLeaving(20_000);
  await hasStoppedAt(5_000, false);
  replica.leave(15_000);
  await hasStoppedAt(5_200, false);
  assert.doesNotMatch(lines.join(), /for a replacement/);
  await hasStoppedAt(8_200, false);
  assert.match(lines.join(), /for a replacement/);
});

test('[REPLICA-4] only a lasting rejection of offers ends a hand-over', async () => {
  const { replica, hasStoppedAt } = await member();
  replica.leave(20_000);
  assert.equal(await hasStoppedAt(100), false);
  assert.equal(await hasStoppedAt(3_100), true);
});

async function edits(isLeaving: boolean): Promise<string[]> {
  const types: string[] = [];
  const environment = { newId: () => '', now: () => 0, log() {}, setTimer: () => () => {} };
  const versions = { release: '', newestLevel: 4, holdsLevel: false, machines: [] };
  const own = { id: 'a', address: 'a:1', zone: '', voters: 3, clusterName: 'shop' };
  const replica = new Replica(
    { ...own, storedClusterId: 'c', versions },
    {
      environment: environment as unknown as Environment,
      discover: () => new Promise(() => {}),
      send: () => {},
      startNode: () => ({ raft: undefined, stop: () => Promise.resolve() }),
      emptyStore: () => Promise.resolve(),
      editStore: ({ type }) => Promise.resolve(void types.push(type)),
    },
  );
  if (isLeaving) replica.leave(20_000);
  replica.respond({ abandon: 'c' } as Offer);
  await Promise.resolve();
  return types;
}

test('[REPLICA-78] a leaving replica does not recover its cluster', async () => {
  assert.deepEqual([await edits(false), await edits(true)], [['recover'], []]);
});
