/** Nodes of a service, with the real registry, through outages on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Consistency } from '../../src/node/index.ts';
import {
  decodeQueryResponse,
  encodeCommand,
  encodeQuery,
  RegistryStateMachine,
} from '../../src/registry/index.ts';
import { BARE_HEADER } from '../../src/registry/schema/codec/command.ts';
import { datedState, WallClock } from '../../src/server/lifecycle/wall-clock.ts';
import { Cluster } from './support/cluster.ts';

const ALL = ['a', 'b', 'c'];
const HOUR_MS = 3_600_000;

class Service {
  readonly cluster: Cluster;
  readonly #registries = new Map<string, RegistryStateMachine>();
  countsDowntime = true;

  constructor(names = ALL) {
    this.cluster = new Cluster(names);
  }

  /** Starts nodes whose wall clocks are ahead by this much. */
  start(names: readonly string[], aheadMs = 0): void {
    const { cluster } = this;
    for (const name of names) {
      const stateMachine = new RegistryStateMachine({});
      this.#registries.set(name, stateMachine);
      const notes = new WallClock(() => cluster.at(name).life.date(), stateMachine);
      const downtime = this.countsDowntime ? datedState(stateMachine) : undefined;
      const { life } = cluster.start(name, cluster.peers, { stateMachine, notes, downtime });
      life.leap('wall', aheadMs);
    }
  }

  async put(key: string, ttlMs: number): Promise<void> {
    const { node } = await this.cluster.leader();
    const command = encodeCommand(BARE_HEADER, {
      type: 'put',
      key,
      value: new Uint8Array(0),
      ttlMs,
      ephemeral: false,
      lock: false,
    });
    node.propose(command, () => undefined);
    await this.pass(500);
  }

  async openSession(ttlMs: number): Promise<void> {
    const { node } = await this.cluster.leader();
    const terms = { ttlMs, label: '', metadata: new Uint8Array(0), trapExits: false };
    node.propose(encodeCommand(BARE_HEADER, { type: 'openSession', ...terms }), () => undefined);
    await this.pass(500);
  }

  /** The whole seconds that the leader's sessions have left. */
  async sessionsLeft(): Promise<number[]> {
    const { leases } = this.#registries.get((await this.cluster.leader()).id)!.leaderSide;
    return leases.lastLeft.map(([, ms]) => Math.round(ms / 1000));
  }

  /** Resolves just before the nodes wake, so that the next calls are their first. */
  async freezeAll(forMs: number, isAsleep: boolean): Promise<void> {
    const { cluster } = this;
    for (const { life } of cluster.running()) life.pause(cluster.world.now + forMs, isAsleep);
    await this.pass(forMs - 1);
  }

  async pass(ms: number): Promise<void> {
    const { world } = this.cluster;
    await world.runUntil(world.now + ms);
  }

  async crashAll(forMs: number): Promise<void> {
    for (const { id } of this.cluster.running()) await this.cluster.crash(id);
    await this.pass(forMs);
  }

  /** Reads on every node at once, with every consistency. Returns the distinct results. */
  async read(): Promise<string[]> {
    const { world } = this.cluster;
    const running = this.cluster.running();
    await world.until('all have started', () => running.every((one) => one.isStarted));
    const results: string[] = [];
    const consistencies: readonly Consistency[] = ['local', 'lease', 'linearizable'];
    for (const { id, node, life } of running) {
      for (const consistency of consistencies)
        life.run(() =>
          node.readBarrier(consistency, (error) =>
            results.push(error ? 'fails' : this.#keysOf(id)),
          ),
        );
    }
    await world.until('all reads end', () => results.length === 3 * running.length);
    return [...new Set(results)];
  }

  timeLeft(name: string, key: string): number {
    const query = encodeQuery({ type: 'get', key });
    const found = decodeQueryResponse(this.#registries.get(name)!.query(query));
    assert.ok(found.type === 'get');
    return found.view.record!.expiresAt! - found.time;
  }

  #keysOf(name: string): string {
    const registry = this.#registries.get(name)!;
    return ['short', 'long']
      .filter((key) => {
        const found = decodeQueryResponse(registry.query(encodeQuery({ type: 'get', key })));
        return found.type === 'get' && found.view.record !== undefined;
      })
      .join();
  }
}

/** Returns a running service, whose snapshots have keys for 20 s and for 100 s. */
async function started(countsDowntime = true, names = ALL): Promise<Service> {
  const service = new Service(names);
  service.countsDowntime = countsDowntime;
  service.start(names);
  await service.put('short', 20_000);
  await service.put('long', 100_000);
  const saved = service.cluster.running().map(({ node }) => node.saveSnapshot());
  await service.pass(1_000);
  await Promise.all(saved);
  assert.deepEqual(await service.read(), ['short,long']);
  return service;
}

