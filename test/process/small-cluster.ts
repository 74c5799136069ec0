/** A cluster whose leader has a heap of 256 MB, and raw connections to that leader. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { connect, type ConnectOptions, type HoldfastClient } from '../../src/client/index.ts';
import type { ServiceLimits } from '../../src/index.ts';
import { freePorts } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { Bystander, SmallNode } from './greedy-clients.ts';

const HEAP_MIB = 256;
const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const BIG_BYTES = 1_000_000;
const FILL_BATCH = 2_000;

export interface Setup {
  readonly hasTls: boolean;
  /** Where the live page is: on the node's port, or on its own. */
  readonly page: 'node' | 'own';
  readonly electionTimeoutMs: number;
  readonly serviceLimits?: Partial<ServiceLimits>;
}

export interface Dial {
  /** The node's port by default. */
  readonly toPage?: boolean;
  /** The address on loopback to connect from. */
  readonly from?: string;
  /** What a client leaves out where the port has TLS. */
  readonly lacks?: 'tls' | 'certificate';
}

const pem = (file: string): string => readFileSync(new URL(`${file}.pem`, FIXTURES), 'utf8');

function tlsOf(name: string): { ca: string; cert: string; key: string } {
  return { ca: pem('ca'), cert: pem(name), key: pem(name) };
}

export class SmallCluster implements AsyncDisposable {
  readonly leader: SmallNode;
  readonly #followers: SmallNode;
  readonly #setup: Setup;
  readonly #port: number;
  readonly #pagePort: number;
  readonly #sockets: Socket[] = [];
  readonly #tcpOf = new WeakMap<Socket, Socket>();

  private constructor(setup: Setup, nodes: readonly SmallNode[], ports: readonly number[]) {
    this.#setup = setup;
    this.leader = nodes[0]!;
    this.#followers = nodes[1]!;
    this.#port = ports[0]!;
    this.#pagePort = setup.page === 'own' ? ports[3]! : this.#port;
  }

  /** The key `big` has a value of `BIG_BYTES` afterwards. */
  static async start(setup: Setup): Promise<SmallCluster> {
    const { hasTls, page, electionTimeoutMs, serviceLimits = {} } = setup;
    const ports = await freePorts(4);
    const addresses = ports.map((port) => `127.0.0.1:${port}`);
    const peers = { a: addresses[0]!, b: addresses[1]!, c: addresses[2]! };
    const [a, b, c] = Object.entries(peers).map(([id, listen]) => {
      const tls = hasTls ? { tls: tlsOf(id) } : {};
      return { id, listen, peers, settings: { electionTimeoutMs }, ...tls };
    });
    const http = page === 'own' ? { listen: addresses[3]! } : true;
    const nodes = await Promise.all([
      SmallNode.start(HEAP_MIB, [{ ...a, http, etcd: true, serviceLimits }]),
      SmallNode.start(HEAP_MIB, [b!, c!]),
    ]);
    const cluster = new SmallCluster(setup, nodes, ports);
    try {
      await cluster.put('big', new Uint8Array(BIG_BYTES));
      while ((await cluster.leader.report('lead')).role !== 'leader') await cluster.put('k', '');
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  get #clientOptions(): Partial<ConnectOptions> {
    return { requestTimeout: '30s', ...(this.#setup.hasTls && { tls: tlsOf('web') }) };
  }

  /** Connects an ordinary client to the leader. */
  connect(): Promise<HoldfastClient> {
    return connect({ endpoints: [this.leader.address], ...this.#clientOptions });
  }

  /** Leaves the leader without a quorum. */
  freezeFollowers(): void {
    this.#followers.freeze();
  }

  /** Writes over a new connection. */
  async put(key: string, value: string | Uint8Array): Promise<void> {
    await using client = await this.connect();
    await client.registry.put(key, value);
  }

  /** Writes `count` short keys that begin with `many/`. */
  async fill(count: number): Promise<void> {
    await using client = await this.connect();
    for (let from = 0; from < count; from += FILL_BATCH) {
      const batch = Array.from({ length: FILL_BATCH }, (_, i) => `many/${from + i}`);
      await Promise.all(batch.map((key) => client.registry.put(key, '')));
    }
  }

  /** A connection that reads nothing, and stays half open when the node ends its side. */
  async dial({ toPage = false, from = '127.0.0.1', lacks }: Dial = {}): Promise<Socket> {
    const port = toPage ? this.#pagePort : this.#port;
    const tcp = connectTcp({ host: '127.0.0.1', port, localAddress: from, allowHalfOpen: true });
    this.#sockets.push(tcp.on('error', () => undefined));
    await once(tcp, 'connect');
    if (!this.#setup.hasTls || lacks === 'tls') return tcp;
    const { ca, ...identity } = tlsOf('web');
    const shown = lacks === 'certificate' ? {} : identity;
    const socket = connectTls({ socket: tcp, host: '127.0.0.1', ca, ...shown });
    this.#sockets.push(socket.on('error', () => undefined));
    this.#tcpOf.set(socket, tcp);
    await once(socket, 'secureConnect');
    return socket;
  }

  /** Ends a connection from `dial` with a TCP reset. */
  reset(socket: Socket): void {
    (this.#tcpOf.get(socket) ?? socket).resetAndDestroy();
  }

  /** Runs `work`, and checks that an old and a new client are served and that the leader stays. */
  async survives(work: () => Promise<void>): Promise<void> {
    const before = await this.leader.report();
    const bystander = await Bystander.connect(this.leader.address, this.#clientOptions);
    try {
      await work();
      const { served } = bystander;
      await until('the other client', () => bystander.served > served || !this.leader.lives, {
        withinMs: 30_000,
      });
      const { role, term } = await this.leader.report();
      assert.deepEqual({ role, term }, { role: 'leader', term: before.term });
      await this.put('newcomer', 'is served');
    } finally {
      for (const socket of this.#sockets.splice(0)) socket.destroy();
      await bystander.stop();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets.splice(0)) socket.destroy();
    await Promise.all([this.leader, this.#followers].map((node) => node[Symbol.asyncDispose]()));
  }
}
