/** Three durable nodes in one process, a client, the loss of the leader, and a restart of all. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:net';
import { defineStateMachine, FileLogStore, Holdfast, MemoryLogStore } from 'holdfast';
import { connect } from 'holdfast/client';

const ids = ['a', 'b', 'c'];
const servers = ids.map(() => createServer().listen(0, '127.0.0.1'));
await Promise.all(servers.map((server) => once(server, 'listening')));
const endpoints = servers.map((server) => `127.0.0.1:${server.address().port}`);
await Promise.all(servers.map((server) => once(server.close(), 'close')));

const counter = defineStateMachine({
  name: 'counter',
  state: () => ({ sum: 0 }),
  apply: (state, by) => (state.sum += by),
});
const data = mkdtempSync('data-');
const peers = Object.fromEntries(ids.map((id, i) => [id, endpoints[i]]));
const common = { peers, machines: { counter }, http: true, etcd: true, logLevel: 'error' };
const start = (id) =>
  Holdfast.start({ ...common, id, store: new FileLogStore({ path: `${data}/${id}` }) });

let nodes = await Promise.all(ids.map(start));
const client = await connect({ endpoints });
const { registry } = client;
const watch = registry.watch({ prefix: 'config/' });
await watch.started;
await nodes[0].registry.put('config/rate', '100');
for await (const event of watch) {
  assert.equal(event.key, 'config/rate');
  break;
}
assert.equal((await registry.machine(counter).propose(1)).result, 1);
await Promise.all(nodes.map((node) => node.saveSnapshot()));

const leader = await nodes[0].waitForLeader();
await nodes[ids.indexOf(leader)].stop();
await registry.withLock('job', { wait: '10s' }, () => registry.put('config/rate', '200'));
await client.close();
await Promise.all(nodes.map((node) => node.stop()));

nodes = await Promise.all(ids.map(start));
assert.equal((await nodes[1].registry.get('config/rate'))?.text(), '200');
assert.equal((await nodes[2].machine(counter).propose(1)).result, 2);
assert.equal((await fetch(`http://${endpoints[1]}/metrics`)).status, 200);
const body = JSON.stringify({ key: btoa('config/rate') });
const range = await fetch(`http://${endpoints[1]}/v3/kv/range`, { method: 'POST', body });
assert.equal(atob((await range.json()).kvs[0].value), '200');
await Promise.all(nodes.map((node) => node.stop()));

// A stack overflow depends on the process, so it must stop the node instead of becoming a result.
const recurse = (depth) => recurse(depth + 1) + 1;
const deep = defineStateMachine({ name: 'deep', state: () => ({}), apply: () => recurse(0) });
const store = new MemoryLogStore();
const alone = await Holdfast.start({
  id: 'a',
  listen: '127.0.0.1:0',
  store,
  machines: { deep },
  log: () => {},
});
await assert.rejects(alone.machine(deep).propose(0), { outcome: 'unknown' });
assert.match((await alone.stopped).message, /call stack/);
await alone.stop();
console.log('ok');
