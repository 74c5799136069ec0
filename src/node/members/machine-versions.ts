/** Decides which hosted state machines may become active, and in which versions. */
import { levelFor, supports } from '../../base/index.ts';
import type { DroppedMachine, NamedMachineStatus, NodeOptions } from '../runtime/contract.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { InnerMachines, StateMachine } from '../runtime/state-machine.ts';
import { holder, type ClusterLevel, type Known } from './cluster-level.ts';

type Versions = ReadonlyMap<string, number>;

const NONE: Versions = new Map();
const NO_NAMES: ReadonlySet<string> = new Set();
const MIGRATING = 'its migration is running, and calls wait for it';
const UNUSED = 'it becomes active at its first command';
/** How often a leader checks for members that lack a hosted state machine. */
const CHECK_INTERVAL_MS = 1_000;

/**
 * Activates machine versions by the same rules as the cluster's level. Every member, learners
 * included, must have had a version for a while, because a member without it stops. If a member was
 * started with `holdLevel`, an operator decides. In a new cluster, and in a cluster of one, the
 * machines become active before the first command.
 *
 * A service activates a new machine for its first command; see `FirstUse`. One that keeps a
 * rollback possible does so at no other time, and its versions wait also in a cluster of one.
 *
 * A process in which a migration has failed no longer announces that version. So the next attempt
 * waits until every member was restarted, and none has the faulty code. Corrected code would
 * succeed at the failed entry and change history, so each node replaces that entry by a snapshot.
 */
export class MachineVersions {
  readonly #runtime: Runtime;
  readonly #machine: StateMachine;
  readonly #level: ClusterLevel;
  /**
   * The versions that all members have, and since when; undefined while this node does not lead.
   */
  #common: { readonly text: string; readonly sinceMs: number } | undefined;
  /**
   * The versions that may be activated in that term without `levelDelayMs`: an operator approved
   * them, or the cluster is new.
   */
  #approved: { readonly versions: Versions; readonly term: number } = { versions: NONE, term: 0 };
  /** The active versions and the dropped machines that this process has logged. */
  #logged: Versions = NONE;
  #loggedDropped: ReadonlySet<string> = new Set();
  readonly #keepsRollback: boolean;
  /** The new machines whose activation `activate` has appended in that term. */
  #used = { names: NO_NAMES, term: 0 };
  readonly #hasUnsavedDrop: () => boolean;
  /**
   * The last log line about members that lack a machine or its newest version, so it is not
   * repeated.
   */
  #loggedLacks = '';
  #nextCheckMs = 0;

  /** `hasUnsavedDrop`: whether this node's last snapshot still has a machine that was dropped. */
  constructor(
    runtime: Runtime,
    options: Pick<NodeOptions, 'stateMachine' | 'service'>,
    level: ClusterLevel,
    hasUnsavedDrop: () => boolean,
  ) {
    this.#keepsRollback = options.service?.keepsRollback === true;
    this.#hasUnsavedDrop = hasUnsavedDrop;
    this.#runtime = runtime;
    this.#machine = options.stateMachine;
    this.#level = level;
  }

