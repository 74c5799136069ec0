/** Starts, kills and holds the processes of a cluster, and handles those that end by themselves. */
import { rm } from 'node:fs/promises';
import type { DamageFault } from '../faults/fault.ts';
import type { Violations } from '../simulation/violations.ts';
import type { DiskFaults } from './disk-faults.ts';
import type { Observer } from './observer.ts';
import type { ProcessCluster } from './process-cluster.ts';
import { tearTail } from './file-damage.ts';
import { isStoreModule } from './store-module.ts';

/** A node that stopped by itself is restarted after this time. */
const RESTART_MS = 800;
const CORRUPT = 'corrupt-data';
/** Ports are chosen before they are used, so another program may have taken one. */
const PORT_TAKEN = 'address-in-use';

/** A node's slot in the cluster, whichever process runs there. */
export interface Slot {
  readonly id: string;
  readonly isInitialMember: boolean;
  /** Whether the harness killed the process, so that its exit is not a failure. */
  isEnded: boolean;
  isPaused: boolean;
  /** Whether the harness is changing the node's files, so that it must not start. */
  isHeld: boolean;
  /** How a fault has damaged the node's files since they were last created, if at all. */
  damage: DamageFault['how'] | undefined;
  /** Whether an older copy replaced the node's disk, so that other nodes may reject it. */
  isReverted: boolean;
  /** Whether the node's data was wiped since it last ran. */
  isEmptied: boolean;
  /** Set while the node recovers from a wiped or rolled-back disk. */
  lost: LostDisk | undefined;
  /** Whether the node must start with `--join`, because it was removed or never was a member. */
  isJoining: boolean;
}

export interface LostDisk {
  /** Since when the node has been a caught-up voter again; undefined while it is not. */
  steadySinceMs: number | undefined;
  /** The log index that the node had reached, and must reach again. */
  readonly through: number;
}

/** Returns the `LostDisk` of a node whose data is all gone. */
export function wholeDiskLost(): LostDisk {
  return { steadySinceMs: undefined, through: 0 };
}

export interface SupervisorParts {
  readonly cluster: ProcessCluster;
  readonly initialMembers: number;
  readonly observer: Observer;
  readonly diskFaults: DiskFaults;
  readonly violations: Violations;
  readonly now: () => number;
  readonly random: () => number;
}

/** Whether a process that ended by itself names its damaged files as the reason. */
export function reportsDamage(said: string): boolean {
  return said.includes(CORRUPT);
}

export class ProcessSupervisor {
  readonly #parts: SupervisorParts;
  readonly #slots: ReadonlyMap<string, Slot>;
  /** Nodes that are not restarted after an exit, while only a quorum is being healed. */
  #left: ReadonlySet<string> = new Set();
  #isOver = false;

