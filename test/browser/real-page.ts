/** A cluster of three processes, and the ways in which an operator opens its live page. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { CLI, ProcessCluster } from '../../jepsen-lite/real/process-cluster.ts';
import { connect, type HoldfastClient, type Registry } from '../../src/client/index.ts';
import { freePorts } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { browser } from './browser.ts';

const WAYS = ['directly', 'with a login', 'through `holdfast page`'] as const;
type Way = (typeof WAYS)[number];

const SECRET = 'the-secret-of-this-cluster-0123456789';
const PASSWORD = 'a long password';

export interface View {
  readonly page: Page;
  readonly value: Locator;
  readonly ttl: Locator;
  /** Finds a button of the side panel. */
  readonly button: (name: string) => Locator;
}

interface Opening {
  readonly user?: string;
  readonly node?: string;
}

export class RealPage {
  readonly #way: Way;
  readonly #directory = mkdtempSync(join(tmpdir(), 'holdfast-page-'));
  /** The processes of `holdfast page` and their addresses, by the node that they lead to. */
  readonly #proxies = new Map<string, { readonly child: ChildProcess; readonly url: string }>();
  #client!: HoldfastClient;
  cluster!: ProcessCluster;

  constructor(way: Way) {
    this.#way = way;
  }

  /** The registry of the program `billing`, which has all permissions. */
  get registry(): Registry {
    return this.#client.registry;
  }

  get #secret(): string | undefined {
    return this.#way === 'through `holdfast page`' ? SECRET : undefined;
  }

  async start(): Promise<void> {
    const secret = this.#secret;
    this.cluster = await ProcessCluster.start({
      nodes: 3,
      store: 'file',
      directory: this.#directory,
      // Logins need this or TLS.
      serveArguments: this.#way === 'with a login' ? ['--insecure'] : [],
      argumentsOf: (id) => ['--audit', join(this.#directory, `audit-${id}`)],
      environmentOf: () => (secret === undefined ? {} : { HOLDFAST_SECRET: secret }),
    });
    const { endpoints } = this.cluster;
    const options = { endpoints, secret, name: 'billing', requestTimeout: '60s' };
    this.#client = await connect(options);
    if (this.#way !== 'with a login') return;
    await this.registry.access.addUser('ops', { roles: ['root'], password: PASSWORD });
    await this.#client.close();
    this.#client = await connect({ ...options, user: 'ops', password: PASSWORD });
    await this.registry.access.enableAuth();
  }

  async stop(): Promise<void> {
    for (const { child } of this.#proxies.values()) child.kill('SIGKILL');
    await this.#client.close();
    await this.cluster.stop();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Adds a user whose role has these permissions for the keys and locks under `prefix`. */
  async addUser(name: string, to: ('read' | 'write' | 'lock')[], prefix: string): Promise<void> {
    const { access } = this.registry;
    await access.addRole(name);
    await access.grant(name, { to, prefix });
    await access.addUser(name, { roles: [name], password: PASSWORD });
  }

  leader(): Promise<string> {
    const found = async (): Promise<string | undefined> =>
      (await this.#client.status()).find(({ status }) => status?.role === 'leader')?.status?.id;
    return until('a leader', found, { withinMs: 60_000, everyMs: 50, retriesErrors: true });
  }

  /** Opens a view, such as `keys?open=a`, on the page of `node`, or else of the leader. */
  async open(view: string, { user = 'ops', node }: Opening = {}): Promise<View> {
    const url = await this.#urlOf(node ?? (await this.leader()));
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    page.setDefaultTimeout(30_000);
    await page.goto(`${url}#${view}`);
    if (this.#way === 'with a login') {
      await page.getByLabel('User').fill(user);
      await page.getByLabel('Password').fill(PASSWORD);
      await page.getByRole('button', { name: 'Log in' }).click();
      await page.getByRole('button', { name: 'Log out' }).waitFor();
    }
    const panel = page.getByRole('complementary', { name: 'Details' });
    return {
      page,
      value: panel.getByRole('textbox', { name: 'Value' }),
      ttl: panel.getByRole('textbox', { name: 'TTL' }),
      button: (name) => panel.getByRole('button', { name, exact: true }),
    };
  }

  async #urlOf(node: string): Promise<string> {
    const endpoint = this.cluster.endpoint(node);
    if (this.#secret === undefined) return `http://${endpoint}/`;
    const known = this.#proxies.get(node);
    if (known !== undefined) return known.url;
    const [port] = await freePorts(1);
    const args = [CLI, 'page', '--port', `${port}`, '--endpoints', endpoint];
    const env = { ...process.env, HOLDFAST_SECRET: SECRET };
    const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
    const url = String((await once(child.stdout, 'data'))[0]).trim();
    this.#proxies.set(node, { child, url });
    return url;
  }

  /** Waits until the audit files have this many lines of the page that mention `key`. */
  audited(key: string, count: number): Promise<Record<string, unknown>[]> {
    return until(`${count} lines about ${key} in the audit log`, () => {
      const lines = this.cluster.ids
        .flatMap((id) => readFileSync(join(this.#directory, `audit-${id}`), 'utf8').split('\n'))
        .filter((line) => line.endsWith('}') && line.includes(JSON.stringify(key)))
        .map((line) => JSON.parse(line) as Record<string, unknown>)
        .filter(({ client }) => client === 'the live page');
      return lines.length >= count && lines;
    });
  }
}

/** Defines the tests of `define` once for each way, with a cluster of its own. */
export function eachWay(define: (real: RealPage, hasLogins: boolean) => void): void {
  for (const way of WAYS) {
    describe(`the page, opened ${way}`, () => {
      const real = new RealPage(way);
      before(() => real.start());
      afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));
      after(() => real.stop());
      define(real, way === 'with a login');
    });
  }
}

/** Waits until the field has this text. */
export async function holds(field: Locator, text: string): Promise<void> {
  let seen = '';
  await until(
    () => `the field has "${text}", not "${seen}"`,
    async () => (seen = await field.inputValue()) === text,
    { everyMs: 50 },
  );
}
