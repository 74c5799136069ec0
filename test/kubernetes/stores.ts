/** The stores that a control plane runs on: a real etcd, or nodes with certificates. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import type { InstalledEtcd } from '../../bench/peers/newest-etcd.ts';
import { CLI, ProcessCluster } from '../../jepsen-lite/real/process-cluster.ts';
import type { Message } from '../../src/gateways/etcd/api/index.ts';
import { certify, type Certified } from '../embed/support/certificates.ts';
import { EtcdClient } from '../etcd/support/client.ts';
import { freePorts } from '../support/ports.ts';
import type { Programs, Running } from './programs.ts';
import { until } from './waits.ts';

const ETCDCTL_TIMEOUTS = ['--dial-timeout=60s', '--command-timeout=60s'];
const EVERYTHING = { key: Uint8Array.of(0), range_end: Uint8Array.of(0) };

export interface Store {
  /** The options with which an apiserver uses it. */
  readonly apiserverOptions: readonly string[];
  /** Lends a client on a new connection. */
  ask<T>(work: (client: EtcdClient) => Promise<T>): Promise<T>;
}

async function lend<T>(client: EtcdClient, work: (client: EtcdClient) => Promise<T>): Promise<T> {
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

/** All keys with their values, revisions, versions and leases. */
export async function allKeys(
  store: Store,
  headers: Readonly<Record<string, string>> = {},
): Promise<readonly Message<'KeyValue'>[]> {
  const { kvs } = await store.ask((client) => client.call('Range', EVERYTHING, headers));
  return kvs.map((kv) => ({ ...kv, key: Buffer.from(kv.key), value: Buffer.from(kv.value) }));
}

/** Writes NAME.pem and NAME.key. */
export async function writeCertificate(
  directory: string,
  name: string,
  by?: Certified,
): Promise<Certified> {
  const made = await certify(name, by === undefined ? {} : { by });
  writeFileSync(join(directory, `${name}.pem`), made.cert);
  writeFileSync(join(directory, `${name}.key`), made.key);
  return made;
}

/** An etcd of one member. */
export class Etcd implements Store {
  readonly apiserverOptions: readonly string[];
  readonly address: string;
  readonly #programs: Programs;
  readonly #folder: string;
  readonly #peerUrl: string;
  /** The options that `etcd` and `etcdutl snapshot restore` share. */
  readonly #member: readonly string[];
  #process: Running | undefined;

  private constructor(programs: Programs, folder: string, port: number, peerPort: number) {
    this.#programs = programs;
    this.#folder = folder;
    this.address = `127.0.0.1:${port}`;
    this.apiserverOptions = [`--etcd-servers=http://${this.address}`];
    this.#peerUrl = `http://127.0.0.1:${peerPort}`;
    this.#member = [
      '--name=etcd',
      `--data-dir=etcd-${randomUUID()}`,
      `--initial-cluster=etcd=${this.#peerUrl}`,
      `--initial-advertise-peer-urls=${this.#peerUrl}`,
    ];
  }

  /** @param restore the arguments of `etcdutl snapshot restore`; without any, etcd is empty */
  static async start(
    programs: Programs,
    { folder }: InstalledEtcd,
    ...restore: readonly string[]
  ): Promise<Etcd> {
    const [port, peerPort] = await freePorts(2);
    const etcd = new Etcd(programs, folder, port!, peerPort!);
    if (restore.length > 0) {
      const options = ['snapshot', 'restore', ...restore, ...etcd.#member];
      await programs.run(join(folder, 'etcdutl'), options);
    }
    etcd.#process = programs.start(join(folder, 'etcd'), [
      ...etcd.#member,
      `--listen-client-urls=http://${etcd.address}`,
      `--advertise-client-urls=http://${etcd.address}`,
      `--listen-peer-urls=${etcd.#peerUrl}`,
      // The limits that the manual gives for the destination of a mirror.
      '--max-txn-ops=100000',
      '--max-request-bytes=10485760',
    ]);
    await until('etcd', () => allKeys(etcd));
    return etcd;
  }

  async stop(): Promise<void> {
    await this.#process?.stop();
  }

  ask<T>(work: (client: EtcdClient) => Promise<T>): Promise<T> {
    return lend(new EtcdClient(this.address), work);
  }

  etcdctl(...options: readonly string[]): Promise<string> {
    const target = [`--endpoints=${this.address}`, ...ETCDCTL_TIMEOUTS];
    return this.#programs.run(join(this.#folder, 'etcdctl'), [...target, ...options]);
  }

  /** Resolves to the file that `etcdctl snapshot save` has written. */
  async saveSnapshot(...options: readonly string[]): Promise<string> {
    const file = join(this.#programs.directory, `${this.address.replace(':', '-')}.db`);
    await this.etcdctl(...options, 'snapshot', 'save', file);
    return file;
  }
}

