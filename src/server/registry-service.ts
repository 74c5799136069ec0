import type { Socket } from 'node:net';
import { supports, type HoldfastError, STOP_STEP_MS } from '../base/index.ts';
import { connectionOf } from '../connections/index.ts';
import type { Metric } from '../metrics/index.ts';
import { defaultSettings } from '../node/index.ts';
import { MAX_EVENTS_FRAME_BYTES } from '../protocol/index.ts';
import type {
  BackupOrigin,
  Channel,
  ChannelEvents,
  LeaderNotice,
  OwnChannel,
  StatusReport,
} from '../protocol/index.ts';
import { NODE, type Rights } from '../registry/index.ts';
import type { ClientConnection } from '../transport/index.ts';
import { Backups } from './requests/backups.ts';
import { ClientUsers } from './requests/client-users.ts';
import { describeClient, type ConnectedClient } from './requests/connected-client.ts';
import type { ClientEnd } from './requests/request-handler.ts';
import type { HandlerContext, ServedNode } from './requests/handler-context.ts';
import { LongQueries } from './requests/long-queries.ts';
import { ReadSlices } from './requests/read-slices.ts';
import { Grants } from './requests/lock-grants.ts';
import { DEFAULT_SERVICE_LIMITS, type ServiceLimits } from './limits.ts';
import { LimitRejections } from './monitoring/limit-rejections.ts';
import { LoginExpiry } from './auth/login-expiry.ts';
import { Logins } from './auth/logins.ts';
import { checkNoWayIn } from './ways-in.ts';
import { WebLogins } from './auth/web-logins.ts';
import { LocalChannel, type LocalChannelHooks } from './connections/local-channel.ts';
import { MemberConnections } from './connections/member-connections.ts';
import { isMember, openPortWarning, checkOwnMember } from './connections/member-rules.ts';
import { loginRule, sharedCertificate } from './connections/member-rules.ts';
import { ownClient } from './connections/own-client.ts';
import type { RegistryServiceOptions } from './service-options.ts';
import { nearLimitsMetric, visibleLimits } from './monitoring/near-limits.ts';
import { PacedWrites } from './connections/paced-writes.ts';
import { jobMetrics } from './monitoring/job-metrics.ts';
import { QueueWarnings } from './monitoring/queue-warnings.ts';
import { registryMetrics } from './monitoring/registry-metrics.ts';
import { RequestLog } from './monitoring/request-log.ts';
import { SocketClient, type MemberRequest } from './connections/socket-client.ts';
import type { GatewayBackpressure } from './connections/gateway-backpressure.ts';
import { membersOf } from './monitoring/member-report.ts';
import { backupsOf, reportOf, voterAddresses } from './monitoring/status-report.ts';
import { UserLimiter } from './requests/user-limits.ts';
import { WatchHub } from './watches/watch-hub.ts';
import {
  CLIENT_HELLO,
  rejectHello,
  showsSameNames,
  type ClientProgram,
  type LoginKeys,
} from '../wire/index.ts';
import { leaderNotice } from './connections/leader-notice.ts';

/** The time budget for notifying clients in one event loop iteration. */
const NOTIFY_MS = 5;
/** The bytes that a watch message needs around its payload of events. */
const MESSAGE_OVERHEAD_BYTES = 1024;

/**
 * Serves a node's registry to clients, in process and over the network. Call `applied` and
 * `leaderChanged` from the node's hooks `onApplied` and `onLeaderChanged`.
 */
