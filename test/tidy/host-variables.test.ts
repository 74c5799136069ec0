/** One description of the host keeps the parts of a service from disagreeing about it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sourceFiles } from './sources.ts';

const READ = /\['(NODE_ENV|NODE_TEST_CONTEXT|DYNO|(KUBERNETES|RAILWAY|RENDER|FLY|VERCEL)_\w+)'\]/;

test("only the description of the host reads NODE_ENV and the platforms' variables", () => {
  const readers = sourceFiles()
    .filter(({ path, code }) => /^(src|adapters)\//.test(path) && READ.test(code.join('\n')))
    .map(({ path }) => path);
  assert.deepEqual(readers.toSorted(), ['src/embed/setup/host.ts', 'src/embed/setup/platforms.ts']);
});
