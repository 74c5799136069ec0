/** Passes the events of each node to the checks and counters of the cluster. */
import { FIRST_LEVEL, messageOf, NEWEST_LEVEL } from '../../src/base/index.ts';
import type { WriteBatch } from '../../src/log-store/index.ts';
import { decodeMembership, type Membership } from '../../src/raft/index.ts';
import type { PeerMessage } from '../../src/transport/index.ts';
import type { Acknowledgements } from './acknowledgements.ts';
import type { Configuration } from './configuration.ts';
import { checkMemory, runOutOfMemory } from './state-budget.ts';
import type { LevelSafety } from './level-safety.ts';
import type { LogSafety } from './log-safety.ts';
import type { MessageLog } from './message-log.ts';
import type { HoldLog } from './hold-log.ts';
import type { SimulatedHost } from './host.ts';
import type { Loss, NetworkObserver, SimulatedNetwork } from './network.ts';
import type { MachineObserver } from './observed-machine.ts';
import type { StoreObserver } from './observed-store.ts';
import type { SimulatedNode } from './node.ts';
import type { SnapshotReplay } from './snapshot-replay.ts';
import type { Sometimes } from './sometimes.ts';
import type { StateSafety } from './state-safety.ts';
import type { TraceHash } from './trace-hash.ts';
import type { TransferSafety, TransferView } from './transfer-safety.ts';
import type { Violations } from './violations.ts';
import type { World } from './world.ts';

/**
 * The number of recent memberships kept per node. This suffices, since a change begins only after
 * the previous one is committed and the leader has sent that commit index.
 */
const MEMBERSHIPS_KEPT = 3;

/** The nodes of a cluster, and its checks and counters. */
export interface ObservedCluster {
  readonly world: World;
  readonly configuration: Configuration;
  readonly network: SimulatedNetwork;
  readonly violations: Violations;
  readonly sometimes: Sometimes;
  readonly trace: TraceHash;
  readonly messages: MessageLog;
  readonly holds: HoldLog;
  readonly log: LogSafety;
  readonly transfers: TransferSafety;
  readonly state: StateSafety;
  readonly replay: SnapshotReplay;
  readonly levels: LevelSafety;
  readonly acknowledgements: Acknowledgements;
  readonly hosts: ReadonlyMap<string, SimulatedHost>;
  readonly onDelivered: (message: PeerMessage) => void;
  at(id: string): SimulatedHost;
  running(): SimulatedNode[];
}

const NO_RESULT = new Uint8Array(0);

