import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { conformanceTest as test } from '../support/conformance.ts';
import { createFile, createSmallSegments, module } from './stores.ts';

testLogStore({ test, create: createSmallSegments, module, exportName: 'createSmallSegments' });

// With small segments the store syncs its directory so often that a missing sync could hide.
testLogStore({
  test: (name, run) => name.includes('power cut') && test(`${name}, with large segments`, run),
  create: createFile,
  module,
  exportName: 'createFile',
});
