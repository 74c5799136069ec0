import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  connect,
  defineStateMachine,
  Holdfast,
  HoldfastError,
  MemoryLogStore,
  type HoldfastNode,
  type RegistryNodeOptions,
  type StateMachine,
  type StateMachineNode,
} from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Adds numbers up. */
class Sum implements StateMachine {
  #sum = 0;

  apply(command: Uint8Array): Uint8Array {
    this.#sum += Number(decoder.decode(command));
    return encoder.encode(String(this.#sum));
  }

  query(): Uint8Array {
    return encoder.encode(String(this.#sum));
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    yield encoder.encode(String(this.#sum));
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let text = '';
    for await (const chunk of chunks) text += decoder.decode(chunk);
    this.#sum = Number(text);
  }
}

async function startFails(options: object): Promise<HoldfastError> {
  try {
    await Holdfast.start(options as RegistryNodeOptions);
  } catch (error) {
    assert.ok(error instanceof HoldfastError, String(error));
    return error;
  }
  throw new Error('it started');
}

test('[API-57] a state machine of your own takes the place of the registry', async () => {
  const addresses = await freeAddresses(3);
  const ids = ['a', 'b', 'c'];
  const peers = Object.fromEntries(ids.map((id, i) => [id, addresses[i] ?? '']));
  const nodes: StateMachineNode[] = await Promise.all(
    ids.map((id) =>
      Holdfast.start({
        id,
        listen: peers[id] ?? '',
        peers,
        store: new MemoryLogStore(),
        settings: SETTINGS,
        stateMachine: new Sum(),
      }),
    ),
  );
  const [first, second] = nodes;
  assert.ok(first !== undefined && second !== undefined);
  await first.waitForLeader({ timeout: '10s' });
  assert.equal(decoder.decode(await first.propose(encoder.encode('2'))), '2');
  assert.equal(decoder.decode(await second.propose(encoder.encode('40'))), '42');
  assert.equal(decoder.decode(await first.query(new Uint8Array(0))), '42');
  assert.equal(first.registry, undefined);
  assert.equal(first.status().id, 'a');
  await Promise.all(nodes.map((node) => node.stop()));
  assert.equal(await first.stopped, undefined);
  const stopped = await first.propose(encoder.encode('1')).catch((error: unknown) => error);
  assert.ok(stopped instanceof HoldfastError && stopped.code === 'stopped');
});

test('[API-62] a client is rejected at once by a node with another state machine', async () => {
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: SETTINGS,
    stateMachine: new Sum(),
  });
  const error: unknown = await connect({
    endpoints: [node.address],
    requestTimeout: '1h',
  }).catch((thrown: unknown) => thrown);
  assert.ok(error instanceof HoldfastError);
  assert.equal(error.code, 'invalid-argument');
  assert.match(error.message, /serves no clients: it runs a custom state machine/);
});

test('[API-58] a single node is a cluster, and can take any free port', async () => {
  await using node = await Holdfast.start({
    id: 'solo',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: SETTINGS,
    registry: { defaultTtl: '1h' },
  });
  assert.match(node.address, /^127\.0\.0\.1:[1-9]\d*$/);
  const record = await node.registry.put('k', 'v', { timeout: '10s' });
  assert.equal(record.node, 'solo');
  assert.equal(Math.round((record.untilClusterTime ?? 0) - record.clusterTime), 3_600_000);
  assert.equal(await node.waitForLeader(), 'solo');
});

test('[API-58] a single node that returns at another port says nothing of peers', async () => {
  const store = new MemoryLogStore();
  const lines: string[] = [];
  for (let life = 0; life < 2; life++) {
    await using node = await Holdfast.start({
      id: 'a',
      listen: '127.0.0.1:0',
      store,
      settings: SETTINGS,
      log: (_level, line) => lines.push(line),
    });
    await node.registry.increment('lives');
  }
  // On a busy machine there may be warnings of other things.
  assert.ok(lines.length > 0 && !lines.some((line) => line.includes('peer')), lines.join('; '));
});

test('[API-59] options that break a rule are rejected with the rule', async () => {
  const store = new MemoryLogStore();
  const good = { id: 'a', listen: '127.0.0.1:7999', store };
  const wrong: [options: object, rule: RegExp][] = [
    [{ ...good, id: 'a b' }, /^id: a node id must consist of letters(?!.*peers)/],
    [{ ...good, listen: 'localhost' }, /^listen: an address must be host:port(?!.*peers)/],
    [{ ...good, store: {} }, /store/],
    [{ ...good, peers: { b: '127.0.0.1:8000' } }, /a is not in b/],
    [
      { ...good, peers: { a: '127.0.0.1:7999', b: '127.0.0.1:7999' } },
      /peers gives 127.0.0.1:7999 to both a and b/,
    ],
    [{ ...good, registry: { defaultTtl: 'soon' } }, /defaultTtl is 'soon': a duration is/],
    [{ ...good, registry: { maxInFlight: 0 } }, /maxInFlight must be at least 1/],
    [{ ...good, registry: { sesionTtl: 1 } }, /sesionTtl/],
    [{ ...good, stateMachine: {} }, /stateMachine: apply: this method is missing/],
    [
      { ...good, stateMachine: { create() {} } },
      /a definition: pass what its `create\(\)` returns/,
    ],
    [{ ...good, registry: {}, stateMachine: new Sum() }, /registry or a state machine .* not both/],
    [{ ...good, settings: { heartbeatMs: 1 } }, /heartbeatMs/],
    [{ ...good, tls: { key: 'k', cert: 'c' } }, /tls.cert is not a PEM text/],
    [
      { ...good, tls: { key: 'k', cert: 'c', serverName: '10.0.0.1' } },
      /tls.serverName: .*not an IP address/,
    ],
  ];
  for (const [options, rule] of wrong) {
    const error = await startFails(options);
    assert.equal(error.code, 'invalid-argument', error.message);
    assert.match(error.message, rule);
  }
});

test('[API-60] a start on a port in use is rejected, and leaves nothing running', async () => {
  const options = { store: new MemoryLogStore(), settings: SETTINGS };
  await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', ...options });
  const taken = { id: 'a', listen: node.address, settings: SETTINGS };
  const registry = await startFails({ ...taken, store: new MemoryLogStore() });
  assert.equal(registry.code, 'address-in-use');
  const own = { ...taken, store: new MemoryLogStore(), stateMachine: new Sum() };
  assert.equal((await startFails(own)).code, 'address-in-use');
});

test('[API-61] a signal ends a start that waits for its peers', async () => {
  const [listen, away] = await freeAddresses(2);
  const controller = new AbortController();
  const starting = startFails({
    id: 'a',
    listen,
    peers: { a: listen, b: away },
    store: new MemoryLogStore(),
    settings: SETTINGS,
    signal: controller.signal,
  });
  setImmediate(() => controller.abort());
  assert.equal((await starting).code, 'aborted');
});

test('[API-61] a start can be aborted in each of its first steps', async () => {
  for (let steps = 0; steps < 8; steps++) {
    const [listen = '', other = ''] = await freeAddresses(2);
    const controller = new AbortController();
    const { signal } = controller;
    const peers = { a: listen, b: other };
    const starting = Holdfast.start({
      id: 'a',
      listen,
      peers,
      store: new MemoryLogStore(),
      signal,
    });
    for (let step = 0; step < steps; step++) {
      await new Promise<void>((resolve) => process.nextTick(resolve));
    }
    controller.abort();
    await assert.rejects(starting, { code: 'aborted' }, `after ${steps} steps`);
  }
});

test('a node listens at its address in peers, unless given another', async () => {
  const [address = ''] = await freeAddresses(1);
  const node = await Holdfast.start({
    id: 'a',
    peers: { a: address },
    store: new MemoryLogStore(),
  });
  assert.equal(node.address, address);
  await node.stop();
  const options = { id: 'a', store: new MemoryLogStore() };
  for (const peers of [{}, { b: address }]) {
    await assert.rejects(Holdfast.start({ ...options, peers }), { code: 'invalid-argument' });
  }
  await assert.rejects(Holdfast.start(options), /set listen to.* address in peers/);
  const wrong = Holdfast.start({ ...options, peers: { a: '127.0.0.1' } });
  await assert.rejects(wrong, /^HoldfastError: peers\.a: an address must be host:port/);
  const others = Holdfast.start({ ...options, peers: { b: address } });
  await assert.rejects(others, /address in peers; peers lists b, but not 'a'$/);
  const list = { ...options, peers: [address] as never };
  await assert.rejects(Holdfast.start(list), /peers: an object is expected, like \{ a: /);
});

test('[NODE-92] an id that was given to two processes ends the start of one', async () => {
  const [a = '', b = '', c = ''] = await freeAddresses(3);
  const peers = { a, b, c };
  const ending = new AbortController();
  const start = (listen: string): Promise<HoldfastNode> => {
    const store = new MemoryLogStore();
    return Holdfast.start({ id: 'a', listen, peers, store, insecure: true, signal: ending.signal });
  };
  await assert.rejects(start(b), /peers gives .* to b: start this node with the id b/);
  const right = start(a);
  // The node listens on all interfaces, as in a container, so only a connection shows the mistake.
  const wrong = start(b.replace('127.0.0.1', '0.0.0.0'));
  await assert.rejects(wrong, {
    code: 'configuration-mismatch',
    message: /is called a, but the peer list gives/,
  });
  ending.abort();
  await assert.rejects(right, { code: 'aborted' });
});

test('[NODE-93] a start that takes long says why on standard error', async (t) => {
  const [a = '', b = ''] = await freeAddresses(2);
  const said: string[] = [];
  t.mock.method(process.stderr, 'write', (text: string) => said.push(text));
  const signal = AbortSignal.timeout(5_500);
  const common = { id: 'a', peers: { a, b }, signal };
  // A failed start logs nothing later.
  const failing = { id: 'failed', listen: '127.0.0.1:0', store: new MemoryLogStore() };
  const stateMachine = Object.assign(new Sum(), { configuration: 'x'.repeat(100_000) });
  await assert.rejects(Holdfast.start({ ...failing, stateMachine }), { code: 'invalid-argument' });
  const seats = defineStateMachine({
    name: 'seats',
    state: () => ({ taken: new Map() }),
    apply() {},
  });
  await assert.rejects(Holdfast.start({ ...failing, machines: { seats } }));
  const quiet = Holdfast.start({ ...common, store: new MemoryLogStore() });
  await assert.rejects(quiet, { code: 'aborted' });
  t.mock.restoreAll();
  assert.equal(said.length, 1, said.join(''));
  assert.match(said[0]!, /^holdfast: a has not started yet: waiting for b; peer 'b' at .*`log`/);
});
