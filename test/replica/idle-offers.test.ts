/** How often a ready follower sends its offer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Environment, RaftNode } from '../../src/node/index.ts';
import { Replica } from '../../src/replica/index.ts';
import type { OfferResponse, OfferResult } from '../../src/transport/index.ts';

test('[NODE-83] a replica sends a quarter of its offers while its node is idle', async () => {
  let [nowMs, offers] = [0, 0];
  let timer = { dueAt: 0, callback: (): void => undefined };
  let respond: ((result: OfferResult) => void) | undefined;
  const status = { ready: true, leaderAddress: 'leader:1', clusterId: 'c' };
  const raft = { status: () => status, isIdle: false };
  const environment: Pick<Environment, 'now' | 'log' | 'setTimer' | 'newId'> = {
    newId: () => 'start',
    now: () => nowMs,
    log: () => undefined,
    setTimer: (delayMs, callback) => {
      timer = { dueAt: nowMs + delayMs, callback };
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
      startNode: () => ({ raft: raft as RaftNode, stop: () => Promise.resolve() }),
      emptyStore: () => Promise.resolve(),
      editStore: () => Promise.resolve(),
    },
  );
  const placement = { members: [], removedAt: 0, waitsFor: '', lacks: '', wantedVoters: 3 };
  const leader = { id: 'leader', address: 'leader:1', hasCluster: true, clusterId: 'c' };
  const response: OfferResponse = { ...leader, known: [], placement };
  const offersIn = (ms: number): number => {
    offers = 0;
    for (const end = nowMs + ms; timer.dueAt <= end; respond = undefined) {
      nowMs = timer.dueAt;
      timer.callback();
      if (respond !== undefined) offers += 1;
      respond?.(response);
    }
    return offers;
  };
  replica.start();
  await Promise.resolve();
  offersIn(2_000);
  assert.equal(offersIn(10_000), 20);
  raft.isIdle = true;
  assert.equal(offersIn(10_000), 5);
  raft.isIdle = false;
  assert.equal(offersIn(500), 1);
});
