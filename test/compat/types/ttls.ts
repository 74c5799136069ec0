/** The types of the calls that set or keep a TTL, and of `update`. */
import { codecs, op, type IncrementOptions, type Registry, type UpdateOptions } from 'holdfast';

export async function use(registry: Registry): Promise<[number, boolean, string]> {
  const ofIncrement: IncrementOptions = { ttl: '1m' };
  const ofUpdate: UpdateOptions = { ttl: '1m', timeout: '5s' };
  await registry.put('a', '1', { keepTtl: true });
  await registry
    .txn()
    .then(op.increment('a', 1, { ttl: '1m' }), op.expire('b', '1m'))
    .commit();
  const { data } = await registry.as(codecs.text).update('b', (text = '') => `${text}.`, ofUpdate);
  const maybe = await registry.update('c', async (record) => record && { at: record.version });
  // A function that may return undefined may leave the key absent.
  const absent: typeof maybe = undefined;
  await registry.compareAndSwap('c', absent, '1');
  return [await registry.increment('a', 1, ofIncrement), await registry.expire('a', '1m'), data];
}
