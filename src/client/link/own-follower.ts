/** A replica's second connection, for reads from its own node while another one leads. */
import type { Consistency } from '../../base/index.ts';
import { recentStallMs, type ClientEnvironment } from '../time/environment.ts';
import { Connection } from './connection.ts';
import type { OpenEndpoint } from './link.ts';
import { openOwn, type OwnEndpointOptions, type OwnNode } from './own-endpoint.ts';

/** After a failure, or without a node, reads go to the leader for this long. */
const PAUSE_MS = 2_000;

interface OwnFollowerOptions extends Pick<OwnEndpointOptions, 'program' | 'pin'> {
  readonly own: OwnNode;
  readonly environment: ClientEnvironment;
  readonly connectTimeoutMs: number;
  readonly arrival: () => void;
  /** Called when the node has lost its leader, so that the pending reads should move. */
  readonly leaderless: (connection: Connection) => void;
}

export class OwnFollower {
  readonly #options: OwnFollowerOptions;
  #connection: Connection | undefined;
  #notBeforeMs = -Infinity;

  constructor(options: OwnFollowerOptions) {
    this.#options = options;
  }

  /** Returns the connection if it should take this read from `main`. The first call opens it. */
  insteadOf(
    main: Connection | undefined,
    consistency: Consistency,
    minRevision: number,
  ): Connection | undefined {
    if (main?.direct !== undefined) return undefined;
    const own = this.#connection;
    if (own === undefined) this.#connect();
    if (own?.direct?.suits(consistency, minRevision) !== true) return undefined;
    const cluster = main ?? this.#options.pin ?? own;
    if (own.clusterId !== cluster.clusterId) this.disconnect();
    return own.isOpen && (consistency === 'local' || own.leader === main?.leader) ? own : undefined;
  }

  /**
   * Returns the connection if a busy process should use it while it dials a new leader. That takes
   * seconds, whereas its node is connected already.
   */
  whileDialing(clusterId: string): Connection | undefined {
    if (recentStallMs(this.#options.environment) === 0) return undefined;
    const own = this.#connection;
    if (own === undefined) this.#connect();
    return own?.isOpen && own.leader !== '' && own.clusterId === clusterId ? own : undefined;
  }

  uses(connection: Connection): boolean {
    return this.#connection === connection;
  }

  /** The pending reads are retried on the main connection. */
  disconnect(): void {
    this.#connection?.close('the node of this process does not serve reads now');
  }

  #connect(): void {
    const { own, environment, connectTimeoutMs, arrival, leaderless } = this.#options;
    if (environment.now() < this.#notBeforeMs) return;
    this.#connection = new Connection({
      address: own.address,
      open: this.#open,
      environment,
      connectTimeoutMs,
      silenceMs: 0,
      events: {
        opened: ignore,
        closed: () => {
          this.#connection = undefined;
          this.#notBeforeMs = environment.now() + PAUSE_MS;
        },
        leader: (address, connection) => {
          if (address === '') leaderless(connection);
        },
        arrival,
      },
    });
    this.#connection.connect();
  }

  readonly #open: OpenEndpoint = (_address, events) => {
    const { own, program } = this.#options;
    const channel = openOwn(own, events, { program });
    if (channel === undefined) events.closed('this process runs no node');
    return channel ?? { send: ignore, close: ignore };
  };
}

function ignore(): void {}
