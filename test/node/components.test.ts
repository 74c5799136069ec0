/** Parts of a node on their own, for cases that a whole cluster would hit only by chance. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import { MemoryLogStore } from '../../src/log-store/index.ts';
import type { LogStore } from '../../src/log-store/index.ts';
import type { CallResult } from '../../src/node/index.ts';
import { DiskWriter } from '../../src/node/disk/disk-writer.ts';
import { encodeWork, firstIdOfIncarnation } from '../../src/node/calls/forward-codec.ts';
import { ForwardReceiver } from '../../src/node/calls/forward-receiver.ts';
import { ForwardSender } from '../../src/node/calls/forward-sender.ts';
import { LeaderSideRunner } from '../../src/node/calls/leader-side-runner.ts';
import { LoopScheduler } from '../../src/node/runtime/loop-scheduler.ts';
import { Proposals } from '../../src/node/calls/proposals.ts';
import { Reads } from '../../src/node/calls/reads.ts';
import type { Runtime } from '../../src/node/runtime/runtime.ts';
import { failure } from '../../src/node/runtime/waiter.ts';
import type { Waiter } from '../../src/node/runtime/waiter.ts';
import { makeEntry, Raft } from '../../src/raft/index.ts';
import type {
  LogIndex,
  NodeId,
  PersistRequest,
  PersistToken,
  ProposeResult,
  Term,
} from '../../src/raft/index.ts';
import type { ForwardRequest, ForwardResponse } from '../../src/transport/index.ts';
import { bytes } from './support/machine.ts';
import { runtimeOf } from './support/runtime.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';

const A = 'a' as NodeId;
const B = 'b' as NodeId;

/** A Raft core whose role the test sets. */
class ActingRaft extends Raft {
  actedRole: Raft['role'] = 'leader';
  actedTerm = 5;
  proposed: ProposeResult = { type: 'refused', reason: 'notLeader' };

  constructor() {
    const metadata = { term: 0 as Term, votedFor: undefined };
    super(
      {
        id: A,
        storeId: 's',
        electionTicks: 10,
        heartbeatTicks: 2,
        random: () => 0,
        maxAppendBytes: 1,
        maxInflightMessages: 1,
        maxInflightBytes: 1,
        maxUncommittedBytes: 1,
        maxCommittedBytes: 1,
        maxCachedBytes: 1,
        leaseMarginTicks: 1,
        checkInvariants: false,
      },
      {
        metadata,
        snapshot: undefined,
        termRuns: [],
        membershipEntries: [],
        lastIndex: 0 as LogIndex,
        firstIndex: 1 as LogIndex,
        lastTime: 0,
      },
    );
  }

  override get role(): Raft['role'] {
    return this.actedRole;
  }

  override get term(): Term {
    return this.actedTerm as Term;
  }

  override propose(): ProposeResult {
    return this.proposed;
  }
}

function request(requestId: number, term: number, kind: 'propose' = 'propose'): ForwardRequest {
  const work = { term: term as Term, timeoutMs: 100, commands: [bytes('x')] };
  return { type: 'forwardRequest', from: B, to: A, requestId, kind, payload: encodeWork(work) };
}

function receiver(): {
  raft: ActingRaft;
  forwards: ForwardReceiver;
  sent: ForwardResponse[];
  taken: number[];
} {
  const raft = new ActingRaft();
  const sent: ForwardResponse[] = [];
  const taken: number[] = [];
  const forwards = new ForwardReceiver(runtimeOf(new World()), raft, {
    send: (response) => sent.push(response),
    take: ({ requestId }) => taken.push(requestId),
    startTerm: 3 as Term,
  });
  return { raft, forwards, sent, taken };
}