export class RegistryService {
  readonly limits: ServiceLimits;
  /** Authenticates HTTP and etcd clients, which send a password or token instead of a proof. */
  readonly webLogins: WebLogins;
  readonly #options: RegistryServiceOptions;
  readonly #context: HandlerContext;
  readonly #writes: PacedWrites;
  readonly #requests: RequestLog;
  readonly #shares: UserLimiter;
  readonly #rejections = new LimitRejections();
  readonly #queueWarnings: QueueWarnings;
  readonly #clients = new Set<ClientEnd>();
  readonly #ofMembers: MemberConnections;
  readonly #expiry: LoginExpiry;
  #leaderAddress: string;
  /** The members when clients were last updated. `#voters` holds the addresses of the voters. */
  #members: ServedNode['members'];
  #voters: readonly string[] = [];
  #quarantined: string | undefined = undefined;
  /** The cluster level as of the last applied batch, kept to detect a change. */
  #level: number;
  /** The permissions as of the last applied batch, kept to detect a change. */
  #rights: Rights | undefined = undefined;
  /** Whether a deferred dispatch of watch events and lock grants is pending. */
  #notifiesLater = false;
  #state: 'open' | 'stopping' | 'closed' = 'open';

  constructor(options: RegistryServiceOptions) {
    this.#options = options;
    const limits = { ...DEFAULT_SERVICE_LIMITS, ...options.limits };
    this.limits = limits;
    const { view, feed } = options.registry;
    this.#level = view.level;
    this.#ofMembers = new MemberConnections(options.node);
    const hub = new WatchHub(options.registry, {
      defer: (callback) => options.environment.defer(callback),
      windowBytes: limits.watchWindowBytes,
      sliceBytes: limits.watchSliceBytes,
      maxPayloadBytes:
        Math.min(limits.maxFrameBytes, MAX_EVENTS_FRAME_BYTES) - MESSAGE_OVERHEAD_BYTES,
      markEveryRevisions: limits.watchMarkRevisions,
    });
    this.#requests = new RequestLog(options.environment, options.node, limits);
    this.#queueWarnings = new QueueWarnings(options.environment);
    this.#writes = new PacedWrites(() => options.environment.now());
    this.#leaderAddress = options.node.status().leaderAddress ?? '';
    const users = new ClientUsers(view);
    const logins = new Logins({ ...options, registry: view });
    this.webLogins = new WebLogins(logins, (socket) => this.#isMember(socket));
    this.#expiry = new LoginExpiry(logins, options.environment, () => this.#reauthorize());
    const { capacity = defaultSettings } = options;
    this.#shares = new UserLimiter(view, limits, capacity, () => options.environment.now());
    this.#context = {
      node: options.node,
      registry: view,
      stateMachine: options.registry,
      hub,
      grants: new Grants(view, feed),
      longQueries: new LongQueries(view, options.environment),
      readSlices: new ReadSlices(options.environment),
      logins,
      backups: new Backups(options.registry, options.environment, limits),
      limits,
      users: this.#shares,
      ended: (open, response, client) => {
        this.#rejections.onResponse(open, response);
        this.#requests.ended(open, response, client);
        options.audit?.ended(open, response, client);
      },
      named: (client, login) => users.named(client, login),
      watches: (range, client) => options.audit?.watches(range, client),
      undelivered: (open, response, client) => options.audit?.ended(open, response, client),
      query: (request, login) => {
        const response = options.registry.queryInSteps(request, login);
        options.node.clock.read(options.environment.now());
        return response;
      },
      statusReport: (login) => this.statusReport(login),
      checkNoWayIn: () => checkNoWayIn(options),
      maintain: options.maintain,
      diagnose: options.diagnose,
      quarantined: () => this.#quarantined,
      backupOrigin: () => this.#backupOrigin(),
      leaderAddress: () => this.#leaderAddress,
      leaderNotice: () => this.#leaderNotice(),
    };
  }

  /**
   * Opens an in-process channel; see `OpenChannel`. The embedding program has all permissions, but
   * can act for another login.
   */
  readonly openChannel = (
    events: ChannelEvents,
    login: number = NODE,
    client?: ConnectedClient,
  ): Channel => this.#openLocal(events, login, client);

