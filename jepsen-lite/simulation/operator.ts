/**
 * Does the work of a human operator: restarts stopped nodes and replaces damaged disks. It also
 * injects the faults that wipe, damage or reconfigure a node, within the limits that the cluster
 * can survive.
 */
import { HoldfastError, messageOf } from '../../src/base/index.ts';
import { memberOf } from '../../src/raft/index.ts';
import type { Membership } from '../../src/raft/index.ts';
import type { AddressFault, DamageFault, SettingsFault } from '../faults/fault.ts';
import type { ClientNetwork } from './client-network.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedHost } from './host.ts';
import { CopiedNodes } from './copied-node.ts';
import { BootstrapBounds } from './bootstrap-bounds.ts';
import { FrozenOwners } from './frozen-owners.ts';
import { FullMemory } from './full-memory.ts';
import { OldDisks, type OldDisk } from './old-disk.ts';
import { OlderCopies } from './older-copies.ts';
import { MemberOperator, type DiskKnowledge } from './member-operator.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';
import { ReleaseOperator } from './release-operator.ts';
import { Restores } from './restores.ts';

/** How many times the operator polls for a safe time to roll back a disk. */
const MAX_ROLLBACK_POLLS = 60;
const CHECKS_PER_TIMEOUT = 20;
/** A reinstallation may take this many election timeouts until the node is empty. */
const MAX_WAIT_TIMEOUTS = 20;

export class Operator implements DiskKnowledge {
  readonly members: MemberOperator;
  readonly releases: ReleaseOperator;
  readonly copies: CopiedNodes;
  readonly frozenOwners: FrozenOwners;
  readonly restores: Restores;
  readonly memory: FullMemory;
  readonly #cluster: SimulatedCluster;
  readonly #clients: ClientNetwork;
  readonly oldDisks: OldDisks;
  readonly #olderCopies: OlderCopies;
  readonly bootstrap: BootstrapBounds;
  /** Nodes that are not restarted, because their failures are permanent for now. */
  readonly #left = new Set<string>();

  constructor(cluster: SimulatedCluster, clients: ClientNetwork) {
    this.#cluster = cluster;
    this.#clients = clients;
    this.oldDisks = new OldDisks(cluster);
    this.#olderCopies = new OlderCopies(cluster, (host) => this.#replaceDisk(host));
    this.bootstrap = new BootstrapBounds(cluster);
    this.members = new MemberOperator(cluster, this);
    this.restores = new Restores(cluster);
    this.memory = new FullMemory(cluster, clients);
    this.copies = new CopiedNodes(cluster);
    this.frozenOwners = new FrozenOwners(cluster);
    this.releases = new ReleaseOperator(cluster, this);
    cluster.onRestartEmpty = (id) => cluster.world.defer(() => this.#restartEmpty(cluster.at(id)));
    cluster.onFailure = (id, error) => this.#failed(cluster.at(id), error);
  }

  get #timeoutMs(): number {
    return this.#cluster.configuration.settings.electionTimeoutMs ?? 1_000;
  }

  /** Ends a node's process. With `power`, its machine also loses power. */
  end(id: string, power: boolean): void {
    this.#cluster.end(id, power);
    this.copies.endBeside(id);
    this.#clients.nodeGone(id, power);
  }

  /** Stops restarting and repairing these nodes, whatever happens to them. */
  leave(ids: readonly string[]): void {
    for (const id of ids) this.#left.add(id);
  }

  /** Resumes restarting and repairing all nodes. */
  helpAllAgain(): void {
    this.#left.clear();
  }

