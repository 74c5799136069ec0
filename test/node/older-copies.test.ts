/** Stores that were replaced by an older copy of themselves, as a restored machine has them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KnownPositions } from '../../src/node/members/known-positions.ts';
import type { LogIndex, Message, NodeId, Term } from '../../src/raft/index.ts';
import type { PeerIdentity } from '../../src/transport/index.ts';
import { Cluster, id, type Instance } from './support/cluster.ts';

type Position = readonly [term: number, lastIndex: number];

/** The hello of a process on the store of c. */
function hello(startId: string, [term, lastIndex]: Position, storeId = 'store'): PeerIdentity {
  const position = { lastTerm: term, lastIndex, term };
  const identity: Partial<PeerIdentity> = {
    id: id('c'),
    storeId,
    start: { startId, position } as NonNullable<PeerIdentity['start']>,
  };
  return identity as PeerIdentity;
}

function acknowledged(term: number, matchIndex: number): Message {
  return {
    type: 'appendResponse',
    from: id('c'),
    to: id('a'),
    term: term as Term,
    round: 1,
    prevIndex: 0 as LogIndex,
    result: { type: 'accepted', matchIndex: matchIndex as LogIndex },
  };
}

/** Whether a later process is rejected, after the first one has sent `messages`. */
function isRejected(messages: readonly Message[], later: PeerIdentity): boolean {
  const positions = new KnownPositions();
  for (const message of messages) positions.received(message, hello('first', [9, 99]));
  return positions.check(later) !== undefined;
}

test('[NODE-400] a store is older if its term or, in the same term, its log is shorter', () => {
  const sent = [acknowledged(4, 30), acknowledged(5, 20), acknowledged(5, 18)];
  assert.equal(isRejected(sent, hello('second', [5, 20])), false);
  assert.equal(isRejected(sent, hello('second', [5, 19])), true);
  assert.equal(isRejected(sent, hello('second', [4, 30])), true);
  assert.equal(
    isRejected(sent, hello('second', [6, 12])),
    false,
    'a later leader has truncated it',
  );
  assert.equal(isRejected(sent, hello('first', [5, 19])), false, 'its own hello came late');
  assert.equal(isRejected(sent, hello('second', [0, 0], 'new store')), false, 'it was wiped');
});

test('[NODE-400] only what was durable when it was sent counts against a store', () => {
  const [from, to] = [id('c'), id('a')];
  const [term, round] = [5 as Term, 1];
  const index = 20 as LogIndex;
  const log = { lastIndex: index, lastTerm: term };
  const result = { type: 'rejected', hintIndex: index, hintTerm: term } as const;
  const rejected = { type: 'appendResponse', from, to, term, round, prevIndex: index } as const;
  const early: readonly Message[] = [
    { type: 'heartbeatResponse', from, to, term, round },
    { type: 'preVoteRequest', from, to, term, ...log },
    { type: 'preVoteResponse', from, to, term, granted: false },
    { type: 'readIndexRequest', from, to, term, context: 1 },
  ];
  for (const message of early) {
    assert.equal(isRejected([message], hello('second', [4, 1])), false, message.type);
  }
  const late: readonly Message[] = [
    { type: 'voteRequest', from, to, term, ...log, transfer: false },
    { type: 'voteResponse', from, to, term, granted: true },
    { type: 'heartbeatRequest', from, to, term, round, commit: index },
    { ...rejected, result },
  ];
  for (const message of late) {
    assert.equal(isRejected([message], hello('second', [4, 30])), true, message.type);
    assert.equal(isRejected([message], hello('second', [5, 1])), false, message.type);
  }
});

/** Restarts a follower on a copy of its disk from before the last writes, which `away` has not. */
async function withOlderCopy(): Promise<{ cluster: Cluster; older: Instance; away: NodeId }> {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  const [name, away] = ['a', 'b', 'c'].filter((one) => one !== leader.id) as [NodeId, NodeId];
  for (let i = 0; i < 5; i++) await cluster.write(leader, `early${i}`);
  await cluster.converged();
  await cluster.crash(name);
  await cluster.copyDisk(name, 'backup');
  cluster.start(name);
  await cluster.leader();
  await cluster.crash(away);
  assert.match(await cluster.write(leader, 'precious'), /^precious#1/);
  await cluster.crash(name);
  cluster.disks.set(name, cluster.disk('backup'));
  const older = cluster.start(name);
  return { cluster, older, away };
}

test('[NODE-400] a node on an older copy of its store ends, and cannot be restarted', async () => {
  const { cluster, older, away } = await withOlderCopy();
  await cluster.world.until('the older copy is refused', () => older.fatal !== undefined);
  assert.equal(older.fatal!.code, 'corrupt-data');
  assert.match(older.fatal!.message, /an older copy.*Empty its data directory/);
  const name = older.id;
  await cluster.crash(name);
  // The leader with the newer log is gone: the other two must not continue without `precious`.
  const [leader] = cluster.running();
  await cluster.crash(leader!.id);
  cluster.start(away);
  const again = cluster.start(name);
  await cluster.world.until('it is refused', () => again.startError !== undefined);
  assert.match(String(again.startError), /corrupt-data|older copy.*empty store/);
  await cluster.wipe(name);
  cluster.start(leader!.id);
  cluster.start(name);
  await cluster.write(await cluster.leader(), 'more');
  await cluster.converged();
  assert.ok(cluster.at(name).machine.counts.has('precious'));
});

test('[NODE-400] nodes that crash and lead in turn are never taken for older copies', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const cluster = new Cluster(['a', 'b', 'c'], { seed });
    await cluster.startAll();
    cluster.faults.delayMs = 5;
    for (let i = 0; i < 12; i++) {
      const name = ['a', 'b', 'c'][i % 3]!;
      for (let j = 0; j < 5; j++) cluster.propose(cluster.currentLeader()!, `w${i}.${j}`);
      await cluster.world.run(seed * 3);
      await cluster.crash(name);
      cluster.start(name);
      await cluster.leader();
    }
    for (const { fatal } of cluster.running()) assert.equal(fatal, undefined);
  }
});
