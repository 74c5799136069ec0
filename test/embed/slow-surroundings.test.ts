/** Nodes and clients with slow lookups and slow handshakes. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { statusOf } from '../../src/client/connect.ts';
import { connect, Holdfast, MemoryLogStore } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { startRelay } from './support/relay.ts';
import { startWithInit } from './support/init.ts';

/** As with a dead first name server. No query leaves this machine. */
Reflect.set(dns.promises, 'lookup', () => sleep(5_010, [{ address: '127.0.0.1', family: 4 }]));
syncBuiltinESMExports();

const named = (name: string, address: string) => address.replace('127.0.0.1', `${name}.test`);
const common = (lines: string[] = []) => ({
  store: new MemoryLogStore(),
  log: (_level: string, line: string) => void lines.push(line),
  signal: AbortSignal.timeout(60_000),
});

/** Bootstraps two nodes, of which the first dials the second by `route`. Returns their log. */
async function bootstrap(route: (address: string) => string, settings = {}): Promise<string> {
  const [a, b] = await freeAddresses(2);
  const [peers, lines] = [{ a: a!, b: b! }, []];
  const nodes = await Promise.all([
    Holdfast.start({ id: 'a', peers, settings, routes: { b: route(b!) }, ...common(lines) }),
    Holdfast.start({ id: 'b', peers, settings, ...common(lines) }),
  ]);
  await using first = nodes[0];
  await using _ = nodes[1];
  await first.registry.put('key', 'value', { timeout: '60s' });
  return lines.join('\n');
}

async function bootstrapWithLateHello(settings = {}): Promise<string> {
  using relay = await startRelay(() => '');
  relay.helloDelayMs = 2_700;
  return await bootstrap((address) => ((relay.target = () => address), relay.address), settings);
}

describe('slow surroundings', { concurrency: true }, () => {
  // Lookups take turns, so these do too.
  describe('with lookups of 5 s', { concurrency: false }, () => {
    test('[DIAL-4] clients with default options connect', async () => {
      await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', ...common() });
      const endpoints = [named('node', node.address)];
      const hasty = connect({ endpoints, requestTimeout: 500 });
      const [[probed]] = await Promise.all([
        statusOf({ endpoints }),
        connect({ endpoints }).then((client) => client.close()),
        assert.rejects(hasty, /node\.test.*waiting for the DNS lookup.*check the name servers/),
      ]);
      assert.equal(probed!.status?.id, 'a');
      await (await connect({ discover: `dns:${endpoints[0]}` })).close();
    });

    test('[DIAL-4] so does one whose discovery lists names', async () => {
      await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', ...common() });
      await using client = await connect({ discover: () => [named('target', node.address)] });
      assert.equal((await client.members())[0]!.id, 'a');
    });

    test('[DIAL-4] a node reaches its peer, and names the slow step', async () => {
      const log = await bootstrap((address) => named('peer', address));
      assert.match(log, /no connection within 2000 ms \(waiting for the DNS lookup\)/);
    });
  });

  test('[DIAL-8] a handshake that is too slow for both sides succeeds later', async () => {
    assert.match(await bootstrapWithLateHello(), /no complete handshake within 2000 ms/);
  });

  test('[DIAL-7] with a long election timeout it succeeds at once', async () => {
    const log = await bootstrapWithLateHello({ electionTimeoutMs: 3_000 });
    assert.doesNotMatch(log, /no complete handshake/);
  });

  test('[DIAL-8] a replica joins a leader whose responses take more than a second', async () => {
    const [first, second] = await freeAddresses(2);
    using relay = await startRelay(() => first!);
    const listed = [relay.address];
    const options = { discover: () => listed, voters: 1, handOver: 0 };
    const own = { listen: first!, advertise: relay.address };
    await using leader = await startWithInit({ ...options, ...own, ...common() });
    await leader.registry.put('key', 'value');
    relay.responseDelayMs = 1_300;
    listed.push(second!);
    await using joined = await Holdfast.start({ ...options, listen: second!, ...common() });
    assert.equal((await joined.registry.get('key', { timeout: '30s' }))?.text(), 'value');
  });
});