test('[NODE-12] a forwarded request is taken once, whatever the network repeats', () => {
  const { forwards, taken, sent } = receiver();
  for (const id of [1, 2, 1, 2, 3, 1]) forwards.received(request(id, 5));
  assert.deepEqual(taken, [1, 2, 3]);
  for (let id = 4; id < 10_000; id++) forwards.received(request(id, 5));
  const count = taken.length;
  for (let id = 1; id < 10_000; id++) forwards.received(request(id, 5));
  assert.equal(taken.length, count);
  // After a restart, the sender numbers its requests separately.
  forwards.received(request(firstIdOfIncarnation(0.5) + 1, 5));
  assert.equal(taken.length, count + 1);
  assert.deepEqual(sent, []);
});

test('[NODE-12] nor is it taken twice after a thousand restarts of another node', () => {
  const { forwards, taken } = receiver();
  const waiting = request(1, 5);
  forwards.received(waiting);
  for (let life = 1; life <= 3_000; life++) {
    forwards.received({ ...request(firstIdOfIncarnation(life / 4_096), 5), from: 'c' as NodeId });
    // A sender that waits for a response retries its request periodically.
    if (life % 500 === 0) forwards.received(waiting);
  }
  assert.equal(taken.length, 3_001);
  assert.equal(taken.filter((id) => id === 1).length, 1);
  forwards.received({ ...request(firstIdOfIncarnation(1 / 4_096), 5), from: 'c' as NodeId });
  assert.equal(taken.length, 3_002, 'the memory is bounded, so the oldest start is forgotten');
});

test('[NODE-12] a rejection is given only for what was certainly never taken', () => {
  const { raft, forwards, taken, sent } = receiver();
  forwards.received(request(1, 5));
  raft.actedTerm = 6;
  forwards.received(request(1, 5));
  assert.equal(sent.length, 0, 'taken in term 5: no word of it now');
  forwards.received(request(2, 5));
  assert.deepEqual(
    sent.map(({ requestId }) => requestId),
    [2],
  );
  assert.ok(sent[0]!.result.type === 'error' && sent[0]!.result.outcome === 'not-applied');
  forwards.received(request(2, 6));
  assert.deepEqual(taken, [1], 'refused once, never taken later');
  forwards.received(request(3, 3));
  const doubt = sent[1]!.result;
  assert.ok(doubt.type === 'error' && doubt.outcome === 'unknown', 'an earlier life may have it');
  raft.actedRole = 'follower';
  forwards.received(request(4, 6));
  assert.equal(sent.length, 3);
});

function waiter(name: string, results: string[], deadline = 1e9): Waiter {
  const done = (result: CallResult): void => {
    results.push(
      `${name} ${result.type === 'ok' ? 'ok' : `${result.error.code} ${result.error.outcome}`}`,
    );
  };
  const rest = { holder: undefined, batch: undefined, slot: 0, arrivedAt: 0 };
  return { command: bytes(name), done, deadline, ...rest };
}

const unavailable = (): CallResult => failure('timeout', 'late', { outcome: 'unknown' });

function rejection(requestId: number, from: NodeId): ForwardResponse {
  return {
    type: 'forwardResponse',
    from,
    to: A,
    requestId,
    result: { type: 'error', code: 'x', message: '', outcome: 'not-applied', leader: undefined },
  };
}

test('[NODE-13] a result reaches only the caller it is for', () => {
  const world = new World(7);
  const sent: ForwardRequest[] = [];
  const results: string[] = [];
  const options = {
    send: (one: ForwardRequest): void => void sent.push(one),
    term: (): Term => 5 as Term,
    leader: (): NodeId => B,
    unavailable,
    settledIndex: () => 0,
    isSilent: () => false,
    unasked: (): void => undefined,
    retry: (): void => void results.push('retried'),
  };
  const before = new ForwardSender(runtimeOf(world), options);
  before.send('propose', B, [waiter('old', [])]);
  const now = new ForwardSender(runtimeOf(world), options);
  now.send('propose', B, [waiter('new', results)]);
  const [oldRequest, newRequest] = sent;
  assert.notEqual(oldRequest!.requestId, newRequest!.requestId);
  now.received(rejection(oldRequest!.requestId, B));
  now.received(rejection(newRequest!.requestId, 'c' as NodeId));
  assert.deepEqual(results, []);
  now.tick(1_000);
  assert.equal(sent[2]!.requestId, newRequest!.requestId, 'repeated under the same id');
  now.received(rejection(newRequest!.requestId, B));
  assert.deepEqual(results, ['retried']);
});

