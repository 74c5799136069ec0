/** A PostgreSQL server, and the Patroni that manages it. */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { chownSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Guard } from '../../../jepsen-lite/real/guard.ts';
import { ManagedProcess } from '../../../jepsen-lite/real/managed-process.ts';
import { freePorts } from '../../support/ports.ts';

const run = promisify(execFile);

const VERSIONS = '/usr/lib/postgresql';
/** PostgreSQL does not run as root. */
const USER = 'postgres';
/** The shortest that Patroni allows, in seconds. */
const TIMES = { ttl: 20, loop_wait: 1, retry_timeout: 3 };
const TIMEOUT_MS = 10_000;
const KEPT_LINES = 20;

export interface PostgresOptions {
  readonly name: string;
  /** Other users must be able to enter it. */
  readonly directory: string;
  /** The addresses that Patroni uses as etcd's. */
  readonly endpoints: readonly string[];
  readonly guard: Guard;
}

export class PostgresServer {
  readonly #patroni: ManagedProcess;
  readonly #data: string;
  readonly #port: number;
  readonly #api: string;
  readonly #guard: Guard;
  readonly #lines: string[] = [];

  private constructor({ name, directory, endpoints, guard }: PostgresOptions, ports: number[]) {
    const [port = 0, apiPort = 0] = ports;
    const own = join(directory, name);
    const owner = ownerOf(USER);
    mkdirSync(own);
    if (owner !== undefined) chownSync(own, owner.uid, owner.gid);
    this.#guard = guard;
    this.#port = port;
    this.#data = join(own, 'data');
    this.#api = `127.0.0.1:${apiPort}`;
    const file = join(own, 'patroni.json');
    const settings = {
      scope: 'judge',
      name,
      restapi: { listen: this.#api, connect_address: this.#api },
      etcd3: { hosts: endpoints },
      bootstrap: { dcs: TIMES, initdb: [{ encoding: 'UTF8' }, { auth: 'trust' }] },
      postgresql: {
        listen: `127.0.0.1:${port}`,
        connect_address: `127.0.0.1:${port}`,
        data_dir: this.#data,
        pgpass: join(own, 'pgpass'),
        basebackup: [{ checkpoint: 'fast' }],
        bin_dir: join(VERSIONS, readdirSync(VERSIONS).at(-1)!, 'bin'),
        pg_hba: ['host all all 127.0.0.1/32 trust', 'host replication all 127.0.0.1/32 trust'],
        authentication: { superuser: { username: USER }, replication: { username: 'replicator' } },
        parameters: { unix_socket_directories: own, fsync: 'off', shared_buffers: '16MB' },
      },
    };
    // JSON is valid YAML.
    writeFileSync(file, JSON.stringify(settings));
    const child = spawn('patroni', [file], { ...owner, cwd: own, detached: true });
    this.#patroni = new ManagedProcess(child, {
      guard,
      leadsGroup: true,
      onLine: (line) => {
        this.#lines.push(line);
        if (this.#lines.length > KEPT_LINES) this.#lines.shift();
      },
      onExit: () => undefined,
    });
  }

  static async start(options: PostgresOptions): Promise<PostgresServer> {
    return new PostgresServer(options, await freePorts(2));
  }

  /** The newest lines of Patroni's log. */
  get log(): string {
    return this.#lines.join('\n');
  }

  async isLeader(): Promise<boolean> {
    const response = await fetch(`http://${this.#api}/primary`, {
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }).catch(() => undefined);
    await response?.arrayBuffer();
    return response?.status === 200;
  }

  /** Resolves to what the query prints. */
  async sql(query: string): Promise<string> {
    const where = ['-h', '127.0.0.1', '-p', String(this.#port), '-U', USER, '-d', 'postgres'];
    const options = { timeout: TIMEOUT_MS };
    return (await run('psql', [...where, '-XAtc', query], options)).stdout.trim();
  }

  /** Registers PostgreSQL's current process with the guard, since it leads its own session. */
  watchOver(): number | undefined {
    try {
      const pid = Number(readFileSync(join(this.#data, 'postmaster.pid'), 'utf8').split('\n')[0]);
      this.#guard.begun(pid);
      return pid;
    } catch {
      return undefined;
    }
  }

  /** Kills PostgreSQL and Patroni together, as a crash of their machine would. */
  async kill(): Promise<void> {
    const pid = this.watchOver();
    this.#patroni.kill('SIGKILL');
    if (pid !== undefined) process.kill(pid, 'SIGKILL');
    await this.#patroni.exited;
  }

  /** Has Patroni stop PostgreSQL and itself. */
  async stop(): Promise<void> {
    this.watchOver();
    this.#patroni.kill('SIGTERM');
    const timer = setTimeout(() => void this.kill(), TIMEOUT_MS);
    await this.#patroni.exited;
    clearTimeout(timer);
  }
}

/** Only root can start programs as another user. */
function ownerOf(user: string): { readonly uid: number; readonly gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const idOf = (option: string): number =>
    Number(spawnSync('id', [option, user], { encoding: 'utf8' }).stdout);
  return { uid: idOf('-u'), gid: idOf('-g') };
}
