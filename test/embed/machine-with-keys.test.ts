/** Steps that change a state machine and the registry together, from a client of the network. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  compare,
  connect,
  defineStateMachine,
  op,
  SortedMap,
  type HoldfastError,
} from '../../src/index.ts';
import { startCluster } from './support/cluster.ts';
import { failure } from './support/failure.ts';

/** Sells what was offered, the cheapest first, and shows the lowest price to all. */
const offers = defineStateMachine({
  name: 'offers',
  writes: ['prices/'],
  state: () => ({ open: new SortedMap<[price: number, id: number], string>() }),
  apply({ open }, { price, by }: { price: number; by: string }, { index, keys }) {
    open.set([price, index], by);
    const [[lowest]] = open.first()!;
    keys.put('prices/lowest', String(lowest));
    return lowest;
  },
  query: ({ open }) => open.size,
});

test('[SM-75] [SM-77] a client changes a machine and keys under a lock in one step', async () => {
  await using cluster = await startCluster(() => ({ machines: { offers } }));
  await using client = await connect({ endpoints: cluster.endpoints });
  const [book, { registry }] = [client.machine(offers), client];
  const lock = await registry.acquire('ledger');
  const step = async (price: number) =>
    registry
      .txn()
      .if(compare.held(lock))
      .then(await book.op({ price, by: 'ada' }), op.put('audit/7', 'offered'))
      .then(await book.op({ price: price - 1, by: 'bob' }), op.get('prices/lowest'))
      .commit();
  const { succeeded, results, revision } = await step(101);
  assert.ok(succeeded);
  const [first, audit, second, lowest] = results;
  assert.deepEqual([first.result, second.result, lowest?.text()], [101, 100, '100']);
  assert.deepEqual([audit.modRevision, lowest?.modRevision], [revision, revision]);
  assert.equal(await book.query(), 2);

  await using other = await registry.openSession();
  await registry.lock('prices/lowest', { session: other });
  const error: HoldfastError = await failure(book.propose({ price: 1, by: 'eve' }));
  assert.deepEqual([error.code, error.outcome], ['locked', 'not-applied']);
  assert.equal(await book.query(), 2);
  const { result } = await book.propose({ price: 1, by: 'eve' }, { session: other });
  assert.equal(result, 1);

  await lock.unlock();
  assert.equal((await step(99)).succeeded, false);
  assert.equal(await book.query(), 3);
});
