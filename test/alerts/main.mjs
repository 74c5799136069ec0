/**
 * `npm run test:alerts`: checks the files for Prometheus and Grafana in `deploy` with Debian's
 * Prometheus, which it installs if missing. First each rule is tested on synthetic series, then
 * Prometheus scrapes a real cluster with a frozen follower.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { watchCluster } from './live.mjs';

const RULES = 'deploy/prometheus/holdfast.rules.yml';
const CASES = ['rules', 'jobs', 'backups'].map((name) => `test/alerts/${name}.test.yml`);

function run(command, ...options) {
  const { status, error } = spawnSync(command, options, { stdio: 'inherit' });
  if (status === 0) return;
  throw new Error(`${command} ${options.join(' ')}: ${error?.message ?? `exit code ${status}`}`);
}

function install() {
  if (spawnSync('promtool', ['--version']).status === 0) return;
  console.log('promtool is missing: installing the package prometheus');
  run('apt-get', 'update', '-q');
  run('apt-get', 'install', '-q', '-y', '--no-install-recommends', 'prometheus');
  // The package starts a service where systemd runs. This test has a Prometheus of its own.
  spawnSync('systemctl', ['disable', '--now', 'prometheus'], { stdio: 'ignore' });
}

/** Each alert has a case whose name begins with the alert's. */
function demandCases() {
  const alerts = readFileSync(RULES, 'utf8').matchAll(/^ +- alert: (\w+)$/gm);
  const cases = CASES.map((file) => readFileSync(file, 'utf8')).join('');
  const missing = [...alerts].filter(([, name]) => !new RegExp(`- name: ${name}\\b`).test(cases));
  if (missing.length > 0) {
    throw new Error(`test/alerts lacks ${missing.map(([, name]) => name).join(', ')}`);
  }
}

install();
// Reading these certificates would slow the start of each node.
delete process.env.NODE_EXTRA_CA_CERTS;
demandCases();
// The full check would need the file with the token. `watchCluster` runs Prometheus with one.
run('promtool', 'check', 'config', '--syntax-only', 'deploy/prometheus/prometheus.yml');
run('promtool', 'check', 'rules', RULES);
run('promtool', 'test', 'rules', ...CASES);
await watchCluster();
console.log('all alerts fire when they should');
