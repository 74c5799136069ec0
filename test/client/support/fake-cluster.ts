import type {
  Channel,
  Request,
  Response,
  StatusReport,
  WatchFilter,
} from '../../../src/protocol/index.ts';
import { FIRST_LEVEL, NEWEST_LEVEL, unreachable } from '../../../src/base/index.ts';
import { JobsMachine } from '../../../src/jobs/index.ts';
import {
  decodeCommand,
  encodeEvents,
  encodeQuery,
  RegistryStateMachine,
  type DecodedCommand,
  type Revision,
  type RevisionEvents,
} from '../../../src/registry/index.ts';
import type { EndpointEvents } from '../../../src/client/link/link.ts';
import type { VirtualTime } from './virtual-time.ts';

type RequestOf<Type extends Request['type']> = Extract<Request, { type: Type }>;
type ErrorResponse = Extract<Response, { type: 'error' }>;

/** What happens to a request and its response. */
export type Fate =
  | { readonly type: 'served' }
  /** The request is lost, and the connection stays open. */
  | { readonly type: 'lost' }
  /** The request is applied, and its response is lost with the connection. */
  | { readonly type: 'cutAfter' }
  /** The request is lost with the connection. */
  | { readonly type: 'cutBefore' }
  /** The request is applied twice, the second time after a while. */
  | { readonly type: 'repeated'; readonly afterMs: number }
  /** The request is applied, and its response is sent when the test releases it. */
  | { readonly type: 'held' }
  /** The request is applied, but the responding node does not know that. */
  | { readonly type: 'doubted' }
  | { readonly type: 'refused'; readonly code: string; readonly fields?: ErrorResponse['fields'] };

/** A cluster as clients see it: several nodes, one registry, and any fault. */
export class FakeCluster {
  readonly time: VirtualTime;
  readonly registry: RegistryStateMachine = new RegistryStateMachine({ jobs: new JobsMachine() });
  readonly nodes: Map<string, FakeNode> = new Map();
  /** The address of the leader; '' for none. */
  leader = '';
  /** The commands in the order in which they were applied. */
  readonly applied: DecodedCommand[] = [];
  /** Number of bytes of events sent to watches so far. */
  sentToWatches = 0;
  /** Number of waits for a lock that have got a response so far. */
  grantsSent = 0;
  #index = 0;
  /** Functions that send the responses to requests whose fate was `held`, in request order. */
  readonly held: (() => void)[] = [];
  /** Decides each request's fate. */
  fateOf: (request: Request, node: FakeNode) => Fate = () => ({ type: 'served' });
  latencyMs: () => number = () => 1;

  constructor(time: VirtualTime, addresses: readonly string[]) {
    this.time = time;
    for (const address of addresses) this.nodes.set(address, new FakeNode(this, address));
    this.leader = addresses[0] ?? '';
    this.registry.leaderSide.elected(time.now());
    this.#tickLater();
  }

  readonly open = (address: string, events: EndpointEvents): Channel => {
    const node = this.nodes.get(address);
    const channel = new FakeChannel(this, node, events);
    this.time.setTimer(this.latencyMs(), () => {
      if (node === undefined) channel.cut('no such host');
      else if (node.state === 'refusing') channel.cut('connection refused');
      else if (node.state === 'wrong-cluster') channel.cut('another cluster', 'wrong-cluster');
      else if (node.state === 'up') channel.accept();
    });
    return channel;
  };

  node(address: string): FakeNode {
    const node = this.nodes.get(address);
    if (node === undefined) throw new Error(`no node ${address}`);
    return node;
  }

  apply(command: Uint8Array): Uint8Array {
    this.applied.push(decodeCommand(command));
    const context = { index: ++this.#index, term: 1, time: this.time.now() };
    const result = this.registry.apply(command, context);
    for (const node of this.nodes.values()) node.pump();
    return result;
  }

  /** Raises the cluster to a level, by default the newest. */
  raise(level: number = NEWEST_LEVEL): void {
    const context = { index: ++this.#index, term: 1, time: this.time.now() };
    this.registry.levelRaised(level, context);
    for (const node of this.nodes.values()) node.announceLeader();
  }

  /** Makes another node the leader, which renews all sessions for their full TTL. */
  elect(address: string): void {
    this.leader = address;
    if (address !== '') this.registry.leaderSide.elected(this.time.now());
    for (const node of this.nodes.values()) node.announceLeader();
  }

  /** Returns the applied commands of this type. */
  count(type: DecodedCommand['command']['type']): number {
    return this.applied.filter(({ command }) => command.type === type).length;
  }

  #tickLater(): void {
    this.time.setTimer(100, () => {
      this.#tickLater();
      if (this.leader === '') return;
      const due = this.registry.leaderSide.due(this.time.now());
      if (due !== undefined) this.apply(due);
    });
  }
}

export class FakeNode {
  readonly address: string;
  /** `silent` nodes accept connections and never respond. */
  state: 'up' | 'refusing' | 'wrong-cluster' | 'silent' = 'up';
  /** The newest revision that the node has applied, for watches; all unless it is held back. */
  heldBackAt: number | undefined = undefined;
  /** Number of revisions by which a watch begins earlier than requested. */
  rewinds = 0;
  readonly channels: Set<FakeChannel> = new Set();
  readonly #cluster: FakeCluster;

