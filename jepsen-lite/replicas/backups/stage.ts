/** Two groups of replicas with one storage of backups, and the checks that hold in every story. */
import { SimulatedProcess } from '../../simulation/process-clock.ts';
import type { SimulatedReplica } from '../fleet-view.ts';
import { Fleet } from '../fleet.ts';
import { Orchestrator } from '../orchestrator.ts';
import { HAND_OVER_MS } from '../process.ts';
import type { Scenario } from '../scenario.ts';
import type { Site } from '../site.ts';
import { Person } from './person.ts';
import { shownBy, START_LIMIT_MS, type Platform } from './platform.ts';
import { PRIVATE, SimulatedStorage } from './storage.ts';
import { Witness } from './witness.ts';

/** The key identifier of the service's secret. */
export const SECRET = 'own';
const POLL_MS = 100;
/** It covers a person's patience and command, and the hold on locks. */
const HEAL_MS = 300_000;
/** A person acts once a service has had no leader for this long. */
const PATIENCE_MS = 45_000;
/** It covers a start, stale discovery, an election, and a client's timeout. */
const WRITE_MS = 40_000;

/** The replicas under one name in discovery. */
export interface Group {
  readonly fleet: Fleet;
  readonly orchestrator: Orchestrator;
}

export class BackupStage {
  readonly site: Site;
  readonly blue: Group;
  readonly green: Group;
  readonly storage: SimulatedStorage;
  readonly person: Person;
  readonly everyMs: number;
  readonly witnesses: Witness[] = [];
  /** The longest drain of a service. */
  drainMs = 0;
  /** Whether disks are lost without a final backup. Only then may the service need the person. */
  mayNeedPerson = false;
  /** The date before which no write may be lost, whatever the storage has. */
  mustKeepUntil = 0;
  /** The witness of a cluster that has had to yield. */
  yielder: Witness | undefined = undefined;
  /** Whether a replica has logged that the final backup has failed. */
  #lacksFinal = false;
  readonly #clock: SimulatedProcess;
  /** The date up to which the latest cluster has to have all writes, and who has begun it. */
  #begins: { keptUntil: number; isSurvivor: boolean } | undefined;

  constructor(site: Site, scenario: Scenario, platform: Platform) {
    const { dice, world } = site;
    this.site = site;
    this.#clock = new SimulatedProcess(world, 'stage');
    this.everyMs = dice.pick([1_000, 3_000, 10_000]);
    this.blue = this.#group(new Fleet(site, scenario, 'r'), platform);
    this.green = this.#group(new Fleet(site, scenario, 'g'), platform);
    this.storage = new SimulatedStorage(this.blue.fleet, platform.throttlesKeys);
    this.person = new Person(this.storage);
    world.logged = (line) => this.#logged(line);
  }

  get date(): number {
    return this.#clock.date();
  }

  get isOver(): boolean {
    return this.site.violations.isOver;
  }

  /** Lets time pass until the condition holds. Returns false if it does not within that time. */
  async until(isMet: () => boolean, withinMs: number, everyMs: number = POLL_MS): Promise<boolean> {
    const { world } = this.site;
    for (const endMs = world.now + withinMs; world.now < endMs && !this.isOver;) {
      for (const { orchestrator } of [this.blue, this.green]) orchestrator.reconcile();
      await world.runUntil(Math.min(endMs, world.now + everyMs));
      for (const { fleet } of [this.blue, this.green]) this.#observe(fleet);
      for (const witness of this.witnesses) witness.endIfIdle();
      if (isMet()) return true;
    }
    return false;
  }

  async pass(ms: number): Promise<void> {
    await this.until(() => false, ms);
  }

  /** Reports a violation of `check` unless the condition comes to hold. */
  async must(
    check: string,
    what: string,
    isMet: () => boolean,
    ms: number = HEAL_MS,
  ): Promise<void> {
    if ((await this.until(isMet, ms)) || this.isOver) return;
    const waits = this.#all()
      .map(({ id, waitsFor }) => `${id}: ${waitsFor || 'ready'}`)
      .join('; ');
    this.site.violations.report(check, `not within ${Math.round(ms)} ms: ${what}. ${waits}`);
  }

  /** Waits until the group is ready, writes, has granted both locks, and saves backups. */
  async serves({ fleet, orchestrator }: Group): Promise<void> {
    const { world } = this.site;
    let helpedAtMs = world.now;
    const helpIfStuck = (): void => {
      if (this.person.isReverting) helpedAtMs = world.now;
      const stuckMs = world.now - Math.max(helpedAtMs, fleet.safety.cluster.ledAtMs);
      if (this.mayNeedPerson && stuckMs > PATIENCE_MS) this.person.help(fleet, orchestrator);
    };
    await this.must('serves-again', 'all are ready', () => {
      helpIfStuck();
      return orchestrator.isDone;
    });
    const [sinceMs, { date }] = [world.now, this];
    await this.must('serves-again', 'the cluster serves', () => {
      helpIfStuck();
      const last = this.witnesses.at(-1);
      return last?.fleet === fleet && last.wroteAtMs > sinceMs && last.grants.size === 2;
    });
    const isSaved = (): boolean => (this.storage.backups[0]?.savedAt ?? 0) > date;
    await this.must('saves-again', 'a backup is saved', isSaved);
  }

