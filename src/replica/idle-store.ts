import { HoldfastError, messageOf } from '../base/index.ts';
import type { LogStore, RecoveredLog } from '../log-store/index.ts';
import { beginSuccessor, isSeed, markOutdated, replayStore, restoreFrom } from '../node/index.ts';
import type { Environment, LogNoteKeeper, NodeId, Survivor } from '../node/index.ts';
import type { ReplicaBackups, StoreEdit } from './contract.ts';
import type { Yield } from './gate-view.ts';
import { endOf, markAsSpare, membershipsOf } from './stored-member.ts';

/** The replica that owns a store. */
export interface StoreOwner {
  readonly id: string;
  readonly address: string;
  readonly clusterName: string;
  /** Names the store in messages. */
  readonly place?: string;
  readonly skipEntries?: readonly string[] | undefined;
  readonly backups?: ReplicaBackups | undefined;
  /** Returns an empty state machine of the kind that the replica's nodes run. */
  readonly newMachine: () => {
    readonly machine: Survivor['machine'];
    readonly notes: Pick<LogNoteKeeper, 'read'>;
  };
}

/**
 * The store of a replica while no node runs on it. It is kept open. Otherwise a second process
 * could start on the same directory, and the two would take each other for copies.
 */
export class IdleStore {
  readonly #store: LogStore;
  readonly #environment: Environment;
  #isOpen = false;

  constructor(store: LogStore, environment: Environment) {
    this.#store = store;
    this.#environment = environment;
  }

  /** Opens the store, which locks it. Rejects with `data-in-use` if another process has it open. */
  async take(): Promise<RecoveredLog> {
    await this.release();
    const recovered = await this.#store.open({ newStoreId: this.#environment.newId() });
    this.#isOpen = true;
    return recovered;
  }

  async release(): Promise<void> {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    // Ignore errors: each write was awaited, and the node that opens the store reports a lasting
    // fault.
    await this.#store.close().catch(() => undefined);
  }

  async empty(): Promise<void> {
    await this.release();
    await this.#store.destroy();
    await this.take();
  }

  /** Changes the store, and keeps it open. */
  async edit(edit: StoreEdit, owner: StoreOwner): Promise<void> {
    const store = this.#store;
    if (edit.type === 'spare' && this.#isOpen) return await markAsSpare(store, edit.clusterId);
    const recovered = await this.take();
    if (edit.type === 'keep') return;
    if (edit.type === 'spare') return await markAsSpare(store, edit.clusterId);
    if (edit.type === 'outdated') return await markOutdated(store, edit.by);
    if (edit.type === 'recover') return await this.#recover(recovered, edit.clusterId, owner);
    await this.#yield(recovered, edit, owner);
  }

  async #yield(recovered: RecoveredLog, verdict: Yield, owner: StoreOwner): Promise<void> {
    const { id, backups, place = "this replica's store" } = owner;
    const membership = membershipsOf(recovered).at(-1);
    if (membership === undefined) return;
    let text = `${place} is out of date, since the backups have gone on without it`;
    // After a revert, this may be the release before the one that has written the log.
    const skip = (error: unknown): undefined => {
      if (!verdict.isReverted) throw error;
      text += `. Its writes since the last backup cannot be saved (${messageOf(error)})`;
    };
    const machine = verdict.saves ? await this.#load(membership, owner).catch(skip) : undefined;
    if (machine !== undefined) {
      const position = { clusterId: membership.clusterId, index: recovered.lastIndex };
      const file = await backups!.saveYielded({ machine, node: id as NodeId, ...position });
      text += `. Its state is saved as ${file}`;
    }
    if (verdict.discards) return this.#environment.log('warn', `${text}. The store is emptied`);
    const remedy =
      'If another service or directory has the same `backups`, give each its own. Otherwise move ' +
      'this store away, to go on with the newer data. See "Two clusters" in ' +
      'docs/operators/how-to/backup.md';
    throw new HoldfastError('wrong-cluster', `${text}. ${remedy}`);
  }

  async #recover(recovered: RecoveredLog, clusterId: string, owner: StoreOwner): Promise<void> {
    const membership = membershipsOf(recovered).at(-1);
    const hasLog = membership !== undefined && !isSeed(membership);
    const position = hasLog ? endOf(recovered, clusterId) : undefined;
    const backup = await owner.backups?.newerThan(position);
    const machine = backup?.machine ?? (await this.#load(membership, owner));
    const lastIndex = Math.max(recovered.lastIndex, backup?.file.index ?? 0);
    const { id, address, clusterName } = owner;
    const own = { id: id as NodeId, member: { address, storeId: recovered.storeId }, machine };
    const old = { clusterName, clusterId, membership, lastIndex };
    await beginSuccessor(this.#store, { ...own, ...old }, this.#environment);
  }

  async #load(membership: Survivor['membership'], owner: StoreOwner): Promise<Survivor['machine']> {
    const { machine, notes } = owner.newMachine();
    if (membership !== undefined && isSeed(membership)) {
      await restoreFrom(this.#store, machine, this.#environment);
    } else if (membership !== undefined) {
      // The replay opens the store itself.
      await this.release();
      this.#isOpen = true;
      const { skipEntries } = owner;
      await replayStore(this.#store, machine, this.#environment, { notes, skipEntries });
    }
    return machine;
  }
}
