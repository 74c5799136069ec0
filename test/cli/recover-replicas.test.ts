/** The manual's "A majority of replicas is lost", with processes of `serve`. They mostly wait. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { inThird } from '../support/thirds.ts';
import { runCli, startCli, type CliResult, type RunningCli } from './run-cli.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pemFile = (name: string) => fileURLToPath(new URL(`${name}.pem`, FIXTURES));
const READY = / serves 127\.0\.0\.1:\d+ from /;
const PATIENCE_MS = 120_000;

function certificate(name: string): string[] {
  const own = ['--tls-cert', pemFile(name), '--tls-key', pemFile(name)];
  return ['--tls-ca', pemFile('ca'), '--tls-server-name', 'a', ...own];
}

class Replicas implements AsyncDisposable {
  readonly addresses: readonly string[];
  readonly running = new Map<string, RunningCli>();
  readonly #flags: readonly string[];
  readonly #folder = mkdtempSync(join(tmpdir(), 'holdfast-recover-'));

  constructor(addresses: readonly string[], flags: readonly string[] = []) {
    this.addresses = addresses;
    this.#flags = flags;
  }

  /** @param store by default the one that belongs to the address */
  start(address: string, flags: readonly string[] = [], store = address.split(':')[1]!) {
    const own = ['--listen', address, '--store', 'file', '--data', join(this.#folder, store)];
    const common = ['--discover', this.addresses.join(','), ...this.#flags];
    const replica = startCli(['serve', ...own, ...common, ...flags]);
    this.running.set(address, replica);
    return replica;
  }

  async startAll(flags: readonly string[] = []): Promise<void> {
    const ready = this.addresses.map((one) => this.start(one, flags).printed(READY));
    await Promise.all([...ready, this.init()]);
  }

  async init(): Promise<void> {
    await this.until(/leads the new cluster/, 'init');
  }

  async kill(addresses: readonly string[]): Promise<void> {
    const replicas = addresses.map((one) => this.running.get(one)!);
    for (const replica of replicas) replica.kill('SIGKILL');
    await Promise.all(replicas.map(({ result }) => result));
  }

  run(command: string, ...args: string[]): Promise<CliResult> {
    const hasOwn = args.includes('--endpoints');
    const target = hasOwn ? [] : ['--discover', this.addresses.join(',')];
    return runCli([command, ...target, ...this.#flags, ...args]);
  }

  /** Repeats a command until its output matches, as an operator does while roles change. */
  async until(pattern: RegExp, command: string, ...args: string[]): Promise<RegExpExecArray> {
    for (const untilMs = Date.now() + PATIENCE_MS; ; await sleep(250)) {
      const { stdout, stderr } = await this.run(command, ...args);
      const match = pattern.exec(stdout + stderr);
      if (match !== null) return match;
      assert.ok(Date.now() < untilMs, `${command} does not print ${pattern}: ${stdout}${stderr}`);
    }
  }

  /** Waits until so many replicas have the role, and returns their addresses. */
  async withRole(role: string, count: number): Promise<string[]> {
    const line = `\\t(127\\S+)\\t${role}\\t`;
    const { input } = await this.until(RegExp(`(${line}[^]*){${count}}`), 'member', 'list');
    return [...input.matchAll(RegExp(line, 'g'))].map((match) => match[1]!);
  }

  async clusterId(): Promise<string> {
    return (await this.until(/"clusterId": ?"([^"]+)"/, 'status', '-w', 'json'))[1]!;
  }

  /** Asks, confirms with the id that the command has printed, and returns the new cluster's id. */
  async recover(): Promise<string> {
    const [, id = ''] = await this.until(/repeat the command with --abandon (\S+)/, 'recover');
    return (await this.until(/leads the new cluster (\S+);/, 'recover', '--abandon', id))[1]!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill([...this.running.keys()]);
    rmSync(this.#folder, { recursive: true });
  }
}

async function recoversAndAdmitsAll(): Promise<void> {
  await using replicas = new Replicas(await freeAddresses(3));
  const [, reused = '', returning = ''] = replicas.addresses;
  await replicas.startAll();
  await replicas.until(/^OK/, 'put', 'k', 'kept', '--timeout', '60s');
  await replicas.withRole('voter', 3);
  await replicas.until(/kept/, 'get', 'k', '--endpoints', replicas.addresses[0]!);
  const old = await replicas.clusterId();
  await replicas.until(/needs no recovery. Nothing was changed/, 'recover', '--abandon', old);

  await replicas.kill([reused, returning]);
  const waiting = replicas.start(reused, [], 'empty');
  await replicas.until(/a cluster exists at .*, but no leader of it responds/, 'status');
  const { input } = await replicas.until(RegExp(`--abandon ${old}$`, 'm'), 'recover');
  assert.match(input, /its log ends in term \d+ at index \d+[^]*nothing was changed/);
  await replicas.until(/--abandon is 'other', but/, 'recover', '--abandon', 'other');
  assert.equal(await replicas.clusterId(), old);

  const store = new MemoryLogStore();
  await using fixed = await Holdfast.start({ id: 'f', listen: returning, store, log: () => {} });
  await replicas.until(/is running, and may be serving the cluster/, 'recover');
  await fixed.stop();

  const successor = await replicas.recover();
  assert.notEqual(successor, old);
  await Promise.all([waiting.printed(READY), replicas.start(returning).printed(READY)]);
  await replicas.withRole('voter', 3);
  await replicas.until(/kept/, 'get', 'k', '--endpoints', returning);
  await replicas.until(/needs no recovery/, 'recover', '--abandon', old);
  await replicas.until(RegExp(`new cluster ${successor} already`), 'recover', '--abandon', old);
  assert.equal(await replicas.clusterId(), successor);
  await replicas.until(/warning: .* was recovered at .* between revision \d+ /, 'status');
  await replicas.until(/"keptRevision": ?\d{16}/, 'status', '-w', 'json');
}

async function keepsAccessClosed(): Promise<void> {
  await using replicas = new Replicas(await freeAddresses(3), certificate('a'));
  const lost = replicas.addresses.slice(1);
  await replicas.startAll();
  await replicas.withRole('voter', 3);
  await replicas.until(/^OK/, 'put', 'k', 'kept', '--timeout', '60s');
  await replicas.until(
    /^OK|exists/,
    'user',
    'add',
    'ops',
    '--certificate',
    'operator',
    '--role',
    'root',
  );
  await replicas.until(/^OK/, 'auth', 'enable');
  const old = await replicas.clusterId();
  await replicas.kill(lost);

  const asClient = ['--abandon', old, ...certificate('web')];
  await replicas.until(/a certificate with the same names/, 'recover', ...asClient);
  await replicas.until(/cluster 'holdfast', not 'other'/, 'recover', '--cluster', 'other');
  await replicas.recover();
  // Together they are a majority of the old cluster.
  await Promise.all(lost.map((one) => replicas.start(one).printed(READY)));
  await replicas.withRole('voter', 3);
  await replicas.until(/kept/, 'get', 'k', '--endpoints', lost[0]!);
  const guest = await replicas.run('get', 'k', ...certificate('web'));
  assert.doesNotMatch(guest.stdout, /kept/);
  assert.match(guest.stderr, /not-logged-in/);
}

async function recoversWithoutVoters(): Promise<void> {
  await using replicas = new Replicas(await freeAddresses(3));
  await replicas.startAll(['--voters', '1']);
  const [spare = ''] = await replicas.withRole('spare', 1);
  await replicas.until(/^OK/, 'put', 'k', 'kept', '--timeout', '60s');
  const asked = ['--abandon', await replicas.clusterId()];
  for (const flags of [[], asked]) {
    await replicas.until(/follows the leader at /, 'recover', ...flags, '--endpoints', spare);
  }
  const [holder = ''] = await replicas.withRole('standby', 1);
  await replicas.until(/kept/, 'get', 'k', '--consistency', 'local', '--endpoints', holder);

  await replicas.kill(await replicas.withRole('voter', 1));
  const [, standby = ''] = await replicas.until(/ at (\S+): its log ends/, 'recover');
  // A survivor that is slow to respond must not be passed over, since it has the only copy.
  const slow = replicas.running.get(standby)!;
  slow.kill('SIGSTOP');
  const result = replicas.run('recover');
  await sleep(4_000);
  slow.kill('SIGCONT');
  assert.doesNotMatch((await result).stdout, /loses all data/);
  await replicas.recover();
  assert.deepEqual(await replicas.withRole('voter', 1), [standby]);
  await replicas.withRole('standby', 1);
  await replicas.until(/kept/, 'get', 'k');
}

async function recoversFromSpare(): Promise<void> {
  await using replicas = new Replicas(await freeAddresses(3));
  await replicas.startAll(['--voters', '1']);
  const [spare] = await replicas.withRole('spare', 1);
  await replicas.kill(replicas.addresses.filter((one) => one !== spare));
  await replicas.until(/a recovery loses all data/, 'recover');
  await replicas.recover();
  assert.deepEqual(await replicas.withRole('voter', 1), [spare]);
  await replicas.until(/^error: .*all earlier data are lost/m, 'status', '-w', 'table');
}

async function keepsTheRegistryOfAThread(): Promise<void> {
  await using replicas = new Replicas(await freeAddresses(3));
  const [listen, ...lost] = replicas.addresses;
  const options = JSON.stringify({ discover: replicas.addresses, listen });
  const code = `import('${import.meta.resolve('holdfast')}').then((all) =>
    all.Holdfast.serveThread({ ...${options}, store: new all.MemoryLogStore() }))`;
  for (const address of lost) replicas.start(address);
  const thread = new Worker(code, { eval: true });
  const [node] = await Promise.all([Holdfast.start({ thread, log: () => {} }), replicas.init()]);
  try {
    await replicas.withRole('voter', 3);
    await node.registry.put('k', 'kept', { timeout: '60s' });
    await replicas.until(/kept/, 'get', 'k', '--endpoints', listen!);
    await replicas.kill(lost);
    await replicas.recover();
    assert.equal((await node.registry.get('k', { timeout: '60s' }))?.text(), 'kept');
  } finally {
    await node.stop({ handOver: 0 });
  }
}

void describe('recover for running replicas', { concurrency: 2, timeout: 280_000 }, () => {
  void test('[REPLICA-78] it needs the id, and new and lost replicas join', recoversAndAdmitsAll);
  void test(
    "[REPLICA-78] with TLS it needs the replicas' certificate",
    inThird(2),
    keepsAccessClosed,
  );
  void test('[REPLICA-78] it prefers a slow standby to a spare', inThird(3), recoversWithoutVoters);
  void test('[REPLICA-78] a spare alone begins an empty cluster', inThird(1), recoversFromSpare);
  void test(
    '[REPLICA-78] the program of a replica on a thread follows',
    inThird(2),
    keepsTheRegistryOfAThread,
  );
});
