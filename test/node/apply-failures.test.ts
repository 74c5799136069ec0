/**
 * An exception of a state machine either rejects a command on every replica, or stops the replica
 * on which it happened.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { HoldfastError, isRejection } from '../../src/base/index.ts';
import { Cluster, resultOf } from './support/cluster.ts';

const outgrowMemory = (): unknown => new SharedArrayBuffer(Number.MAX_SAFE_INTEGER);
const outgrowStack = (): number => outgrowStack() + 1;
const nested = (depth: number): unknown => {
  let value: unknown = [];
  for (let i = 0; i < depth; i++) value = [value];
  return value;
};

function thrownBy(work: () => unknown): unknown {
  try {
    work();
  } catch (error) {
    return error;
  }
  return assert.fail('it throws');
}

/** A cluster in which one node lacks memory once, when it applies this command. */
function shortOfMemory(command: string, isHit: (node: string) => boolean): Cluster {
  let left = 1;
  return new Cluster(['a', 'b', 'c'], {
    onApply: (node, applied) => {
      if (applied.command === command && isHit(node) && left-- > 0) outgrowMemory();
    },
  });
}

test('[NODE-79] errors of the process are distinguished from rejections of a command', () => {
  const lacking: Record<string, () => unknown> = {
    memory: outgrowMemory,
    'memory of a buffer': () => new ArrayBuffer(Number.MAX_SAFE_INTEGER),
    stack: outgrowStack,
    'stack within a built-in function': () => structuredClone(nested(100_000)),
    'stack for arguments': () => Math.max(...Array.from({ length: 1_000_000 }, () => 0)),
    'stack of a regular expression': () => RegExp('['.repeat(100_000), 'v'),
    'a file': () => readFileSync('/no/such/file'),
  };
  for (const [what, work] of Object.entries(lacking)) {
    const error = thrownBy(work);
    assert.equal(isRejection(error), false, `${what}: ${String(error)}`);
    const wrapped = new Error('the command failed', { cause: error });
    assert.equal(isRejection(wrapped), false, `${what}, wrapped`);
  }
  class Rejected extends RangeError {}
  const deserved: Record<string, () => unknown> = {
    'no text of JSON': () => JSON.parse('{'),
    'no object': () => (JSON.parse('null') as { by: number }).by,
    'too few bytes': () => Buffer.alloc(1).readUInt32BE(),
    'too few bytes for a view': () => new DataView(new ArrayBuffer(1)).getUint32(0),
    'a class of its own': () => {
      throw new Rejected('out of memory, says the machine that is modelled');
    },
    'an error thrown on purpose': () => {
      throw new Error('stack overflow');
    },
    'a range that the machine checks': () => {
      throw new RangeError('the amount must be positive');
    },
    'a text': () => {
      throw 'no such account';
    },
  };
  for (const [what, work] of Object.entries(deserved)) {
    const error = thrownBy(work);
    assert.equal(isRejection(error), true, `${what}: ${String(error)}`);
  }
  const asked = new HoldfastError('internal', 'my own check says that this replica is broken');
  assert.equal(isRejection(asked), false);
  assert.equal(isRejection(new Error('not applied', { cause: asked })), false);
});

test('[NODE-79] a follower that lacks memory for an entry applies it after a restart', async () => {
  let leading = '';
  const cluster = shortOfMemory('x', (node) => node !== leading);
  const leader = await cluster.startAll();
  leading = leader.id;
  assert.match(await cluster.write(leader, 'x'), /^x#1@/);
  const failed = (): string | undefined =>
    cluster.running().find(({ fatal }) => fatal !== undefined)?.id;
  await cluster.world.until('one stops', () => failed() !== undefined);
  const name = failed()!;
  const { fatal, node } = cluster.at(name);
  assert.match(fatal!.message, /not apply log index \d+: .*allocation failed.*start the node/);
  assert.ok(node.appliedIndex < cluster.status(leader.id).appliedIndex);
  await cluster.crash(name);
  cluster.start(name);
  await cluster.world.until('it is back', () => cluster.status(name).leader !== undefined);
  await cluster.converged();
  assert.equal(cluster.at(name).machine.counts.get('x'), 1);
});

test('[NODE-79] a leader that lacks memory stops, and gives no wrong result', async () => {
  let leading = '';
  const cluster = shortOfMemory('x', (node) => node === leading);
  const old = await cluster.startAll();
  leading = old.id;
  const call = cluster.propose(old, 'x');
  await cluster.settled(call);
  assert.equal(resultOf(call), 'stopped unknown');
  await cluster.crash(old.id);
  const next = await cluster.leader();
  assert.match(await cluster.write(next, 'y'), /^y#1@/);
  assert.equal(next.machine.counts.get('x'), 1, 'it was committed');
  cluster.start(old.id);
  await cluster.leader();
  await cluster.converged();
});

test('[NODE-80] a snapshot under way when applying fails is not kept', async () => {
  const settings = { snapshotEveryEntries: 20, trailingEntries: 5 };
  const cluster = new Cluster(['a'], {
    settings,
    onApply: (_, { command }) => {
      if (command === 'x') outgrowMemory();
    },
  });
  const node = await cluster.startAll();
  // Many chunks, of which each takes a while.
  await cluster.write(node, 'fill:100000');
  cluster.disk('a').latencyMs = 10;
  // The store is closed after the transport, and accepts writes until then.
  const { transport } = node;
  const close = transport.close.bind(transport);
  transport.close = () => new Promise((resolve) => cluster.world.after(2_000, resolve));
  const before = cluster.status('a').snapshotIndex;
  while (cluster.status('a').appliedIndex < 20) await cluster.write(node, 'w');
  cluster.propose(node, 'x');
  await cluster.world.until('it stops', () => node.fatal !== undefined);
  await cluster.world.run(5_000);
  transport.close = close;
  await cluster.crash('a');
  const { snapshot } = await cluster.disk('a').inner.open({ newStoreId: 'unused' });
  assert.equal(snapshot?.index ?? 0, before);
});

test('[NODE-22] a machine that cannot begin a snapshot costs that snapshot only', async () => {
  const settings = { snapshotEveryEntries: 10, trailingEntries: 5 };
  const cluster = new Cluster(['a'], { settings });
  const node = await cluster.startAll();
  const snapshot = node.machine.snapshot.bind(node.machine);
  node.machine.snapshot = () => {
    node.machine.snapshot = snapshot;
    throw new Error('not now');
  };
  for (let i = 0; i < 25; i++) await cluster.write(node, `w${i}`);
  await cluster.world.until('the next is saved', () => cluster.status('a').snapshotIndex === 20);
  assert.equal(node.fatal, undefined);
});
