/** Clients of etcd on three nodes with the file store, whose leader is killed under load. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdClient } from '../support/client.ts';
import { run, runLoudly, type SuiteContext, type Suite } from './suite.ts';
import { withThreeNodes } from './three-nodes.ts';

/** The first key that the program writes. */
const FIRST_KEY = 'service/etcd3';
/** How long the program writes; the leader dies after a third of it. */
const DURATION_MS = 9_000;
const TIMEOUT_MS = 30_000;
const POLL_MS = 100;
const PROGRAM = 'etcd3-program.mjs';

const ETCD3 = 'etcd3@1.1.2';

export const FAILOVER: Suite = {
  name: 'failover',
  packages: ['etcd-client', 'python3-etcd3'],
  check: runSuite,
};

async function runSuite(context: SuiteContext): Promise<void> {
  const { directory, report } = context;
  writeFileSync(join(directory, 'package.json'), '{ "private": true }\n');
  runLoudly('npm', 'install', '--silent', '--no-audit', '--no-fund', '--prefix', directory, ETCD3);
  await withThreeNodes(context, async (cluster, leader) => {
    const endpoints = cluster.endpoints.join(',');
    const etcdctl = (...options: readonly string[]): Promise<string> =>
      runEtcdctl(endpoints, options);
    const members = await etcdctl('member', 'list');
    report('etcdctl lists three members', members.trim().split('\n').length === 3);
    const health = await etcdctl('endpoint', 'health');
    report('etcdctl finds all of them healthy', health.match(/is healthy/g)?.length === 3);
    const program = runProgram(directory, endpoints);
    await Promise.race([begun(cluster.endpoint(leader)), program]);
    await sleep(DURATION_MS / 3);
    await cluster.signal(leader, 'SIGKILL');
    // etcdctl does not retry a write by itself.
    const put = ['put', 'written', 'without the old leader'];
    await etcdctl(...put).catch(() => etcdctl(...put));
    cluster.startNode(leader);
    const counted = await program;
    report(
      `etcd3 of npm goes on when the leader is killed: ${counted.trim()}`,
      counted.includes('"faults":[]'),
    );
    const locked = await etcdctl('lock', 'judge', 'echo', 'locked');
    report('etcdctl holds a lock', locked.includes('locked'));
    // The Python client takes one address. Only Debian's own Python has its packages.
    const survivor = cluster.ids.find((id) => id !== leader)!;
    const python = ['test/etcd/conformance/python_program.py', cluster.endpoint(survivor)];
    const checked = run('/usr/bin/python3', python, { timeout: TIMEOUT_MS });
    const said = await checked.then(({ stdout }) => stdout.trim(), String);
    report(`python-etcd3 works: ${said}`, said === 'fine');
    const get = ['get', 'done', '--print-value-only'];
    const values = await Promise.all(cluster.endpoints.map((one) => runEtcdctl(one, get)));
    report('all nodes return the same value', new Set(values).size === 1 && values[0] !== '');
  });
}

async function runEtcdctl(endpoints: string, options: readonly string[]): Promise<string> {
  const env = { ...process.env, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: endpoints };
  const { stdout, stderr } = await run('etcdctl', options, { env, timeout: TIMEOUT_MS });
  return stdout + stderr;
}

/** Waits until the program has written its first key. */
async function begun(endpoint: string): Promise<void> {
  const client = new EtcdClient(endpoint);
  while ((await client.call('Range', { key: Buffer.from(FIRST_KEY) })).count === 0) {
    await sleep(POLL_MS);
  }
  client.close();
}

/** Runs the program beside a package `etcd3` of its own. Resolves to what it prints. */
async function runProgram(directory: string, endpoints: string): Promise<string> {
  const program = join(directory, PROGRAM);
  copyFileSync(join('test/etcd/conformance', PROGRAM), program);
  const started = [program, endpoints, String(DURATION_MS)];
  try {
    return (await run(process.execPath, started, { timeout: DURATION_MS + TIMEOUT_MS })).stdout;
  } catch (error) {
    // On failure it prints the reason, and exits with an error code.
    return String((error as { readonly stdout?: string }).stdout ?? error) || String(error);
  }
}
