/**
 * Tracks all inbound connections of a node, for all ports and protocols.
 *
 *     accepted ──> pending ──admit──────> client    maxClients, maxClientsPerAddress
 *                     └──────admitPeer──> peer      no limit
 *
 * A pending connection is in its handshake, was rejected, or uses HTTP for the live page and
 * probes. When there are too many, an old one is closed. So a new connection is always accepted,
 * and hung ones cannot lock out clients or peers.
 */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { GrowingTimeouts } from '../base/index.ts';
import { gauge, type Metric, type Sample } from '../metrics/index.ts';
import { clearTimeout, machineClock, setTimeout } from '../system/index.ts';
import { AddressGroups } from './address-groups.ts';
import { DisconnectLog, type Log } from './disconnect-log.ts';
import type { DisconnectCause } from './handler.ts';
import { withDefaults, type ConnectionLimits } from './limits.ts';
import { ConnectionBudget } from './connection-budget.ts';
import { PacedRequests } from './paced-requests.ts';
import { ResponseScheduler } from './response-scheduler.ts';
import { TrackedConnection, type ConnectionOwner } from './tracked-connection.ts';

/** A port that listens: see `Port`. */
export interface OpenPort {
  readonly address: string;
  readonly hosts: ReadonlySet<string>;
  readonly isStopped: boolean;
  add(ip: string): Promise<boolean>;
}

const MAX_CHECK_INTERVAL_MS = 250;
const MIN_CHECK_INTERVAL_MS = 5;
const CHECKS_PER_DEADLINE = 8;
/**
 * How many disconnects of one kind are logged individually for admitted clients, since each line
 * names a client. For other connections only the first is, and the rest are summarized.
 */
const LINES_FOR_CLIENTS = 5;

/** The next step in the warning about a forced close. Other causes are missed deadlines. */
const REMEDIES: Partial<Record<DisconnectCause, string>> = {
  memory: 'if this repeats, make clients read faster or request less at once',
  capacity: 'if this repeats, find the program that opens many connections, or raise the limit',
  protocol:
    'if this repeats, correct what the other side sends, or its port, security settings or release',
  certificate: 'the other side can connect again with a valid certificate',
};
const STALL_REMEDY = 'if this repeats, check the other side and the network for stalls';

export class ConnectionTracker implements ConnectionOwner {
  readonly limits: ConnectionLimits;
  readonly handshakes: GrowingTimeouts;
  readonly backlog: ConnectionBudget;
  readonly heap: ConnectionBudget;
  readonly pace: PacedRequests = new PacedRequests();
  /** Called whenever a port has opened. */
  onPortOpen: ((port: OpenPort) => void) | undefined = undefined;
  /** Whether the ports and their connections let the process exit. */
  isBackground = false;
  /** Called for each connection that presents an untrusted certificate. */
  onUntrusted: ((socket: TLSSocket) => void) | undefined = undefined;
  readonly responses: ResponseScheduler;
  readonly #log: DisconnectLog;
  readonly #all = new Set<TrackedConnection>();
  readonly #pending = new AddressGroups<TrackedConnection>();
  readonly #clients = new AddressGroups<TrackedConnection>();
  /** The clients that were stalled in the middle of a request or response at the last check. */
  readonly #hanging = new Set<TrackedConnection>();
  /** Counts of forced closes, keyed by protocol and cause with a space between them. */
  readonly #disconnects = new Map<string, number>();
  readonly #intervalMs: number;
  #timer: NodeJS.Timeout | undefined = undefined;
  #isEnforcing = false;
  #rejected = 0;

