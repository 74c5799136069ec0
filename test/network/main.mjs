/**
 * `npm run test:network`: runs clusters on hosts in network namespaces, with failing name servers,
 * load balancers, dropped packets and delay. It needs Linux and root, and installs the Debian
 * packages that it lacks.
 *
 * `-- --quick` has shorter faults. `-- WORD...` runs only the scenarios with one of these words in
 * their name.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { thirdOf } from '../../dist/test/support/thirds.js';
import { ADDRESSES } from './addresses.mjs';
import { Network } from './hosts.mjs';
import { NAMES } from './names.mjs';
import { PARTITIONS } from './partitions.mjs';
import { REGIONS } from './regions.mjs';
import { IS_QUICK } from './steps.mjs';

const PACKAGES = {
  ip: 'iproute2',
  nft: 'nftables',
  vde_switch: 'vde-switch',
  wirefilter: 'vde-wirefilter',
};
/** Scenarios mostly wait, so several can share two cores. */
const CONCURRENCY = 4;
const TIMEOUT_MS = IS_QUICK ? 150_000 : 240_000;
const SHOWN_LINES = 80;

function install() {
  const missing = Object.entries(PACKAGES)
    .filter(([command]) => spawnSync('sh', ['-c', `command -v ${command}`]).status !== 0)
    .map(([, name]) => name);
  if (missing.length === 0) return;
  const options = { stdio: 'inherit' };
  execFileSync('apt-get', ['update', '-q'], options);
  execFileSync('apt-get', ['install', '-qy', '--no-install-recommends', ...missing], options);
}

const words = process.argv.slice(2).filter((one) => !one.startsWith('--'));
// The regions come last, so that they can time their calls once the other scenarios have ended.
const all = Object.entries({ ...NAMES, ...PARTITIONS, ...ADDRESSES, ...REGIONS });
const chosen = thirdOf(all).filter(
  ([name]) => words.length === 0 || words.some((one) => name.includes(one)),
);
assert.ok(chosen.length > 0, 'no scenario has such a name');
install();

const directory = mkdtempSync(join(tmpdir(), 'holdfast-network-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

void describe('a client keeps its lock, watch and worker', { concurrency: CONCURRENCY }, () => {
  for (const [name, scenario] of chosen) {
    void test(name, { timeout: TIMEOUT_MS }, async (t) => {
      const network = new Network(mkdtempSync(join(directory, 'hosts-')));
      let hasPassed = false;
      t.after(async () => {
        if (!hasPassed) console.log([`${name}:`, ...network.lines.slice(-SHOWN_LINES)].join('\n'));
        await network.remove();
      });
      await scenario(network, t);
      hasPassed = true;
    });
  }
});