  #failed(host: SimulatedHost, error: unknown): void {
    const { id, disk, timeline } = host;
    const { violations, sometimes, world } = this.#cluster;
    this.#clients.nodeGone(id, false);
    this.copies.endBeside(id);
    const code = error instanceof HoldfastError ? error.code : 'unknown';
    const message = messageOf(error);
    if (code === 'corrupt-data' && this.oldDisks.hasReverted(host)) {
      sometimes.met('olderCopyRefused');
      this.#olderCopies.noticed(id);
      this.#cluster.empty(id);
    } else if (code === 'corrupt-data') {
      if (!disk.wasDamaged) {
        violations.report('durability', `${id} found damage where none was done: ${message}`, [id]);
      }
      sometimes.met(disk.lacksJournal ? 'journalLossFound' : 'damageFound');
      timeline.disk(world.now, 'damaged');
      this.#cluster.empty(host.id);
    } else if (code === 'internal' && host.applying === 'failed') {
      host.applying = 'well';
      sometimes.met('applyFailed');
    } else if (code !== 'disk-failed' && code !== 'disk-full') {
      violations.report('node-died', `${id} stopped by itself: ${message}`, [id]);
    }
    this.#startLater(id);
  }

  #startLater(id: string): void {
    this.#cluster.world.after(2 * this.#timeoutMs, () => {
      if (!this.#left.has(id)) this.#cluster.start(id);
    });
  }

  #replaceDisk({ id }: SimulatedHost): void {
    this.end(id, false);
    this.#cluster.empty(id);
    this.#startLater(id);
  }

  /**
   * The reason why this node's disk must not be lost now. All other disks must be intact, and
   * belong to voters that the cluster knows with these disks.
   */
  lossSkipReason(host: SimulatedHost): string | undefined {
    const { original } = this.copies;
    if (original !== undefined) return `a copy of ${original} is running`;
    if (this.bootstrap.isUnderWay) return this.bootstrap.lossSkipReason(host);
    const { id } = host;
    const membership = this.members.active();
    if (membership === undefined) return 'there is no leader';
    if (!this.members.isKnownToAll(membership)) return 'the membership is about to change';
    if (membership.voters.length < 3) return 'no majority would be left';
    // A pending change could leave fewer voters, one of which is then lost.
    if (this.members.isWaiting) return 'a change that was asked for may still come';
    const why = this.incompleteVoter(membership);
    if (why !== undefined) return why;
    const others = [...this.#cluster.hosts.values()].filter((one) => one.id !== id);
    return others.some(({ disk }) => disk.mayBeDamaged) ? 'another disk is damaged' : undefined;
  }

  /**
   * Returns a message that names a voter that may lack data that the cluster relies on; undefined
   * if there is none.
   */
  incompleteVoter(membership: Membership): string | undefined {
    const regaining = this.revertedNodes;
    for (const voter of membership.voters) {
      const other = this.#cluster.at(voter);
      const recorded = memberOf(membership, voter)?.storeId;
      const isWhole = !other.disk.mayBeDamaged && !regaining.includes(voter);
      const isGood = recorded === other.storeId && isWhole;
      if (!isGood) return `${voter} has lost its disk already`;
    }
    return undefined;
  }

  damage(host: SimulatedHost, how: DamageFault['how'], where: number): OperatorEffect {
    const why = this.lossSkipReason(host);
    if (why !== undefined) return nothing(why);
    if (!this.#cluster.hasSimulatedDisks) return nothing('the stores are real');
    if (how === 'journal') return this.#loseJournal(host);
    const undo = (): void => this.#reread(host);
    if (how === 'misdirected') {
      host.disk.misdirectNext = true;
      return { targets: [host.id], undo };
    }
    const note = host.disk.flipBit(where);
    return note === undefined ? nothing('nothing is stored') : { targets: [host.id], undo, note };
  }

  /** Stops the node and deletes its store's journal. The node stays down until the fault ends. */
  #loseJournal({ id, disk }: SimulatedHost): OperatorEffect {
    this.end(id, false);
    const note = disk.loseJournal() ? undefined : 'the journal was empty';
    const undo = (): void => this.#cluster.start(id);
    return { targets: [id], undo, ...(note !== undefined && { note }) };
  }

  /** Restarts the node, so that it reads all stored data; until then no other disk may be lost. */
  #reread({ id, disk, node }: SimulatedHost): void {
    disk.misdirectNext = false;
    if (!disk.wasDamaged || node === undefined) return;
    this.end(id, false);
    this.#cluster.start(id);
  }

  wipe(host: SimulatedHost): OperatorEffect {
    const why = this.lossSkipReason(host);
    if (why !== undefined) return nothing(why);
    this.end(host.id, true);
    this.#cluster.empty(host.id);
    this.#cluster.sometimes.met('nodeWiped');
    return { targets: [host.id], undo: () => this.#cluster.start(host.id) };
  }

  reinstall(host: SimulatedHost): OperatorEffect {
    const why = this.lossSkipReason(host);
    if (why !== undefined) return nothing(why);
    const { id, node } = host;
    const done = node?.reinstall(MAX_WAIT_TIMEOUTS * this.#timeoutMs);
    if (node === undefined || done === undefined) return nothing(`${id} is down`);
    void this.members.met('reinstalled', node, done);
    return { targets: [id] };
  }

  /** Restarts the node with an empty disk. It must never bootstrap a cluster again. */
  #restartEmpty(host: SimulatedHost): void {
    this.end(host.id, false);
    this.#cluster.empty(host.id);
    host.isInitialMember = false;
    this.#cluster.start(host.id);
  }

  /**
   * Stops the node, and changes its peer list and perhaps its address. Several nodes may move at
   * once if each gets a list of the current addresses: of any two nodes, the one started last then
   * knows where the other is. Without such lists they would lose contact permanently, so only one
   * node moves at a time.
   */
  changeAddress(host: SimulatedHost, { isNew, peers }: AddressFault): OperatorEffect {
    const { id } = host;
    if (this.bootstrap.isUnderWay) return nothing('not all nodes know their cluster yet');
    const unsettled = this.#unknownAddress();
    const hosts = [...this.#cluster.hosts.values()];
    const areInformed = hosts.every((one) => one.isInitialMember && one.peers === 'today');
    if (unsettled !== undefined && !(areInformed && peers === 'today')) return nothing(unsettled);
    this.end(id, false);
    host.peers = peers;
    if (isNew) {
      host.peerAddress = `${id}-${this.#cluster.world.count()}:7400`;
      host.certificate?.addHostOf(host.peerAddress);
      this.#cluster.sometimes.met('addressChanged');
      if (unsettled !== undefined) this.#cluster.sometimes.met('movedTogether');
    }
    return { targets: [id], undo: () => this.#cluster.start(id) };
  }

  /**
   * Returns a message if some node is down, or does not know a member's current address; otherwise
   * undefined.
   */
  #unknownAddress(): string | undefined {
    for (const { id, node } of this.#cluster.hosts.values()) {
      const members = Object.entries(node?.raft.status().membership?.members ?? {});
      if (members.length === 0) return `${id} is down, or no member`;
      for (const [other, { address }] of members) {
        const isThere = this.#cluster.hosts.get(other)?.peerAddress === address;
        if (!isThere) return `${id} does not know yet where ${other} is`;
      }
    }
    return undefined;
  }

  renewCertificate(host: SimulatedHost): OperatorEffect {
    if (host.certificate === undefined) return nothing('this cluster needs no certificates');
    this.#certify(host);
    this.#cluster.sometimes.met('certificateRenewed');
    return { targets: [host.id] };
  }

  #certify({ node, certificate }: SimulatedHost): void {
    certificate?.renew();
    node?.renewed();
  }

  /**
   * Stops the node and changes its settings. The returned `undo` starts it with the new settings.
   */
  changeSettings(host: SimulatedHost, settings: SettingsFault['settings']): OperatorEffect {
    this.end(host.id, false);
    host.settings = settings;
    this.#cluster.sometimes.met('settingsDiffered');
    return { targets: [host.id], undo: () => this.#cluster.start(host.id) };
  }

  /** Copies the disk now, and rolls it back to that copy later. */
  useOldDisk(host: SimulatedHost): OperatorEffect {
    if (!this.#cluster.hasSimulatedDisks) return nothing('the stores are real');
    const old = this.oldDisks.keep(host);
    return { targets: [host.id], undo: () => this.#putBack(host, old, MAX_ROLLBACK_POLLS) };
  }

  /**
   * Rolls the disk back to the copy once nothing depends on the lost data, or a leader can detect
   * the loss. Gives up after `pollsLeft` polls.
   */
  #putBack(host: SimulatedHost, old: OldDisk, pollsLeft: number): void {
    if (this.members.mayOnlyHeal || pollsLeft === 0) return;
    const witness = this.#olderCopies.witnessOf(host, old.reached);
    const why = this.bootstrap.isUnderWay
      ? 'not all nodes know their cluster yet'
      : (this.lossSkipReason(host) ?? this.oldDisks.skipReason(host, old, witness !== undefined));
    if (why !== undefined || host.node === undefined) {
      const soonMs = this.#timeoutMs / CHECKS_PER_TIMEOUT;
      this.#cluster.world.after(soonMs, () => this.#putBack(host, old, pollsLeft - 1));
      return;
    }
    this.end(host.id, false);
    this.oldDisks.putBack(host, old);
    this.#cluster.transfers.wentBack(host.id);
    this.#cluster.start(host.id);
    if (witness !== undefined) this.#olderCopies.watch(host, witness);
  }

  /**
   * Nodes whose disks were replaced by an older copy, and that have not recovered all their data
   * yet.
   */
  get revertedNodes(): readonly string[] {
    return [...this.oldDisks.regaining, ...this.#olderCopies.unnoticed];
  }

  /**
   * Transfers leadership while a node with a rolled-back disk lags. A leader continues from the log
   * index that it remembers for a follower, and only a new leader probes the follower's log again.
   */
  helpRevertedNodes(): void {
    const lagging = this.revertedNodes;
    const leader = this.#cluster.leader();
    if (lagging.length === 0 || leader === undefined) return;
    const { voters } = leader.raft.status().membership!;
    const to = voters.find((id) => id !== leader.id && !lagging.includes(id));
    if (to !== undefined) this.members.transfer(to);
  }

  /** Ends all faults that affect the node, and starts it. */
  heal(id: string): void {
    const host = this.#cluster.at(id);
    const { disk, clock, clockRate, node, timeline } = host;
    disk.set(undefined);
    disk.misdirectNext = false;
    clock.rate = clockRate;
    host.applying = 'well';
    // Give the node its own certificate: peers that already have theirs reject the original shared
    // one.
    this.#certify(host);
    if (node === undefined) this.#cluster.start(id);
    else node.incarnation.endPause();
    node?.incarnation.endLoad();
    timeline.life(this.#cluster.world.now, 'up');
  }
}
