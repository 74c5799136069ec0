/**
 * Does the work of a human operator: replaces damaged disks and changes the membership. It also
 * injects these actions as faults, at bad times but within the limits that a cluster survives.
 */
import { existsSync } from 'node:fs';
import { HoldfastError, unreachable } from '../../src/base/index.ts';
import type { DamageFault, MembershipFault } from '../faults/fault.ts';
import {
  wholeDiskLost,
  type ProcessSupervisor,
  type SupervisorParts,
  type Slot,
} from './process-supervisor.ts';
import { loseJournal } from './lost-journal.ts';
import type { MemberChanges, NodeAccess, SeenStatus } from './node-access.ts';
import type { OldDisks } from './old-disks.ts';
import { effectOf, nothing, type OperatorEffect } from './operator-effect.ts';
import { isStoreModule, type StoreChoice } from './store-module.ts';
import { nextRestoreStep, type Step } from './restore-membership.ts';
import { damage } from './file-damage.ts';

/** How long a node that lost its disk must be a caught-up voter before it counts as recovered. */
const STEADY_MS = 1_500;
/** The shortest time between two transfers of leadership. */
const HAND_ON_MS = 3_000;

type Change = (admin: MemberChanges) => Promise<void>;

export interface OperatorParts extends SupervisorParts {
  readonly access: NodeAccess;
  readonly supervisor: ProcessSupervisor;
  readonly oldDisks: OldDisks;
  readonly store: StoreChoice;
}

export class Operator {
  readonly #parts: OperatorParts;
  readonly #supervisor: ProcessSupervisor;
  readonly #doing = new Set<Promise<void>>();
  /** Whether the membership may differ from the initial one. */
  #mayDiffer = false;
  #handedOnMs = -Infinity;
  #isOver = false;

  constructor(parts: OperatorParts) {
    this.#parts = parts;
    this.#supervisor = parts.supervisor;
  }

  get initialMembers(): string[] {
    return this.#supervisor.initialMembers;
  }

  /** Initial members with an undamaged disk. */
  get undamaged(): string[] {
    return this.initialMembers.filter((id) => this.#supervisor.slot(id).damage === undefined);
  }

  /**
   * Whether the initial membership is known to be active, and no node is recovering from a lost
   * disk.
   */
  get isWhole(): boolean {
    return !this.#mayDiffer && this.#supervisor.slots.every(({ lost }) => lost === undefined);
  }

  /**
   * Returns why this node's disk must not be lost now, such as another disk being bad; undefined if
   * it may.
   */
  #lossSkipReason({ id }: Slot): string | undefined {
    if (this.#mayDiffer) return 'the membership may have changed';
    if (this.initialMembers.length < 3) return 'no majority would be left';
    for (const other of this.#supervisor.slots) {
      if (other.id !== id && (!this.#isFound(other) || other.damage !== undefined)) {
        return `${other.id} has lost its disk already`;
      }
    }
    if (this.#supervisor.slot(id).isHeld) return 'its files are being changed';
    return this.#supervisor.slot(id).isInitialMember ? undefined : `${id} is no member`;
  }

  /** Changes the node's files while it is down; the node restarts when the fault ends. */
  async damage(id: string, how: DamageFault['how'], where: number): Promise<OperatorEffect> {
    const slot = this.#supervisor.slot(id);
    const why = this.#lossSkipReason(slot);
    if (why !== undefined) return nothing(why);
    const before = slot.damage;
    slot.damage = how;
    let note: string | undefined;
    await this.#supervisor.whileDown(id, async () => {
      const directory = this.#parts.cluster.directory(id);
      note = how === 'journal' ? await this.#loseJournal(id) : damage(directory, how, where);
    });
    if (note === undefined) slot.damage = before;
    const undo = (): void => this.#supervisor.start(id);
    return { targets: [id], undo, note: note ?? 'nothing was stored' };
  }

  async #loseJournal(id: string): Promise<string | undefined> {
    const { cluster, store, violations } = this.#parts;
    if (isStoreModule(store)) return undefined;
    const { files, unnoticed } = await loseJournal(store, cluster.directory(id));
    if (unnoticed !== undefined) {
      const text = `the store of ${id} opens without its journal, though ${unnoticed}`;
      violations.report('damage-found', text, [id]);
    }
    return files.length === 0 ? undefined : `${files.join(' and ')} removed`;
  }

