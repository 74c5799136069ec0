/** Starts a node, and compares it with an etcd: `pair.js ADDRESS SEED CALLS`. */
import { Holdfast, MemoryLogStore } from '../../../../src/index.ts';
import { compareWithEtcd } from './comparison.ts';

const [etcd = '', seed = '', calls = ''] = process.argv.slice(2);
const listen = '127.0.0.1:0';
const store = new MemoryLogStore();
await using node = await Holdfast.start({ id: 'a', listen, store, etcd: true });
try {
  await compareWithEtcd({ etcd, node: node.address }, Number(seed), Number(calls));
} catch (error) {
  console.error(error);
  process.exitCode = 1;
}
