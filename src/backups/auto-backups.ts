/** The automatic backups of one process. They outlive the nodes that it starts and stops. */
import { ageText, lineageOf, type BackupStatus, type HoldfastError } from '../base/index.ts';
import type { LogStore } from '../log-store/index.ts';
import type { Environment, NodeId } from '../node/index.ts';
import type { RegistryStateMachine } from '../registry/index.ts';
import type { GatedHost, GateView, GateWait, LogPosition } from '../replica/index.ts';
import type { ReplicaBackups, StoredState, Verdict } from '../replica/index.ts';
import { contextOf, dateOf, sleep, within } from './context.ts';
import type { BackupContext, BackupSettings } from './context.ts';
import { isPreviewBeside, lacksConsent, type WaitReason } from './gate.ts';
import { FAILED_MS, Gatekeeper, type Outcome } from './gatekeeper.ts';
import { HEARTBEAT_MS } from './heartbeat.ts';
import { outsiderError, unusableError, waitText } from './messages.ts';
import { Problems } from './problems.ts';
import { isOtherEnvironment, type OwnerRecord } from './record.ts';
import { Restorer } from './restorer.ts';
import { logOf, Saver, type BackupSource } from './saver.ts';
import {
  addsNothing,
  hasFinalWith,
  isBehind,
  isKept,
  isOutdated,
  isSavedFinally,
  lastOwner,
  recordOf,
  newestOwner,
} from './standing.ts';
import type { BackupStorage } from './storage.ts';
import { Tenure } from './tenure.ts';
import { uploadYielded } from './upload.ts';
import { Urgency } from './urgency.ts';

const CHECK_MS = 500;
const AWAY_MS = 2 * HEARTBEAT_MS;
const RETRY_MS = { look: 1_000, last: 250, yielded: 2_000 };

/** Only `open` lets a leader accept writes. `gated` waits for the gate, `closing` for the stop. */
type Seal = 'open' | 'gated' | 'closing';

export class AutoBackups implements ReplicaBackups {
  /** Resolves after the first look: to an error if the storage breaks its contract. */
  readonly checked: Promise<HoldfastError | undefined>;
  readonly #context: BackupContext;
  readonly #problems: Problems;
  readonly #gate: Gatekeeper;
  readonly #restorer: Restorer;
  readonly #urgency: Urgency;
  readonly #closed = new AbortController();
  #source: BackupSource | undefined;
  /** Defined while the node leads, and is not about to stop. */
  #leading: { readonly tenure: Tenure; readonly ended: AbortController } | undefined;
  #seal: Seal = 'open';
  /** See `GateView`. Defined while the seal is `closing`. */
  #sealedIndex: number | undefined;

  /** @param newMachine returns an empty state with this program's machines */
  constructor(
    storage: BackupStorage,
    settings: BackupSettings,
    environment: Environment,
    newMachine: () => RegistryStateMachine,
  ) {
    const { signal } = this.#closed;
    this.#problems = new Problems(environment, storage.address, () => this.#ageNote());
    this.#context = contextOf(storage, settings, environment, this.#problems, signal);
    this.#gate = new Gatekeeper(this.#context);
    this.#restorer = new Restorer(this.#context, this.#gate, newMachine);
    this.#urgency = new Urgency(this.#context);
    // Wrong credentials are named now, and not when this process leads for the first time.
    const first = this.#gate.watch.look(signal);
    void this.#context.attempt('access', signal, () => first);
    this.checked = first.then(
      () => undefined,
      (cause: unknown) => unusableError(storage.address, cause),
    );
    this.#keepFollowing().catch(() => undefined);
  }

  /** Sets the node that this process runs. */
  attach(source: BackupSource | undefined): void {
    this.#source = source;
    this.#endTenure();
    this.#enter(this.#seal);
  }

  guard(host: GatedHost): void {
    this.#gate.host = host;
  }

  close(): void {
    this.#closed.abort();
    this.#endTenure();
    this.#gate.heartbeat.release();
  }