  /** Opens a channel for the client of a service or replica; see `OwnNode.open`. */
  openOwnChannel(events: ChannelEvents, program?: ClientProgram): OwnChannel | undefined {
    const own = ownClient(this.#options, program);
    if (own === undefined) return undefined;
    const { node, clusterName, environment } = this.#options;
    this.#reportMembers();
    // With microtasks, a caller that repeats a rejected call would keep the node from running.
    const defer = (deliver: () => void): void => environment.defer(deliver);
    const channel = this.#openLocal(events, own.login, own.client, { defer });
    if (this.#leaderAddress === '') channel.notify(this.#leaderNotice());
    const identity = { nodeId: node.id, clusterName, clusterId: node.status().clusterId };
    return Object.assign(channel, { identity });
  }

  #openLocal(
    events: ChannelEvents,
    login: number | undefined,
    client: ConnectedClient | undefined,
    delivery?: Pick<LocalChannelHooks, 'backlog' | 'defer'>,
  ): LocalChannel {
    const hooks: LocalChannelHooks = {
      ...delivery,
      onClosed: (end) => this.#clients.delete(end),
      onFault: (error) => {
        const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
        this.#options.environment.log('error', `a response listener threw: ${text}`);
      },
    };
    const channel = new LocalChannel(this.#context, events, hooks, login, client);
    this.#admit(channel);
    if (this.#leaderAddress !== '') channel.notify(this.#leaderNotice());
    return channel;
  }

  /**
   * Opens a channel for a gateway client.
   *
   * @param backlog applies backpressure by the client's unread output
   * @param login undefined to use the login of its certificate, or the guest's
   */
  openGatewayChannel(
    events: ChannelEvents,
    client: ConnectedClient,
    backlog: GatewayBackpressure,
    login?: number,
  ): Channel {
    return this.#openLocal(events, login, client, { backlog });
  }

  /** Responds to a client's hello, and serves the client until either side closes. */
  serveClient(client: ClientConnection): void {
    if (this.#state === 'closed') {
      client.socket.on('error', () => undefined).destroy();
      return;
    }
    const reason = connectionOf(client.socket).admit();
    if (reason !== undefined) {
      rejectHello(client.socket, CLIENT_HELLO, { code: 'overloaded', reason });
      return;
    }
    this.#reportMembers();
    const { environment } = this.#options;
    const isNode = this.#isMember(client.socket);
    const connection = new SocketClient(this.#context, client, {
      isMember: isNode,
      writes: this.#writes,
      now: () => environment.now(),
      checkChange: (request) => this.#checkChange(request, connection, client),
      onClosed: (end, fault) => {
        this.#clients.delete(end);
        this.#ofMembers.delete(end);
        this.#logEnd(connection, fault);
      },
    });
    if (environment.logsDebug === true) {
      environment.log('debug', `${describeClient(connection.client)} connected`);
    }
    this.#admit(connection);
    if (connection.client.certificateNames.length > 0) {
      this.#ofMembers.add(connection, isNode, () => this.#isMember(client.socket));
    }
    const { id, clusterId } = this.#options.node.status();
    const { clusterName } = this.#options;
    const notice = this.#leaderNotice();
    const { address: leaderAddress } = notice;
    connection.start({ ...notice, nodeId: id, clusterName, clusterId, leaderAddress });
  }

  /** The keys with which nodes log in to each other; see `Logins.nodeKeys`. */
  get nodeKeys(): LoginKeys | undefined {
    return this.#context.logins.nodeKeys;
  }

  /** Whether the connection presents a member's certificate, or one that all nodes share. */
  #isMember(socket: Socket): boolean {
    const { node } = this.#options;
    const shared = sharedCertificate(this.#options);
    if (shared !== undefined && showsSameNames(socket, shared)) return true;
    return isMember(socket, loginRule(this.#options), node.status().membership?.members ?? {});
  }

  #checkChange(
    request: MemberRequest,
    { client }: SocketClient,
    { socket }: ClientConnection,
  ): HoldfastError | undefined {
    const { node, peerRule, environment, audit } = this.#options;
    const members = node.status().membership?.members ?? {};
    const rejection = checkOwnMember(request, socket, peerRule, members);
    if (rejection === undefined) return undefined;
    environment.log('warn', `${describeClient(client)} may not add a member: ${rejection.message}`);
    audit?.rejected(request, rejection, client);
    return rejection;
  }

  /**
   * Logs that a client disconnected; `fault` describes the connection's error, if any. Forced
   * disconnects are logged by the connection tracker.
   */
  #logEnd({ client }: SocketClient, fault: string | undefined): void {
    const { environment } = this.#options;
    if (fault !== undefined) {
      environment.log('info', `${describeClient(client)} disconnected: ${fault}`);
    } else if (environment.logsDebug === true) {
      environment.log('debug', `${describeClient(client)} disconnected`);
    }
  }

  /** The reason for the quarantine; undefined if the node is not quarantined. */
  get quarantined(): string | undefined {
    return this.#quarantined;
  }

  /** Rejects clients with this reason and ends their watches, until called with undefined. */
  quarantine(reason: string | undefined): void {
    this.#quarantined = reason;
    if (reason !== undefined) this.#endWaits(reason);
  }

  #endWaits(reason: string): void {
    this.#context.hub.stop(reason);
    this.#context.grants.stop(reason);
  }

  /** The number of connected clients, including channels in this process. */
  get clients(): number {
    return this.#clients.size;
  }

  /** Whether a client of this node watches keys or waits for a lock. */
  get isObserved(): boolean {
    return this.#context.hub.size > 0 || this.#context.grants.hasWaits;
  }

  /** Metrics of the registry's contents and its clients. */
  metrics(): readonly Metric[] {
    const served = registryMetrics(this.#context.registry, {
      connected: this.#options.connections?.clients ?? 0,
      rejected: this.#options.connections?.rejectedCount ?? 0,
      watches: this.#context.hub.size,
      lastBackupAt: this.#context.backups.lastAt,
    });
    const { activity, audit, registry, environment } = this.#options;
    const ofMachines = activity?.metrics(registry.view.machineSizes) ?? [];
    const near = nearLimitsMetric(this.#options, this.#shares);
    const own = [...served, near, this.#rejections.metric, ...(audit?.metrics ?? [])];
    return [...own, ...ofMachines, ...jobMetrics(registry.view, environment.date?.())];
  }

  /**
   * Updates clients, watches and backups after the node has applied a batch or restored a snapshot.
   */
  applied(): void {
    const { level, rights, divergence } = this.#context.registry;
    if (divergence !== undefined) this.#endWaits(divergence);
    if (level !== this.#level || rights !== this.#rights) {
      this.#rights = rights;
      for (const client of this.#clients) client.handler.claims.claim();
    }
    if (level !== this.#level) {
      const hadQueueKeysMoved = supports(this.#level, 'reservedQueueKeys');
      this.#level = level;
      for (const client of this.#clients) {
        if (!hadQueueKeysMoved) client.handler.queueKeysMoved();
        client.notify(this.#leaderNotice());
      }
    }
    this.#ofMembers.reverify();
    this.#reportMembers();
    this.#expiry.check();
    this.#queueWarnings.check(this.#context.registry);
    this.#notifyClients();
    this.#context.backups.applied();
  }

  /**
   * Sends clients the voters' addresses when they change, so that a client can still connect after
   * all the nodes that it was configured with are removed.
   */
  #reportMembers(): void {
    const { members } = this.#options.node;
    if (members === this.#members) return;
    this.#members = members;
    const voters = voterAddresses(membersOf(this.#options.node.status()));
    if (voters.join() === this.#voters.join()) return;
    this.#voters = voters;
    for (const client of this.#clients) client.notify(this.#leaderNotice());
  }

  #reauthorize(): void {
    this.#context.hub.reauthorize();
    this.#context.backups.reauthorize();
  }

  /**
   * Dispatches watch events and lock grants, over several event loop iterations if there are many.
   */
  #notifyClients(): void {
    const { environment, registry } = this.#options;
    const until = environment.now() + NOTIFY_MS;
    do {
      this.#context.hub.dispatch();
      this.#context.grants.respondToDecided();
    } while (this.#isBehind && environment.now() < until);
    if (!this.#isBehind || this.#notifiesLater) return;
    this.#notifiesLater = true;
    environment.defer(() => {
      this.#notifiesLater = false;
      // Skip this while a long command is half applied: `applied` dispatches once it is finished.
      if (registry.view.isWhole) this.#notifyClients();
    });
  }

  get #isBehind(): boolean {
    return this.#context.hub.isBehind || this.#context.grants.isBehind;
  }

  /** Called when the known leader has changed, or is lost. */
  leaderChanged(): void {
    const address = this.#options.node.status().leaderAddress ?? '';
    if (address === this.#leaderAddress) return;
    this.#leaderAddress = address;
    for (const client of this.#clients) client.notify(this.#leaderNotice());
  }

  #leaderNotice(): LeaderNotice {
    return leaderNotice(this.#leaderAddress, this.#voters, this.#level, this.#context.registry);
  }

  /** Returns the node's status, filtered by the permissions of the caller's `login`. */
  statusReport(login: number = NODE): StatusReport {
    const { node, registry, clusterName, tls, unhandled, replica } = this.#options;
    const { view, skippedEntries } = registry;
    const { revision, machineSizes: machines } = view;
    const certificate = tls?.warning;
    const date = this.#options.environment.date?.();
    const around = { revision, clusterName, certificate, machines, unhandled, date };
    const isAuthorized = login === NODE || this.#context.logins.recovery.canAuthorize;
    const near = isAuthorized ? visibleLimits(this.#options, this.#shares, login) : [];
    return {
      ...reportOf({ ...node.status(), ...replica?.() }, around),
      ...backupsOf(this.#options.backups?.(), isAuthorized ? view : undefined, login),
      ...openPortWarning(this.#options, view.rights.isOpen),
      ...(near.length === 0 ? {} : { nearLimits: near }),
      ...(skippedEntries.length === 0 ? {} : { skippedEntries }),
    };
  }

  /** Returns the origin metadata to record in a backup that is taken now. */
  #backupOrigin(): BackupOrigin {
    const { node, registry, clusterName } = this.#options;
    const { clusterId } = node.status();
    const { revision, time: clusterTime } = registry.view;
    return {
      clusterName,
      clusterId,
      node: node.id,
      revision,
      index: node.appliedIndex,
      clusterTime,
    };
  }

  /**
   * Rejects new requests and ends watches. Requests in flight continue. Called before the node
   * stops.
   */
  stopAccepting(): void {
    if (this.#state !== 'open') return;
    this.#state = 'stopping';
    this.#expiry.stop();
    for (const client of this.#clients) client.handler.stopAccepting();
    this.#context.hub.stop();
    this.#context.grants.stop('the node is stopping');
  }

  /** Responds to all open requests and closes every client. Called after the node has stopped. */
  close(): void {
    this.stopAccepting();
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    const clients = [...this.#clients];
    for (const client of clients) client.finish('the node stopped');
    this.#requests.close();
    const connections = clients.filter((client) => client instanceof SocketClient);
    if (connections.length === 0) return;
    const cancel = this.#options.environment.setTimer(STOP_STEP_MS.lastResponses, () => {
      for (const connection of connections) connection.cut();
    });
    // Cancel the timer once all connections have ended, so that it does not keep the process alive.
    let open = connections.length;
    for (const connection of connections) {
      connection.onceEnded(() => {
        open -= 1;
        if (open === 0) cancel();
      });
    }
  }

  #admit(client: ClientEnd): void {
    if (this.#state === 'closed') {
      client.finish('the node stopped');
      return;
    }
    if (this.#state === 'stopping') client.handler.stopAccepting();
    this.#clients.add(client);
  }
}
