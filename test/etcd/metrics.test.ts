/** The metrics that dashboards and alerts for etcd read. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { startCluster } from '../embed/support/cluster.ts';
import { until } from '../support/until.ts';
import { EtcdClient } from './support/client.ts';
import { bytes, served } from './support/node.ts';

const one = served({ http: true });

async function scrape(address: string): Promise<string> {
  return await (await fetch(`http://${address}/metrics`)).text();
}

/** The value of the sample whose line begins with these parts; NaN if there is none. */
function valueIn(page: string, ...parts: readonly string[]): number {
  const lines = page.split('\n').filter((line) => line.startsWith(parts.join(',')));
  return Number(lines[0]?.split(' ').at(-1));
}

function exceeds(address: string, sample: string, least: number): Promise<unknown> {
  return until(sample, async () => valueIn(await scrape(address), sample) > least);
}

/** The names that are not Holdfast's own. */
async function othersAt(address: string): Promise<string[]> {
  const found = (await scrape(address)).matchAll(/^# TYPE (?!holdfast_)(\w+)/gm);
  return Array.from(found, ([, name]) => name!);
}

test('[METRIC-700] calls are counted by method and status, with bytes and times', async () => {
  const { node, etcd } = one();
  const key = bytes('k');
  await etcd.call('Put', { key, value: new Uint8Array(5_000) });
  await etcd.call('Range', { key });
  await assert.rejects(etcd.call('Put', { key, lease: 77n }), /lease not found/);
  await fetch(`http://${node.address}/v3/kv/range`, { method: 'POST', body: '{"key":"aw=="}' });
  const watch = etcd.open('Watch');
  watch.send({ create_request: { key } });
  await watch.next();
  const page = await scrape(node.address);
  const handled = (code: string, method: string, from = page): number =>
    valueIn(from, `grpc_server_handled_total{grpc_code="${code}"`, `grpc_method="${method}"`);
  assert.deepEqual([handled('OK', 'Put'), handled('NotFound', 'Put')], [1, 1]);
  assert.deepEqual([handled('OK', 'Range'), handled('OK', 'Watch')], [2, 0]);
  const labels = 'grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"';
  assert.equal(valueIn(page, `grpc_server_started_total{${labels}}`), 1);
  assert.equal(valueIn(page, 'grpc_server_handling_seconds_count{grpc_method="Put"'), 2);
  assert.ok(valueIn(page, 'etcd_network_client_grpc_received_bytes_total') > 5_000);
  assert.ok(valueIn(page, 'etcd_network_client_grpc_sent_bytes_total') > 10_000);
  assert.equal(valueIn(page, 'etcd_server_proposals_failed_total'), 0);
  assert.equal(valueIn(page, 'etcd_server_has_leader'), 1);
  assert.ok(valueIn(page, 'etcd_mvcc_db_total_size_in_bytes') > 5_000);
  watch.cancel();
  await until('the watch has ended', async () => {
    return handled('Canceled', 'Watch', await scrape(node.address)) === 1;
  });
});

test("[METRIC-700] etcd's names are those of metrics.md, and need the option etcd", async () => {
  const page = readFileSync('docs/reference/metrics.md', 'utf8');
  const listed = new Set(page.match(/(?<=`)(?:etcd|grpc_server|process)_\w+/g));
  assert.deepEqual((await othersAt(one().node.address)).toSorted(), [...listed].toSorted());
  const own = one().node.metrics();
  assert.ok(own.every(({ name }) => name.startsWith('holdfast_')));
  const options = { id: 'a', listen: '127.0.0.1:0', http: true };
  await using plain = await Holdfast.start({ ...options, store: new MemoryLogStore() });
  assert.deepEqual(await othersAt(plain.address), []);
});

test('[METRIC-701] traffic, round trips and failures are shown for each peer', async (t) => {
  await using cluster = await startCluster(() => ({ etcd: true, http: true }));
  const leader = await cluster.leader();
  const others = cluster.nodes.filter((node) => node !== leader);
  const { id, address } = others[0]!;
  await leader.registry.put('k', 'v'.repeat(100_000));
  await exceeds(leader.address, `etcd_network_peer_sent_bytes_total{To="${id}"}`, 100_000);
  await exceeds(address, `etcd_network_peer_received_bytes_total{From="${leader.id}"}`, 100_000);
  await exceeds(leader.address, `etcd_network_peer_round_trip_time_seconds_count{To="${id}"}`, 1);
  const etcd = new EtcdClient(leader.address);
  t.after(() => etcd.close());
  await etcd.call('Put', { key: bytes('k') });
  for (const node of others) await node.stop();
  await assert.rejects(etcd.call('Put', { key: bytes('k') }, { 'grpc-timeout': '50m' }));
  await exceeds(leader.address, 'etcd_server_proposals_failed_total', 0);
  await exceeds(leader.address, `etcd_network_peer_sent_failures_total{To="${id}"}`, 0);
});
