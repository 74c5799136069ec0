/** Identical replicas in one process, through deploys and losses. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  connect,
  defineStateMachine,
  FileLogStore,
  Holdfast,
  HoldfastError,
  MemoryLogStore,
  saveBackup,
} from '../../src/index.ts';
import { statusOf, type CommandContext, type HoldfastNode } from '../../src/index.ts';
import { systemClientEnvironment } from '../../src/client/index.ts';
import { tcpEndpoints } from '../../src/client/link/tcp-endpoint.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { startCluster } from './support/cluster.ts';
import { Service } from './support/replicas.ts';
import { withInit } from './support/init.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string) => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const tlsOf = (name: string) => ({ ca: pem('ca'), cert: pem(name), key: pem(name) });

const counter = (version = 1) =>
  defineStateMachine({
    name: 'counter',
    version,
    state: () => ({ count: 0 }),
    apply(state, _command: null, { effect }: CommandContext<number, null>) {
      effect(++state.count);
      return state.count;
    },
  });

const zones = (i: number) => ({ zone: 'xxyyzz'[i]! });

const logged = ({ log }: Service, pattern: RegExp) =>
  until(String(pattern), () => log.some((line) => pattern.test(line)));

const isPending = (promise: Promise<unknown>, ms: number) =>
  Promise.race([
    promise.then(
      () => false,
      () => false,
    ),
    sleep(ms, true),
  ]);

/** The addresses that a node gives its clients. A standby that is catching up would delay reads. */
function addressesReportedBy({ address }: HoldfastNode): Promise<readonly string[]> {
  const options = { clusterName: '', pin: undefined, tls: undefined, connectTimeoutMs: 20_000 };
  return new Promise((resolve, reject) => {
    const channel = tcpEndpoints({ ...options, environment: systemClientEnvironment })(address, {
      opened: () => undefined,
      closed: reject,
      response: (notice) => {
        channel.close();
        resolve((notice.type === 'leader' && notice.members) || []);
      },
    });
  });
}

async function termOf(node: HoldfastNode): Promise<number> {
  for await (const { term } of node.leaderships()) return term;
  throw new Error('it has not led');
}

function startBriefly(discover: () => Promise<string[]>): Promise<HoldfastNode> {
  const signal = AbortSignal.timeout(1_000);
  return Holdfast.start({ discover, store: new MemoryLogStore(), signal });
}

const cases = new Map<string, () => Promise<void>>();

cases.set(
  '[REPLICA-1] [REPLICA-2] [REPLICA-3] [REPLICA-4] a deploy replaces all, and loses nothing',
  async () => {
    const machine = counter();
    await using service = new Service({ machines: { counter: machine }, http: true });
    const old = await service.startMany(6, zones);
    assert.equal(service.log.filter((line) => /^warn .*begins the cluster/.test(line)).length, 1);
    await until('roles', () => service.withRole('spare').length === 2);
    const zonesOfVoters = () => service.withRole('voter').map((one) => one.status().replica!.zone);
    assert.deepEqual(zonesOfVoters().toSorted(), ['x', 'y', 'z']);
    assert.equal(service.withRole('standby').length, 1);
    assert.equal(service.leader!.status().replica!.replicas.length, 6);

    const [spare] = service.withRole('spare');
    assert.equal((await fetch(`http://${spare!.address}/readyz`)).status, 200);
    const [{ status } = {}] = await statusOf({ endpoints: [spare!.address] });
    assert.deepEqual([status?.role, status?.members.length], ['spare', 4]);
    await assert.rejects(
      spare!.removeMember(service.leader!.id),
      /manages its members automatically/,
    );

    const reported = await addressesReportedBy(service.leader!);
    assert.deepEqual(
      reported.toSorted(),
      service
        .withRole('voter')
        .map(({ address }) => address)
        .toSorted(),
    );

    const handled = new Set<unknown>();
    const handle = (node: HoldfastNode) =>
      void node.machine(machine).effects((n) => handled.add(n));
    old.forEach(handle);
    await using outside = await connect({ endpoints: [spare!.address] });
    const lock = await outside.registry.lock('held');
    let count = 0;
    const load = new AbortController();
    const loaded = (async () => {
      while (!load.signal.aborted) {
        assert.equal((await outside.machine(machine).propose(null)).result, ++count);
        await sleep(20);
      }
    })();

    const next = await service.startMany(6, zones);
    next.forEach(handle);
    assert.ok(next.filter((node) => node.status().replica!.role !== 'spare').length >= 2);
    await service.stop(old);
    assert.deepEqual(zonesOfVoters().toSorted(), ['x', 'y', 'z']);
    await until('a leader', () => service.leader !== undefined);
    await service.stop([service.leader!], { handOver: 0 });
    await until('a third voter', () => service.withRole('voter').length === 3);
    const sent = service
      .leader!.metrics()
      .find(({ name }) => name === 'holdfast_peer_sent_bytes_total');
    const peers = sent!.samples.map(({ labels }) => labels!['peer']);
    assert.ok(peers.length >= 2 && !old.some(({ id }) => peers.includes(id)));
    load.abort();
    await loaded;
    assert.equal(lock.signal.aborted, false);
    await until('all effects', () => handled.size === count);
  },
);