  /**
   * Logs changes, and approves the machines of a new cluster. Call it before that cluster's level
   * rises, which appends an entry and so makes `isUnused` false.
   */
  tick(): void {
    if (this.#machine.machines === undefined) return;
    this.#logDropped(this.#machine.machines);
    this.#log(this.#machine.machines.inForce);
    if (!this.#level.leads) {
      this.#common = undefined;
      this.#loggedLacks = '';
    } else {
      if (this.#level.isUnused() && !this.#level.hasFormerData) this.approve();
      this.#logLacks();
    }
  }

  #logLacks(): void {
    const { environment } = this.#runtime;
    const nowMs = environment.now();
    if (nowMs < this.#nextCheckMs) return;
    this.#nextCheckMs = nowMs + CHECK_INTERVAL_MS;
    const members = this.#level.members();
    const lacks = this.status().flatMap(({ name, version, newest }) => {
      if (newest === version || this.#machine.machines?.migrations?.has(name) === true) return [];
      const lack = lackAmong(members, name, version);
      return lack === undefined
        ? []
        : [`version ${newest} of state machine ${name} is not active yet: ${lack}`];
    });
    const text = lacks.join('; ');
    if (text === this.#loggedLacks) return;
    this.#loggedLacks = text;
    if (text !== '') environment.log('info', `${text}. Deploy the new code to all nodes`);
  }

  #log(active: Versions): void {
    if (active === this.#logged) return;
    for (const [name, version] of active) {
      if (version === this.#logged.get(name)) continue;
      this.#runtime.environment.log(
        'info',
        `version ${version} of state machine ${name} is active`,
      );
    }
    this.#logged = active;
  }

  /** Logs a dropped machine once the program can be started without it. */
  #logDropped({ dropped, known }: InnerMachines): void {
    if (dropped === this.#loggedDropped || this.#hasUnsavedDrop()) return;
    for (const name of dropped) {
      if (this.#loggedDropped.has(name) || !known.has(name)) continue;
      const text = `state machine ${name} was dropped: this node can be started without it`;
      this.#runtime.environment.log('info', text);
    }
    this.#loggedDropped = dropped;
  }

  /**
   * Approves the versions that all members have now, so that they may become active without
   * `levelDelayMs`.
   */
  approve(): void {
    this.#approved = { versions: this.#allHave(), term: this.#level.term };
  }

  /** Whether no connected member opposes this new machine, and its activation is not under way. */
  awaitsUse(name: string): boolean {
    if (this.#usedNames.has(name)) return false;
    const members = this.#level.members();
    return (lackAmong(members, name, 0) ?? holder(members)) === undefined;
  }

  /**
   * Makes these new machines `ready`, and has `propose` append their activation. Returns false if
   * that is not possible now.
   */
  activate(names: readonly string[], propose: () => boolean): boolean {
    const before = this.#used;
    this.#used = { names: new Set([...this.#usedNames, ...names]), term: this.#level.term };
    const ready = this.ready();
    if (names.every((name) => ready.has(name)) && propose()) return true;
    this.#used = before;
    return false;
  }

  get #usedNames(): ReadonlySet<string> {
    return this.#used.term === this.#level.term ? this.#used.names : NO_NAMES;
  }

  /** Whether an approved version is still to be activated, or its migration to begin. */
  get isActivating(): boolean {
    return this.#hasOpen(this.#approved.versions);
  }

  /** Says why an approval would activate nothing now, if a version is waiting. */
  get obstacle(): string | undefined {
    if (this.#hasOpen(this.#allHave())) return undefined;
    const hosted = this.status().map((one) => ({ ...one, name: `state machine ${one.name}` }));
    const waiting = [...hosted, { ...this.#level.machineStatus(), name: 'the state machine' }].find(
      ({ waitsFor }) => waitsFor !== undefined && waitsFor !== MIGRATING,
    );
    if (waiting === undefined) return undefined;
    const { name, newest, waitsFor } = waiting;
    return `version ${newest} of ${name} cannot be activated now: ${waitsFor}`;
  }

  #hasOpen(versions: Versions): boolean {
    const { inForce = NONE, dropped = NO_NAMES, migrations } = this.#machine.machines ?? {};
    return [...versions].some(
      ([name, version]) =>
        version > (inForce.get(name) ?? 0) &&
        !dropped.has(name) &&
        migrations?.has(name) !== true &&
        !this.#isEarly(name, version),
    );
  }

  /**
   * Returns the versions that may be activated now; see `ClusterView.machines`. Poll it: the delay
   * counts from the first call that saw these versions.
   *
   * A service first raises its level. No command's format shows which level the new code's `apply`
   * needs, and the former release could not return anyway.
   */
  ready(): Versions {
    const versions = this.#due();
    const needsLevel = this.#keepsRollback && this.#hasOpen(versions) && this.#level.isUnopposed;
    const reason = 'new code of a state machine becomes active';
    return needsLevel && !this.#level.raise(reason, this.#level.membersForUse()) ? NONE : versions;
  }

  #due(): Versions {
    const versions = this.#allHave();
    const text = textOf(versions);
    const nowMs = this.#runtime.environment.now();
    if (this.#common?.text !== text) this.#common = { text, sinceMs: nowMs };
    const members = this.#level.members();
    const skipsDelay = members.length === 1 && !this.#keepsRollback;
    const delayMs = skipsDelay ? 0 : this.#runtime.settings.levelDelayMs;
    const mayRise = nowMs - this.#common.sinceMs >= delayMs && holder(members) === undefined;
    const approved = this.#approved.term === this.#level.term ? this.#approved.versions : NONE;
    const isDue = ([name, version]: [string, number]): boolean => {
      if (approved.get(name) === version) return true;
      if (this.#machine.machines?.inForce.has(name) === true) return mayRise;
      return mayRise && !this.#keepsRollback;
    };
    return new Map([...[...versions].filter(isDue), ...this.#dueForUse()]);
  }

  /** The new machines that a command waits for. */
  #dueForUse(): (readonly [string, number])[] {
    const isWanted = (name: string): boolean =>
      this.#usedNames.has(name) && this.#machine.machines?.inForce.has(name) !== true;
    if (![...this.#usedNames].some(isWanted)) return [];
    return [...this.#allHave(this.#level.membersForUse())].filter(([name]) => isWanted(name));
  }

  /** The machines that all members have, in the highest versions that all support. */
  #allHave(members: readonly Known[] = this.#level.members()): Versions {
    if (this.#level.unreachable(members) !== undefined) return NONE;
    const [first = NONE, ...others] = members.map(({ identity }) => identity?.machines ?? NONE);
    const common = Array.from(first, ([name, version]): [string, number] => {
      return [name, Math.min(version, ...others.map((theirs) => theirs.get(name) ?? 0))];
    });
    return new Map(common.filter(([, version]) => version > 0));
  }

  status(): readonly NamedMachineStatus[] {
    const { inForce: active = NONE, dropped = NO_NAMES } = this.#machine.machines ?? {};
    const members = this.#level.members();
    const known = members.flatMap(({ identity }) => [...(identity?.machines?.keys() ?? [])]);
    const all = new Set([...active.keys(), ...known]);
    const names = Array.from(all).filter((name) => !dropped.has(name));
    return names.toSorted().map((name) => {
      const version = active.get(name) ?? 0;
      const migration = this.#machine.machines?.migrations?.get(name);
      if (migration !== undefined) {
        return { name, version, newest: migration.version, ...statusOf(migration) };
      }
      const newest = Math.max(version, ...members.map((member) => versionOf(member, name)));
      const waitsFor =
        newest === version ? undefined : this.#blocker(members, name, version, newest);
      return { name, version, newest, waitsFor };
    });
  }

  /** The migration that is running, as a phrase to follow this node's name. */
  get work(): string | undefined {
    for (const [name, { version, error }] of this.#machine.machines?.migrations ?? []) {
      if (error === undefined) return `is migrating state machine ${name} to version ${version}`;
    }
    return undefined;
  }

  dropped(): readonly DroppedMachine[] {
    const { dropped = NO_NAMES } = this.#machine.machines ?? {};
    const isNeeded = dropped.size > 0 && this.#hasUnsavedDrop();
    return Array.from(dropped, (name) => ({ name, isNeeded })).toSorted(byName);
  }

  #blocker(members: readonly Known[], name: string, version: number, newest: number): string {
    const needed = levelFor('migrationSteps');
    return (
      lackAmong(members, name, version) ??
      this.#level.unreachable(members) ??
      holder(members) ??
      (version === 0 && this.#keepsRollback ? UNUSED : undefined) ??
      (this.#isEarly(name, newest)
        ? `its migration needs cluster level ${needed}: see \`holdfast level\``
        : this.#level.settling())
    );
  }

  /** Whether a version needs a migration, and the cluster's level is too low for that. */
  #isEarly(name: string, version: number): boolean {
    if (this.#machine.machines?.needsMigration?.(name, version) !== true) return false;
    return !supports(this.#level.status().level, 'migrationSteps');
  }
}

function statusOf({ error }: { readonly error?: string }) {
  if (error === undefined) return { waitsFor: MIGRATING };
  const waitsFor =
    `its migration failed: ${error}. The old version stays active. Deploy a corrected migration: ` +
    'it runs again once every node was restarted';
  return { waitsFor, migrationFailed: true } as const;
}

function byName(a: DroppedMachine, b: DroppedMachine): number {
  return a.name < b.name ? -1 : 1;
}

function versionOf({ identity }: Known, name: string): number {
  return identity?.machines?.get(name) ?? 0;
}

/** Names a connected member that has no version of the machine above `active`. */
function lackAmong(members: readonly Known[], name: string, active: number): string | undefined {
  const older = members.find((member) => member.identity && versionOf(member, name) <= active);
  if (older === undefined) return undefined;
  const version = versionOf(older, name);
  return version === 0 ? `${older.id} does not have it` : `${older.id} has version ${version}`;
}

function textOf(versions: Versions): string {
  return Array.from(versions, ([name, version]) => `${name}=${version}`)
    .toSorted()
    .join();
}
