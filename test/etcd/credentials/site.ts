/** A small cluster with TLS and closed access, in which the user `ada` has all rights. */
import assert from 'node:assert/strict';
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import {
  connect,
  Holdfast,
  MemoryLogStore,
  type ClusterAccess,
  type HoldfastNode,
  type LogStore,
  type RegistryNodeOptions,
} from '../../../src/index.ts';
import {
  createNode,
  defaultSettings,
  systemEnvironment,
  type NodeId,
} from '../../../src/node/index.ts';
import { RegistryStateMachine } from '../../../src/registry/index.ts';
import { TcpTransport } from '../../../src/transport/index.ts';
import { parseAddress } from '../../../src/wire/index.ts';
import { SETTINGS } from '../../embed/support/cluster.ts';
import { certify, type Certified } from '../../embed/support/certificates.ts';
import { skipFileWithout } from '../../support/tools.ts';
import { until } from '../../support/until.ts';
import { freeAddresses } from '../../support/ports.ts';
import { https, type Credential, type Target } from './ways-in.ts';

skipFileWithout('openssl');

export const ROOT: Certified = await certify('root');
/** Clients may have certificates of this authority, too. */
export const OTHER_ROOT: Certified = await certify('other');
export const OWN: Readonly<Record<string, Certified>> = {
  a: await certify('a', { by: ROOT }),
  b: await certify('b', { by: ROOT }),
};
const CLUSTER_NAME = 'credentials';
export const ADA = { user: 'ada', password: 'her password' };

interface Reply {
  readonly status: number | undefined;
  readonly text: string;
  readonly cookie: string;
}

type OptionsOf = (id: string) => Partial<RegistryNodeOptions>;

export class Site implements Target, AsyncDisposable {
  readonly ca: string = ROOT.cert;
  readonly nodes: Map<string, HoldfastNode> = new Map();
  store: LogStore = new MemoryLogStore();
  readonly #peers: Readonly<Record<string, string>>;
  readonly #optionsOf: OptionsOf;

  private constructor(peers: Readonly<Record<string, string>>, optionsOf: OptionsOf) {
    this.#peers = peers;
    this.#optionsOf = optionsOf;
  }

  /** Clients use the node `a`. With `holdLevel` it is alone, and stays at level 3. */
  static async start(
    ids: readonly string[] = ['a'],
    optionsOf: OptionsOf = () => ({}),
    signal: AbortSignal = AbortSignal.timeout(60_000),
  ): Promise<Site> {
    const addresses = await freeAddresses(ids.length);
    const site = new Site(Object.fromEntries(ids.map((id, i) => [id, addresses[i]!])), optionsOf);
    try {
      await site.#setUp(ids, signal);
    } catch (error) {
      // Nodes that are left running would keep the process from ending.
      await site[Symbol.asyncDispose]();
      throw error;
    }
    return site;
  }

  async #setUp(ids: readonly string[], signal: AbortSignal): Promise<void> {
    const isHeld = this.#optionsOf('a').holdLevel === true;
    if (isHeld) await this.#foundAtLevel3();
    const starts = ids.map((id) => this.startNode(id, OWN[id], signal));
    await Promise.allSettled(starts);
    await Promise.all(starts);
    await this.node.registry.revision({ timeout: '60s', signal });
    await until('the level', () => this.node.status().level?.level === (isHeld ? 3 : NEWEST_LEVEL));
    await this.access.addUser('admin', { roles: ['root'], certificate: 'admin' });
    await this.access.addUser('ada', { roles: ['root'] });
    await this.access.enableAuth();
  }

  async #foundAtLevel3(): Promise<void> {
    const environment = systemEnvironment();
    const id = 'a' as NodeId;
    const node = createNode({
      id,
      clusterName: CLUSTER_NAME,
      address: this.address,
      peers: new Map([[id, this.address]]),
      store: this.store,
      transport: new TcpTransport({ ...parseAddress(this.address), environment }),
      stateMachine: new RegistryStateMachine(),
      environment,
      settings: { ...defaultSettings, ...SETTINGS },
      newestLevel: 3,
    });
    await node.start();
    await until('level 3', () => node.level === 3);
    await node.stop();
  }

  get node(): HoldfastNode {
    return this.nodes.get('a')!;
  }

  get address(): string {
    return this.#peers['a']!;
  }

  get access(): ClusterAccess {
    return this.node.registry.access;
  }

  async startNode(
    id = 'a',
    { cert, key }: Certified = OWN[id]!,
    signal?: AbortSignal,
  ): Promise<void> {
    const ca = ROOT.cert + OTHER_ROOT.cert;
    const node = await Holdfast.start({
      id,
      clusterName: CLUSTER_NAME,
      peers: this.#peers,
      store: id === 'a' ? this.store : new MemoryLogStore(),
      settings: { ...SETTINGS, electionTimeoutMs: 500 },
      http: true,
      etcd: true,
      tls: { ca, cert, key, clientCertificates: 'optional' },
      log: () => undefined,
      ...(signal && { signal }),
      ...this.#optionsOf(id),
    });
    this.nodes.set(id, node);
  }

  /** Removes Ada's login of this type. */
  async removeLogin(type: string): Promise<void> {
    const ada = (await this.access.users()).find(({ name }) => name === 'ada')!;
    await this.access.removeLogin(ada.logins.find((login) => login.type === type)!.id);
  }

  /** Creates a token for Ada as a client with `token`. */
  async derive(token: string): Promise<string> {
    await using client = await connect({ endpoints: [this.address], tls: { ca: this.ca }, token });
    return (await client.registry.access.createToken('ada')).token;
  }

  async post(
    path: string,
    body: object,
    { cookie, ...credential }: Credential = {},
  ): Promise<Reply> {
    const client = https(this, credential);
    const headers = { 'content-type': 'application/json', ...(cookie && { cookie }) };
    const response = await client.send(path, headers, body);
    const text = Buffer.concat(await response.toArray()).toString();
    await client.disconnect();
    return { status: response.statusCode, text, cookie: response.headers['set-cookie']?.[0] ?? '' };
  }

  async etcdToken(): Promise<string> {
    const body = { name: ADA.user, password: ADA.password };
    const { text } = await this.post('/v3/auth/authenticate', body);
    return (JSON.parse(text) as { token: string }).token;
  }

  async pageCookie(): Promise<string> {
    const { status, text, cookie } = await this.post('/login', ADA);
    assert.equal(status, 200, text);
    return cookie.split(';')[0]!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.stop()));
  }
}
