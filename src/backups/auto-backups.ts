/** The automatic backups of one process. They outlive the nodes that it starts and stops. */
import { ageText, descendsFrom, messageOf, oneLine, type BackupStatus } from '../base/index.ts';
import type { LogStore } from '../log-store/index.ts';
import type { Environment, NodeId } from '../node/index.ts';
import type { RegistryStateMachine } from '../registry/index.ts';
import type { LogPosition, ReplicaBackups } from '../replica/index.ts';
import { dateOf, sleep, type BackupContext, type BackupSettings, type Task } from './context.ts';
import { HEARTBEAT_MS, Ownership } from './ownership.ts';
import { Restorer } from './restorer.ts';
import { Saver, type BackupSource } from './saver.ts';
import type { BackupStorage } from './storage.ts';
import { TimedStorage } from './timed-storage.ts';

const CHECK_MS = 500;
const RETRY_LAST_MS = 250;
/** How long a member without a leader sends the heartbeats. */
const STAND_IN_MS = 120_000;
const LOG_AGAIN_MS = 300_000;
const FAILURES: Readonly<Record<Task, string>> = {
  access: 'cannot use the backups in',
  save: 'cannot save a backup in',
  thin: 'cannot delete old backups in',
};

export class AutoBackups implements ReplicaBackups {
  readonly #context: BackupContext;
  readonly #restorer: Restorer;
  readonly #closed = new AbortController();
  /** The tasks whose last attempt has failed. */
  readonly #problems = new Map<Task, string>();
  readonly #loggedAtMs = new Map<string, number>();
  #source: BackupSource | undefined;
  /** Defined while the node leads and accepts writes. */
  #leading: { readonly saver: Saver; readonly ended: AbortController } | undefined;
  #isSealed = false;

  /** @param newMachine returns an empty state with this program's machines */
  constructor(
    given: BackupStorage,
    settings: BackupSettings,
    environment: Environment,
    newMachine: () => RegistryStateMachine,
  ) {
    const storage = new TimedStorage(given, environment);
    const ownership = new Ownership(storage, environment, settings);
    this.#context = { ...settings, environment, storage, ownership, attempt: this.#attempt };
    const { signal } = this.#closed;
    this.#restorer = new Restorer(this.#context, newMachine, signal);
    // Wrong credentials are named now, and not when this process leads for the first time.
    void this.#attempt('access', signal, () => ownership.survey('', signal));
    Promise.all([this.#follow(), this.#standIn()]).catch(() => undefined);
  }

  /** Sets the node that this process runs. */
  attach(source: BackupSource | undefined): void {
    this.#source = source;
    this.#stopSaving();
    this.seal(this.#isSealed);
  }

  close(): void {
    this.#closed.abort();
    this.#stopSaving();
  }

  /** Returns undefined unless this process leads. */
  status(): BackupStatus | undefined {
    const own = { address: this.#context.storage.address };
    const [problem = ''] = this.#problems.values();
    return this.#leading && { ...own, problem, ...this.#leading.saver.status() };
  }

  get hasBackup(): boolean {
    return this.#restorer.hasBackup;
  }

  bootstrapBlocker(isDue: boolean, id: string = ''): string | undefined {
    this.#context.ownership.replica = id;
    return this.#restorer.blocker(isDue);
  }

  /** See `Restorer.writeSeed`. */
  writeSeed(store: LogStore, id: string): Promise<boolean> {
    return this.#restorer.writeSeed(store, id as NodeId);
  }

  newerThan(own: LogPosition | undefined): ReturnType<ReplicaBackups['newerThan']> {
    return this.#restorer.newerThan(own);
  }

  seal(isSealed: boolean): void {
    this.#isSealed = isSealed;
    if (this.#source !== undefined) this.#source.registry.leaderSide.isSealed = isSealed;
    if (isSealed) this.#stopSaving();
  }

  async saveLast(isFinal: boolean, signal: AbortSignal): Promise<void> {
    for (;;) {
      const saver = this.#source && new Saver(this.#context, this.#source);
      if (saver && (await this.#attempt('save', signal, () => saver.saveLast(isFinal, signal))))
        return;
      await sleep(this.#context, RETRY_LAST_MS, signal);
    }
  }

  async hasEnded(rescues: boolean): Promise<boolean> {
    const [{ ownership }, { signal }, source] = [this.#context, this.#closed, this.#source];
    const { clusterId = '', commitIndex = 0 } = source?.node.status() ?? {};
    if (source === undefined || clusterId === '') return false;
    const survey = await ownership.survey(clusterId, signal).catch(() => undefined);
    if (survey === undefined) return false;
    const saver = new Saver(this.#context, source);
    if (rescues) await this.#attempt('save', signal, () => saver.rescue(survey, signal));
    return ownership.hasEnded(survey, clusterId, commitIndex);
  }

  /** Resolves to whether the storage shows that a later cluster has begun from this one. */
  async hasSuccessor(clusterId: string, signal: AbortSignal): Promise<boolean> {
    const survey = await this.#context.ownership.survey(clusterId, signal).catch(() => undefined);
    return descendsFrom(survey?.owner?.clusterId ?? '', clusterId);
  }

  async #follow(): Promise<never> {
    for (;;) {
      await sleep(this.#context, CHECK_MS, this.#closed.signal);
      const source = this.#source;
      const leads = source?.registry.leaderSide.isLeading && source.node.status().role === 'leader';
      if (!leads || this.#isSealed) this.#stopSaving();
      else if (this.#leading === undefined && !this.#closed.signal.aborted) {
        this.#problems.clear();
        this.#leading = { saver: new Saver(this.#context, source), ended: new AbortController() };
        this.#leading.saver.run(this.#leading.ended.signal);
      }
    }
  }

  /** A recovery takes longer than the silence after which another cluster begins. */
  async #standIn(): Promise<never> {
    const [{ ownership, environment }, { signal }] = [this.#context, this.#closed];
    for (let ledAtMs = environment.now(); ; await sleep(this.#context, HEARTBEAT_MS, signal)) {
      const { role, leader, clusterId = '' } = this.#source?.node.status() ?? {};
      if (leader !== undefined || role === 'stopped' || clusterId === '')
        ledAtMs = environment.now();
      else if (environment.now() - ledAtMs < STAND_IN_MS) {
        await ownership.renew(clusterId, signal).catch(() => undefined);
      }
    }
  }

  #stopSaving(): void {
    this.#leading?.ended.abort();
    this.#leading = undefined;
  }

  readonly #attempt: BackupContext['attempt'] = async (task, signal, work) => {
    const { environment, storage } = this.#context;
    try {
      await work();
      if (this.#problems.delete(task)) environment.log('info', `${storage.address} works again`);
      return true;
    } catch (error) {
      if (signal.aborted) return false;
      const text = `${FAILURES[task]} ${storage.address}: ${oneLine(messageOf(error))}`;
      this.#problems.set(task, text);
      const kind = `${task} ${Object(error).code}`;
      if (environment.now() < (this.#loggedAtMs.get(kind) ?? -Infinity) + LOG_AGAIN_MS)
        return false;
      this.#loggedAtMs.set(kind, environment.now());
      const savedAt = this.status()?.savedAt;
      const age = savedAt && `. The last backup is ${ageText(dateOf(this.#context) - savedAt)} old`;
      environment.log('error', `${text}${age || ''}. This process keeps trying`);
      return false;
    }
  };
}
