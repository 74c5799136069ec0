/**
 * `npm run test:etcd`: tests a node with real clients of etcd. Installs the missing Debian packages
 * that the suites need. Exits 1 when anything went wrong.
 *
 * - `--judges a,b`: only these suites
 * - `--calls N`, `--seed N`: the number and seed of the random calls that a real etcd gets, too
 * - `--only REGEXP`: some of etcd's own tests
 * - `--quick`: the short form for CI, with 4,000 random calls and smaller mirrors
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Guard } from '../../../jepsen-lite/real/guard.ts';
import { thirdOf } from '../../support/thirds.ts';
import { CLIENTV3 } from './clientv3.ts';
import { ETCD_TESTS } from './etcd-tests.ts';
import { FAILOVER } from './failover.ts';
import { HTTP2 } from './http2.ts';
import { runLoudly, type Suite } from './suite.ts';
import { LOCKS } from './locks.ts';
import { MOVES } from './moves.ts';
import { PATRONI } from './patroni.ts';
import { DISTURBED_CALLS, RANDOM_CALLS } from './random-calls.ts';

const SUITES: readonly Suite[] = [
  HTTP2,
  RANDOM_CALLS,
  DISTURBED_CALLS,
  LOCKS,
  MOVES,
  FAILOVER,
  PATRONI,
  CLIENTV3,
  ETCD_TESTS,
];

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { judges: text, calls: text, seed: text, only: text, quick: { type: 'boolean' } },
});
const isQuick = values.quick === true;
// Each third has a part of etcd's own tests.
const usual = [...thirdOf(SUITES.filter((suite) => suite !== ETCD_TESTS)), ETCD_TESTS];
const names = values.judges?.split(',') ?? usual.map(({ name }) => name);
const suites = SUITES.filter(({ name }) => names.includes(name));
if (suites.length < names.length) {
  throw new Error(`--judges: choose from ${SUITES.map(({ name }) => name).join(', ')}`);
}
let failed = 0;

function report(what: string, isGood: boolean): void {
  if (!isGood) failed += 1;
  const at = (performance.now() / 1_000).toFixed(1).padStart(6);
  console.log(`${at} s  ${isGood ? '' : 'FAILED: '}${what}`);
}

function isInstalled(name: string): boolean {
  return spawnSync('dpkg', ['--status', name], { stdio: 'ignore' }).status === 0;
}

function install(packages: readonly string[]): void {
  const missing = packages.filter((name) => !isInstalled(name));
  if (missing.length === 0) return;
  runLoudly('apt-get', 'update', '-q');
  runLoudly('apt-get', 'install', '-qy', '--no-install-recommends', ...missing);
  // The package starts a service where systemd runs. The suites start their own etcd.
  spawnSync('systemctl', ['disable', '--now', 'etcd'], { stdio: 'ignore' });
}

const root = mkdtempSync(join(tmpdir(), 'holdfast-etcd-'));
const guard = Guard.start(root);
try {
  install([...new Set(suites.flatMap(({ packages }) => packages))]);
  for (const suite of suites) {
    const { name } = suite;
    const directory = join(root, name);
    mkdirSync(directory);
    const calls = Number(values.calls ?? (isQuick ? 4_000 : 100_000));
    const seed = Number(values.seed ?? 1);
    await suite
      .check({ directory, guard, report, calls, seed, isQuick, only: values.only })
      .catch((error: unknown) => {
        console.error(error);
        report(`${name} could not judge`, false);
      });
  }
} finally {
  await guard.close();
}
console.log(failed === 0 ? 'clients of etcd find what they expect' : `${failed} findings`);
process.exitCode = failed === 0 ? 0 : 1;