  /** Returns undefined unless this process leads. */
  status(): BackupStatus | undefined {
    if (this.#leading === undefined) return undefined;
    const yielded = this.#gate.watch.last?.yielded[0]?.name;
    const own = { address: this.#context.storage.address, problem: this.#problems.first };
    return { ...own, ...this.#leading.tenure.status(), ...(yielded && { yielded }) };
  }

  get hasBackup(): boolean {
    return (this.#gate.watch.last?.backups.length ?? 0) > 0;
  }

  /** What the last look at the storage has shown. `clusterId` is undefined without a backup. */
  get recorded(): {
    address: string;
    clusterId: string | undefined;
    last: OwnerRecord | undefined;
  } {
    const look = this.#gate.watch.last;
    return {
      address: this.#context.storage.address,
      clusterId: this.hasBackup ? (newestOwner(look!)?.clusterId ?? '') : undefined,
      last: look?.records[0],
    };
  }

  /**
   * Waits for the first look, unless the storage is away.
   * @throws HoldfastError `configuration-mismatch` for a restored log that lacks consent
   */
  async checkRestored(log: LogPosition): Promise<void> {
    if (lineageOf(log.clusterId).ancestors.length === 0) return;
    const { storage, adopts, environment, closed } = this.#context;
    const askedAtMs = environment.now();
    await within([closed], (signal) => {
      const untilAway = async (): Promise<void> => {
        do await sleep(this.#context, CHECK_MS, signal);
        while (environment.now() - Math.max(askedAtMs, storage.respondedAtMs) < FAILED_MS);
      };
      return Promise.race([this.checked, untilAway()]);
    });
    const look = this.#gate.watch.last;
    if (look === undefined || !lacksConsent(look, log, adopts)) return;
    throw outsiderError(storage.address, 'restored', look);
  }

  get owner(): ReplicaBackups['owner'] {
    const top = this.#gate.watch.last?.records[0];
    if (top?.storage !== this.#context.storage.address) return undefined;
    if (isOtherEnvironment(top, this.#context)) return undefined;
    const { copySign, isPreview = false } = this.#context;
    // A copy that joined the owner would work on the live data.
    const mayBeCopy = copySign !== undefined || isPreviewBeside(top, isPreview);
    return mayBeCopy ? { ...top, members: [] } : top;
  }

  /** Resolves to the addresses in the highest record; to none if the storage fails. */
  async recordedAddresses(): Promise<readonly string[]> {
    await this.#gate.watch.look(this.#closed.signal).catch(() => undefined);
    return this.owner?.members ?? [];
  }

  get isAdmitted(): boolean {
    if (this.#seal !== 'open') return this.#seal === 'closing';
    return this.#source?.node.autopilot?.seal !== 'closed';
  }

  /** Whether the storage has been failing for longer than a stop would wait for it. */
  get isAway(): boolean {
    const { environment, storage } = this.#context;
    return this.#problems.first !== '' && environment.now() - storage.respondedAtMs > AWAY_MS;
  }

  get needsRevert(): boolean {
    return this.#leading?.tenure.waitsFor === 'revert';
  }

  admit(isAdmitted: boolean): void {
    if (isAdmitted && this.#seal === 'gated') this.#gate.spendClaim();
    if (this.#seal !== 'closing') this.#enter(isAdmitted ? 'open' : 'gated');
  }

  hurry(forMs: number): void {
    this.#urgency.raise(forMs);
    this.followRole();
  }

  seal(isSealed: boolean): void {
    if (!isSealed) this.#sealedIndex = undefined;
    else this.#sealedIndex ??= this.#source && logOf(this.#source).index;
    // The final backup of an undone stop may still arrive, and would end the epoch.
    if (isSealed || this.#seal === 'closing') this.#enter(isSealed ? 'closing' : 'gated');
  }

  async pass(
    view: () => GateView,
    onWait: (wait: GateWait) => void,
    signal: AbortSignal,
  ): Promise<Verdict> {
    const { address } = this.#context.storage;
    const waits = (reason: WaitReason, cause: unknown): void => {
      const error = view().log === undefined ? unusableError(address, cause) : undefined;
      if (error !== undefined) throw error;
      const { watch } = this.#gate;
      const needs = reason === 'init' || reason === 'revert' ? reason : undefined;
      const hasOwner = reason === 'owner' || reason === 'revert';
      const isOwned = hasOwner && lastOwner(watch.last!) !== 'command';
      onWait({ text: waitText(address, reason, watch, cause), needs, isOwned });
    };
    const outcome = await this.#gate.pass({ view, waits }, signal);
    const { decision, look } = outcome;
    if (decision.type !== 'resume') this.admit(false);
    const [top] = look?.records ?? [];
    const hasWon = decision.type === 'begin';
    // The claim must last while the data are loaded.
    if (top !== undefined && (hasWon || (decision.type === 'resume' && view().node === 'sealed'))) {
      this.#gate.hold(look!, top.clusterId, this.#closed.signal);
    }
    return this.#verdictOf(outcome);
  }

  /** See `Restorer.writeSeed`. */
  writeSeed(store: LogStore, id: string): Promise<void> {
    return this.#restorer.writeSeed(store, id as NodeId);
  }

  newerThan(own: LogPosition | undefined): ReturnType<ReplicaBackups['newerThan']> {
    return this.#restorer.newerThan(own);
  }

  /** Waits for the storage, and resolves to whether it has all writes of a stopped log. */
  async hasAllOf(log: LogPosition): Promise<boolean> {
    const { closed } = this.#context;
    for (; ; await sleep(this.#context, RETRY_MS.look, closed)) {
      const look = await this.#gate.watch.look(closed).catch(() => undefined);
      if (look === undefined) continue;
      return isOutdated(look, log) ? isKept(look, log) : isSavedFinally(look, log);
    }
  }

  async saveYielded({ machine, ...position }: StoredState): Promise<string> {
    const { report, storage, closed } = this.#context;
    const state = { ...position, registry: machine as RegistryStateMachine };
    for (; ; await sleep(this.#context, RETRY_MS.yielded, closed)) {
      const saving = uploadYielded(this.#context, (use) => use(state), closed);
      const name = await saving.catch((error: unknown) => report('save', error));
      if (name) return `${storage.address}/${name}`;
    }
  }

  async saveLast(isFinal: boolean, signal: AbortSignal): Promise<void> {
    for (; ; await sleep(this.#context, RETRY_MS.last, signal)) {
      const source = this.#source;
      if (source === undefined) continue;
      const tenure = new Tenure(this.#context, this.#gate, source);
      const save = (): Promise<void> =>
        tenure.saveLast(isFinal, this.#sealedIndex, signal).catch((error: unknown) => {
          if (!this.#isOvertaken(source)) throw error;
        });
      if (await this.#context.attempt('save', signal, save)) return;
    }
  }

  /** Whether the next holder on this machine has saved a later state than the stopped node's. */
  #isOvertaken(source: BackupSource): boolean {
    const look = this.#gate.watch.last;
    return source.node.status().role === 'stopped' && !!look && isBehind(look, logOf(source));
  }

  async hasEnded(rescues: boolean): Promise<boolean> {
    const { attempt, closed } = this.#context;
    const source = this.#source;
    if (source === undefined || logOf(source).clusterId === '') return false;
    const look = await this.#gate.watch.look(closed).catch(() => undefined);
    if (look === undefined) return false;
    const log = logOf(source);
    if (hasFinalWith(look, log, this.#sealedIndex)) return true;
    const applied = { ...log, index: source.node.appliedIndex };
    const epoch = recordOf(look, log)?.epoch;
    if (!rescues || epoch === undefined) return false;
    const saver = new Saver(this.#context, source, () => epoch);
    if (isOutdated(look, applied)) {
      if (!isKept(look, applied)) await attempt('save', closed, () => saver.saveYielded(closed));
    } else if (!addsNothing(look, applied)) {
      await attempt('save', closed, () => saver.save(epoch, false, closed));
    }
    return false;
  }

  followRole(): void {
    const source = this.#source;
    const leads = source?.registry.leaderSide.isLeading && source.node.status().role === 'leader';
    if (!leads || this.#seal === 'closing' || this.#closed.signal.aborted) return this.#endTenure();
    if (this.#leading !== undefined) return;
    const tenure = new Tenure(this.#context, this.#gate, source);
    const ended = new AbortController();
    this.#leading = { tenure, ended };
    this.#problems.clear();
    const admit = (): void => {
      this.#gate.spendClaim();
      this.admit(true);
      source.node.autopilot?.setSeal('open');
    };
    const dismiss = (outcome: Outcome): void => {
      this.admit(false);
      this.#gate.host?.dismissed(this.#verdictOf(outcome));
    };
    tenure.run({ isAdmitted: () => this.isAdmitted, admit, dismiss }, this.#urgency, ended.signal);
  }

  abandonClaim(): void {
    if (this.#leading === undefined && this.#seal !== 'closing') this.#gate.heartbeat.release();
  }

  async #keepFollowing(): Promise<never> {
    for (;;) {
      await sleep(this.#context, CHECK_MS, this.#closed.signal);
      this.followRole();
    }
  }

  #verdictOf({ decision, look }: Outcome): Verdict {
    if (decision.type === 'yield') return decision;
    if (decision.type !== 'fail') return { type: decision.type === 'begin' ? 'begin' : 'resume' };
    const { address } = this.#context.storage;
    return { type: 'fail', error: outsiderError(address, decision.reason, look!) };
  }

  #enter(seal: Seal): void {
    if (seal !== this.#seal && seal !== 'open') this.#endTenure();
    this.#seal = seal;
    if (this.#source !== undefined) this.#source.registry.leaderSide.isSealed = seal !== 'open';
  }

  #endTenure(): void {
    this.#leading?.ended.abort();
    this.#leading = undefined;
  }

  #ageNote(): string {
    const savedAt = this.status()?.savedAt;
    return savedAt ? `. The last backup is ${ageText(dateOf(this.#context) - savedAt)} old` : '';
  }
}
