/** Moves data between a real etcd and a node, by the steps and with the limits of the manual. */
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { gzipSync } from 'node:zlib';
import { newestEtcd } from '../../../bench/peers/newest-etcd.ts';
import { CLI, ProcessCluster } from '../../../jepsen-lite/real/process-cluster.ts';
import { MIB } from '../../../src/base/index.ts';
import { EtcdClient } from '../support/client.ts';
import { bytes } from '../support/node.ts';
import { startEtcd } from './random-calls/etcd-server.ts';
import { run, type Suite, type SuiteContext } from './suite.ts';
import { leaderOf } from './three-nodes.ts';

const LARGE = { key: bytes('large'), value: new Uint8Array(9 * MIB) };
/** With keys of 100 bytes, one revision deletes more than the 1.5 MiB of a request to etcd. */
const DELETED_KEYS = 17_000;
const QUICKLY_DELETED_KEYS = 3_000;
const LEASED_KEYS = 2_000;
const KEYS_PER_TXN = 1_000;
const MIRROR_TIMEOUT_MS = 60_000;

export const MOVES: Suite = { name: 'moves', packages: [], check: runSuite };

interface Server {
  readonly address: string;
  readonly client: EtcdClient;
}

const serverAt = (address: string): Server => ({ address, client: new EtcdClient(address) });
const under = (prefix: string): Record<'key' | 'range_end', Uint8Array> => ({
  key: bytes(`${prefix}/`),
  range_end: bytes(`${prefix}0`),
});

/** The number that the manual gives for a limit. */
function documented(name: string): number {
  const page = 'docs/operators/how-to/migrate-from-etcd.md';
  const found = new RegExp(`${name}[ =](\\d+)`).exec(readFileSync(page, 'utf8'));
  if (found === null) throw new Error(`${page} gives no ${name}`);
  return Number(found[1]);
}

async function runSuite(context: SuiteContext): Promise<void> {
  const { directory, guard, report } = context;
  const { folder, version } = newestEtcd();
  const etcdctl = join(folder, 'etcdctl');
  const flags = Object.fromEntries(
    ['max-txn-ops', 'max-request-bytes'].map((name) => [name, documented(`--${name}`)]),
  );
  const etcd = serverAt(await startEtcd(join(directory, 'etcd'), guard, flags));
  await etcd.client.call('Put', LARGE);
  await fill(etcd, 'moved', 1n, 2_000);
  const { header } = await etcd.client.call('DeleteRange', under('moved/plain/1'));
  await etcd.client.call('Compact', { revision: header!.revision, physical: true });
  const file = join(directory, 'etcd.db');
  await run(etcdctl, ['--endpoints', etcd.address, 'snapshot', 'save', file]);
  writeFileSync(`${file}.gz`, gzipSync(readFileSync(file)));

  let settings: readonly string[] = [];
  const place = { nodes: 1, store: 'file', directory: join(directory, 'nodes'), guard } as const;
  const cluster = await ProcessCluster.prepare({ ...place, lastArguments: () => settings });
  const address = cluster.endpoint('a');
  const own = ['--id', 'a', '--peers', `a=${address}`, '--store', 'file'];
  const restore = ['snapshot', 'restore', `${file}.gz`, '--data', join(place.directory, 'a')];
  const { stderr } = await run(process.execPath, [CLI, ...restore, ...own]);
  settings = /--set maxCommandBytes=\d+/.exec(stderr)?.[0].split(' ') ?? [];
  cluster.startNode('a');
  await leaderOf(cluster);
  const node = serverAt(address);
  try {
    const isSame = isDeepStrictEqual(await records(node, 'moved'), await records(etcd, 'moved'));
    report(`a snapshot of etcd ${version} in gzip is restored with all its keys`, isSame);
    report(`its largest value can grow, with ${settings.join(' ')}`, await growsLarge(node));
    const limit = `maxTxnOps=${documented('maxTxnOps')}`;
    await run(process.execPath, [CLI, 'limits', 'set', limit, '--endpoints', address]);
    await checkMirror(context, etcdctl, 'from etcd', etcd, node);
    await checkMirror(context, etcdctl, 'to etcd', node, etcd);
  } finally {
    for (const { client } of [etcd, node]) client.close();
    await cluster.stop();
  }
}

/** Puts `count` plain keys, and `LEASED_KEYS` on a new lease. */
async function fill({ client }: Server, prefix: string, ID: bigint, count: number): Promise<void> {
  await client.call('LeaseGrant', { ID, TTL: 3_600 });
  for (let first = 0; first < count + LEASED_KEYS; first += KEYS_PER_TXN) {
    const [kind, lease] = first < count ? ['plain', 0n] : ['leased', ID];
    const success = Array.from({ length: KEYS_PER_TXN }, (_, i) => {
      const key = bytes(`${prefix}/${kind}/${first / KEYS_PER_TXN}/${i}`.padEnd(100, '.'));
      return { request_put: { key, value: bytes(String(i)), lease } };
    });
    await client.call('Txn', { success });
  }
}

async function records({ client }: Server, prefix: string): Promise<unknown> {
  return (await client.call('Range', under(prefix))).kvs;
}

/** Updates the large value as Kubernetes does: by a transaction with a compare. */
async function growsLarge({ client }: Server): Promise<boolean> {
  const { key } = LARGE;
  const { kvs } = await client.call('Range', { key });
  const { succeeded } = await client.call('Txn', {
    compare: [{ key, target: 2, result: 0, mod_revision: kvs[0]!.mod_revision }],
    success: [{ request_put: { key, value: new Uint8Array(LARGE.value.length + 100_000) } }],
    failure: [{ request_range: { key } }],
  });
  return succeeded && kvs[0]!.value.length === LARGE.value.length;
}

/** The mirror sends the deletes of one revision as one transaction. */
async function checkMirror(
  { guard, report, isQuick }: SuiteContext,
  etcdctl: string,
  name: string,
  from: Server,
  to: Server,
): Promise<void> {
  const count = async ({ client }: Server): Promise<number> =>
    (await client.call('Range', { ...under(name), count_only: true })).count;
  await from.client.call('Put', { key: bytes(`${name}/first`) });
  const options = ['--endpoints', from.address, 'make-mirror', '--prefix', `${name}/`, to.address];
  const mirror = spawn(etcdctl, options, { stdio: ['ignore', 'ignore', 'inherit'] });
  guard.begun(mirror.pid!);
  const catchesUp = async (): Promise<boolean> => {
    const [expected, end] = [await count(from), performance.now() + MIRROR_TIMEOUT_MS];
    while (mirror.exitCode === null && performance.now() < end) {
      if ((await count(to)) === expected) return true;
      await sleep(50);
    }
    return false;
  };
  try {
    // The keys come after the first copy, which takes a request for each.
    await catchesUp();
    const deleted = isQuick ? QUICKLY_DELETED_KEYS : DELETED_KEYS;
    await fill(from, name, 2n, deleted);
    await catchesUp();
    await from.client.call('LeaseRevoke', { ID: 2n });
    report(`a mirror ${name} outlasts a lease with ${LEASED_KEYS} keys`, await catchesUp());
    await from.client.call('DeleteRange', under(`${name}/plain`));
    report(`a mirror ${name} outlasts a delete of ${deleted} keys`, await catchesUp());
  } finally {
    mirror.kill();
    guard.ended(mirror.pid!);
  }
}