test('[NODE-510] a long command is not sent again while it may be on its way', () => {
  const sent: ForwardRequest[] = [];
  const forwards = new ForwardSender(runtimeOf(new World(7)), {
    send: (one) => void sent.push(one),
    term: () => 5 as Term,
    leader: () => B,
    unavailable,
    settledIndex: () => 0,
    isSilent: () => false,
    unasked: () => undefined,
    retry: () => undefined,
  });
  const long = { ...waiter('long', []), command: new Uint8Array(640_000) };
  forwards.send('propose', B, [waiter('short', [])]);
  forwards.send('propose', B, [long]);
  const repeated = (now: number): number[] => {
    sent.length = 0;
    forwards.tick(now);
    return sent.map(({ payload }) => (payload.length > 1_000 ? 2 : 1));
  };
  assert.deepEqual([repeated(1_000), repeated(9_000), repeated(12_000)], [[1], [1], [1, 2]]);
  assert.deepEqual(repeated(12_001), []);
  // Until now, what was sent may have been lost without notice.
  forwards.reached(B);
  assert.deepEqual(repeated(12_002), [1, 2]);
});

test('[NODE-6] an index reused by a later term settles each caller by its own entry', () => {
  const raft = new ActingRaft();
  const proposals = new Proposals(runtimeOf(new World()), raft, () => 0, unavailable);
  const results: string[] = [];
  const append = (firstIndex: number, term: number, ...names: string[]): void => {
    raft.proposed = {
      type: 'appended',
      firstIndex: firstIndex as LogIndex,
      term: term as Term,
      count: names.length,
    };
    assert.deepEqual(proposals.lead(names.map((name) => waiter(name, results))), []);
  };
  const apply = (index: number, term: number): void => {
    proposals.applied(index as LogIndex, term as Term, bytes('r'));
    proposals.dropFinished();
  };
  append(10, 1, 'a10', 'a11', 'a12');
  append(10, 3, 'b10');
  append(12, 3, 'b12', 'b13');
  apply(10, 3);
  assert.deepEqual(results.splice(0), ['a10 not-leader not-applied', 'b10 ok']);
  apply(11, 3);
  assert.deepEqual(results.splice(0), ['a11 not-leader not-applied']);
  apply(12, 3);
  assert.deepEqual(results.splice(0), ['a12 not-leader not-applied', 'b12 ok']);
  proposals.skippedThrough(20 as LogIndex);
  assert.deepEqual(results.splice(0), ['b13 not-leader unknown']);
  assert.equal(proposals.length, 0);
  assert.equal(proposals.bytes, 0);
});

/** A writer with a message waiting on every write. `order` records its callbacks. */
function observedWriter(
  runtime: Runtime,
  store: LogStore,
): {
  writer: DiskWriter;
  order: string[];
  put: (token: number, part: Partial<PersistRequest>, term: number, ...at: number[]) => void;
} {
  const order: string[] = [];
  const writer = new DiskWriter(
    runtime,
    { store },
    {
      durable: (token) => order.push(`durable ${token}`),
      send: (message) => order.push(`send ${message.term}`),
      failed: (error) => assert.fail(error),
      recovered: () => assert.fail('it never failed'),
      lost: (error) => assert.fail(error),
    },
  );
  return {
    writer,
    order,
    put: (token, part, term, ...at) => {
      const entries = at.map((index) =>
        makeEntry(index as LogIndex, term as Term, 0, 'command', bytes('')),
      );
      const rest = { metadata: undefined, truncateFrom: undefined, compactThrough: undefined };
      const type = 'timeoutNowRequest';
      writer.write({ ...rest, ...part, token: token as PersistToken, entries }, [
        { type, from: A, to: B, term: token as Term },
      ]);
    },
  };
}

