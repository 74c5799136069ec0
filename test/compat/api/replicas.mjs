/** Replicas, clients that discover them, and nodes on a thread of their own. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { connect, Holdfast, MemoryLogStore, saveBackup, statusOf } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { makeCertificates } from '../certificates.mjs';
import * as checks from '../checks.mjs';
import { withInit } from '../init.mjs';
import { mails } from './mails.mjs';

const { check, deepEqual, equal, finish, has, ok, refused, scratch, take, until } = checks;

const [alone, restoredAt, fixedAt, threadAt, secureAt, ...discover] = await claimAddresses(8);
const log = () => undefined;
const replica = (options) =>
  Holdfast.start({ voters: 1, store: new MemoryLogStore(), log, ...options });
const stopAll = (nodes) => Promise.all(nodes.map((one) => one.stop({ handOver: 0 })));

async function roles() {
  const options = { discover, handOver: '30s', machines: { mails }, http: true };
  const starting = Promise.all(
    discover.map((listen, at) =>
      replica({ ...options, listen, advertise: listen, zone: `z${at}` }),
    ),
  );
  const nodes = await withInit(starting, discover);
  const withRole = (role) => nodes.find((one) => one.status().replica.role === role);
  await until('the roles', () => ['voter', 'standby', 'spare'].every(withRole));
  const [voter, spare] = ['voter', 'spare'].map(withRole);
  const status = voter.status().replica;
  has(status, 'role zone waitsFor otherCluster wantedVoters replicas');
  deepEqual([status.wantedVoters, spare.status().role], [1, 'spare']);
  has(status.replicas[0], 'id address zone role state');
  for (const path of ['livez', 'readyz', 'health']) {
    equal((await fetch(`http://${spare.address}/${path}`)).status, 200, path);
  }
  const handled = [];
  for (const one of nodes) void one.machine(mails).effects((to) => void handled.push(to));
  const client = await connect({
    discover: () => Promise.resolve(discover),
    requestTimeout: '30s',
  });
  const lock = await spare.registry.acquire('kept');
  await voter.stop();
  await client.machine(mails).propose('ada');
  await until('the effect', () => handled.includes('ada'));
  equal((await client.registry.lockQueue('kept'))[0].token, lock.token);
  ok((await statusOf({ discover })).some((one) => one.status?.replica.role === 'voter'));
  await client.close();
  await stopAll(nodes);
}

async function restores() {
  const file = join(scratch(), 'backup.hfb');
  const first = await Holdfast.start({ id: 'a', listen: alone, store: new MemoryLogStore() });
  const { modRevision } = await first.registry.put('saved', 'yes');
  await saveBackup(first.backup(), file);
  await first.stop();
  const node = await withInit(replica({ discover: () => [restoredAt], restore: file }), restoredAt);
  equal((await node.registry.get('saved')).text(), 'yes');
  ok((await node.registry.put('new', '')).modRevision > modRevision + 1e9);
  await stopAll([node]);
}

async function serverName() {
  const directory = scratch();
  makeCertificates(directory, { replicas: 'DNS:replicas' });
  const files = ['ca.pem', 'replicas.pem', 'replicas.key'];
  const [ca, cert, key] = files.map((name) => readFileSync(join(directory, name), 'utf8'));
  const tls = { ca, cert, key, serverName: 'replicas' };
  const options = { discover: [secureAt], voters: 1, store: new MemoryLogStore(), tls, log };
  ok(Holdfast.check(options));
  await refused('invalid-argument', () => Holdfast.check({ ...options, voters: 0 }));
  const flags = ['ca', 'cert', 'key'].map(
    (name, at) => `--tls-${name}=${join(directory, files[at])}`,
  );
  const node = await withInit(
    Holdfast.start(options),
    secureAt,
    ...flags,
    '--tls-server-name=replicas',
  );
  const client = await connect({ discover: [secureAt], tls });
  equal((await client.registry.put('k', 'v')).version, 1);
  await client.close();
  await stopAll([node]);
}

async function onThread(workerData) {
  const thread = new Worker(new URL('thread-node.mjs', import.meta.url), { workerData });
  const { signal } = new AbortController();
  const node = await Holdfast.start({ thread, registry: { sessionTtl: '1m' }, log, signal });
  equal(await node.registry.withLock('lock', {}, () => 'held'), 'held');
  const handled = [];
  void node.machine(mails).effects((to) => void handled.push(to));
  await node.machine(mails).propose('ada');
  await until('the effect', () => handled.includes('ada'));
  ok((await take(node.leaderships(), 1))[0].term > 0);
  deepEqual([node.status().role, node.members().length], ['leader', 1]);
  await stopAll([node]);
  equal(await node.stopped, undefined);
}

await Promise.all([
  check('voter, standby and spare, and a hand-over', roles),
  check('restore', restores),
  check('one certificate, and Holdfast.check', serverName),
  check('a node on a thread', () => onThread({ id: 'a', listen: fixedAt })),
  check('a replica on a thread', () =>
    withInit(onThread({ discover: [threadAt], voters: 1 }), threadAt),
  ),
]);
finish();