  /** @param limits omitted client limits default to `Infinity` */
  constructor(log: Log, limits: Partial<ConnectionLimits> = {}) {
    this.limits = withDefaults(limits);
    this.handshakes = new GrowingTimeouts(this.limits.handshakeTimeoutMs, machineClock);
    const { maxBacklogBytes, maxHeapBytes, clientStallMs, clientIdleMs } = this.limits;
    this.backlog = new ConnectionBudget(
      maxBacklogBytes,
      `more than ${maxBacklogBytes} bytes are queued for all clients (maxBacklogBytes)`,
    );
    this.heap = new ConnectionBudget(
      maxHeapBytes,
      `the streams, requests and watches of all clients use more than ${maxHeapBytes} bytes of ` +
        'heap',
    );
    this.responses = new ResponseScheduler(this.backlog, this.heap);
    this.#log = new DisconnectLog(log);
    const shortestMs = Math.min(clientStallMs, clientIdleMs, this.limits.handshakeTimeoutMs);
    const wantedMs = Math.max(MIN_CHECK_INTERVAL_MS, shortestMs / CHECKS_PER_DEADLINE);
    this.#intervalMs = Math.min(MAX_CHECK_INTERVAL_MS, wantedMs);
  }

  /** The number of admitted clients. */
  get clients(): number {
    return this.#clients.size;
  }

  /** How many clients were rejected because of `maxClients` or `maxClientsPerAddress`. */
  get rejectedCount(): number {
    return this.#rejected;
  }

  /** Begins to track a new TCP connection. Afterwards `connectionOf` finds it. */
  accept(tcp: Socket, port = { isTls: false, isHttp: false }): TrackedConnection {
    const { maxPendingConnections } = this.limits;
    if (this.#pending.size >= maxPendingConnections) {
      const rule = `more than ${maxPendingConnections} connections are still in their handshake`;
      this.#pending.oldestOfLargest()?.cut('capacity', `${rule}, and this one is the oldest`);
    }
    const connection = new TrackedConnection(this, tcp, port);
    this.#all.add(connection);
    this.#pending.add(connection);
    this.#scheduleCheck();
    return connection;
  }