test('[NODE-45] writes are merged only where that changes nothing', async () => {
  const world = new World();
  const store = new MemoryLogStore();
  await store.open({ newStoreId: 's' });
  const batches: string[] = [];
  const write = store.write.bind(store);
  const held: (() => void)[] = [];
  store.write = async (batch) => {
    const entries = (batch.entries ?? []).map(({ index, term }) => `${index}.${term}`).join();
    batches.push(
      `t${batch.truncateFrom ?? ''} [${entries}] m${batch.metadata?.term ?? ''} ` +
        `c${batch.compactThrough ?? ''}`,
    );
    if (batches.length === 1) await new Promise<void>((resolve) => held.push(resolve));
    await write(batch);
  };
  const { writer, order, put } = observedWriter(runtimeOf(world), store);
  put(1, {}, 1, 1);
  put(2, {}, 1, 2);
  put(3, { metadata: { term: 2 as Term, votedFor: undefined } }, 2, 3);
  put(4, { truncateFrom: 2 as LogIndex }, 3, 2);
  put(5, {}, 3, 3);
  for (const go of held) go();
  for (let i = 0; i < 10; i++) await World.settled();
  assert.deepEqual(batches, ['t [1.1] m c', 't [2.1,3.2] m2 c', 't2 [2.3,3.3] m c']);
  assert.deepEqual(order, [
    'durable 1',
    'send 1',
    'durable 3',
    'send 2',
    'send 3',
    'durable 5',
    'send 4',
    'send 5',
  ]);
  assert.ok(writer.idle);
});

test('[NODE-46] a synchronous write is acknowledged in the same turn', async () => {
  const world = new World();
  const store = new MemoryLogStore();
  await store.open({ newStoreId: 's' });
  const turn = (): void => {
    loop.runCompletions();
    order.push('turn');
    if (order.length > 1) return;
    put(1, {}, 1, 1);
    assert.equal(order.length, 1, 'not while it is being asked');
    loop.runCompletions();
    put(2, {}, 1, 2);
  };
  const runtime = runtimeOf(world);
  const loop = new LoopScheduler(runtime.environment, runtime.instruments.delays, {
    iterate: turn,
    nextIterationAt: () => Infinity,
    failed: (error) => assert.fail(String(error)),
  });
  const post = (completion: () => void): void => loop.post(completion);
  const { order, put } = observedWriter({ ...runtime, post }, store);
  loop.schedule();
  await world.run(1);
  assert.deepEqual(order, ['turn', 'durable 1', 'send 1', 'durable 2', 'send 2', 'turn']);
});

test('[NODE-83] after each turn the clock can move on, even if the next is due at once', () => {
  const runtime = runtimeOf(new World());
  const delays: number[] = [];
  const environment = {
    ...runtime.environment,
    now: () => 50,
    defer: (callback: () => void) => callback(),
    setTimer: (delayMs: number) => {
      delays.push(delayMs);
      return () => {};
    },
  };
  for (const nextAt of [20, 50, 50.4, 52.5]) {
    const loop = new LoopScheduler(environment, runtime.instruments.delays, {
      iterate: () => {},
      nextIterationAt: () => nextAt,
      failed: (error) => assert.fail(String(error)),
    });
    loop.schedule();
  }
  assert.deepEqual(delays, [1, 1, 1, 3]);
});

test('[NODE-83] a stall is measured even if a heartbeat postpones the timer that is late', () => {
  const runtime = runtimeOf(new World());
  let now = 0;
  const environment = {
    ...runtime.environment,
    now: () => now,
    defer: (callback: () => void) => callback(),
    setTimer: () => () => {},
  };
  const { delays } = runtime.instruments;
  const observed: number[] = [];
  delays.observe = (seconds) => void observed.push(seconds);
  const loop: LoopScheduler = new LoopScheduler(environment, delays, {
    iterate: () => loop.postpone(),
    nextIterationAt: () => now + 120,
    failed: (error) => assert.fail(String(error)),
  });
  for (now of [0, 80, 160, 780]) loop.schedule();
  assert.deepEqual(observed, [0.5]);
});

