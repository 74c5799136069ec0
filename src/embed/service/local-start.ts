/** What the holder of one machine does before its node starts: the gate, and the first state. */
import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import type { AutoBackups } from '../../backups/index.ts';
import { HoldfastError } from '../../base/index.ts';
import type { BackupSource } from '../../client/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import type { Environment } from '../../node/index.ts';
import { chooseOrigin, IdleStore, OWN_SEED_ADDRESS } from '../../replica/index.ts';
import { readStoredMember, WITHOUT_PEERS, writeOrigin } from '../../replica/index.ts';
import type { GateView, LogPosition, StoreOwner, Verdict } from '../../replica/index.ts';
import { checkNotAborted } from '../../server/lifecycle/start-error.ts';
import { dateNow, onAbort } from '../../system/index.ts';
import { restoreForReplica } from '../restore.ts';

/** A shorter downtime is a takeover, in which the cluster has not ceased to serve. */
const TAKEOVER_MS = 500;
const FIRST_WARNING_MS = 3_000;
/** By then a living owner has sent a heartbeat, and a deploy has not given up yet. */
const NEXT_WARNING_MS = 15_000;

interface LocalOptions extends StoreOwner {
  /** The data directory. */
  readonly place: string;
  readonly backups: AutoBackups | undefined;
  readonly restore: string | undefined;
  /** Opens the backup that `restore` names. By default that is a file. */
  readonly openRestore?: (given: string) => Promise<BackupSource>;
  readonly createUntil: number;
  /** Set for a release command, which fails with it while a service owns the backups. */
  readonly ifOwned?: Error | undefined;
  /** Stops the running node. The next call then starts one again, after the gate. */
  readonly stopNode: () => void;
}

export class LocalStart {
  /** Whether this process has given an empty store its first state. */
  hasBegun = false;
  readonly #options: LocalOptions;
  readonly #environment: Environment;

  constructor(options: LocalOptions, environment: Environment) {
    this.#options = options;
    this.#environment = environment;
    options.backups?.guard({
      name: createHash('sha256').update(`${hostname()} ${options.place}`).digest('base64url'),
      addresses: () => [],
      isEphemeral: options.ifOwned !== undefined,
      mayRecover: () => false,
      dismissed: options.stopNode,
    });
  }

  /**
   * Follows `create`, `backups` and `restore`.
   * @param downtimeMs how long no holder has run on the store; Infinity if none ever has
   */
  async prepare(store: LogStore, downtimeMs: number, signal: AbortSignal): Promise<void> {
    const { backups, restore, createUntil } = this.#options;
    const mayCreate = dateNow() < createUntil;
    const hasChoice = backups !== undefined || restore !== undefined || !mayCreate;
    if (!hasChoice && downtimeMs < TAKEOVER_MS) return;
    const idle = new IdleStore(store, this.#environment);
    const ignoreAbort = onAbort(signal, () => backups?.close());
    try {
      const content = await this.#check(idle, downtimeMs, signal);
      await idle.release();
      if (content !== 'data') await this.#begin(store, mayCreate || content === 'emptied', signal);
      backups?.admit(true);
    } catch (error) {
      await idle.release();
      checkNotAborted(signal);
      throw error;
    } finally {
      ignoreAbort();
    }
  }

  /** Resolves to what the store holds once it is known not to be out of date. */
  async #check(
    idle: IdleStore,
    downtimeMs: number,
    signal: AbortSignal,
  ): Promise<'data' | 'nothing' | 'emptied'> {
    // That error is about a store that a person has restored, which the node takes.
    const stored = await readStoredMember(idle, this.#environment).catch((error: HoldfastError) => {
      if (error.code !== 'configuration-mismatch') throw error;
    });
    if (stored === undefined) return 'data';
    if (stored.log === undefined) return 'nothing';
    if (stored.id !== this.#options.id || stored.soleVoterUpTo === undefined) {
      await this.#giveUpReplica(idle, stored.log);
      return 'emptied';
    }
    if (downtimeMs < TAKEOVER_MS && this.#options.backups?.isAdmitted === true) return 'data';
    const verdict = await this.#pass(stored.log, signal);
    if (verdict?.type !== 'yield') return 'data';
    await idle.edit(verdict, this.#options);
    await idle.empty();
    return 'emptied';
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
    this.#environment.log('warn', `${fact}. It is emptied, since the backups have all its writes`);
    await idle.empty();
  }

  async #begin(store: LogStore, mayCreate: boolean, signal: AbortSignal): Promise<void> {
    const { backups, restore: file, place, id, clusterName } = this.#options;
    const facts = { mode: 'local', mayCreate, hasFile: file !== undefined } as const;
    if (chooseOrigin({ ...facts, hasBackup: backups !== undefined }) === 'blocked') {
      const rule = `${place} has no data, and \`create\` (HOLDFAST_CREATE) allows no new store`;
      const remedy =
        'check that its volume is mounted. If that is lost, start once without `create`';
      throw new HoldfastError('data-directory', `${rule}: ${remedy}`);
    }
    await this.#pass(undefined, signal);
    const peers = { [id]: OWN_SEED_ADDRESS };
    const writers = {
      backup: () => backups?.writeSeed(store, id),
      file: async () => {
        const source = (await this.#options.openRestore?.(file!)) ?? file!;
        await restoreForReplica({ file: source, store, id, clusterName, peers });
      },
      empty: () => undefined,
    };
    const hasBackup = backups?.hasBackup === true;
    const origin = await writeOrigin({ ...facts, hasBackup }, writers, this.#environment);
    this.hasBegun = true;
    if (origin === 'file') {
      this.#environment.log('warn', `${place} had no data, so it begins from the backup ${file}`);
    }
  }

  /** Resolves to undefined without backups. The only voter of a cluster counts as its leader. */
  async #pass(log: LogPosition | undefined, signal: AbortSignal): Promise<Verdict | undefined> {
    const environment = this.#environment;
    const view: GateView = { ...WITHOUT_PEERS, node: log ? 'sealed' : 'none', log };
    let warnAtMs = environment.now() + FIRST_WARNING_MS;
    const { backups, ifOwned } = this.#options;
    const waits = (reason: string, isOwned: boolean): void => {
      if (isOwned && ifOwned !== undefined) throw ifOwned;
      if (reason === '' || environment.now() < warnAtMs) return;
      warnAtMs += NEXT_WARNING_MS;
      environment.log('warn', `the start waits: ${reason}`);
    };
    const verdict = await backups?.pass(() => view, waits, signal);
    if (verdict?.type === 'fail') throw verdict.error;
    return verdict;
  }
}
