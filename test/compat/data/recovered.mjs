/** The store of a replica that has recovered a lost majority, and stopped during the hold. */
import { join } from 'node:path';
import { FileLogStore, Holdfast } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { deepEqual, equal, ok, refused, scratch, until } from '../checks.mjs';
import { start as startCommand } from '../cli/commands.mjs';
import { withInit } from '../init.mjs';
import { readRecords } from './read.mjs';

const CLUSTER = 'compat-recovered';

function start(folder, listen, discover, voters) {
  const store = new FileLogStore({ path: join(folder, 'recovered') });
  const fixed = { clusterName: CLUSTER, settings: { voteDelayMs: 1 }, log: () => undefined };
  return Holdfast.start({ ...fixed, store, listen, discover, voters, handOver: 0 });
}

async function read(node) {
  const { clusterId, replica } = node.status();
  const { date, keptRevision, keptDate } = replica.recovery;
  return {
    clusterId,
    recovery: { date, keptRevision, keptDate },
    records: await readRecords(node.registry),
    tokens: (await node.registry.lockQueue('kept')).map(({ token }) => token),
  };
}

export async function makeRecovered(directory) {
  const discover = await claimAddresses(3);
  const folders = [directory, scratch(), scratch()];
  const starting = Promise.all(discover.map((at, i) => start(folders[i], at, discover, 3)));
  const nodes = await withInit(starting, discover, `--cluster=${CLUSTER}`);
  const [survivor, ...lost] = nodes;
  await until('three voters', () => nodes.every((one) => one.status().replica.role === 'voter'));
  const { registry } = survivor;
  // This TTL gives the longest hold.
  const session = await registry.openSession({ ttl: '1m', keepAlive: false });
  await session.lock('kept');
  await registry.put('ephemeral', 'yes', { session, ephemeral: true });
  await registry.put('plain', 'yes');
  await survivor.verify();
  await Promise.all(lost.map((one) => one.stop()));
  const line = `recover --discover ${discover.join()} --abandon ${survivor.status().clusterId}`;
  process.env.HOLDFAST_CLUSTER = CLUSTER;
  await until('the command', async () => (await startCommand('holdfast', line).ended).code === 0);
  await until('the recovery', () => survivor.status().replica.recovery);
  const state = await read(survivor);
  await survivor.stop();
  return state;
}

export async function checkRecovered(directory, state) {
  const [listen] = await claimAddresses(1);
  const node = await start(directory, listen, [listen], 1);
  try {
    const { registry } = node;
    deepEqual(await read(node), state);
    const { fields } = await refused('locked', () => registry.lock('free', { try: true }));
    equal(fields.reason, 'recovering');
    await registry.breakLock('kept', state.tokens[0], 'its holder has stopped');
    ok((await registry.put('new', 'yes')).modRevision > state.recovery.keptRevision);
  } finally {
    await node.stop();
  }
}

export async function checkHoldHasEnded(directory) {
  const [listen] = await claimAddresses(1);
  const node = await start(directory, listen, [listen], 1);
  try {
    equal(await node.registry.get('ephemeral', { consistency: 'local' }), undefined);
    ok(await node.registry.get('plain'));
    ok(await node.registry.lock('free', { try: true }));
  } finally {
    await node.stop();
  }
}
