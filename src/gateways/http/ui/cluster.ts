import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { FIRST_LEVEL, lastBackupText } from '../../../base/index.ts';
import { recoveryNote } from '../../../system/index.ts';
import type { HttpNode, MemberReport } from '../http-node.ts';
import type { Principal } from '../auth/principal.ts';
import { partsOf } from './readable-ranges.ts';
import { NearlyFull } from './session-limit-warning.ts';
import { textOf } from './parameters.ts';
import type { StatusReport } from '../../../protocol/index.ts';
import type { ClusterView, MachineView, NodeRole, NodeView, ReplicasView } from '../page/data.ts';

/** The page names at most this many of the prefixes that a user may read. */
const MAX_PARTS = 5;

/** Caches the last status of each member, which the page shows while the member is unreachable. */
export class ClusterWatch {
  readonly #node: HttpNode;
  readonly #known = new Map<string, NodeView>();
  readonly #nearlyFull: NearlyFull;

  constructor(node: HttpNode) {
    this.#node = node;
    this.#nearlyFull = new NearlyFull(node);
  }

  /**
   * Builds the response of `GET /ui/cluster`. `socket` is the connection of the requesting page.
   */
  async view(socket: Socket, principal: Principal): Promise<ClusterView> {
    const own = this.#node.status(principal.login);
    const reports = await this.#node.members();
    for (const id of this.#known.keys()) {
      if (!reports.some((report) => report.id === id)) this.#known.delete(id);
    }
    const isSpare = this.#node.spare !== undefined;
    const use = await this.#nearlyFull.sessions();
    const sessionUse =
      use === undefined || principal.seesSessions ? use : { open: use.open, limit: use.limit };
    // Take learners from the membership, since a learner reports its own Raft role as follower.
    const learners = new Set(own.members.flatMap(({ id, role }) => (role === 'learner' ? id : [])));
    const queues = this.#node.queuesOf?.(principal) ?? [];
    return {
      now: Date.now(),
      node: own.id,
      clusterName: own.clusterName,
      clusterId: own.clusterId,
      ...userOf(principal),
      ...(this.#node.registry === undefined && !isSpare ? { hasOwnMachine: true } : {}),
      ...(isSpare && { isSpare }),
      ...replicasOf(own, reports, socket),
      ...backupsOf(reports.find(({ id }) => id === own.leader)?.status?.backups),
      ...(own.leader === '' ? {} : { leader: own.leader }),
      ...(own.removed === true ? { removed: true } : {}),
      ...(sessionUse === undefined ? {} : { sessionUse }),
      ...(own.nearLimits === undefined ? {} : { nearLimits: own.nearLimits }),
      ...this.#machines(own),
      ...(queues.length > 0 && { queues }),
      nodes: reports.map((report) => ({
        ...this.#viewOf(report),
        ...(learners.has(report.id) ? { role: 'learner' as const } : {}),
        ...pageOf(report.address, own.address, socket),
      })),
    };
  }

  #machines({ machines }: StatusReport): { readonly machines?: readonly MachineView[] } {
    if (machines === undefined) return {};
    const metrics = this.#node.metrics();
    const valueOf = (metric: string, machine: string): number => {
      const samples = metrics.find(({ name }) => name === metric)?.samples ?? [];
      return samples.find(({ labels }) => labels?.['machine'] === machine)?.value ?? 0;
    };
    const views = machines.map(({ name, version, waitsFor, effects, deadLetters, divergedAt }) => ({
      name,
      version,
      bytes: valueOf('holdfast_machine_bytes', name),
      timers: valueOf('holdfast_machine_timers', name),
      ...(effects ? { effects } : {}),
      ...(deadLetters ? { deadLetters } : {}),
      ...(divergedAt ? { divergedAt } : {}),
      ...(waitsFor === '' ? {} : { waitsFor }),
    }));
    return { machines: views };
  }

