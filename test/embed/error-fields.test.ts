/** Programs, metrics and remedies go by the fields of an error, not by names that it quotes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fieldsOf } from '../../src/base/index.ts';
import { connect, Holdfast, HoldfastError, MemoryLogStore } from '../../src/index.ts';
import { RELEASED } from '../registry/released-errors.ts';

async function errorOf(call: Promise<unknown>): Promise<HoldfastError> {
  const error: unknown = await call.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof HoldfastError, String(error));
  return error;
}

test('[API-900] [API-901] only a limit counts as a limit, whatever a lock is called', async () => {
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    limits: { maxValueBytes: 7 },
  });
  await using client = await connect({ endpoints: [node.address] });
  const counted = (): unknown[] =>
    node
      .metrics()
      .find(({ name }) => name === 'holdfast_limit_refusals_total')!
      .samples.flatMap(({ labels, value }) => (value === 0 ? [] : [[labels?.['limit'], value]]));
  const session = await node.registry.openSession();
  for (const name of ['config/maxSessions', ...RELEASED.map(([, message]) => message)]) {
    await node.registry.lock(name, { session });
    const { code, fields, message } = await errorOf(client.registry.put(name, ''));
    assert.deepEqual([code, fields], ['locked', { holder: session.id }]);
    assert.match(message, /with token \d+$/, 'it has no remedy for a limit');
  }
  assert.deepEqual(counted(), []);

  const tooLong = await errorOf(client.registry.put('maxSessions', 'more than 7'));
  assert.deepEqual(tooLong.fields, { limit: 'maxValueBytes', limitValue: 7 });
  assert.match(tooLong.message, /`holdfast limits set maxValueBytes=N` changes this limit$/);
  assert.deepEqual(counted(), [['maxValueBytes', 1]]);
});

test('[SRV-870] rejections by quotas and user limits have fields, and are counted', async () => {
  const store = new MemoryLogStore();
  await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store });
  const { access } = node.registry;
  await access.setQuota('billing/', { keys: 1, bytes: 20 });
  await access.addUser('ada', { maxSessions: 1 });
  const { token } = await access.createToken('ada');
  await using client = await connect({ endpoints: [node.address], token });
  await client.registry.put('billing/1', '');
  const rejected = [
    ['quotaKeys', 1, () => client.registry.put('billing/2', '')],
    ['quotaBytes', 20, () => client.registry.put('billing/1', 'x'.repeat(20))],
    ['sessionsOfUser', 1, () => client.registry.openSession()],
  ] as const;
  const count = (limit: string): number | undefined =>
    node
      .metrics()
      .find(({ name }) => name === 'holdfast_limit_refusals_total')!
      .samples.find(({ labels }) => labels?.['limit'] === limit)?.value;
  for (const [limit, limitValue, call] of rejected) {
    assert.equal(count(limit), 0);
    const { code, message, fields } = await errorOf(call());
    assert.deepEqual(fields, { limit, limitValue });
    assert.deepEqual(
      fieldsOf({ code, message }),
      fields,
      'below level 4, and with no other remedy',
    );
    assert.doesNotMatch(message, /serve --set/);
    assert.equal(count(limit), 1);
  }
});
