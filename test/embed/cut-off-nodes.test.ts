/** Programs and clients whose node is cut off, while a majority serves. */
import assert from 'node:assert/strict';
import { describe, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { startRelay, type Relay } from './support/relay.ts';
import { nodeWorker } from './support/thread-parts.ts';

const IDS = ['a', 'b', 'c'];
const TTL_MS = 15_000;

/** Three nodes with a relay for each link. Nothing listens at their advertised addresses. */
async function startNodes(t: TestContext, inWorker = false) {
  const addresses = await freeAddresses(6);
  const peers = Object.fromEntries(IDS.map((id, i) => [id, addresses[3 + i]!]));
  const links = new Map<string, Relay>();
  for (const from of IDS) {
    for (const [i, to] of IDS.entries())
      links.set(from + to, await startRelay(() => addresses[i]!));
  }
  const nodes = await Promise.all(
    IDS.map((id, i) => {
      const routes = Object.fromEntries(IDS.map((to) => [to, links.get(id + to)!.address]));
      const options = { id, peers, routes, listen: addresses[i]!, machines: {}, insecure: true };
      return inWorker && id === 'c'
        ? Holdfast.start({ thread: nodeWorker(options), log: () => {} })
        : Holdfast.start({ ...options, store: new MemoryLogStore(), log: () => {} });
    }),
  );
  t.after(async () => {
    for (const node of nodes.toReversed()) await node.stop();
    for (const link of links.values()) link[Symbol.dispose]();
  });
  const [a, , c] = nodes as [HoldfastNode, HoldfastNode, HoldfastNode];
  const leads = async () => a.status().role === 'leader' || (await a.transfer('a'), false);
  await until('a leads', leads, { retriesErrors: true });
  const cut = (...names: string[]) => {
    for (const [name, link] of links) link.isCut = names.includes(name);
  };
  return { a, c, cut, addresses, links };
}

/** Checks that a lock, a watch and a worker outlast a fault by more than the session's TTL. */
async function keepsAll(
  { registry, jobs }: Pick<HoldfastNode, 'registry' | 'jobs'>,
  leader: HoldfastNode,
  fault: () => void,
) {
  await using lock = await registry.acquire('nightly');
  const [seen, ran]: [string[], unknown[]] = [[], []];
  const watch = registry.watch({ key: 'news', from: (await registry.revision()) + 1 });
  void (async () => {
    for await (const { type } of watch) seen.push(type);
  })().catch(() => undefined);
  jobs.queue('mail').work((data) => void ran.push(data));
  fault();
  await leader.registry.put('news', 'x');
  await sleep(TTL_MS + 1_000);
  await registry.delete('news');
  await leader.jobs.queue('mail').add('hello');
  await until('the events and the job', () => seen.length >= 2 && ran.length > 0);
  assert.deepEqual([seen, ran, lock.signal.aborted], [['put', 'delete'], ['hello'], false]);
}

describe('beside a healthy majority', { concurrency: true }, () => {
  test('[DIAL-5] a client leaves its node through a load balancer that repeats it', async (t) => {
    const { a, cut, addresses } = await startNodes(t);
    let dials = 0;
    using balancer = await startRelay(() => addresses[dials++ < 5 ? 2 : 1]!);
    await using client = await connect({ endpoints: [balancer.address] });
    await keepsAll(client, a, () => cut('ac', 'ca', 'bc', 'cb'));
  });

  test('[DIAL-6] the program of a fixed peer uses another node, and then returns', async (t) => {
    const { a, c, cut, links } = await startNodes(t);
    await keepsAll(c, a, () => cut('ac', 'ca'));
    await c.registry.put('key', 'away');
    assert.equal((await c.registry.get('key', { consistency: 'local' }))?.text(), 'away');
    const { size } = links.get('cb')!;
    const withDetour = size();
    cut();
    await until('the end of the detour', () => size() === withDetour - 1);
    assert.equal((await c.registry.get('key', { consistency: 'local' }))?.text(), 'away');
    await c.registry.put('key', 'back');
  });

  test('[DIAL-6] it keeps its permissions, also with the node in a Worker', async (t) => {
    const { a, c, cut } = await startNodes(t, true);
    const { access } = a.registry;
    await access.addUser('root', { password: 'a long enough password', roles: ['root'] });
    await access.enableAuth();
    await keepsAll(c, a, () => cut('ac', 'ca'));
  });

  test('[DIAL-6] it also does if its node hears the leader, but cannot send to it', async (t) => {
    const { a, c, cut } = await startNodes(t);
    await keepsAll(c, a, () => cut('ca'));
  });
});
