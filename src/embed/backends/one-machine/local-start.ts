/** What the holder of one machine does before its node starts: the gate, and the first state. */
import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import { HoldfastError } from '../../../base/index.ts';
import type { LogStore } from '../../../log-store/index.ts';
import { checkProtection, type Environment, type PortProtection } from '../../../node/index.ts';
import { checkUnsealed, IdleStore } from '../../../replica/index.ts';
import { NEEDS_REVERT, readStoredMember, WITHOUT_PEERS } from '../../../replica/index.ts';
import type { GateView, GateWait, LogPosition, Verdict } from '../../../replica/index.ts';
import { checkNotAborted } from '../../../server/lifecycle/start-error.ts';
import { onAbort } from '../../../system/index.ts';
import { writeFirstState, type StoreWriter } from '../first-state.ts';
import type { SealFile } from './seal-file.ts';

/** A shorter downtime is a takeover, in which the cluster has not ceased to serve. */
const TAKEOVER_MS = 500;
const FIRST_WARNING_MS = 3_000;
/** By then a living owner has sent a heartbeat, and a deploy has not given up yet. */
const NEXT_WARNING_MS = 15_000;
/** One machine has no `holdfast init`. */
const LACKS_BACKUP =
  'the storage of backups belongs to a service that has saved no backup yet, so only its disk ' +
  'has its writes. Start that service on its disk. If that is lost for good, delete the files ' +
  '`owner-*.json` in HOLDFAST_BACKUPS to begin empty';

interface LocalOptions extends StoreWriter {
  /** The data directory. */
  readonly place: string;
  readonly seal: SealFile;
  readonly protection?: PortProtection;
  readonly mayLoseData?: boolean | undefined;
  /** Set for a release command, which fails with it while a service owns the backups. */
  readonly ifOwned?: Error | undefined;
  /** Shows a wait for a person outside the log, until the signal aborts. */
  readonly advise?: (advice: string, signal: AbortSignal) => void;
  /** Rejects if the start must not use the store's cluster, if it has one, or the backups. */
  readonly checkOrigin?: (clusterId: string | undefined) => Promise<void>;
  /** Stops the running node. The next call then starts one again, after the gate. */
  readonly stopNode: () => void;
}

export class LocalStart {
  readonly #options: LocalOptions;
  readonly #environment: Environment;

  constructor(options: LocalOptions, environment: Environment) {
    this.#options = options;
    this.#environment = environment;
    options.backups?.guard({
      name: createHash('sha256').update(`${hostname()} ${options.place}`).digest('base64url'),
      addresses: () => [],
      isEphemeral: options.ifOwned !== undefined,
      dismissed: options.stopNode,
    });
  }

  /**
   * Follows `backups` and `restore`.
   * @param downtimeMs how long no holder has run on the store; Infinity if none ever has
   */
  async prepare(store: LogStore, downtimeMs: number, signal: AbortSignal): Promise<void> {
    const { backups, restore, seal } = this.#options;
    const isTakeover = downtimeMs < TAKEOVER_MS && seal.read() !== 'closed';
    if (isTakeover && backups === undefined && restore === undefined) return;
    const idle = new IdleStore(store, this.#environment);
    const ignoreAbort = onAbort(signal, () => backups?.close());
    try {
      const hasData = await this.#check(idle, isTakeover, signal);
      await idle.release();
      if (!hasData) await this.#begin(store, signal);
      backups?.admit(true);
      if (backups !== undefined || seal.read() !== undefined) seal.write('open');
    } catch (error) {
      await idle.release();
      checkNotAborted(signal);
      throw error;
    } finally {
      ignoreAbort();
    }
  }

  /** Resolves to whether the store has data. One that is out of date is emptied. */
  async #check(idle: IdleStore, isTakeover: boolean, signal: AbortSignal): Promise<boolean> {
    // That error is about a store that a person has restored, which the node takes.
    const stored = await readStoredMember(idle, this.#environment).catch((error: HoldfastError) => {
      if (error.code !== 'configuration-mismatch') throw error;
    });
    await this.#options.checkOrigin?.(stored === undefined ? '' : stored.log?.clusterId);
    if (stored === undefined) return true;
    if (stored.log === undefined) return false;
    checkProtection(stored.protection, this.#options.protection);
    if (stored.id !== this.#options.id || stored.soleVoterUpTo === undefined) {
      await this.#giveUpReplica(idle, stored.log);
      return false;
    }
    const { backups, seal, mayLoseData } = this.#options;
    if (backups === undefined) checkUnsealed(seal.read(), mayLoseData);
    if (isTakeover && backups?.isAdmitted === true) return true;
    const verdict = await this.#pass(stored.log, signal);
    if (verdict?.type !== 'yield') return true;
    await this.#options.checkOrigin?.(undefined);
    await idle.edit(verdict, this.#options);
    await idle.empty();
    return false;
  }

  /** The node of one machine could never be elected on the store of a replica. */
  async #giveUpReplica(idle: IdleStore, log: LogPosition): Promise<void> {
    const { backups, place } = this.#options;
    const fact = `${place} has the store of a replica`;
    if ((await backups?.hasAllOf(log)) !== true) {
      const rule = 'HOLDFAST_DISCOVER=local can go on from it only through a final backup';
      const remedy =
        'Start the replicas again with HOLDFAST_BACKUPS, stop all of them together, and then ' +
        'start this process with the same backups. To go on without its latest writes, move the ' +
        'folder away';
      throw new HoldfastError('configuration-mismatch', `${fact}, and ${rule}. ${remedy}`);
    }
    await this.#options.checkOrigin?.(undefined);
    this.#environment.log('warn', `${fact}. It is emptied, since the backups have all its writes`);
    await idle.empty();
  }

  async #begin(store: LogStore, signal: AbortSignal): Promise<void> {
    const { restore: file, place } = this.#options;
    await this.#pass(undefined, signal);
    await this.#options.checkOrigin?.(undefined);
    const origin = await writeFirstState(store, this.#options, this.#environment);
    if (origin === 'file') {
      this.#environment.log('warn', `${place} had no data, so it begins from the backup ${file}`);
    }
  }

  /** Resolves to undefined without backups. The only voter of a cluster counts as its leader. */
  async #pass(log: LogPosition | undefined, signal: AbortSignal): Promise<Verdict | undefined> {
    const environment = this.#environment;
    const { backups, ifOwned, advise } = this.#options;
    const seal = this.#options.seal.read();
    const view: GateView = { ...WITHOUT_PEERS, node: log ? 'sealed' : 'none', log, seal };
    let warnAtMs = environment.now() + FIRST_WARNING_MS;
    let hasAdvised = false;
    const passed = new AbortController();
    const waits = ({ text: reason, needs, isOwned }: GateWait): void => {
      const text = needs === 'init' ? LACKS_BACKUP : reason;
      if (isOwned && ifOwned !== undefined) throw ifOwned;
      const isAdvice = needs !== undefined;
      if (text === '' || (isAdvice ? hasAdvised : environment.now() < warnAtMs)) return;
      hasAdvised = isAdvice;
      if (isAdvice) advise?.(needs === 'init' ? LACKS_BACKUP : NEEDS_REVERT, passed.signal);
      warnAtMs += NEXT_WARNING_MS;
      environment.log('warn', `the start waits: ${text}`);
    };
    const verdict = await backups?.pass(() => view, waits, signal).finally(() => passed.abort());
    if (verdict?.type === 'fail') throw verdict.error;
    return verdict;
  }
}