export class ClusterObservers {
  readonly #cluster: ObservedCluster;

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster;
  }

  /**
   * Whether the condition holds for a membership that is active on any node, or was when last seen.
   */
  #anyMembership(isEnough: (membership: Membership) => boolean): boolean {
    for (const { membership, memberships } of this.#cluster.hosts.values()) {
      if (membership !== undefined && isEnough(membership)) return true;
      if (memberships.some(isEnough)) return true;
    }
    return this.#cluster.running().some((node) => {
      const { membership } = node.briefStatus();
      return membership !== undefined && isEnough(membership);
    });
  }

  /**
   * Returns the memberships that the node may have used for a quorum: its active one, and the
   * recent ones of all nodes. Its own disk may lag, but other nodes have written any such
   * membership by now.
   */
  #membershipsOf(id: string): readonly Membership[] {
    const { node, membership } = this.#cluster.at(id);
    const lately = [...this.#cluster.hosts.values()].flatMap(({ memberships }) => memberships);
    const known = [node?.briefStatus().membership, membership, ...lately];
    return known.flatMap((one) => one ?? []);
  }

  /**
   * Records the memberships in a write. A membership is active as soon as it is appended, so it
   * must be known before messages that rely on it are checked.
   */
  #noteMembership(host: SimulatedHost, { entries = [] }: WriteBatch): void {
    for (const { type, index, data } of entries) {
      if (type !== 'membership') continue;
      const membership = decodeMembership(data);
      host.membershipIndex = index;
      host.memberships.push(membership);
      this.#checkLevel(host, membership);
      if (host.memberships.length > MEMBERSHIPS_KEPT) host.memberships.shift();
    }
  }

  #checkLevel({ id }: SimulatedHost, membership: Membership): void {
    this.#cluster.levels.written(
      id,
      membership,
      (one) => this.#cluster.hosts.get(one)?.newestLevel ?? NEWEST_LEVEL,
    );
  }

  /**
   * Reports a node whose digests show that its state machine differs from the leader's. All nodes
   * run the same code, so this must never happen.
   */
  #checkDigests({ id, node }: SimulatedHost, index: number): void {
    if (node?.application.stateMachine.isSuspect !== true) return;
    const text = `at entry ${index}, ${id} found that a machine differs from the leader's`;
    this.#cluster.violations.report('state-equal', text, [id]);
  }

  #transferViewOf(id: string): TransferView | undefined {
    const { node, clock } = this.#cluster.at(id);
    if (node === undefined) return undefined;
    const { role, transferTo, lastIndex } = node.briefStatus();
    return { isLeader: role === 'leader', transferTo, lastIndex, nowMs: clock.now() };
  }

  store(host: SimulatedHost): StoreObserver {
    const { id, number, timeline } = host;
    return {
      opened: (recovered) => {
        host.storeId = recovered.storeId;
        this.#cluster.log.opened(id, recovered);
        const { damage } = host.disk;
        if (damage !== undefined) {
          const text = `${id} opened its store without noticing a damaged ${damage}`;
          this.#cluster.violations.report('damage-found', text, [id]);
        } else {
          host.disk.foundSound();
        }
        timeline.disk(this.#cluster.world.now, 'ok');
        if (recovered.repaired.some((line) => line.includes('torn'))) {
          this.#cluster.sometimes.met('tornTail');
        }
      },
      asked: (batch) => {
        host.isStill = false;
        this.#traced(1, number, batch.entries?.at(-1)?.index ?? 0, batch.truncateFrom ?? 0);
        this.#noteMembership(host, batch);
        this.#cluster.log.asked(id, batch);
      },
      durable: (batch) => {
        host.isStill = false;
        this.#traced(2, number, batch.entries?.at(-1)?.index ?? 0, batch.metadata?.term ?? 0);
        this.#cluster.log.durable(id, batch);
      },
      failed: () => this.#cluster.sometimes.met('writeFailed'),
      saved: (meta) => {
        this.#traced(3, number, meta.index, meta.term);
        this.#cluster.log.snapshotSaved(id, meta);
        this.#checkLevel(host, meta.membership);
        this.#cluster.sometimes.met('snapshotSaved');
      },
      reading: (meta) => {
        host.readingSnapshot = meta.index;
      },
    };
  }

  machine(host: SimulatedHost): MachineObserver {
    const { id, number } = host;
    return {
      isSlow: () => host.node?.incarnation.appliesSlowly === true,
      applying: () => {
        checkMemory(host, this.#cluster.configuration);
        if (host.applying !== 'fails') return;
        host.applying = 'failed';
        runOutOfMemory();
      },
      applied: (command, context, result) => {
        const { index, term } = context;
        host.isStill = false;
        this.#traced(4, number, index, term);
        const needed = host.node?.application.levels?.neededFor(command) ?? FIRST_LEVEL;
        this.#cluster.levels.applied(id, index, needed, this.#cluster.state.levelOf(id));
        if (this.#cluster.state.applied(id, index, command, result)) {
          this.#cluster.acknowledgements.committed(id, command);
          this.#cluster.replay.add({ command, context: { ...context } });
          // The neighbour's host has no node once it has moved: see `moved-host.ts`.
          const { stateMachine, registry } = host.node?.application ?? {};
          const { holds, world, acknowledgements } = this.#cluster;
          if (registry !== undefined) {
            holds.applied(registry, index, command, world.now);
            acknowledgements.leases.applied(command);
          }
          const isBatch = stateMachine?.joinedIn?.(command) !== undefined;
          if (isBatch) this.#cluster.sometimes.met('writesJoined');
        }
        this.#checkDigests(host, index);
        this.#cluster.log.applied(id, index, term, (isEnough) => this.#anyMembership(isEnough));
      },
      noted: (note, index, time) => {
        if (!this.#cluster.state.applied(id, index, note, NO_RESULT)) return;
        this.#cluster.replay.add({ note, context: { index, time } });
      },
      levelLearned: (level, context) => {
        const { index } = context;
        host.isStill = false;
        this.#traced(6, number, index, level);
        if (!this.#cluster.state.levelLearned(id, index, level)) return;
        this.#cluster.replay.add({ level, context: { ...context } });
        const hasLocks = host.node?.application.levels?.hasLocks() === true;
        this.#cluster.levels.rose(index, { hasLocks, hasCuts: this.#cluster.network.hasCuts });
      },
      cut: () => {
        const position = this.#cluster.state.positionOf(id);
        return (hash) => this.#cluster.state.snapshot(id, position, hash);
      },
      snapshotThrew: (error) => {
        const text = `a snapshot of the state of ${id} threw: ${messageOf(error)}`;
        this.#cluster.violations.report('snapshot-throws', text, [id]);
      },
      restored: (hash) => {
        const applied = this.#cluster.state.positionOf(id);
        this.#cluster.state.restored(id, host.readingSnapshot);
        this.#cluster.state.snapshot(id, this.#cluster.state.positionOf(id), hash);
        if (host.node?.isStarted !== true) {
          this.#cluster.sometimes.met('snapshotRestored');
          return;
        }
        this.#cluster.sometimes.met('snapshotInstalled');
        this.#cluster.levels.installed(applied, host.readingSnapshot);
        if (this.#cluster.network.hasCuts) this.#cluster.sometimes.met('snapshotInPartition');
      },
    };
  }

  network(): NetworkObserver {
    return {
      sent: (message) => {
        this.#cluster.log.sent(
          message,
          (id) => this.#membershipsOf(id),
          (id) => this.#cluster.at(id).node?.briefStatus().commitIndex ?? 0,
        );
        this.#cluster.transfers.sent(
          message,
          this.#cluster.world.now,
          (id) => this.#transferViewOf(id),
          (id) => this.#cluster.log.lastDurable(id),
        );
        return this.#cluster.messages.sent(message, this.#cluster.world.now);
      },
      delivered: (message, bytes) => {
        const { from, to } = message;
        const checksum = new DataView(bytes.buffer, bytes.byteOffset).getInt32(8, true);
        this.#traced(
          5,
          this.#cluster.at(from).number,
          this.#cluster.hosts.get(to)?.number ?? -1,
          checksum,
        );
        this.#cluster.onDelivered(message);
      },
      lost: (_from, _to, why: Loss) => {
        if (why === 'cut') this.#cluster.sometimes.met('messageCut');
        if (why === 'lost') this.#cluster.sometimes.met('messageLost');
      },
      repeated: () => this.#cluster.sometimes.met('messageRepeated'),
      rejected: () => this.#cluster.sometimes.met('frameRefused'),
      acceptedDamage: (from, to) => {
        const text = `${to} took a damaged frame of ${from} for a message`;
        this.#cluster.violations.report('damage-refused', text, [from, to]);
      },
    };
  }

  #traced(what: number, a: number, b: number, c: number): void {
    const { trace, world } = this.#cluster;
    trace.add(world.now);
    trace.add(what * 1_000 + a);
    trace.add(b);
    trace.add(c);
  }
}