  #viewOf({ id, address, status, problem = 'it did not respond' }: MemberReport): NodeView {
    if (status === undefined) {
      const { problem: _old, ...last } = this.#known.get(id) ?? unknownNode(id, address);
      return { ...last, address, reachable: false, problem };
    }
    const unhealthy = status.unhealthy === '' ? (status.slowDisk ?? '') : status.unhealthy;
    const view: NodeView = {
      id,
      address,
      reachable: true,
      role: status.role as NodeRole,
      term: status.term,
      commitIndex: status.commitIndex,
      appliedIndex: status.appliedIndex,
      lastIndex: status.lastIndex,
      snapshotIndex: status.snapshotIndex,
      revision: status.revision,
      store: status.store,
      release: status.level?.release ?? '',
      level: status.level?.level ?? FIRST_LEVEL,
      ...(unhealthy === '' ? {} : { unhealthy }),
      ...(status.certificate === undefined ? {} : { certificate: status.certificate }),
      ...(status.state === undefined
        ? {}
        : { stateBytes: status.state.usedBytes, stateLimitBytes: status.state.limitBytes }),
    };
    this.#known.set(id, view);
    return view;
  }
}

/**
 * Lists the replicas, from the leader's status if possible: only the leader knows the spares, and
 * it is the first to learn of another cluster.
 */
function replicasOf(
  own: StatusReport,
  reports: readonly MemberReport[],
  socket: Socket,
): { readonly replicas?: ReplicasView } {
  if (own.replica === undefined) return {};
  const leader = reports.find(({ id }) => id === own.leader)?.status?.replica ?? own.replica;
  const { waitsFor, role, zone } = own.replica;
  const isListed = leader.replicas.some(({ id }) => id === own.id);
  const self = { id: own.id, address: own.address, role, zone, state: 'up' } as const;
  const all = [...leader.replicas, ...(isListed ? [] : [self])].map((one) => {
    return { ...one, ...pageOf(one.address, own.address, socket) };
  });
  const otherCluster = own.replica.otherCluster || leader.otherCluster;
  const replicas = { all, wantedVoters: leader.wantedVoters, waitsFor, otherCluster };
  const recovery = recoveryNote(own.replica.recovery, Date.now());
  return { replicas: { ...replicas, ...(recovery && { recovery }) } };
}

/** Leaves out the texts, which this node has read with its own permissions. */
function backupsOf(status: StatusReport['backups']): Pick<ClusterView, 'backups'> {
  if (status === undefined) return {};
  const state = status.otherCluster ? 'taken' : status.problem ? 'failing' : 'working';
  return { backups: { state, last: lastBackupText(status, Date.now()) } };
}

function userOf({ user, reads, hasCookie }: Principal): Pick<ClusterView, 'user'> {
  if (user === undefined) return {};
  const isAll = reads.some(({ start, end }) => start === '' && end === undefined);
  const sees = isAll || reads.length === 0 ? undefined : partsOf(reads).slice(0, MAX_PARTS);
  const names = sees?.map(({ name }) => textOf(name));
  return { user: { name: user, canLogOut: hasCookie, ...(names && { sees: names }) } };
}

/**
 * Returns a member's page URL if this request came in on the node's main port, assuming that all
 * members serve the page there. A separate HTTP port of another member is unknown.
 */
function pageOf(address: string, own: string, socket: Socket): Pick<NodeView, 'pageUrl'> {
  if (!own.endsWith(`:${socket.localPort}`)) return {};
  return { pageUrl: `${socket instanceof TLSSocket ? 'https' : 'http'}://${address}/` };
}

function unknownNode(id: string, address: string): NodeView {
  const positions = { term: 0, commitIndex: 0, appliedIndex: 0, lastIndex: 0, snapshotIndex: 0 };
  const rest = { revision: 0, store: '', release: '', level: 0 };
  return { id, address, reachable: false, role: 'stopped', ...positions, ...rest };
}
