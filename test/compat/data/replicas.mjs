/** The stores of four replicas: three voters and a standby. They start again at other addresses. */
import { Holdfast } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { deepEqual, equal, ok, until } from '../checks.mjs';
import { withInit } from '../init.mjs';
import { storeOf } from './clusters.mjs';
import { readRecords } from './read.mjs';

const STORES = { a: 'file', b: 'sqlite', c: 'level', d: 'file' };

async function withReplicas(directory, isNew, use) {
  const discover = await claimAddresses(Object.keys(STORES).length);
  const shared = { discover, clusterName: 'compat-replicas', log: () => undefined };
  const starting = Promise.all(
    Object.entries(STORES).map(([name, kind], at) => {
      const store = storeOf('replicas', name, directory, [kind]);
      return Holdfast.start({ ...shared, store, listen: discover[at], zone: `zone-${name}` });
    }),
  );
  const nodes = await (isNew
    ? withInit(starting, discover, '--cluster=compat-replicas')
    : starting);
  try {
    return await use(nodes);
  } finally {
    await Promise.all(nodes.map((one) => one.stop({ handOver: 0 })));
  }
}

async function read(nodes) {
  const roles = () => nodes.map((one) => one.status().replica.role).toSorted();
  await until('the roles', () => roles().join() === 'standby,voter,voter,voter');
  const [node] = nodes;
  return {
    ids: nodes.map(({ id }) => id),
    clusterId: node.status().clusterId,
    records: await readRecords(node.registry),
  };
}

export function makeReplicas(directory) {
  return withReplicas(directory, true, async (nodes) => {
    const [{ registry }] = nodes;
    await registry.put('in the snapshot', 'yes');
    const session = await registry.openSession({ ttl: '1d', keepAlive: false });
    const { token } = await registry.lock('held', { session });
    await read(nodes);
    await Promise.all(nodes.slice(0, 2).map((one) => one.saveSnapshot()));
    await registry.put('in the log', 'yes');
    return { token, state: await read(nodes) };
  });
}

/** Without `holdfast init` they become ready only if they find their stored cluster. */
export function checkReplicas(directory, { token, state }) {
  return withReplicas(directory, false, async (nodes) => {
    deepEqual(await read(nodes), state);
    const { registry } = nodes.at(-1);
    equal((await registry.lockQueue('held'))[0].token, token);
    ok((await registry.lock('new')).token > token);
    equal((await nodes[0].verify()).diverged, false);
  });
}