  constructor(cluster: FakeCluster, address: string) {
    this.#cluster = cluster;
    this.address = address;
  }

  get revision(): number {
    return Math.min(this.heldBackAt ?? Infinity, this.#cluster.registry.view.revision);
  }

  cutAll(reason = 'connection reset'): void {
    for (const channel of this.channels) channel.cut(reason);
  }

  goDown(): void {
    this.state = 'refusing';
    this.cutAll();
  }

  announceLeader(): void {
    for (const channel of this.channels) channel.announceLeader();
  }

  pump(): void {
    for (const channel of this.channels) channel.pump();
  }
}

interface FakeWatch {
  readonly request: RequestOf<'watch'>;
  next: number;
  credit: number;
  /** The revision at which a progress mark was requested. */
  markAt: number | undefined;
}

export class FakeChannel implements Channel {
  /** The requests in the order in which they arrived. */
  readonly received: Request[] = [];
  readonly #cluster: FakeCluster;
  readonly #node: FakeNode | undefined;
  readonly #events: EndpointEvents;
  readonly #watches = new Map<number, FakeWatch>();
  readonly #grants = new Map<number, RequestOf<'awaitGrant'>>();
  readonly #cancelled = new Set<number>();
  #over = false;

  constructor(cluster: FakeCluster, node: FakeNode | undefined, events: EndpointEvents) {
    this.#cluster = cluster;
    this.#node = node;
    this.#events = events;
  }

