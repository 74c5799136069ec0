/** Whatever one client does, the node survives and serves the others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../src/client/index.ts';
import { UNFILTERED, type Request } from '../../src/protocol/index.ts';
import { encodeQuery } from '../../src/registry/index.ts';
import { until } from '../support/until.ts';
import { Bystander, GreedyClient, SmallNode } from './greedy-clients.ts';

const HEAP_MIB = 40;
const MIB = 1024 * 1024;
const GET_BIG = encodeQuery({ type: 'get', key: 'big' });

function* gets(count: number): Generator<Request> {
  for (let id = 1; id <= count; id++) {
    yield { type: 'query', id, timeoutMs: 0, consistency: 'linearizable', query: GET_BIG };
  }
}

function* watches(count: number, keyBytes: number): Generator<Request> {
  for (let id = 1; id <= count; id++) {
    const start = `${id}`.padEnd(keyBytes, 'k');
    yield { type: 'watch', id, start, end: `${start.slice(0, -1)}l`, from: 0, filter: UNFILTERED };
  }
}

/** Runs greedy clients while another client works, and checks that the node survives. */
async function beside(greed: (node: SmallNode) => Promise<void>): Promise<void> {
  await using node = await SmallNode.start(HEAP_MIB);
  const client = await connect({ endpoints: [node.address] });
  await client.registry.put('big', new Uint8Array(MIB), { timeout: '30s' });
  await client.close();
  const bystander = await Bystander.connect(node.address);
  try {
    await greed(node);
    const { served } = bystander;
    await until('the other client to go on', () => bystander.served > served + 1 || !node.lives, {
      withinMs: 30_000,
    });
    assert.ok(node.lives, 'the node lives');
  } finally {
    await bystander.stop();
  }
}

test('[SRV-50] a node survives watches of the longest keys, and serves other clients', async () => {
  await beside(async (node) => {
    const count = 150;
    using client = await GreedyClient.connect(node.address);
    client.send(watches(count, 65_000));
    await until('every watch is answered', () => client.responses.length >= count || !node.lives, {
      withinMs: 30_000,
    });
  });
});

test('[SRV-50] a node survives clients that do not read, and serves other clients', async () => {
  const [clients, responses] = [8, 60];
  await beside(async (node) => {
    const before = (await node.memory()).arrayBuffers;
    const greedy = await Promise.all(
      Array.from({ length: clients }, () => GreedyClient.connect(node.address)),
    );
    for (const client of greedy) {
      client.socket.pause();
      client.send(gets(responses));
    }
    let most = 0;
    for (let i = 0; i < 20; i++) {
      const { arrayBuffers } = await node.memory();
      most = Math.max(most, arrayBuffers - before);
    }
    assert.ok(most < (clients * responses * MIB) / 2, `${most} bytes are held for them`);
    for (const client of greedy) client[Symbol.dispose]();
  });
});
