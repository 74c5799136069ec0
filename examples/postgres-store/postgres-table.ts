/**
 * A `ByteStore` in one table of PostgreSQL, on the package `pg`.
 *
 * One connection holds the table's lock and makes all writes. So a node that has lost the lock
 * cannot write any more, and stops before it serves stale reads. Connect directly: a pooler such as
 * PgBouncer may change the connection.
 */
import { HoldfastError, type ByteStore } from 'holdfast';
import pg from 'pg';

const TABLE_NAME = /^[a-z_][a-z0-9_]{0,62}$/;
/** Ends the wait for a server that is cut off. */
const TIMEOUT_MS = 30_000;
/** Ten probes follow, a second apart. So a cut is noticed before the server frees the lock. */
const KEEP_ALIVE_MS = 5_000;

const SETTINGS = `
  -- A write must be on disk before it is acknowledged, whatever the server's default is.
  SELECT set_config('synchronous_commit', 'on', false)
    WHERE current_setting('synchronous_commit') = 'off';
  -- The server frees the lock of a machine that has been silent for 25 s.
  SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3;
`;

/** The errors of PostgreSQL for which Holdfast has a code. */
const LOCK_NOT_AVAILABLE = '55P03';
const DISK_FULL = '53100';

export class PostgresTable implements ByteStore {
  readonly #url: string;
  readonly #name: string;
  readonly #table: string;
  #client: pg.Client | undefined;
  #loss: Error | undefined;

  /** `url` is like `postgres://user@host/database`. Each node needs its own `table`. */
  constructor(url: string, table: string) {
    if (!TABLE_NAME.test(table)) {
      const rule = 'use up to 63 lowercase letters, digits and underscores, and no digit first';
      throw new HoldfastError('invalid-argument', `'${table}' is no name for a table: ${rule}`);
    }
    this.#url = url;
    this.#name = table;
    this.#table = `"${table}"`;
  }

  async open(): Promise<void> {
    await this.#connectAndLock();
    const columns = 'key text PRIMARY KEY, value bytea NOT NULL';
    await this.#query(`CREATE TABLE IF NOT EXISTS ${this.#table} (${columns})`);
  }

  async keys(): Promise<string[]> {
    const rows = await this.#query<{ key: string }>(`SELECT key FROM ${this.#table}`);
    return rows.map(({ key }) => key);
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    const select = `SELECT value FROM ${this.#table} WHERE key = $1`;
    const [row] = await this.#query<{ value: Buffer }>(select, [key]);
    return row?.value;
  }

  /** One statement is one transaction, so it makes all changes or none. */
  async write(changes: ReadonlyMap<string, Uint8Array | undefined>): Promise<void> {
    const deleted = [...changes.keys()].filter((key) => changes.get(key) === undefined);
    const stored = [...changes.keys()].filter((key) => changes.get(key) !== undefined);
    await this.#query(
      `WITH deleted AS (DELETE FROM ${this.#table} WHERE key = ANY($1::text[]))
       INSERT INTO ${this.#table} SELECT * FROM unnest($2::text[], $3::bytea[])
       ON CONFLICT (key) DO UPDATE SET value = excluded.value`,
      [deleted, stored, stored.map((key) => changes.get(key))],
    );
  }

  /** The lock ends with its connection, and another node may take it then. */
  ownershipLost(): Error | undefined {
    return this.#loss;
  }

  async close(): Promise<void> {
    await this.#client?.end();
    this.#client = undefined;
    this.#loss = undefined;
  }

  async destroy(): Promise<void> {
    try {
      await this.#connectAndLock();
      await this.#query(`DROP TABLE IF EXISTS ${this.#table}`);
    } finally {
      await this.close();
    }
  }

  async #connectAndLock(): Promise<void> {
    this.#client = new pg.Client({
      connectionString: this.#url,
      connectionTimeoutMillis: TIMEOUT_MS,
      query_timeout: TIMEOUT_MS,
      keepAlive: true,
      keepAliveInitialDelayMillis: KEEP_ALIVE_MS,
    });
    this.#client.on('error', (cause) => {
      const message = `the connection to PostgreSQL is lost (${cause.message}): restart the node`;
      this.#loss ??= new HoldfastError('disk-failed', message, { cause });
    });
    await this.#client.connect();
    await this.#query(SETTINGS);
    // Wait a moment, since the server may not have noticed yet that the last owner was killed.
    await this.#query(`
      SET LOCAL lock_timeout = '1s';
      SELECT pg_advisory_lock(hashtextextended(current_schema() || '.${this.#name}', 0));
    `);
  }

  async #query<Row extends object>(text: string, values?: unknown[]): Promise<Row[]> {
    try {
      return (await this.#client!.query<Row>(text, values)).rows;
    } catch (cause) {
      const code = cause instanceof pg.DatabaseError ? cause.code : undefined;
      if (code === LOCK_NOT_AVAILABLE) {
        const message = `another node uses the table ${this.#name}: give each node its own`;
        throw new HoldfastError('data-in-use', message, { cause });
      }
      if (code === DISK_FULL) {
        throw new HoldfastError('disk-full', "PostgreSQL's disk is full: free space", { cause });
      }
      throw cause;
    }
  }
}