cases.set(
  '[REPLICA-5] [REPLICA-6] [DURABLE-5] a lost majority blocks, and a new cluster has higher tokens',
  async () => {
    await using service = new Service();
    const [first, ...others] = await service.startMany(3);
    const { token } = await first!.registry.lock('l');
    const term = await termOf(service.leader!);
    const directory = mkdtempSync(join(tmpdir(), 'holdfast-'));
    const file = join(directory, 'backup');
    await first!.registry.put('kept', 'yes');
    // The backup below has only what this node has applied, and it may be a follower.
    const { commitIndex } = service.leader!.status();
    await until('the put on this node', () => first!.status().appliedIndex >= commitIndex);
    await service.stop(others, { handOver: 0 });
    // A leader that has not noticed the loss would still admit the next replica.
    await until('no leader', () => service.leader === undefined);
    const starting = service.start();
    assert.ok(await isPending(starting, 9_000));
    await logged(service, /^warn this replica waits: a cluster exists at.*holdfast recover/);
    assert.equal(first!.status().replica!.waitsFor, '');
    await saveBackup(first!.backup({ consistency: 'local' }), file);

    await using empty = new Service({ voters: 1 });
    await using restored = new Service({ restore: file, voters: 1 });
    const [fresh, again] = await Promise.all([empty.start(), restored.start()]);
    rmSync(directory, { recursive: true });
    assert.equal(await fresh.registry.get('kept'), undefined);
    assert.equal((await again.registry.get('kept'))?.text(), 'yes');
    for (const node of [fresh, again]) {
      assert.ok((await node.registry.lock('l')).token > token);
      assert.ok((await termOf(node)) > term);
    }
  },
);

cases.set('[REPLICA-6] a backup of fixed peers is restored above an empty cluster', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-'));
  const restore = join(directory, 'backup');
  const store = new MemoryLogStore();
  await using fixed = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store });
  await saveBackup(fixed.backup(), restore);
  await using empty = new Service({ voters: 1 });
  const { token } = await (await empty.start()).registry.lock('l');
  await using restored = new Service({ restore, voters: 1 });
  const { registry } = await restored.start();
  rmSync(directory, { recursive: true });
  assert.ok((await registry.lock('l')).token > token);
});

cases.set('[REPLICA-114] a second restore of a young backup has higher tokens', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-'));
  const restore = join(directory, 'backup');
  await using original = new Service();
  await saveBackup((await original.start()).backup(), restore);
  const tokenOfRestore = async (): Promise<number> => {
    await using restored = new Service({ restore, voters: 1 });
    return (await (await restored.start()).registry.lock('l')).token;
  };
  const [first, second] = [await tokenOfRestore(), await tokenOfRestore()];
  rmSync(directory, { recursive: true });
  assert.ok(second > first + 1_000);
});

