/** Doubtful imports and exports that worked in 0.6.0. They may cause a warning, but no error. */
import { Holdfast, MemoryLogStore } from 'holdfast';
import { check, equal, finish } from '../checks.mjs';
import { holdfast, holdfastReading, peers } from './commands.mjs';

const node = await Holdfast.start({ id: 'a', listen: peers.a, store: new MemoryLogStore() });
const { registry } = node;

await check('import reads a header without `value` as a record', async () => {
  await holdfastReading('key,ttlMs\na,5\n', 'import -');
  equal((await registry.get('key')).text(), 'ttlMs');
  equal((await registry.get('a')).text(), '5');
});

await check('export writes a first record that resembles such a header', async () => {
  await registry.put('name', 'ttl');
  equal(await holdfast('export name --format tsv'), 'name\tttl\n');
});

await check('import takes a ttlMs with three decimals', async () => {
  const { modRevision } = await registry.put('brief', 'old');
  await holdfastReading('key,value,ttlMs\nbrief,new,900.000\n', 'import -');
  equal((await registry.get('brief', { revision: modRevision + 1 })).text(), 'new');
});

await node.stop();
finish();