  admit(connection: TrackedConnection): string | undefined {
    if (this.#clients.has(connection)) return undefined;
    const { host } = connection;
    if (this.#rejectionFor(host) !== undefined) this.#displaceHanging(host);
    const rejection = this.#rejectionFor(host);
    if (rejection === undefined) {
      this.#pending.delete(connection);
      this.#clients.add(connection);
    } else {
      this.#rejected += 1;
      connection.reject(`rejected a client from ${host}: ${rejection}`);
    }
    return rejection;
  }

  #rejectionFor(host: string): string | undefined {
    const { maxClients, maxClientsPerAddress } = this.limits;
    if (this.#clients.size >= maxClients) {
      return `this node has ${maxClients} clients, the limit (maxClients): use another node`;
    }
    if (this.#clients.of(host).size < maxClientsPerAddress) return undefined;
    const limitText = `${maxClientsPerAddress} clients from ${host}`;
    return `this node has ${limitText}, the limit (maxClientsPerAddress): close some, or share one`;
  }

  /** Closes one hung client, if that frees a slot for a new client from `host`. */
  #displaceHanging(host: string): void {
    const isHostFull = this.#clients.of(host).size >= this.limits.maxClientsPerAddress;
    for (const client of this.#hanging) {
      if (isHostFull && client.host !== host) continue;
      this.#hanging.delete(client);
      if (!client.hangs) continue;
      const limit = isHostFull ? 'maxClientsPerAddress' : 'maxClients';
      client.cut('capacity', `stalled connection closed to admit another client (${limit})`);
      return;
    }
  }

  admitPeer(connection: TrackedConnection): void {
    this.#pending.delete(connection);
    this.backlog.set(connection.backlog, 0);
  }

  enforceBudgets(): void {
    if (this.#isEnforcing || !(this.backlog.isExceeded || this.heap.isExceeded)) return;
    this.#isEnforcing = true;
    try {
      const all = [...this.#all];
      // Some connections may have freed memory since they were counted.
      for (const connection of all) connection.measure();
      this.backlog.shed(all.map(({ backlog }) => backlog));
      this.heap.shed(all.map(({ heap }) => heap));
    } finally {
      this.#isEnforcing = false;
    }
  }

  rejected({ host }: TrackedConnection, line: string): void {
    this.#log.write({ level: 'warn', kind: kindOf(host, line), line, burst: 1 });
  }

  wasForcedToClose(connection: TrackedConnection, cause: DisconnectCause, reason: string): void {
    const { host, protocol, description, socket } = connection;
    const key = `${protocol} ${cause}`;
    this.#disconnects.set(key, (this.#disconnects.get(key) ?? 0) + 1);
    const over = protocol === 'unknown' ? '' : ` (${protocol})`;
    const line =
      description === undefined
        ? `closed a connection from ${host}${over}: ${reason}`
        : `${description} disconnected: ${reason}`;
    // Log these at `info` only: browsers and connection pools open connections that they never use.
    const isHarmless = cause === 'idle' || (socket.bytesRead === 0 && cause !== 'capacity');
    this.#log.write({
      level: isHarmless ? 'info' : 'warn',
      kind: kindOf(`${host} ${protocol}`, reason),
      line: isHarmless ? line : `${line}; ${REMEDIES[cause] ?? STALL_REMEDY}`,
      burst: this.#clients.has(connection) ? LINES_FOR_CLIENTS : 1,
    });
  }

  closed(connection: TrackedConnection): void {
    this.#all.delete(connection);
    this.#pending.delete(connection);
    this.#clients.delete(connection);
    this.#hanging.delete(connection);
    if (this.#hasDeadlines) return;
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** Logs the pending summaries of rate-limited lines. Call it when the node has stopped. */
  flushLog(): void {
    this.#log.flush();
  }

  metrics(): readonly Metric[] {
    const open = new Map<string, number>();
    for (const { protocol, phase } of this.#all) {
      const key = `${protocol} ${phase}`;
      open.set(key, (open.get(key) ?? 0) + 1);
    }
    return [
      gauge(
        'holdfast_connections',
        'Inbound connections on all ports, by protocol and phase.',
        samplesOf(open, 'phase'),
      ),
      {
        name: 'holdfast_connections_cut_total',
        help: 'Connections that the node closed by force, by the deadline or limit exceeded.',
        type: 'counter',
        samples: samplesOf(this.#disconnects, 'cause'),
      },
      gauge(
        'holdfast_connection_memory_bytes',
        'Total memory that all connections use, by budget.',
        [
          { labels: { budget: 'backlog' }, value: this.backlog.usedBytes },
          { labels: { budget: 'heap' }, value: this.heap.usedBytes },
        ],
      ),
    ];
  }

  /** Peers need no check: the transport watches them. */
  get #hasDeadlines(): boolean {
    return this.#pending.size + this.#clients.size > 0;
  }

  #scheduleCheck(): void {
    if (this.#timer !== undefined || !this.#hasDeadlines) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      // Only the planned time counts, so that a stall of this process is not held against clients.
      this.#check(this.#intervalMs);
      this.#scheduleCheck();
    }, this.#intervalMs).unref();
  }

  #check(elapsedMs: number): void {
    this.#hanging.clear();
    for (const connection of this.#all) {
      connection.check(elapsedMs);
      if (connection.hangs && this.#clients.has(connection)) this.#hanging.add(connection);
    }
    this.enforceBudgets();
  }
}

/**
 * Returns the key by which log lines are rate-limited. Lines that differ only in numbers share it.
 */
function kindOf(source: string, text: string): string {
  return `${source} ${text.slice(0, 200).replace(/\d+/g, '')}`;
}

function samplesOf(counts: ReadonlyMap<string, number>, label: string): Sample[] {
  return [...counts].map(([key, value]) => {
    const [protocol = '', second = ''] = key.split(' ');
    return { labels: { protocol, [label]: second }, value };
  });
}