  constructor(parts: SupervisorParts) {
    this.#parts = parts;
    this.#slots = new Map(
      parts.cluster.ids.map((id, i) => {
        const isInitialMember = i < parts.initialMembers;
        const sound = { damage: undefined, isReverted: false, isEmptied: false, lost: undefined };
        const fresh = { isEnded: false, isPaused: false, isHeld: false };
        return [id, { ...fresh, ...sound, id, isInitialMember, isJoining: !isInitialMember }];
      }),
    );
  }

  get slots(): readonly Slot[] {
    return [...this.#slots.values()];
  }

  get initialMembers(): string[] {
    return this.slots.flatMap(({ id, isInitialMember }) => (isInitialMember ? [id] : []));
  }

  slot(id: string): Slot {
    const slot = this.#slots.get(id);
    if (slot === undefined) throw new Error(`there is no node ${id}`);
    return slot;
  }

  start(id: string): void {
    const slot = this.slot(id);
    if (this.#isOver || slot.isHeld || this.#parts.cluster.isRunning(id)) return;
    slot.isEnded = false;
    slot.isPaused = false;
    // A joining node had no data to lose, so it does not count as wiped.
    if (slot.isEmptied && !slot.isJoining) this.#parts.observer.sometimes.met('nodeWiped');
    if (!slot.isEmptied) this.#parts.observer.restarted(id);
    slot.isEmptied = false;
    this.#parts.cluster.startNode(id, slot.isJoining);
    this.#parts.observer.timeline(id).life(this.#parts.now(), 'up');
  }

  /** Kills the process; with `tears` it also leaves a torn write at the end of the journal. */
  async kill(id: string, tears = false): Promise<void> {
    const slot = this.slot(id);
    const { cluster, observer, now, random } = this.#parts;
    if (!cluster.isRunning(id)) return;
    slot.isEnded = true;
    slot.isPaused = false;
    observer.timeline(id).life(now(), 'down');
    await cluster.signal(id, 'SIGKILL');
    if (!tears || isStoreModule(cluster.options.store)) return;
    if (tearTail(cluster.directory(id), random)) observer.sometimes.met('tornTail');
  }

  /** Kills the process and keeps it down while `work` changes its files. */
  async whileDown(id: string, work: () => void | Promise<void>): Promise<void> {
    const slot = this.slot(id);
    if (slot.isHeld) return;
    slot.isHeld = true;
    try {
      await this.kill(id);
      await work();
    } finally {
      slot.isHeld = false;
    }
  }

  async pause(id: string): Promise<void> {
    this.slot(id).isPaused = true;
    this.#parts.observer.timeline(id).life(this.#parts.now(), 'paused');
    await this.#parts.cluster.signal(id, 'SIGSTOP');
  }

  async endPause(id: string): Promise<void> {
    const slot = this.slot(id);
    if (!slot.isPaused) return;
    slot.isPaused = false;
    this.#parts.observer.timeline(id).life(this.#parts.now(), 'up');
    await this.#parts.cluster.signal(id, 'SIGCONT');
  }

  /**
   * Handles a process's exit: reports a violation if it was unexpected, and schedules a restart.
   */
  exited(id: string, code: number | null): void {
    const slot = this.slot(id);
    if (slot.isEnded || this.#isOver) return;
    const { cluster, observer, violations, diskFaults, now } = this.#parts;
    observer.timeline(id).life(now(), 'down');
    const said = cluster.log(id).slice(-5).join(' | ');
    // A user's store may pass on the errors of the system and of its engine as they are.
    const isModule = isStoreModule(cluster.options.store);
    const isExcused = diskFaults.excuses(id, said, isModule);
    const isExpected = slot.isJoining || said.includes(PORT_TAKEN) || isExcused;
    const isDamageSeen = isModule && slot.damage !== undefined && !isExpected;
    if (reportsDamage(said) || isDamageSeen) this.#foundDamage(slot, said);
    else if (!isExpected) {
      violations.report('node-died', `${id} stopped by itself (code ${code}): ${said}`, [id]);
    }
    setTimeout(() => {
      if (!this.#left.has(id) && (slot.isInitialMember || this.#isMember(id))) this.start(id);
    }, RESTART_MS).unref();
  }

  #foundDamage(slot: Slot, said: string): void {
    const { observer, violations, now } = this.#parts;
    const { id, damage } = slot;
    if (damage === undefined && !slot.isReverted) {
      violations.report('durability', `${id} found damage where none was done: ${said}`, [id]);
    }
    const found = damage === 'journal' ? 'journalLossFound' : 'damageFound';
    observer.sometimes.met(damage === undefined ? 'olderCopyRefused' : found);
    observer.timeline(id).disk(now(), 'damaged');
    void this.whileDown(id, () => this.empty(id));
  }

  /** Removes all data of a node that is down. */
  async empty(id: string): Promise<void> {
    const slot = this.slot(id);
    await rm(this.#parts.cluster.directory(id), { recursive: true, force: true });
    slot.damage = undefined;
    slot.isReverted = false;
    slot.isEmptied = true;
    slot.lost = wholeDiskLost();
    this.#parts.observer.timeline(id).disk(this.#parts.now(), 'wiped');
  }

  #isMember(id: string): boolean {
    return this.#parts.observer.leader()?.members.some((member) => member.id === id) === true;
  }

  /** Stops restarting and repairing these nodes, whatever happens to them. */
  leave(ids: readonly string[]): void {
    this.#left = new Set(ids);
  }

  /** Ends all faults that affect the node, and starts it. */
  async heal(id: string): Promise<void> {
    const { diskFaults, observer, cluster, now } = this.#parts;
    const slot = this.slot(id);
    await this.endPause(id);
    if (diskFaults.heal(id)) observer.timeline(id).disk(now(), 'ok');
    cluster.send(id, { type: 'clockRate', rate: 1 });
    cluster.send(id, { type: 'endLoad' });
    if (slot.isInitialMember) this.start(id);
  }

  stop(): void {
    this.#isOver = true;
    for (const { id } of this.slots) this.#parts.diskFaults.heal(id);
  }
}
