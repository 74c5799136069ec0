/** Runs Keyv's tests of a store on the manual's listing. */
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite';
import { Holdfast, MemoryLogStore } from 'holdfast';
import { Keyv } from 'keyv';
import * as vitest from 'vitest';
import { keyvStore } from './keyv-store.mjs';

const node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() });
let stores = 0;
const store = () => keyvStore(node.registry, `keyv/${stores++}/`);
vitest.afterAll(() => node.stop());
keyvTestSuite(vitest, Keyv, store);
keyvIteratorTests(vitest, Keyv, store);

vitest.test('set returns false beyond a quota', async () => {
  await node.registry.access.setQuota('keyv/', { bytes: 100 });
  vitest.expect(await new Keyv({ store: store() }).set('a', 'x'.repeat(200))).toBe(false);
});