cases.set('[REPLICA-7] two clusters that find each other say so', async () => {
  await using one = new Service();
  await using other = new Service();
  const nodes = await Promise.all([one.start(), other.start()]);
  one.listed.add(nodes[1].address);
  other.listed.add(nodes[0].address);
  await until('both know', () => nodes.every((node) => node.status().replica!.otherCluster !== ''));
  for (const { log } of [one, other])
    assert.ok(log.some((line) => /^error .*another cluster/.test(line)));
  const metric = nodes[0].metrics().find(({ name }) => name === 'holdfast_replica_other_cluster');
  assert.equal(metric?.samples[0]?.value, 1);
});

cases.set(
  '[REPLICA-8] a version waits for the spares, and older code is rejected then',
  async () => {
    const [v1, v2] = [1, 2].map((version) => ({ machines: { counter: counter(version) } }));
    await using service = new Service({
      voters: 1,
      settings: { levelDelayMs: 300, voteDelayMs: 1 },
    });
    const old = await service.startMany(3, () => v1!);
    const [spare] = service.withRole('spare');
    await service.startMany(2, () => v2!);
    await service.stop(old.filter((node) => node !== spare));
    const version = () => service.leader?.status().machines?.[0]?.version;
    await sleep(3_000);
    assert.equal(spare!.status().role, 'spare');
    assert.equal(version(), 1);
    await service.stop([spare!]);
    await until('version 2', () => version() === 2);
    await assert.rejects(service.start(v1), {
      code: 'wrong-version',
      message: /version 2 of state machine/,
    });
  },
);

cases.set(
  '[REPLICA-9] the shared certificate admits replicas, and closed access needs it',
  async () => {
    await using plain = new Service({ voters: 1 });
    await using service = new Service({ tls: tlsOf('a'), voters: 1 });
    const [alone, nodes] = await Promise.all([plain.start(), service.startMany(3)]);
    for (const { registry } of [alone, nodes[0]!]) {
      await registry.access.addUser('ops', { roles: ['root'], password: 'o' });
    }
    await assert.rejects(alone.registry.access.enableAuth(), /deploy the replicas with tls/);
    await nodes[0]!.registry.access.enableAuth();
    for (const node of nodes) {
      assert.throws(() => node.renewCertificates(tlsOf('b')), /admit only the same subject/);
      node.renewCertificates(tlsOf('a'));
    }
    for (const node of nodes) await node.registry.put('k', node.id);
    const endpoints = [service.withRole('spare')[0]!.address];
    const login = { endpoints, tls: tlsOf('b'), user: 'ops', requestTimeout: '20s' } as const;
    await assert.rejects(connect({ ...login, password: 'wrong' }), { code: 'not-logged-in' });
    await using user = await connect({ ...login, password: 'o' });
    assert.ok(await user.registry.get('k'));
    await using guest = await connect({ endpoints, tls: tlsOf('b') });
    await assert.rejects(guest.registry.get('k'), { code: 'not-logged-in' });
    assert.ok(await isPending(service.start({ tls: tlsOf('b') }), 9_000));
    assert.ok(service.log.some((line) => /not ready.*certificate with the same names/.test(line)));
  },
);

cases.set('[REPLICA-10] fixed peers move over one by one', async () => {
  const stores = new Map(['a', 'b', 'c'].map((id) => [id, new MemoryLogStore()]));
  await using fixed = await startCluster((id) => ({ store: stores.get(id)!, settings: {} }));
  await using service = new Service();
  await using client = await connect({ discover: service.discover, endpoints: fixed.endpoints });
  const leader = await fixed.leader();
  for (const node of [...fixed.nodes.filter((one) => one !== leader), leader]) {
    await client.registry.put(node.id, '');
    await node.stop();
    const replica = await service.start({ listen: node.address, store: stores.get(node.id)! });
    assert.equal(replica.id, node.id);
  }
  const old = [...service.running];
  await service.startMany(3);
  await service.stop(old);
  assert.equal(await client.registry.count({ prefix: '' }), 3);
});

