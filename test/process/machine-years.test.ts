/**
 * The years of a state machine in real processes, with a client that writes throughout: a
 * refactoring, a wrong edit and its rollback, a large migration, and a restore.
 *
 * `npm run test:node` adds a change of Node.js: it sets EARLIER_NODE to the binary that began it.
 * With `--quick` it runs only that change, since `test:long` has the others.
 */
import assert from 'node:assert/strict';
import { execFileSync, fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { statusOf } from 'holdfast/client';
import { connect, FileLogStore, restoreBackup, saveBackup } from 'holdfast';
import type { HoldfastClient } from 'holdfast';
import { freePorts } from '../support/ports.ts';
import { runInit } from '../support/init.ts';
import { inThird } from '../support/thirds.ts';
import type { LedgerOptions } from './ledger-node.ts';
import { compoundDebts, ledgerOf, type Edition } from './ledger.ts';

const { EARLIER_NODE, TEST_QUICK } = process.env;
const CUSTOMERS = TEST_QUICK === undefined ? 300_000 : 60_000;
const PER_IMPORT = 10_000;
const PATIENT = { timeout: '60s' } as const;
const ledger = ledgerOf('first');

interface Running {
  readonly place: number;
  readonly child: ChildProcess;
  readonly lines: string[];
}

/** Three processes. A fixed peer restarts on its data, and a new, empty replica replaces an old. */
class Deployment implements AsyncDisposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'holdfast-years-'));
  readonly running = new Set<Running>();
  readonly lines: string[] = [];
  readonly addresses: readonly string[];
  /** The Node.js of the processes that start from now on. */
  execPath = EARLIER_NODE ?? process.execPath;
  readonly #hasReplicas: boolean;
  /** Raised for each new set of data directories. */
  #generation = 0;

  constructor(hasReplicas: boolean, addresses: readonly string[]) {
    this.#hasReplicas = hasReplicas;
    this.addresses = addresses;
  }

  get #peers(): Record<string, string> {
    return Object.fromEntries(this.addresses.map((address, place) => [`n${place}`, address]));
  }

  get #listing(): string {
    return join(this.directory, 'replicas');
  }

  #list(): void {
    const addresses = [...this.running].map(({ place }) => this.addresses[place]);
    writeFileSync(`${this.#listing}.new`, addresses.join());
    renameSync(`${this.#listing}.new`, this.#listing);
  }

  #pathOf(place: number): string {
    return join(this.directory, `${this.#generation}-${place}`);
  }

  #spawn(place: number, edition: Edition, first: { readonly restore?: string } = {}): Running {
    if (this.#hasReplicas) this.#generation++;
    const cluster = this.#hasReplicas ? first : { id: `n${place}`, peers: this.#peers };
    const listen = this.addresses[place]!;
    const options: LedgerOptions = {
      edition,
      path: this.#pathOf(place),
      listen,
      listing: this.#listing,
      cluster,
    };
    const child = fork(
      new URL('ledger-node.js', import.meta.url),
      [JSON.stringify(options)],
      // Source maps would slow the start of each process.
      { execArgv: [], execPath: this.execPath },
    );
    const one: Running = { place, child, lines: [] };
    child.on('message', (line: string) => {
      one.lines.push(line);
      this.lines.push(`${place} ${line}`);
    });
    this.running.add(one);
    this.#list();
    return one;
  }

  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    for (const endAt = Date.now() + 60_000; !(await holds()); await sleep(20)) {
      assert.ok(
        Date.now() < endAt,
        `not within 60 s: ${what}\n${this.lines.slice(-40).join('\n')}`,
      );
    }
  }

  async status({ place }: Running) {
    return (await statusOf({ endpoints: [this.addresses[place]!] }))[0]?.status;
  }

  #ready(one: Running): Promise<void> {
    return this.until(`process ${one.place} is ready`, async () => {
      return one.lines.includes('started') && (await this.status(one))?.ready === true;
    });
  }

  async #end(one: Running, signal: NodeJS.Signals): Promise<void> {
    this.running.delete(one);
    if (one.child.kill(signal)) await once(one.child, 'exit');
    this.#list();
  }

  /** Starts a new cluster, from a backup if one is given. */
  async begin(edition: Edition, restore?: string): Promise<void> {
    await this.#killAll();
    this.#generation++;
    for (const place of this.addresses.keys()) {
      if (restore !== undefined && !this.#hasReplicas) {
        const store = new FileLogStore({ path: this.#pathOf(place) });
        await restoreBackup({ file: restore, store, id: `n${place}`, peers: this.#peers });
      }
    }
    const first = restore === undefined ? {} : { restore };
    const all = [0, 1, 2].map((place) => this.#spawn(place, edition, first));
    if (this.#hasReplicas) await runInit({ discover: this.addresses });
    await Promise.all(all.map((one) => this.#ready(one)));
  }

  /** Deploys to one process, and waits until the new one is ready. */
  async replace(old: Running, edition: Edition): Promise<Running> {
    const taken = new Set([...this.running].map(({ place }) => place));
    if (!this.#hasReplicas) await this.#end(old, 'SIGTERM');
    const place = this.#hasReplicas ? [0, 1, 2, 3].find((one) => !taken.has(one))! : old.place;
    const next = this.#spawn(place, edition);
    await this.#ready(next);
    if (this.#hasReplicas) await this.#end(old, 'SIGTERM');
    return next;
  }

  async deploy(edition: Edition): Promise<void> {
    for (const old of Array.from(this.running)) await this.replace(old, edition);
  }

  /** Deploys the wrong edit to one process that does not lead, and rolls it back. */
  async tryWrongEdit(): Promise<void> {
    const all = [...this.running];
    const roles = await Promise.all(all.map(async (one) => (await this.status(one))?.role));
    const follower = all[roles.indexOf('follower')]!;
    if (!this.#hasReplicas) await this.#end(follower, 'SIGTERM');
    const free = [0, 1, 2, 3].find((one) => [...this.running].every(({ place }) => place !== one));
    const wrong = this.#spawn(free!, 'wrong');
    await this.until('the wrong edit is noticed', () => {
      return wrong.lines.some((line) => /^warn state machine ledger .*log index/.test(line));
    });
    await this.#end(wrong, 'SIGTERM');
    if (!this.#hasReplicas) await this.#ready(this.#spawn(wrong.place, 'refactored'));
  }

  async #killAll(): Promise<void> {
    await Promise.all([...this.running].map((one) => this.#end(one, 'SIGKILL')));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#killAll();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Pays one invoice after another during `work`, and returns their number. No call may fail. */
async function payingDuring(client: HoldfastClient, work: () => Promise<void>): Promise<number> {
  const progress = { paid: 0, isOver: false };
  const pay = async (): Promise<void> => {
    for (; !progress.isOver; await sleep(50)) {
      const command = { type: 'pay', invoice: progress.paid } as const;
      const { result } = await client.machine(ledger).propose(command, PATIENT);
      assert.equal(result, ++progress.paid);
    }
  };
  await Promise.all([pay(), work().finally(() => (progress.isOver = true))]);
  return progress.paid;
}

/** Follows the manual: no command that depends on Node.js arrives during the change. */
async function changeNode(cluster: Deployment, client: HoldfastClient): Promise<void> {
  await client.machine(ledger).propose({ type: 'lend' }, PATIENT);
  cluster.lines.length = 0;
  cluster.execPath = process.execPath;
  await cluster.deploy('refactored');
  for (const { lines } of cluster.running) assert.ok(lines.includes(process.version));
  assert.doesNotMatch(cluster.lines.join('\n'), /^\d error | diverged /m);
  const { debts } = await client.machine(ledger).query(undefined, PATIENT);
  assert.deepEqual(debts, debtsOn(EARLIER_NODE!));
  assert.equal((await client.verify(PATIENT)).diverged, false);
}

function debtsOn(execPath: string): number[] {
  const code = `JSON.stringify((${String(compoundDebts)})())`;
  return JSON.parse(execFileSync(execPath, ['--print', code], { encoding: 'utf8' }));
}

async function migrate(cluster: Deployment, client: HoldfastClient): Promise<void> {
  for (let count = 0; count < CUSTOMERS; count += PER_IMPORT) {
    await client.machine(ledger).propose({ type: 'import', count: PER_IMPORT }, PATIENT);
  }
  const lock = await client.registry.acquire('reports', PATIENT);
  await client.raiseLevel(PATIENT);
  await cluster.until('version 2 is active on all', () =>
    [...cluster.running].every(({ lines }) =>
      lines.some((line) => /version 2 .* is active/.test(line)),
    ),
  );
  const runs = [...cluster.running].map(({ lines }) => lines.filter((one) => one === 'migration'));
  assert.deepEqual([runs.flat().length, lock.signal.aborted], [3, false]);
}

async function restoreAll(cluster: Deployment, client: HoldfastClient): Promise<void> {
  const file = join(cluster.directory, 'backup');
  const ids = (): string[] =>
    cluster.lines.flatMap((line) => /^\d effect (.*)/.exec(line)?.[1] ?? []);
  await client.machine(ledger).propose({ type: 'plan' }, PATIENT);
  await saveBackup(client.backup(), file);
  await cluster.until('the reminder', () => ids().length > 0);
  const [before] = ids();
  await client.close();
  cluster.lines.length = 0;
  await cluster.begin('migrating', file);
  await cluster.until('the repeated reminder', () => ids().length > 0);
  assert.equal(ids()[0], before);
}

async function liveThroughYears(hasReplicas: boolean): Promise<void> {
  const endpoints = (await freePorts(hasReplicas ? 4 : 3)).map((port) => `127.0.0.1:${port}`);
  await using cluster = new Deployment(hasReplicas, endpoints);
  await cluster.begin('first');
  await using client = await connect({ endpoints });
  if (EARLIER_NODE !== undefined && TEST_QUICK !== undefined) {
    await payingDuring(client, () => changeNode(cluster, client));
    return;
  }
  const paid = await payingDuring(client, async () => {
    await cluster.deploy('refactored');
    assert.doesNotMatch(cluster.lines.join('\n'), /^\d error | diverged /m);
    await cluster.tryWrongEdit();
    if (EARLIER_NODE !== undefined) await changeNode(cluster, client);
    await cluster.deploy('migrating');
    await migrate(cluster, client);
  });
  const debts = EARLIER_NODE === undefined ? [] : debtsOn(EARLIER_NODE);
  const totals = { paid, debts, refunded: 0, customers: CUSTOMERS, withPlan: CUSTOMERS };
  assert.deepEqual(await client.machine(ledger).query(undefined, PATIENT), totals);
  await restoreAll(cluster, client);
  await using later = await connect({ endpoints });
  assert.deepEqual(await later.machine(ledger).query(undefined, PATIENT), totals);
}

void describe('the years of a state machine', { concurrency: true }, () => {
  test('[SM-893] with fixed peers', inThird(1), () => liveThroughYears(false));
  test('[SM-893] with replicas', () => liveThroughYears(true));
});