  /** Waits until the group acknowledges a write. */
  async writes({ fleet }: Group): Promise<void> {
    const sinceMs = this.site.world.now;
    const hasWritten = (one: Witness): boolean => one.fleet === fleet && one.wroteAtMs > sinceMs;
    await this.must('serves-again', 'a write', () => this.witnesses.some(hasWritten), WRITE_MS);
  }

  /** The longest drain leaves the final backup 7 s, which the storage's faults may use up. */
  excuseLateFinal(): void {
    this.mayNeedPerson ||= this.drainMs === HAND_OVER_MS && this.#lacksFinal;
  }

  checkClusterLasts(during: string): void {
    if (this.witnesses.length > 1 || this.storage.finalAtMs > 0)
      this.site.violations.report('no-loss', `${during} ends its cluster`);
  }

  #all(): SimulatedReplica[] {
    return [...this.blue.fleet.all(), ...this.green.fleet.all()];
  }

  #group(fleet: Fleet, platform: Platform): Group {
    const { dice } = this.site;
    fleet.backups = {
      everyMs: this.everyMs,
      secrets: platform.hasSecret ? [SECRET] : [],
      environment: platform.hasPreviews ? { platform: 'Railway', environmentId: fleet.letter } : {},
      isAdvertised: platform.isAdvertised,
      storageOf: (replica) => this.storage.clientOf(replica),
      hasFinalOf: (clusterId) => this.storage.hasFinalOf(clusterId),
      hasEnded: (clusterId) => this.storage.hasEnded(clusterId),
      drainMs: () => this.drainMs * dice.pick([0, dice.random(), 1]),
    };
    fleet.safety.hasUnsavedLog = ({ clusterId, view }) =>
      clusterId !== '' &&
      !this.storage.hasEnded(clusterId) &&
      view.lastIndex > (this.storage.lastBackupOf(clusterId)?.index ?? 0);
    fleet.safety.hasFinalOf = (clusterId) => this.storage.hasFinalOf(clusterId);
    fleet.safety.onNewCluster = (survivor) => {
      const keptUntil = Math.max(0, ...this.storage.backups.map(({ savedAt }) => savedAt));
      this.#begins = { keptUntil, isSurvivor: survivor !== undefined };
    };
    fleet.discovery.shown = (addresses, from) => shownBy(platform, fleet, addresses, from);
    const orchestrator = new Orchestrator(fleet);
    if (platform.limitsStarts) orchestrator.startLimitMs = START_LIMIT_MS;
    return { fleet, orchestrator };
  }

  #logged(line: string): void {
    this.site.print?.(line);
    this.#lacksFinal ||= line.includes('no final backup was saved');
    const [, seconds] = /begins from the backup .* (\d+) s old/.exec(line) ?? [];
    if (!line.includes('begins from the backup') || this.#begins === undefined) return;
    const isFinal = line.includes('It is final');
    const kind = this.#begins.isSurvivor ? 'survivorRestored' : 'restored';
    this.blue.fleet.met(isFinal ? 'restoredFinal' : kind);
    // The age is rounded.
    const stated = isFinal ? Infinity : this.date - 1_000 * Number(seconds ?? Infinity) - 500;
    const keptUntil = Math.max(this.#begins.keptUntil, stated);
    this.#begins = { ...this.#begins, keptUntil };
  }

  #observe(fleet: Fleet): void {
    fleet.safety.observeAll();
    const { clusterId = '' } = fleet.safety.cluster.membership ?? {};
    if (clusterId === '' || this.witnesses.some((one) => one.clusterId === clusterId)) return;
    const { keptUntil = Infinity } = this.#begins ?? {};
    for (const one of this.person.hasActed ? this.witnesses : [])
      one.writes = one.writes.filter(({ date }) => date < Math.max(keptUntil, this.mustKeepUntil));
    this.person.hasActed = false;
    this.witnesses.push(new Witness(fleet, clusterId, this.witnesses));
  }

  /** Checks what the probes and an anonymous `status` show. */
  checkPublicTexts(): void {
    for (const { id, waitsFor, otherCluster } of this.#all()) {
      const text = waitsFor + otherCluster;
      if (text.includes(PRIVATE)) this.site.violations.report('says-why', `${id} shows: ${text}`);
    }
  }
}
