/** Nodes in processes of their own, with certificates made as in the page "Set up TLS". */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type HoldfastClient } from '../../src/client/index.ts';
import { until } from '../support/until.ts';
import { freePorts } from '../support/ports.ts';
import { skipFileWithout } from '../support/tools.ts';
import { runCli, startCli, type CliResult, type RunningCli } from './run-cli.ts';

skipFileWithout('openssl');

const KEY = ['ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
const LEAF = ['-addext', 'basicConstraints=critical,CA:FALSE'];
/** A snapshot after as few entries as a test writes. */
const SNAPSHOTS = ['--set', 'snapshotEveryEntries=50', 'trailingEntries=5'];
const LONGEST_MS = 30_000;
const PATIENCE = { withinMs: LONGEST_MS, everyMs: 50 };

export class SecuredCluster {
  readonly directory: string = mkdtempSync(join(tmpdir(), 'holdfast-secured-'));
  /** Where each node listens. */
  readonly addresses: Map<string, string> = new Map();
  /** The program that the nodes run; undefined for this release. */
  program: string | undefined = undefined;
  readonly #rule: readonly string[];
  readonly #running = new Map<string, RunningCli>();

  /** `rule` is one of `--peer-certificates`; without it, the node's certificates decide. */
  constructor(rule: string | undefined) {
    this.#rule = rule === undefined ? [] : ['--peer-certificates', rule];
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  #openssl(...args: readonly string[]): void {
    execFileSync('openssl', args, { cwd: this.directory, stdio: 'ignore' });
  }

  authority(name: string, days = 365): void {
    const files = ['-keyout', `${name}.key`, '-out', `${name}.pem`];
    const subject = ['-days', `${days}`, '-subj', `/CN=${name}`];
    this.#openssl('req', '-x509', '-newkey', ...KEY, ...subject, ...files);
  }

  /** Replaces a node's certificate with a new one for its current host. */
  certify(id: string, by: string = 'ca', ...otherHosts: readonly string[]): void {
    const host = this.addresses.get(id)?.split(':')[0] ?? '127.0.0.1';
    const hosts = [host, ...otherHosts].map((one) => `IP:${one}`).join(',');
    const names = ['-addext', `subjectAltName=${hosts}`];
    const signed = [
      '-CA',
      `${by}.pem`,
      '-CAkey',
      `${by}.key`,
      '-days',
      '365',
      '-subj',
      `/CN=${id}`,
    ];
    const files = ['-keyout', 'new.key', '-out', 'new.pem'];
    this.#openssl('req', '-x509', '-newkey', ...KEY, ...LEAF, ...names, ...signed, ...files);
    for (const kind of ['key', 'pem'])
      renameSync(this.path(`new.${kind}`), this.path(`${id}.${kind}`));
  }

  /** The file that nodes and clients trust holds these authorities from now on. */
  trust(...authorities: readonly string[]): void {
    const texts = authorities.map((name) => readFileSync(this.path(`${name}.pem`), 'utf8'));
    this.#write('trusted', texts.join(''));
  }

  #write(name: string, text: string): void {
    // Replace the file atomically, as an operator would.
    execFileSync('tee', [this.path('next')], { input: text, stdio: ['pipe', 'ignore', 'inherit'] });
    renameSync(this.path('next'), this.path(name));
  }

  /** An address for a new node, or a new one for a node that moves. */
  async move(id: string, host = '127.0.0.1'): Promise<string> {
    const [port] = await freePorts(1);
    this.addresses.set(id, `${host}:${port}`);
    return `${id}=${host}:${port}`;
  }

  #tls(id: string): string[] {
    const files = ['--tls-cert', this.path(`${id}.pem`), '--tls-key', this.path(`${id}.key`)];
    return ['--tls-ca', this.path('trusted'), ...files];
  }

  /** Starts a node; `initialMembers` are its `--peers`. */
  serve(id: string, initialMembers: readonly string[], ...more: readonly string[]): RunningCli {
    const nodeFlags = ['--listen', this.addresses.get(id)!, '--data', this.path(`data-${id}`)];
    const peers = initialMembers.map((one) => `${one}=${this.addresses.get(one)}`).join(',');
    const found = initialMembers.length > 0 ? ['--peers', peers] : [];
    const how = [...this.#tls(id), ...this.#rule, ...SNAPSHOTS, ...found, ...more];
    const node = startCli(['serve', '--id', id, ...nodeFlags, ...how], '', this.program);
    this.#running.set(id, node);
    return node;
  }

  /** Waits until every node has reloaded its files this many times. */
  async haveRenewed(times: number): Promise<void> {
    const lines = new RegExp(`(new connections use the new certificate[^]*){${times}}`);
    await Promise.all([...this.#running.values()].map((node) => node.printed(lines)));
  }

  async kill(...ids: readonly string[]): Promise<void> {
    const nodes = ids.flatMap((id) => this.#running.get(id) ?? []);
    for (const node of nodes) node.kill('SIGKILL');
    await Promise.all(nodes.map((node) => node.result));
    for (const id of ids) this.#running.delete(id);
  }

  loseDisk(id: string): void {
    rmSync(this.path(`data-${id}`), { recursive: true });
  }

  /** Recovers a new cluster from one node's data. */
  async recover(id: string): Promise<void> {
    const data = ['recover', '--data', this.path(`data-${id}`)];
    const asked = await runCli(data);
    const cluster = /--abandon ([0-9a-f-]+)$/m.exec(asked.stdout)?.[1] ?? '';
    const { code, stderr } = await runCli([...data, '--abandon', cluster]);
    if (code !== 0) throw new Error(stderr);
  }

  get endpoints(): string[] {
    return [...this.addresses.values()];
  }

  /** Runs a command with the certificate of a client. */
  command(...args: readonly string[]): Promise<CliResult> {
    return runCli([...args, '--endpoints', this.endpoints.join(','), ...this.#tls('me')]);
  }

  async connect(as = 'me'): Promise<HoldfastClient> {
    const [ca, cert, key] = ['trusted', `${as}.pem`, `${as}.key`].map((name) =>
      readFileSync(this.path(name), 'utf8'),
    );
    const tls = { ca: ca!, cert: cert!, key: key! };
    return await connect({ endpoints: this.endpoints, tls, requestTimeout: LONGEST_MS });
  }

  /** Writes enough to make every node save a snapshot. */
  async write(count = 120): Promise<void> {
    await using client = await this.connect();
    const keys = Array.from({ length: count }, (_, i) => `k${i}`);
    await Promise.all(keys.map((key) => client.registry.put(key, 'v')));
    await until(
      'all have a snapshot',
      async () => {
        const found = await client.status();
        return found.every(({ status }) => (status?.snapshotIndex ?? 0) > 0);
      },
      PATIENCE,
    );
  }

  /** Waits until all of these nodes are connected voters, and have caught up. */
  async votes(...ids: readonly string[]): Promise<void> {
    await using client = await this.connect();
    let seen = '';
    const holds = async (): Promise<boolean> => {
      const found = await client.status();
      const statuses = found.flatMap(({ status }) => status ?? []);
      seen = JSON.stringify(statuses.map(({ id, role, members }) => ({ id, role, members })));
      const applied = Math.max(...statuses.map(({ appliedIndex }) => appliedIndex));
      return ids.every((id) => {
        const own = statuses.find((status) => status.id === id);
        const voters = own?.members.filter(({ role }) => role === 'voter').map((one) => one.id);
        return (
          own !== undefined &&
          own.role !== 'joining' &&
          own.appliedIndex === applied &&
          ids.every((one) => voters?.includes(one))
        );
      });
    };
    await until(() => `${ids.join()} vote (${seen})`, holds, PATIENCE);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill(...this.#running.keys());
    rmSync(this.directory, { recursive: true, force: true });
  }
}
