/**
 * `npm run test:node -- VERSION [PATHPART ...]`: runs the tests, or those whose path contains one
 * of the parts, on another version of Node.js, such as 27 or 26.1.0. It comes from the npm registry.
 */
import { spawnSync } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { CACHE } from '../../dist/bench/cached-packages.js';
import { installNode, NODE_VERSION } from '../../dist/bench/other-node.js';

const [version = '', ...parts] = process.argv.slice(2);
if (!NODE_VERSION.test(version)) {
  console.error(`VERSION is a number such as 27 or 26.1.0, not '${version}'`);
  process.exit(2);
}

const bin = join(installNode(version, join(CACHE, `node-${version}`)), 'bin');
const env = {
  ...process.env,
  // Programs that the tests start by the name `node` get this version, too.
  PATH: bin + delimiter + process.env.PATH,
  // For the tests in which a cluster changes its Node.js.
  EARLIER_NODE: process.execPath,
};
const tests = spawnSync(join(bin, 'node'), ['test/run.mjs', ...parts], { env, stdio: 'inherit' });
process.exitCode = tests.status ?? 1;
