/**
 * Decides when the cluster's level (its version) and the state machine's version may be raised, and
 * raises them on the leader.
 */
import { FIRST_LEVEL, HoldfastError, isRecovered, releaseOf, supports } from '../../base/index.ts';
import {
  FIRST_MACHINE_VERSION,
  levelOf,
  machineVersionOf,
  NO_TERM,
  raisesVersions,
} from '../../raft/index.ts';
import type { LogIndex, Membership, MembershipTarget, NodeId, Raft } from '../../raft/index.ts';
import type { ReleaseIdentity } from '../../transport/index.ts';
import type { Peers } from './peers.ts';
import type { LevelStatus, MachineVersionStatus } from '../runtime/contract.ts';
import { wholeTimeout } from '../runtime/effective-settings.ts';
import { versionOf } from '../runtime/machine-version.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { ServiceUpgrades } from '../runtime/service-upgrades.ts';

const HOUR_MS = 3_600_000;

/**
 * A member, and the release that it announced in its hello; undefined while it is not connected.
 */
export interface Known {
  readonly id: NodeId;
  readonly identity: ReleaseIdentity | undefined;
  /** Whether this is a spare: a replica that is not a member, but may become one at any time. */
  readonly isSpare?: boolean;
  /** Whether its last hello counts, even if it is silent or away. */
  readonly isTrusted?: boolean;
}

interface ClusterLevelOptions {
  readonly stamp: () => number;
  /** Whether this node bootstrapped or joined its cluster since it was started. */
  readonly isNew: boolean;
  /** Returns the replicas that are not members. Undefined without an autopilot. */
  readonly spares: (() => readonly Known[]) | undefined;
  readonly service: ServiceUpgrades | undefined;
}

/**
 * A level cannot be rolled back: from then on the log holds entries that older releases cannot
 * read. So it rises once every member, learners included, has run a release that supports it for a
 * while. If a member was started with `holdLevel`, an operator has to raise it.
 *
 * A new cluster has no data that an older release could use. Its first leader raises the level at
 * once, before the first command.
 *
 * A service raises the level for the first command that needs it (see `FirstUse`), and so can
 * afford a much longer wait. If it has begun from a backup, it keeps the level of that backup.
 */
export class ClusterLevel {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #peers: Peers;
  readonly #stamp: () => number;
  readonly #isNew: boolean;
  readonly #spares: ClusterLevelOptions['spares'];
  readonly #service: ServiceUpgrades | undefined;
  /** Since when this node has seen nothing that opposes a higher level, also as a follower. */
  #unopposedSinceMs: number;
  /** When all conditions for raising the level were first met. `levelDelayMs` counts from here. */
  #readySinceMs: number | undefined;
  /** The highest level that this process has logged. */
  #loggedLevel: number;
  #loggedVersion: number;

