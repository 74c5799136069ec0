/** The options `secret` and `backups` of a node with fixed peers, and storages of backups. */
import { buffer } from 'node:stream/consumers';
import { connect, Holdfast, MemoryLogStore } from 'holdfast';
import { s3Storage } from 'holdfast/adapters/s3';
import { claimAddresses } from '../addresses.mjs';
import { check, deepEqual, equal, finish, has, ok, refused, until } from '../checks.mjs';
import { NEXT_SECRET, SECRET } from '../secrets.mjs';

const [listen] = await claimAddresses(1);
const files = new Map();
const storage = {
  address: 'a map',
  list: async () => Array.from(files, ([name, { length }]) => ({ name, bytes: length })),
  async *read(name) {
    yield files.get(name);
  },
  write: async (name, chunks) => void files.set(name, await buffer(chunks)),
  create: async (name, bytes) => !files.has(name) && Boolean(files.set(name, bytes)),
  delete: async (name) => void files.delete(name),
};
const node = await Holdfast.start({
  id: 'a',
  listen,
  store: new MemoryLogStore(),
  secret: [SECRET, NEXT_SECRET],
  insecure: false,
  publicMetrics: false,
  backups: storage,
  backupInterval: '1s',
  log: () => undefined,
});

await check('a client needs a secret of the node', async () => {
  for (const secret of [SECRET, [NEXT_SECRET, SECRET]]) {
    const client = await connect({ endpoints: [listen], secret });
    await client.registry.increment('clients');
    await client.close();
  }
  const other = { endpoints: [listen], secret: `${SECRET}x` };
  await refused('wrong-certificate', () => connect(other));
  await refused('invalid-argument', () => connect({ ...other, secret: 'short' }));
});

await check('a storage of the program gets backups', async () => {
  await until('a backup', () => node.status().backups?.savedAt > 0);
  const { backups } = node.status();
  has(backups, 'lagMs');
  deepEqual([backups.address, backups.problem, backups.otherCluster], ['a map', '', '']);
  ok([...files.keys()].some((name) => name.endsWith('.hfb.gz')));
});

/** Stands for the method of Amazon's client. */
async function send({ input }) {
  deepEqual([input.Bucket, input.Prefix], ['bucket', 'shop/']);
  return { Contents: [{ Key: 'shop/owner-1.json', Size: 7 }], IsTruncated: false };
}

await check('s3Storage uses the client of the program', async () => {
  const bucket = s3Storage('s3://bucket/shop', { send });
  equal(bucket.address, 's3://bucket/shop');
  deepEqual(await bucket.list(new AbortController().signal), [{ name: 'owner-1.json', bytes: 7 }]);
  await refused('invalid-argument', () => s3Storage('bucket', { send }));
});

await node.stop();
finish();