  accept(): void {
    if (this.#over || this.#node === undefined) return;
    this.#node.channels.add(this);
    this.#events.opened(this.#node.address);
    this.announceLeader();
  }

  announceLeader(): void {
    const { leader: address, registry } = this.#cluster;
    const notice = { type: 'leader', id: 0, address } as const;
    const { level } = registry.view;
    this.#respond(level === FIRST_LEVEL ? notice : { ...notice, level });
  }

  send(request: Request): void {
    this.received.push(request);
    const { time, latencyMs } = this.#cluster;
    time.setTimer(latencyMs(), () => this.#arrive(request));
  }

  close(): void {
    this.#over = true;
    this.#node?.channels.delete(this);
  }

  cut(reason: string, code?: 'wrong-cluster'): void {
    if (this.#over) return;
    this.close();
    this.#events.closed(reason, code);
  }

  pump(): void {
    for (const [id, watch] of this.#watches) this.#pumpWatch(id, watch);
    this.#notifyGrants();
  }

  /** A node that is held back learns of no change. */
  #notifyGrants(): void {
    const { registry } = this.#cluster;
    if (this.#node === undefined || this.#node.revision < registry.view.revision) return;
    for (const [id, place] of this.#grants) {
      if (this.#over || registry.view.standingOf(place) === 'waits') continue;
      this.#grants.delete(id);
      this.#cluster.grantsSent++;
      const payload = registry.query(encodeQuery({ ...place, type: 'lockPlace' }));
      this.#respond({ type: 'ok', id, payload });
    }
  }

  #arrive(request: Request): void {
    const node = this.#node;
    if (this.#over || node === undefined || node.state === 'silent') return;
    if (request.type === 'cancel') {
      this.#watches.delete(request.id);
      this.#grants.delete(request.id);
      this.#cancelled.add(request.id);
      return;
    }
    if (request.type === 'watchCredit') {
      const watch = this.#watches.get(request.id);
      if (watch !== undefined) watch.credit += request.bytes;
      this.pump();
      return;
    }
    if (request.type === 'watchProgress') {
      this.#markAt(request.id, request.revision);
      return;
    }
    this.#meet(request, this.#cluster.fateOf(request, node));
  }

  #meet(request: Request, fate: Fate): void {
    switch (fate.type) {
      case 'served':
        this.#serve(request);
        return;
      case 'lost':
        return;
      case 'cutBefore':
        this.cut('connection reset');
        return;
      case 'cutAfter':
        this.#execute(request);
        this.cut('connection reset');
        return;
      case 'repeated':
        this.#serve(request);
        this.#cluster.time.setTimer(fate.afterMs, () => this.#execute(request));
        return;
      case 'held': {
        const response = this.#execute(request);
        if (response !== undefined) this.#cluster.held.push(() => this.#respond(response));
        return;
      }
      case 'doubted':
        this.#execute(request);
        this.#reject(request, 'timeout', 'unknown');
        return;
      case 'refused':
        this.#reject(request, fate.code, 'not-applied', fate.fields);
        return;
      default:
        unreachable(fate);
    }
  }

  #serve(request: Request): void {
    const needsLeader = !['status', 'watch', 'awaitGrant'].includes(request.type);
    if (needsLeader && this.#cluster.leader === '') {
      this.#reject(request, 'no-leader', 'not-applied');
      return;
    }
    if (request.type === 'watch') {
      this.#openWatch(request);
      return;
    }
    if (request.type === 'awaitGrant') {
      this.#grants.set(request.id, request);
      this.#notifyGrants();
      return;
    }
    const response = this.#execute(request);
    if (response === undefined) return;
    this.#cluster.time.setTimer(this.#cluster.latencyMs(), () => this.#respond(response));
  }

  #execute(request: Request): Response | undefined {
    const { registry, time } = this.#cluster;
    const { id } = request as { id: number };
    switch (request.type) {
      case 'propose':
        return { type: 'ok', id, payload: this.#cluster.apply(request.command) };
      case 'query':
        return { type: 'ok', id, payload: registry.query(request.query) };
      case 'leaderQuery': {
        const response = registry.leaderSide.query(request.query, time.now());
        return { type: 'ok', id, payload: response };
      }
      case 'status':
        return { type: 'status', id, status: this.#status() };
      case 'watch':
      case 'awaitGrant':
      case 'watchCredit':
      case 'backup':
      case 'watchProgress':
      case 'cancel':
      case 'member':
      case 'transfer':
      case 'maintain':
      case 'examine':
      case 'login':
        return undefined;
      default:
        return unreachable(request);
    }
  }

  #reject(
    request: Request,
    code: string,
    outcome: ErrorResponse['outcome'],
    fields?: ErrorResponse['fields'],
  ): void {
    const { leader, time, latencyMs } = this.#cluster;
    const { id } = request as { id: number };
    const response = {
      type: 'error',
      id,
      code,
      message: `refused: ${code}`,
      outcome,
      leader,
      ...(fields && { fields }),
    } as const;
    time.setTimer(latencyMs(), () => this.#respond(response));
  }

  #respond(response: Response): void {
    if (this.#over || this.#cancelled.has(response.id)) return;
    this.#events.response(response);
  }

  #openWatch(request: RequestOf<'watch'>): void {
    const node = this.#node;
    if (node === undefined) return;
    const from = request.from === 0 ? node.revision + 1 : request.from;
    const watch = {
      request,
      next: Math.max(1, from - node.rewinds),
      credit: 1_048_576,
      markAt: undefined,
    };
    this.#watches.set(request.id, watch);
    this.#respond({ type: 'watchStarted', id: request.id, revision: from - 1 });
    this.#pumpWatch(request.id, watch);
  }

  #markAt(id: number, revision: number): void {
    const watch = this.#watches.get(id);
    if (watch === undefined) return;
    watch.markAt = revision;
    this.#pumpWatch(id, watch);
  }

  #pumpWatch(id: number, watch: FakeWatch): void {
    this.#pumpEvents(id, watch);
    if (watch.markAt === undefined || watch.next <= watch.markAt || this.#over) return;
    watch.markAt = undefined;
    const payload = encodeEvents([{ revision: (watch.next - 1) as Revision, events: [] }]);
    this.#respond({ type: 'watchEvents', id, payload });
  }

  #pumpEvents(id: number, watch: FakeWatch): void {
    const { registry } = this.#cluster;
    const { start, end, filter } = watch.request;
    const revision = this.#node?.revision ?? 0;
    while (watch.next <= revision && watch.credit > 0 && !this.#over) {
      const part = registry.feed.eventsSince(watch.next as Revision, start, end, 3);
      if (part.type === 'compacted') {
        this.#watches.delete(id);
        const resumeFrom = part.compactRevision + 1;
        const ended = {
          type: 'watchEnded',
          code: 'compacted',
          message: 'history is gone',
        } as const;
        this.#respond({ ...ended, id, resumeFrom });
        return;
      }
      const events = wanted(part.events, filter).filter((one) => one.revision <= revision);
      watch.next = Math.min(part.next, revision + 1);
      if (events.length === 0) continue;
      const payload = encodeEvents(events, filter.previous);
      watch.credit -= payload.length;
      this.#cluster.sentToWatches += payload.length;
      this.#respond({ type: 'watchEvents', id, payload });
    }
  }

  #status(): StatusReport {
    const { leader, registry } = this.#cluster;
    const address = this.#node?.address ?? '';
    return {
      id: address,
      address,
      role: leader === address ? 'leader' : 'follower',
      term: 1,
      leader,
      leaderAddress: leader,
      commitIndex: 0,
      appliedIndex: 0,
      snapshotIndex: 0,
      lastIndex: 0,
      revision: registry.view.revision,
      store: 'memory',
      storeId: '',
      clusterName: 'fake',
      clusterId: '',
      unhealthy: '',
      members: [],
    };
  }
}

function wanted(revisions: readonly RevisionEvents[], filter: WatchFilter): RevisionEvents[] {
  const { types, causes } = filter;
  return revisions
    .map(({ revision, events }) => ({
      revision,
      events: events.filter(
        (event) =>
          (types === 'all' || types === event.type) &&
          (causes.length === 0 || causes.includes(event.cause)),
      ),
    }))
    .filter(({ events }) => events.length > 0);
}
