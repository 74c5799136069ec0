/** A node that reports its role. On request, 200 callers each count once under one lock. */
import { FileLogStore, Holdfast } from 'holdfast';

const { id, peers, path } = JSON.parse(process.argv[2]);
const store = new FileLogStore({ path });
const options = { id, peers, store, registry: { requestTimeout: '60s' }, log: () => {} };
const node = await Holdfast.start(options);
const { registry } = node;

async function count() {
  await registry.lock('runs');
  try {
    const next = Number((await registry.get('runs'))?.text() ?? 0) + 1;
    await registry.put('runs', String(next));
    process.send({ counted: next });
  } finally {
    await registry.unlock('runs');
  }
}

process.once('disconnect', () => process.exit());
process.once('message', () => void Promise.all(Array.from({ length: 200 }, count)));
await registry.put(`warm/${id}`, '');
process.send({ leader: node.status().leader });
