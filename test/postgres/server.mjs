/** A temporary PostgreSQL server on loopback, from Debian's package, which is installed if missing. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { Guard } from '../../dist/jepsen-lite/real/guard.js';
import { freePorts } from '../../dist/test/support/ports.js';
import { until } from '../../dist/test/support/until.js';

const VERSIONS = '/usr/lib/postgresql';
const USER = 'postgres';
const SETTINGS = {
  listen_addresses: '127.0.0.1',
  unix_socket_directories: '',
  // A kill leaves the system's cache intact, so syncs would only take time.
  fsync: 'off',
  // With these two, a kill loses the newest commits of a store that relies on the default.
  synchronous_commit: 'off',
  wal_writer_delay: '10s',
};

function programPath(name) {
  const versions = existsSync(VERSIONS) ? readdirSync(VERSIONS) : [];
  return versions.map((version) => join(VERSIONS, version, 'bin', name)).findLast(existsSync);
}

function install() {
  if (programPath('initdb') !== undefined) return;
  console.log('PostgreSQL is missing: installing the package postgresql');
  const options = { stdio: 'inherit', env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' } };
  execFileSync('apt-get', ['update', '-q'], options);
  execFileSync('apt-get', ['install', '-qy', '--no-install-recommends', 'postgresql'], options);
}

const idOf = (option) => Number(execFileSync('id', [option, USER], { encoding: 'utf8' }));

/** PostgreSQL does not run as root. */
function serverUser() {
  if (process.getuid() !== 0) return { uid: process.getuid(), gid: process.getgid() };
  return { uid: idOf('-u'), gid: idOf('-g') };
}

/** Runs one statement on its own connection, and resolves to the rows. */
export async function query(url, text, values) {
  const client = new pg.Client(url);
  client.on('error', () => undefined);
  try {
    await client.connect();
    return (await client.query(text, values)).rows;
  } finally {
    await client.end();
  }
}

/** A process that has ended has no state, or is a zombie until its parent collects it. */
function hasEnded(pid) {
  try {
    return /\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return true;
  }
}

export class PostgresServer {
  #directory;
  #port;
  #user = serverUser();
  #guard;
  #process;

  constructor(port) {
    this.#port = port;
    this.#directory = mkdtempSync(join(tmpdir(), 'holdfast-postgres-'));
    this.#guard = Guard.start(this.#directory);
    chownSync(this.#directory, this.#user.uid, this.#user.gid);
    const args = ['--pgdata=data', `--username=${USER}`, '--auth=trust', '--no-sync'];
    execFileSync(programPath('initdb'), args, { ...this.#user, cwd: this.#directory });
  }

  static async create() {
    install();
    const [port] = await freePorts(1);
    const server = new PostgresServer(port);
    await server.start();
    return server;
  }

  get url() {
    return `postgres://${USER}@127.0.0.1:${this.#port}/postgres`;
  }

  /** Resolves once the server accepts queries. */
  async start() {
    const settings = Object.entries({ ...SETTINGS, port: this.#port });
    const args = ['-D', 'data', ...settings.map(([name, value]) => `--${name}=${value}`)];
    const options = { ...this.#user, cwd: this.#directory, stdio: ['ignore', 'ignore', 'pipe'] };
    this.#process = spawn(programPath('postgres'), args, options);
    this.#guard.begun(this.#process.pid);
    let log = '';
    this.#process.stderr.on('data', (text) => (log = `${log}${text}`.slice(-2000)));
    const patience = { everyMs: 50, withinMs: 60_000, retriesErrors: true };
    await until(
      () => `PostgreSQL starts, and has logged ${log}`,
      () => query(this.url, 'SELECT 1'),
      patience,
    );
  }

  /** Kills the server and all of its processes at once, so that none can finish its work. */
  async kill() {
    const { pid } = this.#process;
    const exited = once(this.#process, 'exit');
    // While it is stopped, it starts no further process.
    this.#process.kill('SIGSTOP');
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g);
    for (const child of children) process.kill(Number(child), 'SIGKILL');
    this.#process.kill('SIGKILL');
    await exited;
    this.#guard.ended(pid);
    await until("the server's processes end", () => children.every(hasEnded));
  }

  /** Stops the server, and deletes its data. */
  async remove() {
    if (this.#process.exitCode === null && this.#process.signalCode === null) {
      const exited = once(this.#process, 'exit');
      this.#process.kill('SIGQUIT');
      await exited;
      this.#guard.ended(this.#process.pid);
    }
    await this.#guard.close();
  }
}
