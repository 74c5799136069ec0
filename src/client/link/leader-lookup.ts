/** Learns the leader from another node while the main connection's node is unresponsive. */
import { backoffMs, type Backoff } from '../../base/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { Connection, type ConnectionEvents } from './connection.ts';
import type { Endpoints } from './endpoints.ts';
import type { OpenEndpoint } from './link.ts';

export interface LeaderLookupOptions {
  readonly endpoints: Pick<Endpoints, 'preferred' | 'all'>;
  readonly open: OpenEndpoint;
  readonly environment: ClientEnvironment;
  readonly connectTimeoutMs: number;
  /** Called with the leader's address each time the other node reports one. */
  readonly named: (address: string) => void;
}

/**
 * Number of endpoints to try in parallel. A single one might be down, or be an alias of the
 * unresponsive node.
 */
const ENDPOINTS_AT_ONCE = 2;
/**
 * How long the connection for leader lookups stays open for reuse. On a slow network the main
 * connection often seems unresponsive, so lookups are frequent.
 */
const KEEP_MS = 5_000;
/** Minimum time between attempts to connect. */
const RETRY_MS = 1_000;
/** A busy node accepts one connection in each iteration, so abandoned handshakes would pile up. */
const HANDSHAKE_TIMEOUTS: Backoff = { firstMs: 3_000, maxMs: 24_000 };

/**
 * Learns of a new leader through a second connection. A frozen leader keeps its connections open,
 * but cannot report its successor. Every other node pushes each new leader to all its clients, so
 * the second connection needs no request.
 */
export class LeaderLookup {
  readonly #options: LeaderLookupOptions;
  readonly #connections = new Set<Connection>();
  #leader = '';
  #attempts = 0;
  #notBeforeMs = -Infinity;
  #cancelClosing: (() => void) | undefined = undefined;

  constructor(options: LeaderLookupOptions) {
    this.#options = options;
  }

  /**
   * Asks for the leader through a node other than the unresponsive one at the address `silent`. If
   * a lookup connection is already open, reports the leader that its node named last.
   */
  ask(silent: string): void {
    const { environment, named } = this.#options;
    this.#cancelClosing?.();
    this.#cancelClosing = environment.setTimer(KEEP_MS, () => this.close());
    for (const one of this.#connections)
      if (one.address === silent) one.close('it does not respond');
    if (this.#connections.size === 0) this.#connect(silent);
    else if (this.#leader !== '') named(this.#leader);
  }

  close(): void {
    this.#cancelClosing?.();
    for (const connection of this.#connections) connection.close('no longer needed');
  }

  #connect(silent: string): void {
    const { endpoints, environment } = this.#options;
    if (environment.now() < this.#notBeforeMs) return;
    this.#notBeforeMs = environment.now() + RETRY_MS;
    this.#leader = '';
    const known = endpoints.preferred.length > 1 ? endpoints.preferred : endpoints.all;
    const others = known.filter((address) => address !== silent);
    const first = Math.floor(environment.random() * others.length);
    const shuffled = [...others.slice(first), ...others.slice(0, first)];
    const responseTimeoutMs = backoffMs(HANDSHAKE_TIMEOUTS, this.#attempts++);
    for (const address of shuffled.slice(0, ENDPOINTS_AT_ONCE)) {
      const events = this.#events;
      const connection = new Connection({
        ...this.#options,
        address,
        responseTimeoutMs,
        silenceMs: 0,
        events,
      });
      this.#connections.add(connection);
      connection.connect();
    }
  }

  readonly #events: ConnectionEvents = {
    opened: (connection) => {
      this.#attempts = 0;
      for (const other of this.#connections) if (other !== connection) other.close('not needed');
    },
    closed: (connection) => void this.#connections.delete(connection),
    leader: (address) => {
      this.#leader = address;
      if (address !== '') this.#options.named(address);
    },
    arrival: () => undefined,
  };
}