test('[API-122] the time left runs down on the followers of an idle service too', async () => {
  const service = new Service();
  service.start(ALL);
  await service.put('long', 600_000);
  await service.pass(29_500);
  for (const name of ALL) assert.ok(Math.abs(service.timeLeft(name, 'long') - 570_000) < 500, name);
});

test('[SERVICE-30] no read after a restart of all shows an expired key', async () => {
  const service = await started();
  for (const [downMs, kept] of [
    [60_000, 'long'],
    [1_000, 'long'],
    [40_000, ''],
  ] as const) {
    await service.crashAll(downMs);
    service.start(ALL);
    assert.deepEqual(await service.read(), [kept]);
  }
});

test('[SERVICE-30] a node without a leader serves local reads until a key is due', async () => {
  const service = await started();
  await service.crashAll(1_000);
  service.start(['a']);
  assert.deepEqual(await service.read(), ['short,long', 'fails']);
  await service.pass(20_000);
  assert.deepEqual(await service.read(), ['fails']);
  let isSaved = false;
  service.cluster.at('a').node.readBarrier('local', (e) => (isSaved = !e), { isAsIs: true });
  await service.pass(100);
  assert.ok(isSaved);
});

test('[SERVICE-30] the time without a majority counts too', async () => {
  const service = await started();
  for (const name of ALL) service.cluster.isolate(name);
  await service.pass(30_000);
  service.cluster.heal();
  await service.cluster.leader();
  await service.pass(500);
  assert.deepEqual(await service.read(), ['long']);
});

test('[SERVICE-30] fixed peers count no downtime, nor does a service count theirs', async () => {
  const service = await started(false);
  await service.crashAll(HOUR_MS);
  service.start(ALL);
  assert.deepEqual(await service.read(), ['short,long']);
  // Only the log has the note of that start: by the snapshot's, an hour has passed.
  await service.crashAll(30_000);
  service.countsDowntime = true;
  service.start(ALL);
  assert.deepEqual(await service.read(), ['long']);
});

test('[SERVICE-31] one wrong clock of three changes no expiry', async () => {
  for (const aheadMs of [HOUR_MS, -HOUR_MS]) {
    for (const wrong of ALL) {
      const service = await started();
      await service.crashAll(30_000);
      for (const name of ALL) service.start([name], name === wrong ? aheadMs : 0);
      await service.cluster.leader();
      await service.pass(500);
      assert.deepEqual(await service.read(), ['long'], `${wrong} is ${aheadMs} ms ahead`);
    }
  }
});

test('[SERVICE-31] a leader whose clock is behind shortens no TTL at a restart', async () => {
  for (const slow of ALL) {
    const service = new Service();
    const start = () => ALL.forEach((name) => service.start([name], name === slow ? -HOUR_MS : 0));
    start();
    await service.put('long', 100_000);
    await service.pass(2_000);
    await service.crashAll(30_000);
    start();
    await service.cluster.leader();
    await service.pass(500);
    assert.deepEqual(await service.read(), ['long'], slow);
  }
});

test('[SERVICE-31] dates follow clocks that are all set back', async () => {
  const service = await started();
  for (const { life } of service.cluster.running()) life.leap('wall', -HOUR_MS);
  await service.pass(3_000);
  await service.crashAll(30_000);
  service.start(ALL, -HOUR_MS);
  await service.cluster.leader();
  await service.pass(500);
  assert.deepEqual(await service.read(), ['long']);
});

test('[SERVICE-30] a start logs how many keys its downtime has expired', async () => {
  const service = await started(true, ['a']);
  await service.crashAll(HOUR_MS);
  service.start(['a']);
  await service.read();
  assert.match(
    service.cluster.world.lines.join('\n'),
    /expired 2 of the keys: by the date, 60 min/,
  );
});

test('[SERVICE-31] clocks that are set while the nodes run expire no key', async () => {
  const service = await started();
  await service.crashAll(0);
  service.start(ALL);
  await service.read();
  await service.cluster.crash((await service.cluster.leader()).id);
  for (const { life } of service.cluster.running()) life.leap('wall', HOUR_MS);
  assert.deepEqual(await service.read(), ['short,long']);
});

test('[SERVICE-33] a freeze counts for keys, and not for sessions', async () => {
  for (const names of [['a'], ALL]) {
    for (const isAsleep of [false, true]) {
      const service = await started(true, names);
      await service.openSession(10_000);
      await service.freezeAll(60_000, isAsleep);
      assert.deepEqual(await service.read(), ['long']);
      const [seconds] = await service.sessionsLeft();
      assert.ok(seconds! >= 8 && seconds! <= 10, `${seconds} s are left`);
    }
  }
});

test('[SERVICE-33] no freeze counts on fixed peers, nor by the monotonic clock alone', async () => {
  const [fixed, service] = [await started(false), await started()];
  await fixed.freezeAll(60_000, false);
  for (const { life } of service.cluster.running()) life.clock.jump(60_000);
  for (const one of [fixed, service]) {
    await one.pass(2_000);
    assert.deepEqual(await one.read(), ['short,long']);
  }
});