/** Nodes that demand client certificates. Their files are in the programs' directory. */
export class Nodes implements Store {
  readonly cluster: ProcessCluster;
  /** Further options of `serve` for the nodes that start from now on. */
  serveOptions: readonly string[] = [];
  readonly #tls: { readonly ca: string; readonly cert: string; readonly key: string };

  private constructor(cluster: ProcessCluster, authority: Certified, { cert, key }: Certified) {
    this.cluster = cluster;
    this.#tls = { ca: authority.cert, cert, key };
  }

  /** Chooses ports and writes certificates, without starting a node. */
  static async prepare(
    { directory, guard }: Programs,
    name: string,
    count: number,
    cli: string = CLI,
  ): Promise<Nodes> {
    const file = (base: string): string => join(directory, base);
    const cluster = await ProcessCluster.prepare({
      nodes: count,
      store: 'file',
      directory: file(name),
      guard,
      cliOf: () => cli,
      serveArguments: ['--tls-ca', file('etcd-ca.pem')],
      argumentsOf: (id) => ['--tls-cert', file(`${id}.pem`), '--tls-key', file(`${id}.key`)],
      lastArguments: () => nodes.serveOptions,
    });
    const authority = await writeCertificate(directory, 'etcd-ca');
    for (const id of cluster.ids) await writeCertificate(directory, id, authority);
    const client = await writeCertificate(directory, 'client', authority);
    const nodes: Nodes = new Nodes(cluster, authority, client);
    return nodes;
  }

  get apiserverOptions(): readonly string[] {
    return [
      `--etcd-servers=${this.cluster.endpoints.map((endpoint) => `https://${endpoint}`).join()}`,
      '--etcd-cafile=etcd-ca.pem',
      '--etcd-certfile=client.pem',
      '--etcd-keyfile=client.key',
    ];
  }

  /** The options with which `etcdctl` uses the first node. */
  get etcdctlOptions(): readonly string[] {
    const files = ['--cacert=etcd-ca.pem', '--cert=client.pem', '--key=client.key'];
    return [`--endpoints=https://${this.cluster.endpoint('a')}`, ...files, ...ETCDCTL_TIMEOUTS];
  }

  /** Runs `holdfast snapshot restore` for each node. Resolves to what the last run has printed. */
  async restore(file: string, ...options: readonly string[]): Promise<string> {
    const { cluster } = this;
    const peers = cluster.ids.map((id) => `${id}=${cluster.endpoint(id)}`).join();
    let printed = '';
    for (const id of cluster.ids) {
      const own = ['--id', id, '--data', cluster.directory(id), '--store', 'file'];
      const all = [CLI, 'snapshot', 'restore', file, '--peers', peers, ...own, ...options];
      ({ stdout: printed } = await promisify(execFile)(process.execPath, all));
    }
    return printed;
  }

  async start(): Promise<void> {
    for (const id of this.cluster.ids) this.cluster.startNode(id);
    for (const id of this.cluster.ids) await this.#serving(id);
  }

  /** Resolves when the node has been stopped, `meanwhile` has ended, and the node serves again. */
  async restart(
    id: string,
    signal: 'SIGKILL' | 'SIGTERM',
    meanwhile: () => Promise<void>,
  ): Promise<void> {
    await this.cluster.signal(id, signal);
    await meanwhile();
    this.cluster.startNode(id);
    await this.#serving(id);
  }

  /** `AuthStatus` is a linearizable read that needs no permission. */
  async #serving(id: string): Promise<void> {
    await until(`node ${id}`, () => this.ask((client) => client.call('AuthStatus', {}), id));
  }

  leader(): Promise<string> {
    return until('a leader', async () => {
      for (const id of this.cluster.ids) {
        const { leader, header } = await this.ask((client) => client.call('Status', {}), id);
        if (leader === header?.member_id) return id;
      }
      return undefined;
    });
  }

  ask<T>(work: (client: EtcdClient) => Promise<T>, id = 'a'): Promise<T> {
    const address = this.cluster.endpoint(id);
    const port = Number(address.split(':')[1]);
    const options = { ...this.#tls, host: '127.0.0.1', port, ALPNProtocols: ['h2'] };
    return lend(new EtcdClient(address, () => connect(options)), work);
  }
}