  constructor(runtime: Runtime, raft: Raft, peers: Peers, options: ClusterLevelOptions) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#peers = peers;
    this.#stamp = options.stamp;
    this.#isNew = options.isNew;
    this.#spares = options.spares;
    this.#service = options.service;
    this.#unopposedSinceMs = runtime.environment.now();
    this.#loggedLevel = levelOf(raft.membership);
    this.#loggedVersion = machineVersionOf(raft.membership);
  }

  get hasAutopilot(): boolean {
    return this.#spares !== undefined;
  }

  get term(): number {
    return this.#raft.term;
  }

  get leads(): boolean {
    return this.#raft.role === 'leader';
  }

  /** Whether this leader still collects the offers of spares, after its election or a stall. */
  get awaitsSpares(): boolean {
    return this.#spares?.().some(({ identity }) => identity === undefined) === true;
  }

  get current(): number {
    return levelOf(this.#raft.membership);
  }

  /** The highest level that no connected process opposes. One that is away may still lack it. */
  get reachable(): number {
    const connected = this.members().filter(({ identity }) => identity !== undefined);
    if (connected.length === 0 || this.#objection(connected) !== undefined) return this.current;
    return Math.max(this.current, commonLevel(connected));
  }

  /** Whether `reachable` is above the cluster's level. */
  get isUnopposed(): boolean {
    return this.current < this.#peers.release.newestLevel && this.current < this.reachable;
  }

  /** Whether a service has data that its former release may need, although the cluster is new. */
  get hasFormerData(): boolean {
    const service = this.#service;
    return service?.keepsRollback === true && supports(service.stateLevel(), 'storedLevel');
  }

  status(): LevelStatus {
    const members = this.members();
    const level = levelOf(this.#raft.membership);
    const { newestLevel } = newestOf(members, this.#peers.release);
    const waitsFor = (): string =>
      this.#blocker(members) ?? this.#objection(members) ?? this.#waitText();
    return {
      level,
      newestLevel,
      waitsFor: level >= newestLevel ? undefined : waitsFor(),
      members: members.map(({ id, identity }) => {
        return { id, release: identity?.release, newestLevel: identity?.newestLevel };
      }),
    };
  }

  /**
   * Logs a newly reached level. On the leader, also raises the level once it may rise
   * automatically.
   */
  tick(): void {
    const { environment, settings } = this.#runtime;
    const level = levelOf(this.#raft.membership);
    if (level > this.#loggedLevel) {
      const excluded = `releases before ${releaseOf(level)} can no longer be members`;
      environment.log('info', `the cluster is at level ${level}: ${excluded}`);
    }
    this.#loggedLevel = level;
    const version = machineVersionOf(this.#raft.membership);
    if (version > this.#loggedVersion) {
      environment.log('info', `version ${version} of the state machine is active`);
    }
    this.#loggedVersion = version;
    if (this.#service !== undefined && !this.isUnopposed)
      this.#unopposedSinceMs = environment.now();
    const target = this.leads ? this.#ready() : undefined;
    if (target === undefined) {
      this.#readySinceMs = undefined;
      return;
    }
    this.#readySinceMs ??= environment.now();
    const isSettled = environment.now() - this.#readySinceMs >= settings.levelDelayMs;
    const isDue = environment.now() - this.#unopposedSinceMs >= this.#unusedLevelMs;
    if (this.isUnused()) this.#raft.changeMembership(this.#firstTarget(target), this.#stamp());
    else if (isSettled && isDue) this.raise('the time for a rollback has passed');
  }

  /** On the leader, raises the level without a delay. Returns false if it cannot do so now. */
  raise(reason: string, members: readonly Known[] = this.members()): boolean {
    const target = this.#ready(members);
    if (target === undefined) return false;
    if (this.#raft.changeMembership(target, this.#stamp()).type !== 'appended') return false;
    if (this.#service?.keepsRollback === true) {
      const text = `the cluster rises to level ${this.current}, because ${reason}`;
      const effect = `Do not roll back to a release of Holdfast before ${releaseOf(this.current)}`;
      this.#runtime.environment.log('warn', `${text}. ${effect}`);
    }
    return true;
  }

  #firstTarget(newest: MembershipTarget): MembershipTarget {
    const level = this.#service?.stateLevel() ?? FIRST_LEVEL;
    return mayStayAt(level) ? { ...newest, level } : newest;
  }

  get #unusedLevelMs(): number {
    return mayStayAt(this.current) ? (this.#service?.unusedLevelMs ?? 0) : 0;
  }

  /** Names a process that keeps the level from rising unless an operator raises it. */
  #objection(members: readonly Known[]): string | undefined {
    const older = this.#service?.olderProcess();
    return holder(members) ?? (older && `${older} runs an older release: upgrade or stop it`);
  }

  #waitText(): string {
    if (this.#unusedLevelMs <= this.#runtime.settings.levelDelayMs) return this.settling();
    const leftMs = this.#unopposedSinceMs + this.#unusedLevelMs - this.#runtime.environment.now();
    const hours = Math.max(1, Math.ceil(leftMs / HOUR_MS));
    return `the cluster level rises at the first call that needs it, or in about ${hours} h`;
  }

  /**
   * Returns the current membership, at the highest level and version that all members support.
   * Throws `membership-refused` with the reason if the level cannot rise.
   */
  target(): MembershipTarget {
    const members = this.members();
    const { newestLevel } = newestOf(members, this.#peers.release);
    // Check for members that block a higher level, unless the cluster is already at the highest.
    if (levelOf(this.#raft.membership) < newestLevel) throwIfBlocked(this.#blocker(members));
    return this.#upgradeTarget(members);
  }

  #upgradeTarget(known: readonly Known[]): MembershipTarget {
    const { voters, learners, promotable, members } = this.#raft.membership;
    const level = Math.max(levelOf(this.#raft.membership), commonLevel(known));
    // At the first level, the membership format has no field for a machine version.
    const machineVersion = supports(level, 'machineVersions') ? commonVersion(known) : undefined;
    const target = { voters, learners, promotable, members, level, ...this.#timeoutAt(level) };
    return machineVersion === undefined ? target : { ...target, machineVersion };
  }

  /**
   * Returns this leader's election timeout as the cluster-wide one, if the level supports that and
   * none is set yet.
   */
  #timeoutAt(level: number): Pick<Membership, 'electionTimeoutMs'> {
    const isNamed = this.#raft.membership.electionTimeoutMs !== undefined;
    if (!supports(level, 'sharedElectionTimeout') || isNamed) return {};
    return { electionTimeoutMs: wholeTimeout(this.#runtime.settings) };
  }

  /**
   * Throws `membership-refused` when a connected member runs an older release. This is checked
   * first, because such a member, if it leads, cannot decode a request to raise the level and would
   * not respond.
   */
  checkReleases(): void {
    throwIfBlocked(this.#older(this.members()));
  }

  /** The target membership if level or version may rise automatically, ignoring `levelDelayMs`. */
  #ready(known?: readonly Known[]): MembershipTarget | undefined {
    const { membership } = this.#raft;
    const { release } = this.#peers;
    const mayRise =
      levelOf(membership) < release.newestLevel ||
      machineVersionOf(membership) < versionOf(release);
    if (!mayRise) return undefined;
    const members = known ?? this.members();
    const target = this.#upgradeTarget(members);
    if (!raisesVersions(membership, target) || this.unreachable(members) !== undefined)
      return undefined;
    return this.isUnused() || this.#objection(members) === undefined ? target : undefined;
  }

  /**
   * Whether the cluster is new and has no data: its log holds only the first entry of each term.
   */
  isUnused(): boolean {
    const { snapshotIndex, lastIndex, membership } = this.#raft;
    // A spare that recovers a cluster knows no level.
    const isBlank = isRecovered(membership.clusterId) && membership.level === undefined;
    if (!isBlank && (!this.#isNew || this.#raft.termAt(snapshotIndex) !== NO_TERM)) return false;
    for (let index = snapshotIndex + 1; index <= lastIndex; index++) {
      const [before, term] = [index - 1, index].map((at) => this.#raft.termAt(at as LogIndex));
      if (term === before) return false;
    }
    return true;
  }

  members(): Known[] {
    const ids = Object.keys(this.#raft.membership.members).toSorted() as NodeId[];
    const { release } = this.#peers;
    const { id: own } = this.#runtime;
    const members = ids.map((id) => ({
      id,
      identity: id === own ? release : this.#peers.releaseOf(id),
    }));
    return [...members, ...(this.#spares?.() ?? [])];
  }

  /**
   * Like `members`, but an absent member counts if it last ran the same release as this node. A
   * waiting command outweighs the chance that it is being rolled back.
   */
  membersForUse(): Known[] {
    const { newestLevel } = this.#peers.release;
    return this.members().map((member) => {
      const identity = member.identity ?? this.#peers.lastReleaseOf(member.id);
      return identity?.newestLevel === newestLevel && !identity.holdsLevel
        ? { ...member, identity, isTrusted: true }
        : member;
    });
  }

  /** Names the member that keeps the level from rising, and why; undefined when none does. */
  #blocker(members: readonly Known[]): string | undefined {
    return missing(members) ?? this.#older(members) ?? this.#silent(members);
  }

  /** Names a member that is disconnected or silent, and so may have been downgraded unnoticed. */
  unreachable(members: readonly Known[]): string | undefined {
    return missing(members) ?? this.#silent(members);
  }

  /** The active version of the state machine, and why it is not the newest. */
  machineStatus(): MachineVersionStatus | undefined {
    const members = this.members();
    const version = machineVersionOf(this.#raft.membership);
    const newest = Math.max(version, ...members.map(({ identity }) => versionOf(identity)));
    if (newest === FIRST_MACHINE_VERSION) return undefined;
    if (newest === version) return { version, newest, waitsFor: undefined };
    const older = members.find(({ identity }) => identity && versionOf(identity) <= version);
    const waitsFor =
      missing(members) ??
      (older &&
        `${older.id} supports only version ${versionOf(older.identity)} of the state machine`) ??
      this.#silent(members) ??
      holder(members) ??
      this.settling();
    return { version, newest, waitsFor };
  }

  /**
   * Names a member that is connected but does not respond: a connection can outlast its other end
   * by many minutes. Only a leader can detect this, since all members respond to it regularly. The
   * first leader of a new cluster skips this check, since it has not heard from all members yet.
   */
  #silent(members: readonly Known[]): string | undefined {
    if (!this.leads || this.isUnused()) return undefined;
    const others = members.filter(({ id, isSpare }) => id !== this.#runtime.id && !isSpare);
    const silent = others.find(({ id, isTrusted }) => !isTrusted && this.#peers.isSilent(id));
    return silent && `${silent.id} does not respond, and may run an older release`;
  }

  #older(members: readonly Known[]): string | undefined {
    const level = levelOf(this.#raft.membership);
    const { newestLevel, release } = newestOf(members, this.#peers.release);
    if (newestLevel <= level) return undefined;
    for (const { id, identity } of members) {
      if (identity === undefined || identity.newestLevel > level) continue;
      const needed = `${releaseOf(newestLevel) ?? release} or later`;
      return `${id} runs release ${identity.release}; cluster level ${newestLevel} needs ${needed}`;
    }
    return undefined;
  }

  settling(): string {
    if (this.isUnused()) return 'a new cluster upgrades by itself once it has a leader';
    const seconds = Math.ceil(this.#runtime.settings.levelDelayMs / 1000);
    return `the cluster level rises automatically once all members are connected for ${seconds} s`;
  }
}

/**
 * Whether a service may stay at this level until a command needs a higher one. Lower levels lack
 * features that no command's format asks for, such as fences and the options of jobs.
 */
function mayStayAt(level: number): boolean {
  return supports(level, 'jobHandles');
}

function throwIfBlocked(blocker: string | undefined): void {
  if (blocker === undefined) return;
  throw new HoldfastError(
    'membership-refused',
    `the cluster level cannot be raised now: ${blocker}`,
  );
}

function missing(members: readonly Known[]): string | undefined {
  const away = members.find(({ identity }) => identity === undefined);
  return away && `${away.id} is not connected, and may run an older release`;
}

/** The highest version of the state machine that all members support. */
function commonVersion(members: readonly Known[]): number {
  return Math.min(...members.map(({ identity }) => versionOf(identity)));
}

/** The highest level that all members support. */
function commonLevel(members: readonly Known[]): number {
  return Math.min(...members.map(({ identity }) => identity?.newestLevel ?? FIRST_LEVEL));
}

/** The release that supports the highest level. */
function newestOf(members: readonly Known[], own: ReleaseIdentity): ReleaseIdentity {
  return members.reduce((newest, { identity }) => {
    return identity !== undefined && identity.newestLevel > newest.newestLevel ? identity : newest;
  }, own);
}

export function holder(members: readonly Known[]): string | undefined {
  const found = members.find(({ identity }) => identity?.holdsLevel === true);
  return found === undefined
    ? undefined
    : `${found.id} runs with holdLevel (--hold-level), which keeps a rollback possible: to ` +
        'complete the upgrade, use `holdfast level --raise`';
}