cases.set(
  '[REPLICA-11] a stopped service goes on from its stores, at other addresses',
  async () => {
    await using service = new Service();
    const stores = [0, 1, 2].map(() => new MemoryLogStore());
    const before = await service.startMany(3, (i) => ({ store: stores[i]! }));
    await before[0]!.registry.put('k', 'v');
    await using client = await connect({ discover: service.discover });
    await service.stop(before, { handOver: 0 });
    const after = await service.startMany(3, (i) => ({ store: stores[i]! }));
    assert.deepEqual(
      after.map(({ id }) => id),
      before.map(({ id }) => id),
    );
    assert.equal((await client.registry.get('k'))?.text(), 'v');
  },
);

cases.set('[REPLICA-12] replicas take the free addresses of one list', async () => {
  const discover = await freeAddresses(3);
  const start = () => Holdfast.start({ discover, store: new MemoryLogStore(), log: () => {} });
  const nodes = await withInit(Promise.all(discover.map(start)), discover);
  await Promise.all(nodes.map((node) => node.stop({ handOver: 0 })));
  assert.deepEqual(nodes.map(({ address }) => address).toSorted(), discover.toSorted());
});

cases.set('[REPLICA-12] a start outlasts a discovery that fails, and can be aborted', async () => {
  const hangs = startBriefly(() => new Promise(() => {}));
  const fails = startBriefly(() => Promise.reject(new HoldfastError('timeout', 'no response')));
  const invalid = startBriefly(() => Promise.resolve(['127.0.0.1:0']));
  await Promise.all([
    assert.rejects(hangs, { code: 'aborted' }),
    assert.rejects(fails, { code: 'aborted' }),
    assert.rejects(invalid, { code: 'invalid-argument', message: /port 0/ }),
  ]);
});

cases.set(
  '[REPLICA-15] a replica without data keeps other processes out of its store',
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'holdfast-'));
    const own = (name: number) => ({
      store: new FileLogStore({ path: join(directory, `${name}`) }),
    });
    try {
      await using service = new Service({ voters: 1, settings: { voteDelayMs: 1 } });
      const isTaken = (name: number) =>
        assert.rejects(service.start({ ...own(name), signal: AbortSignal.timeout(3_000) }), {
          code: 'data-in-use',
        });
      const nodes = await service.startMany(3, own);
      await until('a spare', () => service.withRole('spare').length === 1);
      await isTaken(nodes.indexOf(service.withRole('spare')[0]!));
      // The newest replicas replace the standby, which empties its store.
      const [standby] = service.withRole('standby');
      await service.startMany(2);
      await until('a second spare', () => standby!.status().role === 'spare');
      await sleep(1_000);
      await isTaken(nodes.indexOf(standby!));
      await service.stop([standby!]);
      await service.start(own(nodes.indexOf(standby!)));
    } finally {
      rmSync(directory, { recursive: true });
    }
  },
);

cases.set('[REPLICA-13] a voter whose disk is full is replaced', async () => {
  await using service = new Service();
  const stores = [0, 1, 2, 3].map(() => new MemoryLogStore());
  const nodes = await service.startMany(4, (i) => ({ store: stores[i]! }));
  await until('roles', () => service.withRole('voter').length === 3 && !!service.leader);
  const voter = service.withRole('voter').find((node) => node !== service.leader)!;
  const full = new HoldfastError('disk-full', 'no space');
  stores[nodes.indexOf(voter)]!.write = () => Promise.reject(full);
  await voter.registry.put('k', 'v');
  await sleep(10_000);
  await until('it is a spare', () => voter.status().role === 'spare');
  await until('three voters', () => service.withRole('voter').length === 3);
  assert.equal((await voter.registry.get('k'))?.text(), 'v');
});

cases.set('[SM-114] `raiseLevel` right after an election waits for the spares', async () => {
  await using service = new Service({ machines: { counter: counter() }, holdLevel: true });
  const old = await service.startMany(3);
  const nodes = await service.startMany(3, () => ({ machines: { counter: counter(2) } }));
  await service.stop(old);
  await until('a new leader', () => service.leader !== undefined);
  await service.leader!.transfer();
  await nodes[0]!.raiseLevel({ timeout: '30s' });
  await until('version 2', () => nodes.every((one) => one.status().machines![0]!.version === 2));
});

void describe('replicas', { concurrency: 4 }, () => {
  for (const [name, run] of cases) void test(name, run);
});
