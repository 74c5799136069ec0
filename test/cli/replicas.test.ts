/** What operators see of replicas: commands, probes and the page. The cases mostly wait. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import type { ClusterView } from '../../src/gateways/http/page/data.ts';
import { defineStateMachine } from '../../src/index.ts';
import { Service } from '../embed/support/replicas.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { runCli, startCli } from './run-cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-replicas-'));
after(() => rmSync(folder, { recursive: true }));

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pemFile = (name: string) => fileURLToPath(new URL(`${name}.pem`, FIXTURES));
const pem = (name: string) => readFileSync(pemFile(name), 'utf8');
const idle = defineStateMachine({ name: 'idle', state: () => ({}), apply: () => null });

async function printed(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runCli(args);
  assert.equal(code, 0, `${args.join(' ')}: ${stderr}`);
  return stdout;
}

async function fetched(address: string, path: string): Promise<string> {
  const response = await fetch(`http://${address}${path}`);
  return `${response.status} ${await response.text()}`;
}

async function pageOf(address: string): Promise<ClusterView> {
  return (await (await fetch(`http://${address}/ui/cluster`)).json()) as ClusterView;
}

async function commandsAtSpare(service: Service): Promise<void> {
  const [spare] = service.withRole('spare');
  const at = (...args: string[]) => printed(...args, '--endpoints', spare!.address);
  const ofSpare = `${spare!.id}\\s+${spare!.address}\\s+spare`;
  const { zone } = spare!.status().replica!;
  assert.match(await at('member', 'list'), new RegExp(`^${ofSpare}\\t${zone}\\tup$`, 'm'));
  assert.match(await at('status'), new RegExp(`^${ofSpare} +spare +${zone} .* yes +-$`, 'm'));
  const all: { replica: { role: string } }[] = JSON.parse(
    await at('status', '--all', '-w', 'json'),
  );
  assert.deepEqual(all.map(({ replica }) => replica.role).toSorted(), [
    'spare',
    'spare',
    'standby',
    'voter',
    'voter',
    'voter',
  ]);
  await at('put', 'k', 'v');
  assert.equal(
    await printed('get', 'k', '--discover', service.discover().join(',')),
    await at('get', 'k'),
  );
  assert.match(await at('level'), new RegExp(`at level ${NEWEST_LEVEL}`));
  assert.match(await at('machine', 'list'), /idle/);
  await at('verify');
  await at('snapshot', 'save', join(folder, 'backup'));
  await at('snapshot', 'save', join(folder, 'local'), '--local');
  assert.equal((await at('log-level')).match(/\tinfo$/gm)?.length, 4);
  const level = await runCli(['log-level', '--node', spare!.id, '--endpoints', spare!.address]);
  assert.match(level.stderr, /is a spare, which holds no data/);
}

async function pagesAndProbes(service: Service): Promise<void> {
  for (const role of ['voter', 'standby', 'spare']) {
    const { address } = service.withRole(role).find((node) => node !== service.leader)!;
    assert.match(await fetched(address, '/readyz'), /^200/);
    assert.match(await fetched(address, '/health'), /^200/);
    assert.ok((await fetched(address, '/metrics')).includes(`_role{role="${role}"} 1`));
    const { replicas, isSpare = false, hasOwnMachine } = await pageOf(address);
    assert.deepEqual([isSpare, hasOwnMachine], [role === 'spare', undefined]);
    assert.equal(replicas?.all.length, role === 'spare' ? 5 : 6);
    assert.ok(
      replicas.all.every((one) => one.zone !== '' && one.pageUrl === `http://${one.address}/`),
    );
    assert.match(await fetched(address, '/ui/keys'), isSpare ? /^403 .*a spare/ : /^200/);
  }
}

const cases = new Map<string, () => Promise<void>>();

cases.set(
  '[REPLICA-52] [REPLICA-53] [REPLICA-54] [REPLICA-55] every role serves operators',
  async () => {
    await using service = new Service({ http: true, machines: { idle } });
    await service.startMany(6, (i) => ({ zone: 'xxyyzz'[i]! }));
    await until('roles', () => service.withRole('spare').length === 2);
    await pagesAndProbes(service);
    await commandsAtSpare(service);

    const [voter, ...others] = service.withRole('voter');
    await service.stop(others, { handOver: 0 });
    for (const node of [voter!, service.withRole('spare')[0]!]) {
      await until(
        'it is unhealthy',
        async () => !(await fetched(node.address, '/health')).startsWith('200'),
        { withinMs: 60_000, everyMs: 100 },
      );
      assert.match(await fetched(node.address, '/health'), /^503 .*no leader/);
      assert.match(await fetched(node.address, '/health?serializable=true'), /^200/);
      assert.match(await fetched(node.address, '/readyz'), /^200/);
    }
    const listed = await runCli(['member', 'list', '--endpoints', voter!.address]);
    assert.match(listed.stderr, /no leader responds/);
  },
);

cases.set(
  '[REPLICA-52] [REPLICA-54] status, member list and the page name another cluster',
  async () => {
    await using one = new Service({ http: true });
    await using other = new Service();
    const [node, rival] = await Promise.all([one.start(), other.start()]);
    one.listed.add(rival.address);
    await until('it knows', () => node.status().replica!.otherCluster !== '');
    const endpoints = ['--endpoints', node.address];
    assert.match(
      await printed('status', '-w', 'json', ...endpoints),
      /another cluster.*; only 1 of 3 voters/,
    );
    assert.match((await runCli(['status', ...endpoints])).stderr, /another cluster, [\w-]+$/m);
    assert.match((await runCli(['member', 'list', ...endpoints])).stderr, /another cluster/);
    assert.match((await pageOf(node.address)).replicas!.otherCluster, /another cluster/);
  },
);

cases.set('[REPLICA-54] a spare shows a guest nothing of a closed cluster', async () => {
  const ports = await freeAddresses(3);
  const tls = { ca: pem('ca'), cert: pem('a'), key: pem('a') };
  await using service = new Service({ tls, voters: 1 });
  const nodes = await service.startMany(3, (i) => ({ http: { listen: ports[i]!, tls: false } }));
  await until('a spare', () => service.withRole('spare').length === 1);
  await nodes[0]!.registry.access.addUser('ops', { roles: ['root'], password: 'o' });
  await nodes[0]!.registry.access.enableAuth();
  const portOf = (role: string) => ports[nodes.indexOf(service.withRole(role)[0]!)]!;
  for (const path of ['/ui/cluster', '/ui/pulse', '/ui/keys']) {
    assert.match(await fetched(portOf('voter'), path), /^401/);
    assert.match(await fetched(portOf('spare'), path), /^403 .*a spare.*member list/);
  }
});

cases.set(
  '[REPLICA-50] [REPLICA-51] serve hands over at a signal, and stops at a second one',
  async () => {
    const discover = ['--discover', (await freeAddresses(2)).join(',')];
    const tls = ['--tls-ca', pemFile('ca'), '--tls-cert', pemFile('a'), '--tls-key', pemFile('a')];
    const common = [...discover, ...tls, '--tls-server-name', 'a'];
    const serve = ['serve', ...common, '--voters', '1', '--store', 'memory', '--hand-over', '10m'];
    const replicas = [startCli(serve), startCli(serve)] as const;
    try {
      await Promise.race(replicas.map((one) => one.printed(/holdfast init/)));
      await printed('init', ...common);
      await Promise.all(replicas.map((one) => one.printed(/ serves 127\.0\.0\.1:\d+ from memory/)));
      await printed('put', 'k', 'kept', ...common);
      const wrongName = await runCli(['get', 'k', ...common, '--tls-server-name', 'other']);
      assert.match(wrongName.stderr, /certificate/);
      replicas[0].kill('SIGTERM');
      assert.equal((await replicas[0].result).code, 0);
      assert.match(await printed('get', 'k', ...common), /kept/);
      replicas[1].kill('SIGTERM');
      await replicas[1].printed(/waiting up to 600 s/);
      replicas[1].kill('SIGTERM');
      assert.equal((await replicas[1].result).code, 0);
    } finally {
      for (const one of replicas) one.kill('SIGKILL');
    }
  },
);

cases.set(
  '[REPLICA-51] [REPLICA-52] [DURABLE-6] a replica that waits says why, and stops at a signal',
  async () => {
    const [address = ''] = await freeAddresses(1);
    const replica = startCli(['serve', '--discover', address, '--store', 'memory']);
    const advice = `run \`holdfast init --discover ${address} --cluster holdfast\``;
    try {
      await replica.printed(RegExp(`this replica waits: .*${advice}`));
      const status = await runCli(['status', '--discover', address]);
      assert.match(status.stdout, / no +no cluster was found/);
      assert.match(status.stderr, RegExp(`first deploy, ${advice}\\. If .*replicas\\.md$`, 'm'));
      assert.match(await fetched(address, '/readyz'), RegExp(`^503 .*${advice}`));
      replica.kill('SIGTERM');
      assert.equal((await replica.result).code, 0);
    } finally {
      replica.kill('SIGKILL');
    }
  },
);

// The nodes of all cases share one event loop. With more at once, calls time out on a busy machine.
void describe('replicas', { concurrency: 2, timeout: 240_000 }, () => {
  for (const [name, run] of cases) void test(name, run);
});

// Profiling blocks this process for seconds, so no other test runs concurrently.
test('[REPLICA-53] debug takes a spare as its endpoint', async () => {
  await using service = new Service({ voters: 1 });
  await service.startMany(3);
  await until('a spare', () => service.withRole('spare').length === 1);
  const { address } = service.withRole('spare')[0]!;
  const flags = ['--duration', '50ms', '--timeout', '60s', '--endpoints', address];
  assert.match(await printed('debug', '-o', join(folder, 'debug'), ...flags), /: 3 nodes/);
});
