import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast } from '../../src/index.ts';
import { MemoryLogStore } from '../../src/log-store/index.ts';
import { Texts } from './support/machines.ts';
import {
  CallTiming,
  defaultSettings,
  type Environment,
  type NodeId,
} from '../../src/node/index.ts';
import { Reads } from '../../src/node/calls/reads.ts';
import { Applier } from '../../src/node/apply/applier.ts';
import { EntrySkips } from '../../src/node/apply/entry-skips.ts';
import { Instruments } from '../../src/node/runtime/instruments.ts';
import { failure } from '../../src/node/runtime/waiter.ts';
import { makeEntry, type LogIndex, type Raft, type Term } from '../../src/raft/index.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Time passes only by `work`; `later` holds what waits for the next turn of the event loop. */
function standingClock() {
  let now = 0;
  const log: string[] = [];
  const later: (() => void)[] = [];
  const environment: Environment = {
    now: () => now,
    setTimer: () => assert.fail('no timer is needed'),
    defer: (callback) => void later.push(callback),
    random: () => 0.5,
    newId: () => 'id',
    log: (_level, line) => void log.push(line),
  };
  const work = (ms: number): void => {
    now += ms;
  };
  return { environment, log, later, work };
}

/** An applier that has so many commands to apply. */
function applierOf(
  length: number,
  load: { tookMs: number; isOverloaded: boolean; iterationMs?: number },
) {
  const { environment, log, work } = standingClock();
  const applied: number[] = [];
  const runtime = {
    id: 'a' as NodeId,
    settings: defaultSettings,
    environment,
    instruments: new Instruments(),
    clock: new CallTiming(),
    post: (completion: () => void) => completion(),
    schedule: () => {},
    ...(load.iterationMs ? { stalls: { iterationMs: load.iterationMs } as never } : {}),
  };
  const machine = {
    apply: (command: Uint8Array) => {
      work(load.tookMs);
      return command;
    },
    query: (request: Uint8Array) => request,
    async *snapshot() {},
    restore: () => Promise.resolve(),
  };
  const applier = new Applier(
    runtime,
    { store: new MemoryLogStore(), stateMachine: machine },
    new EntrySkips([], runtime.environment, { clusterId: () => '', inheritedIndex: () => 0 }),
    { index: 0 as LogIndex, time: 0, version: 1 },
    {
      applied: (entry) => void applied.push(entry.index),
      isAwaited: () => true,
      isOverloaded: () => load.isOverloaded,
      holdsCommands: () => false,
      batchApplied: () => {},
      restored: () => {},
      failed: (error) => assert.fail(error),
    },
  );
  const entries = Array.from({ length }, (_, i) =>
    makeEntry((i + 1) as LogIndex, 1 as Term, 0, 'command', bytes('x')),
  );
  applier.add(entries);
  return { applier, applied, log };
}

test('[OWN-3] commands that outlast the budget of a turn are applied one a turn', () => {
  const load = { tookMs: 30, isOverloaded: false };
  const { applier, applied, log } = applierOf(9, load);
  assert.equal(applier.run(), true);
  assert.deepEqual(applied, [1]);
  assert.equal(applier.run(), true);
  assert.deepEqual(applied, [1, 2]);
  assert.deepEqual(log, []);
  load.tookMs = defaultSettings.electionTimeoutMs;
  assert.equal(applier.run(), true);
  assert.match(log.join(), /took 400 ms to apply a command, which blocked the node/);
  load.tookMs = 1;
  assert.equal(applier.run(), false);
  assert.equal(applied.length, 9);
});

function inFirstTurn(isOverloaded: boolean, iterationMs: number) {
  const { applier, applied } = applierOf(100, { tookMs: 6, isOverloaded, iterationMs });
  applier.run();
  return applied.length;
}

