/** A cluster that works until it is killed; tells each write once it is acknowledged. */
// oxlint-disable-next-line import/no-unassigned-import -- `holdfast` reads the name at its import
import './host-name.mjs';
import { compare, connect, op } from 'holdfast';
import { startCluster } from './clusters.mjs';
import { fill } from './fill.mjs';
import { read } from './read.mjs';

/** Clients whose last results their sessions keep, one for each form of result. */
async function openClients(endpoint) {
  const calls = [
    (registry) => registry.put('last/put', '1'),
    (registry) => registry.delete('last/put'),
    (registry) => registry.increment('last/n', 3),
    (registry) => registry.lock('last/lock'),
    (registry) => registry.lock('last/lock', { try: true }).catch(() => undefined),
    (registry) => registry.openSession({ ttl: '1d', keepAlive: false }),
    (registry) => registry.hashTree.release(),
    (registry) => registry.limits.set({ maxTxnOps: 2000 }),
    (registry) => registry.table('last'),
    (registry) => registry.table('last').then((table) => table.store('a', 'b')),
    (registry) => registry.rawMap('flags').put('last', 'put'),
    (registry) => everyOperation(registry.txn()).commit(),
  ];
  for (const call of calls) {
    const { registry } = await connect({ endpoints: [endpoint], sessionTtl: '1d' });
    await call(registry);
  }
}

function everyOperation(txn) {
  const operations = [
    op.put('last/txn', '1'),
    op.get('last/txn'),
    op.list({ prefix: 'last/' }),
    op.count({ prefix: 'last/' }),
    op.delete('last/n'),
    op.deletePrefix('last/none'),
  ];
  return txn.if(compare.absent('last/txn')).then(...operations);
}

const [directory, name] = process.argv.slice(2);
const nodes = await startCluster(name, directory);
const facts = await fill(nodes[0].address);
await openClients(nodes[0].address);
const say = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);
say({ facts, state: await read(nodes[0].registry, facts) });
for (let i = 0; ; i++) {
  await Promise.all(nodes.map(({ registry }, at) => registry.put(`after/${at}`, String(i))));
  say({ after: i });
}