test('[NODE-19] entries of earlier terms do not yet make a leader of the leader side', () => {
  const raft = new ActingRaft();
  const reported: string[] = [];
  const runtime = runtimeOf(new World());
  const duties = new LeaderSideRunner(raft, {
    side: {
      elected: () => void reported.push('elected'),
      deposed: () => void reported.push('deposed'),
      query: (asked) => asked,
      due: () => undefined,
    },
    stamp: () => 0,
    proposals: new Proposals(runtime, raft, () => 0, unavailable),
    reads: new Reads(runtime, raft, unavailable),
    retry: () => {},
    deadline: () => 0,
    raiseLevel: () => {},
    rejection: () => undefined,
    isSealed: () => false,
    isAgreed: () => true,
    stateShare: () => 0,
    memoryLimit: () => undefined,
    machines: () => new Map(),
    voters: () => ({ missing: [], needed: [] }),
    isReadable: () => true,
    queued: () => [],
  });
  const apply = (index: number, term: number): void =>
    duties.applied(makeEntry(index as LogIndex, term as Term, 0, 'noop', bytes('')));
  apply(1, 4);
  assert.deepEqual(reported, []);
  apply(2, 5);
  apply(3, 5);
  assert.deepEqual(reported, ['elected']);
  duties.roleChanged('follower');
  duties.roleChanged('follower');
  assert.deepEqual(reported, ['elected', 'deposed']);
});

test('[NODE-52] a broken invariant stops the node before anything more is written', async () => {
  const { Cluster } = await import('./support/cluster.ts');
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  const { writes } = cluster.disk(leader.id);
  const original = leader.machine.counts;
  // Simulates any bug: the loop hits an unexpected error.
  Object.defineProperty(leader.life, 'random', {
    value: () => {
      throw new Error('unexpected');
    },
  });
  cluster.isolate(leader.id);
  await cluster.world.until('it stopped itself', () => leader.fatal !== undefined);
  assert.ok(leader.fatal instanceof HoldfastError);
  assert.equal(leader.fatal.code, 'internal');
  assert.equal(leader.node.status().role, 'stopped');
  assert.equal(leader.machine.counts, original);
  assert.ok(cluster.disk(leader.id).writes <= writes + 1);
  const call = cluster.propose(leader, 'x');
  await cluster.settled(call);
  cluster.heal();
  await cluster.world.until('the others go on', () => {
    return cluster.running().some(({ node }) => node.status().role === 'leader');
  });
});

test('[NODE-6] a caller whose time has run out gets no second result', () => {
  const raft = new ActingRaft();
  const proposals = new Proposals(runtimeOf(new World()), raft, () => 0, unavailable);
  const results: string[] = [];
  const [first, term] = [10 as LogIndex, 5 as Term];
  raft.proposed = { type: 'appended', firstIndex: first, term, count: 3 };
  const holder = { command: new Uint8Array(100_000) };
  const long = { ...waiter('long', results), command: holder.command, holder };
  const forwarded = { ...waiter('forwarded', results), command: holder.command };
  proposals.lead([waiter('early', results, 5), long, forwarded]);
  proposals.expire(5);
  const entries = [bytes('early'), holder.command.slice(), holder.command.slice()].map((data, i) =>
    makeEntry((first + i) as LogIndex, term, 0, 'command', data),
  );
  proposals.encoded(entries);
  assert.equal(holder.command, entries[1]!.data, 'the bytes of the caller are released');
  assert.equal(forwarded.command, entries[2]!.data);
  for (const { index } of entries) proposals.applied(index, term, bytes('r'));
  assert.deepEqual(results, ['early timeout unknown', 'long ok', 'forwarded ok']);
  assert.deepEqual([proposals.length, proposals.bytes], [0, 0]);
});