test('[LOAD-11] an overloaded leader applies commands for longer in each turn', () => {
  assert.deepEqual(
    [inFirstTurn(false, 400), inFirstTurn(true, 0), inFirstTurn(true, 400)],
    [2, 7, 34],
  );
});

/**
 * The queries that a node serves in each iteration, given their durations and how many arrived
 * together; `true` if more are scheduled.
 */
function resultsByIteration(
  queries: readonly { readonly tookMs: number; readonly isQuick: boolean }[],
  turns: number,
  together: number = queries.length,
): (number | boolean)[][] {
  const { environment, work } = standingClock();
  let scheduled = 0;
  const clock = new CallTiming();
  const runtime = {
    id: 'a' as NodeId,
    settings: defaultSettings,
    environment,
    instruments: new Instruments(),
    clock,
    post: (completion: () => void) => completion(),
    schedule: () => void scheduled++,
  };
  const asked: number[] = [];
  const raft = { leader: 'b', read: (context: number) => void asked.push(context) };
  const reads = new Reads(runtime, raft as unknown as Raft, () => failure('timeout', 'late'));
  const responded: number[] = [];
  for (const [at, { tookMs, isQuick }] of queries.entries()) {
    const query = (): void => {
      work(tookMs);
      clock.read(environment.now());
      responded.push(tookMs);
    };
    reads.add('linearizable', query, Infinity, 0, isQuick);
    if ((at + 1) % together === 0) reads.submit(environment.now(), undefined);
  }
  const index = 7 as LogIndex;
  for (const context of asked) reads.onResult({ type: 'ready', context, index });
  const all = Array.from({ length: turns }, () => {
    scheduled = 0;
    reads.submit(environment.now(), index);
    reads.applied(index);
    // More entries are applied within the same iteration, which calls this again.
    reads.applied(index);
    return [...responded.splice(0), scheduled > 0];
  });
  assert.equal(reads.length, 0);
  return all;
}

test('[OWN-8] slow queries that are ready together are served in several turns', () => {
  const queries = [6, 6, 1, 30, 1, 0].map((tookMs) => ({ tookMs, isQuick: tookMs === 0 }));
  assert.deepEqual(resultsByIteration(queries, 4), [
    [0, 6, 6, true],
    [1, 30, true],
    [1, false],
    [false],
  ]);
});

test('[OWN-8] many gets of long values are served in several turns', () => {
  // 12 gets use up the time of quick queries. Then the slow query and the gets that are left share
  // 10 ms.
  const gets = Array.from({ length: 40 }, () => ({ tookMs: 1, isQuick: true }));
  const turns = resultsByIteration([...gets, { tookMs: 9, isQuick: false }], 4);
  assert.deepEqual(
    turns.map((turn) => turn.length - 1),
    [14, 22, 5, 0],
  );
  assert.equal(turns[0]!.indexOf(9), 12);
  const oneByOne = resultsByIteration(gets, 3, 1);
  assert.deepEqual(
    oneByOne.map((turn) => turn.length - 1),
    [22, 18, 0],
  );
});

test('[OWN-8] a query that has to wait for another turn is served in it', async () => {
  class Slow extends Texts {
    override query(): Uint8Array {
      const endAt = performance.now() + 12;
      while (performance.now() < endAt);
      return super.query();
    }
  }
  const stateMachine = new Slow();
  const log: string[] = [];
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    stateMachine,
    settings: { tickMs: 5, heartbeatMs: 10, electionTimeoutMs: 40 },
    log: (_level, line) => void log.push(line),
  });
  await node.propose(bytes('x'));
  const turns = new Set<number>();
  let turn = 0;
  const next = (): void => {
    turn += 1;
    if (turns.size < 3) setImmediate(next);
  };
  next();
  await Promise.all([1, 2, 3].map(() => node.query(bytes('')).then(() => turns.add(turn))));
  assert.equal(turns.size, 3);
  assert.match(log.join(), /took \d+ ms to run a query, which blocked the node/);
});
