/** The processes of a `Holdfast.service` with a secret, and what a run does to them. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Guard } from '../../../jepsen-lite/real/guard.ts';
import { connect, statusOf, type ConnectOptions } from '../../../src/client/index.ts';
import type { Build } from '../builds.ts';
import { Fleet, type Replica } from '../replicas/fleet.ts';
import { checkNotes, countsOf, notesIn } from './ledger.ts';
import { LEDGER, NAME, OLD_IN_MEMORY, SESSION_TTL_MS } from './settings.ts';

/** Where the old release has its data. Replicas of the new build always have disks. */
export const LAYOUTS = ['one folder', 'memory with backups', 'memory', 'disks'] as const;
export type Layout = (typeof LAYOUTS)[number];

const PROGRAM = new URL('./service-main.js', import.meta.url);
const FREEZE_MS = SESSION_TTL_MS + 2_000;

export class Deployment {
  readonly fleet: Fleet;
  readonly #layout: Layout;
  readonly hasBackups: boolean;
  readonly #data: string;
  readonly #backups: string;
  readonly #ledger: string;
  readonly #secret = randomBytes(32).toString('hex');
  readonly #killed = new Set<number>();

  constructor(layout: Layout, directory: string, guard: Guard) {
    this.#layout = layout;
    this.hasBackups = layout === 'one folder' || layout === 'memory with backups';
    this.#data = join(directory, 'data');
    this.#backups = join(directory, 'backups');
    this.#ledger = join(directory, 'ledger');
    mkdirSync(this.#backups);
    const variables = {
      [LEDGER]: this.#ledger,
      HOLDFAST_SECRET: this.#secret,
      ...(this.hasBackups && { HOLDFAST_BACKUPS: this.#backups, HOLDFAST_BACKUP_INTERVAL: '1s' }),
      ...(layout !== 'disks' && { [OLD_IN_MEMORY]: 'true' }),
      ...(layout === 'one folder' && { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: this.#data }),
    };
    const program = { main: PROGRAM, variables };
    // A replica that stops before its successor starts would wait for most of `handOver`.
    const handOver = layout === 'disks' ? '2s' : '20s';
    this.fleet = new Fleet({ guard, directory, program, holdLevel: true, handOver });
  }

  /** The first deploy. Only replicas without backups need a command for it. */
  async begin(build: Build, count: number): Promise<void> {
    if (this.hasBackups) return await this.start(build, count);
    const placements = Array.from({ length: count }, () => ({}));
    await this.fleet.bootstrap(build, placements, { cluster: NAME, secret: this.#secret });
    await this.#goOn();
  }

  async start(build: Build, count = 1): Promise<void> {
    const placements = Array.from({ length: count }, () => ({}));
    await this.fleet.start(build, placements);
    await this.#goOn();
  }

  /** Replaces processes of the other build, each after its successor is ready. */
  async roll(build: Build, count: number): Promise<void> {
    const others = this.fleet.replicas.filter((one) => one.build !== build);
    assert.ok(others.length >= count);
    for (const old of others.slice(0, count)) {
      await this.start(build);
      await this.fleet.end(old, 'SIGTERM');
    }
    await this.#goOn();
    await this.#savesBackup();
  }

  /** Stops one replica after the other, and starts this build on its disk. */
  async rollInPlace(build: Build): Promise<void> {
    for (const old of this.fleet.replicas) {
      await this.fleet.end(old, 'SIGTERM');
      await this.fleet.start(build, [{ path: old.settings.path }]);
      await this.#goOn();
    }
  }

  /** Stops all replicas at once, and starts this build on their disks. */
  async restartAll(build: Build): Promise<void> {
    const disks = this.fleet.replicas.map(({ settings: { path } }) => ({ path }));
    await Promise.all(this.fleet.replicas.map((one) => this.fleet.end(one, 'SIGTERM')));
    await this.fleet.start(build, disks);
    await this.#goOn();
  }

  async stop(build: Build): Promise<void> {
    for (const one of this.fleet.replicas) {
      if (one.build === build) await this.fleet.end(one, 'SIGTERM');
    }
    await this.#goOn();
  }

  /** The others keep their locks only by the renewals that they leave for the next holder. */
  async freezeAndKillHolder(): Promise<void> {
    const { pid } = this.#holder();
    const holder = this.fleet.replicas.find((one) => one.process.pid === pid)!;
    holder.process.kill('SIGSTOP');
    await sleep(FREEZE_MS);
    this.#killed.add(pid);
    await this.fleet.end(holder, 'SIGKILL');
    await this.#goOn();
  }

  /** Transfers leadership to a replica of this build, and compares all members. */
  async lead(build: Build): Promise<void> {
    const { id, settings } = this.fleet.replicas.find((one) => one.build === build)!;
    await using client = await connect(this.#access());
    await this.fleet.until(`${id} to lead`, async () => {
      // The leader rejects a transfer while it changes the members.
      await client.transfer(id).catch(() => undefined);
      const [own] = await statusOf({ ...this.#access(), endpoints: [settings.listen] });
      return own?.status?.role === 'leader';
    });
    await this.#savesBackup();
    assert.equal((await client.verify()).diverged, false);
  }

  /** Stops all processes at once, and leaves nothing but the backups. */
  async stopAll(): Promise<void> {
    const before = this.#backupNames();
    await Promise.all(this.fleet.replicas.map((one) => this.fleet.end(one, 'SIGTERM')));
    const added = this.#backupNames().filter((name) => !before.includes(name));
    assert.match(added.join(), /-final\./, `no final backup among: ${added.join()}`);
    rmSync(this.#data, { recursive: true, force: true });
  }

  async raiseLevel(): Promise<void> {
    await using client = await connect(this.#access());
    await client.raiseLevel();
    await this.#goOn();
  }

  async rejects(build: Build): Promise<void> {
    const output = await this.fleet.lastWordsOf(build, {});
    assert.match(output, /^failed with wrong-version: /m);
  }

  async check(): Promise<void> {
    const added = countsOf(notesIn(this.#ledger), 'added');
    await this.fleet.until('every job to run', () => {
      const ran = new Set(countsOf(notesIn(this.#ledger), 'ran'));
      return added.every((count) => ran.has(count));
    });
    await this.#goOn();
  }

  /** Waits until each process has begun and ended a round, and checks the ledger. */
  async #goOn(): Promise<void> {
    const from = notesIn(this.#ledger).length;
    await this.fleet.until('every process to count', () => {
      const notes = notesIn(this.#ledger).slice(from);
      const notesOf = (one: Replica) => notes.filter(({ pid }) => pid === one.process.pid);
      return this.fleet.replicas.every((one) => countsOf(notesOf(one), 'added').length >= 2);
    });
    checkNotes(notesIn(this.#ledger), this.#killed);
  }

  /** A leader saves one only if it finds its own cluster in the record of the storage's owner. */
  async #savesBackup(): Promise<void> {
    if (!this.hasBackups) return;
    const before = this.#backupNames();
    await this.fleet.until('a backup', () =>
      this.#backupNames().some((name) => !before.includes(name)),
    );
  }

  #backupNames(): string[] {
    return readdirSync(this.#backups).filter((name) => name.endsWith('.hfb.gz'));
  }

  #holder(): { readonly pid: number; readonly address: string } {
    return JSON.parse(readFileSync(join(this.#data, 'holdfast-holder/address'), 'utf8'));
  }

  #access(): ConnectOptions {
    const endpoints =
      this.#layout === 'one folder' ? [this.#holder().address] : this.fleet.addresses;
    return { endpoints, clusterName: NAME, secret: this.#secret, requestTimeout: '20s' };
  }
}
