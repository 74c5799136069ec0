/** A store is closed after `close`, even if its driver throws there. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { wrapDriver } from '../../src/log-store/driver-access.ts';
import { MemoryLogStore } from '../../src/log-store/index.ts';

/** Returns a store whose driver throws once in each of these methods. */
function failingOnce(...methods: ('open' | 'close')[]): MemoryLogStore {
  const store = new MemoryLogStore();
  wrapDriver(store, (driver) => {
    for (const method of methods) {
      driver[method] = () => {
        Reflect.deleteProperty(driver, method);
        throw new Error(`no ${method}`);
      };
    }
    return driver;
  });
  return store;
}

test('[LOG-12] a failed open keeps its error if the cleanup fails too', async () => {
  const store = failingOnce('open', 'close');
  await assert.rejects(store.open({ newStoreId: 'a' }), /no open/);
  await store.close();
  await store.open({ newStoreId: 'a' });
});

test('[LOG-12] a store can be opened again after a failed close', async () => {
  const store = failingOnce('close');
  await store.open({ newStoreId: 'a' });
  await assert.rejects(store.close(), /no close/);
  assert.equal((await store.open({ newStoreId: 'b' })).storeId, 'a');
  await store.close();
});