  async wipe(id: string): Promise<OperatorEffect> {
    const slot = this.#supervisor.slot(id);
    const why = this.#lossSkipReason(slot);
    if (why !== undefined) return nothing(why);
    slot.lost = wholeDiskLost();
    await this.#supervisor.whileDown(id, () => this.#supervisor.empty(id));
    return { targets: [id], undo: () => this.#supervisor.start(id) };
  }

  /** Copies the disk now, and puts the copy in its place when the fault ends. */
  async useOldDisk(id: string): Promise<OperatorEffect> {
    const { cluster, oldDisks } = this.#parts;
    const slot = this.#supervisor.slot(id);
    const why = this.#oldDiskSkipReason(slot);
    if (why !== undefined) return nothing(why);
    let kept: string | undefined;
    await this.#supervisor.whileDown(id, async () => {
      // A node that was killed soon after its start has no directory yet.
      if (existsSync(cluster.directory(id))) kept = await oldDisks.keep(cluster.directory(id));
    });
    this.#supervisor.start(id);
    if (kept === undefined) return nothing('there was nothing to copy');
    const copy = kept;
    const effect = nothing('the round ended before the copy was put back');
    const undo = (): void => {
      this.#do(async () => {
        const because = await this.#putBack(slot, copy);
        const isBack = because === undefined;
        Object.assign(effect, isBack ? { targets: [id], note: undefined } : nothing(because));
      });
    };
    return Object.assign(effect, { undo });
  }

  #oldDiskSkipReason(slot: Slot): string | undefined {
    if (slot.isEmptied) return 'its disk is empty';
    return slot.damage === undefined ? this.#lossSkipReason(slot) : 'its disk is damaged';
  }

  /** Rolls the node's disk back to the copy `kept`. Returns the reason if that is not safe now. */
  async #putBack(slot: Slot, kept: string): Promise<string | undefined> {
    const { cluster, oldDisks } = this.#parts;
    const { id } = slot;
    if (!cluster.isRunning(id)) return `${id} is down`;
    const why = this.#oldDiskSkipReason(slot);
    if (why !== undefined) return why;
    slot.lost = wholeDiskLost();
    const others = this.initialMembers.filter((other) => other !== id);
    let response: Awaited<ReturnType<OldDisks['putBack']>> | undefined;
    await this.#supervisor.whileDown(id, async () => {
      response = await oldDisks.putBack(kept, cluster.directory(id), others);
      slot.isReverted ||= response.type === 'putBack';
    });
    slot.lost =
      response?.type === 'putBack' ? { steadySinceMs: undefined, ...response } : undefined;
    this.#supervisor.start(id);
    return response?.type === 'refused' ? response.why : undefined;
  }

  transfer(to: string): OperatorEffect {
    const leader = this.#parts.observer.leader();
    if (leader === undefined) return nothing('there is no leader');
    if (leader.id === to) return nothing(`${to} leads already`);
    return this.#asFault([leader.id, to], (admin) => admin.transfer(to));
  }

  /**
   * Returns why the membership must not be changed now, such as an initial member not being a
   * voter; undefined if it may.
   */
  #changeSkipReason(): string | undefined {
    const members = this.#parts.observer.leader()?.members;
    if (members === undefined) return 'there is no leader';
    if (this.#doing.size > 0) return 'another change is in progress';
    const voters = members.flatMap(({ id, role }) => (role === 'voter' ? [id] : []));
    const lacking = this.initialMembers.find((id) => !voters.includes(id));
    if (lacking !== undefined) return `${lacking} is no voter`;
    const joined = members.find(({ id }) => !this.initialMembers.includes(id));
    return joined && `${joined.id} has joined`;
  }

  changeMembership({ how }: MembershipFault, id: string): OperatorEffect {
    const skipReason = this.#changeSkipReason();
    if (skipReason !== undefined) return nothing(skipReason);
    switch (how) {
      case 'demote':
        return Object.assign(
          this.#memberFault(id, (admin) => admin.demote(id)),
          { undo: () => this.#changeMembers((admin) => admin.promote(id)) },
        );
      case 'remove': {
        const slot = this.#supervisor.slot(id);
        const why = this.#lossSkipReason(slot);
        if (why !== undefined) return nothing(why);
        slot.isJoining = true;
        return Object.assign(
          this.#memberFault(id, (admin) => admin.removeMember(id)),
          { undo: () => this.#do(() => this.#readmit(id)) },
        );
      }
      case 'join':
        return this.#join();
      default:
        return unreachable(how);
    }
  }

  reinstall(id: string): OperatorEffect {
    const { access } = this.#parts;
    const slot = this.#supervisor.slot(id);
    const skipReason = this.#changeSkipReason() ?? this.#lossSkipReason(slot);
    if (skipReason !== undefined) return nothing(skipReason);
    if (access.reinstall === undefined) return nothing('only the registry can be reinstalled');
    slot.lost = wholeDiskLost();
    return this.#memberFault(id, () => access.reinstall!(id));
  }

  #join(): OperatorEffect {
    const spare = this.#supervisor.slots.find(({ isInitialMember }) => !isInitialMember);
    if (spare === undefined) return nothing('there is no place for another node');
    const { id } = spare;
    this.#supervisor.start(id);
    const address = this.#parts.cluster.endpoint(id);
    return Object.assign(
      this.#memberFault(id, (admin) => admin.addMember({ id, address })),
      { undo: () => this.#changeMembers((admin) => admin.removeMember(id)) },
    );
  }

  /**
   * Wipes a removed node, and adds it again as a new one. Does nothing if the node is still a
   * member.
   */
  async #readmit(id: string): Promise<void> {
    if (this.#parts.observer.leader() === undefined || this.#isMember(id)) return;
    this.#supervisor.slot(id).isJoining = true;
    await this.#supervisor.whileDown(id, () => this.#supervisor.empty(id));
    this.#supervisor.start(id);
    const address = this.#parts.cluster.endpoint(id);
    this.#changeMembers((admin) => admin.addMember({ id, address }));
  }

  #isMember(id: string): boolean {
    return this.#parts.observer.leader()?.members.some((member) => member.id === id) === true;
  }

  /** Starts a membership change in the background, and ignores a rejection. */
  #changeMembers(change: Change): void {
    this.#mayDiffer = true;
    this.#do(async () => change(await this.#parts.access.members()));
  }

  #memberFault(id: string, change: Change): OperatorEffect {
    this.#mayDiffer = true;
    return this.#asFault([id], change);
  }

  /**
   * Starts a change as a fault, and fills in the returned effect when it ends. A rejected change
   * counts as not injected.
   */
  #asFault(targets: readonly string[], change: Change): OperatorEffect {
    const effect = nothing('the run ended before');
    this.#do(async () => {
      const carryOut = async (): Promise<void> => change(await this.#parts.access.members());
      Object.assign(effect, await effectOf(targets, carryOut));
    });
    return effect;
  }

  #do(what: () => Promise<void>): void {
    if (this.#isOver) return;
    const doing = what()
      .catch((error: unknown) => {
        if (error instanceof HoldfastError) return;
        this.#parts.violations.report('harness', `the operator failed: ${String(error)}`);
      })
      .finally(() => this.#doing.delete(doing));
    this.#doing.add(doing);
  }

  /**
   * Takes the next step towards the initial membership with intact disks. Returns what is still
   * missing, or undefined when nothing is.
   */
  async restore(): Promise<string | undefined> {
    const { cluster, observer } = this.#parts;
    await Promise.all(this.#doing);
    const leader = observer.leader();
    if (leader === undefined) return 'there is no leader';
    this.#helpRevertedNodes(leader);
    for (const slot of this.#supervisor.slots) {
      const { id, isInitialMember } = slot;
      const role = leader.members.find((one) => one.id === id)?.role;
      const isRunning = cluster.isRunning(id);
      const hasAll = !this.#isBehind(id, leader);
      const step = nextRestoreStep({
        isInitialMember,
        role,
        isRunning,
        hasAll,
        isFound: this.#isFound(slot),
      });
      if (step === undefined) continue;
      await this.#take(step, slot);
      return `${id} is not back as a voter`;
    }
    for (const slot of this.#supervisor.slots) slot.isJoining = !slot.isInitialMember;
    this.#mayDiffer = false;
    return undefined;
  }

  async #take(step: Step, slot: Slot): Promise<void> {
    const { id } = slot;
    switch (step) {
      case 'start':
        this.#supervisor.start(id);
        return;
      case 'remove':
        this.#changeMembers((admin) => admin.removeMember(id));
        return;
      case 'empty':
        await this.#supervisor.whileDown(id, () => this.#supervisor.empty(id));
        slot.lost = undefined;
        return;
      case 'readmit':
        await this.#readmit(id);
        return;
      case 'promote':
        this.#changeMembers((admin) => admin.promote(id));
        return;
      case 'wait':
        return;
      default:
        unreachable(step);
    }
  }

  /** Whether the node lacks entries that the leader has already replaced by a snapshot. */
  #isBehind(id: string, leader: SeenStatus | undefined): boolean {
    const applied = this.#parts.observer.status(id)?.appliedIndex ?? 0;
    return applied < (leader?.snapshotIndex ?? 0) + 1;
  }

  /** Whether the node never lost its disk, or has since been a caught-up voter for `STEADY_MS`. */
  #isFound(slot: Slot): boolean {
    const { observer, now } = this.#parts;
    const leader = observer.leader();
    const status = observer.status(slot.id);
    const role = leader?.members.find(({ id }) => id === slot.id)?.role;
    const isBehind = this.#isBehind(slot.id, leader);
    if (slot.lost === undefined) return true;
    const lacks = (status?.appliedIndex ?? 0) < slot.lost.through;
    if (role !== 'voter' || isBehind || lacks || status?.role === 'joining') {
      slot.lost.steadySinceMs = undefined;
      return false;
    }
    slot.lost.steadySinceMs ??= now();
    if (now() - slot.lost.steadySinceMs < STEADY_MS) return false;
    slot.lost = undefined;
    observer.timeline(slot.id).disk(now(), 'ok');
    return true;
  }

  /**
   * Replaces disks whose files were changed, since hidden damage of several disks must not add up.
   */
  async replaceDamaged(): Promise<void> {
    for (const slot of this.#supervisor.slots) {
      if (slot.damage === undefined) continue;
      await this.#supervisor.whileDown(slot.id, () => this.#supervisor.empty(slot.id));
      this.#supervisor.start(slot.id);
    }
  }

  /**
   * Transfers leadership while a follower with a rolled-back disk is behind. The current leader
   * continues from the log index that it remembers for that follower; only a new leader probes it
   * again.
   */
  #helpRevertedNodes(leader: SeenStatus): void {
    const { now, observer } = this.#parts;
    const revertedNodes = this.#supervisor.slots.filter(({ id, lost }) => {
      return (observer.status(id)?.appliedIndex ?? 0) < (lost?.through ?? 0);
    });
    if (revertedNodes.length === 0 || now() - this.#handedOnMs < HAND_ON_MS) return;
    const isBack = (id: string): boolean => revertedNodes.some((slot) => slot.id === id);
    const to = this.initialMembers.find((id) => id !== leader.id && !isBack(id));
    if (to === undefined) return;
    this.#handedOnMs = now();
    this.transfer(to);
  }

  /** Closes the client, so that running changes fail, and starts no new ones. */
  async stop(): Promise<void> {
    this.#isOver = true;
    this.#supervisor.stop();
    await this.#parts.access.close();
    await Promise.all(this.#doing);
  }
}
