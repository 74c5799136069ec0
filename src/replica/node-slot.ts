import { messageOf } from '../base/index.ts';
import type { NodeStatus, RaftNode } from '../node/index.ts';
import type { HostedNode, NodeStart, ReplicaHost, StoreEdit } from './contract.ts';
import type { Yield } from './gate-view.ts';

/** The data of a removed member. No node runs on them, so they neither vote nor serve. */
export interface KeptCopy {
  readonly clusterId: string;
  readonly voters: number;
  readonly lastTerm: number;
  readonly lastIndex: number;
}

/**
 * Holds the node that a replica runs while it is a member. Starts, stops and changes of the store
 * never overlap.
 */
export class NodeSlot {
  readonly #host: ReplicaHost;
  readonly #failed: (error: unknown) => void;
  #node: HostedNode | undefined;
  /** Defined only while no node runs. */
  #kept: KeptCopy | undefined;
  /** The change of the store that is in progress. */
  #changing: Promise<void> | undefined;
  #isRewriting = false;
  /** The cluster that the store records while it has no data. */
  #remembered = '';
  #isJoining = false;
  /** Defined once the slot is closed for good. */
  #closing: Promise<void> | undefined;

  constructor(host: ReplicaHost, failed: (error: unknown) => void) {
    this.#host = host;
    this.#failed = failed;
  }

  /** No node runs, and the store is empty. */
  get isEmpty(): boolean {
    return this.#isIdle && this.#kept === undefined;
  }

  get #isIdle(): boolean {
    return this.#node === undefined && this.#changing === undefined;
  }

  get kept(): KeptCopy | undefined {
    return this.#kept;
  }

  get isChanging(): boolean {
    return this.#changing !== undefined;
  }

  get raft(): RaftNode | undefined {
    return this.#node?.raft;
  }

  status(): NodeStatus | undefined {
    return this.raft?.status();
  }

  /** A node that joins on a kept copy catches up from there. */
  start(start: NodeStart): void {
    if (!this.#isIdle || this.#closing) return;
    this.#remembered = '';
    this.#isJoining = start.type === 'join' && this.#kept === undefined;
    this.#kept = undefined;
    this.#node = this.#host.startNode(start);
  }

  /** Whether the store may hold any of the cluster's data. */
  get hasData(): boolean {
    if (this.#isRewriting || this.#kept !== undefined) return true;
    return this.#node !== undefined && (!this.#isJoining || (this.status()?.lastIndex ?? 0) > 0);
  }

  /** Whether the node's log ends at this index or before. False while it opens its store. */
  endsBy(index: number): boolean {
    if (this.#kept !== undefined) return this.#kept.lastIndex <= index;
    const status = this.status();
    const isKnown = status !== undefined && status.storeId !== '';
    return isKnown && status.lastIndex <= index;
  }

  /**
   * Stops the node and empties its store, since it is not a member at the committed index
   * `removedAt`. Does nothing if the node's log is longer: it may have been added again, and may
   * vote.
   * @param keepsData whether to keep the data until a later call, since too few members hold them
   */
  drop(removedAt: number, keepsData: boolean = false): void {
    const node = this.#node;
    if (this.isChanging || this.#closing || !this.endsBy(removedAt)) return;
    if (keepsData && node === undefined) return;
    // Emptying a failed store may repair it, as with a full disk.
    const isKept = keepsData && this.hasData && this.raft?.hasStoreFailed !== true;
    this.#kept = isKept ? copyOf(this.status()!) : undefined;
    this.#node = undefined;
    this.#changing = this.#drop(node, removedAt).catch(this.#failed);
  }

  async #drop(node: HostedNode | undefined, removedAt: number): Promise<void> {
    await node?.stop(true);
    this.#remembered = '';
    // Check the log again: the node may have received entries while it was stopping.
    const isOutside = (node?.raft?.status().lastIndex ?? 0) <= removedAt;
    if (isOutside && this.#kept === undefined) await this.#host.emptyStore();
    else if (isOutside) await this.#host.editStore({ type: 'keep' });
    this.#changing = undefined;
    if (!isOutside) this.start({ type: 'resume' });
  }

  /**
   * Records the cluster in the store, if that is empty. Returns false until this is done. A failure
   * is only logged: a spare needs no disk to serve its program.
   */
  remember(clusterId: string): boolean {
    if (this.#node !== undefined || this.#kept !== undefined) return true;
    if (this.#remembered === clusterId) return true;
    if (this.isEmpty && !this.#closing) this.#changing = this.#remember(clusterId);
    return false;
  }

  async #remember(clusterId: string): Promise<void> {
    await this.#host.editStore({ type: 'spare', clusterId }).catch((error: unknown) => {
      const text = `this replica cannot write the cluster id to its store: ${messageOf(error)}`;
      const remedy = 'It is a spare without data, so nothing is lost, but check its disk';
      this.#host.environment.log('warn', `${text}. ${remedy}`);
    });
    this.#remembered = clusterId;
    this.#changing = undefined;
  }

  /**
   * Stops the node if one runs, changes the store, and starts a node on it. Returns false, and does
   * nothing, while another change is in progress.
   */
  rewrite(edit: StoreEdit): boolean {
    return this.#edit(edit, () => this.start({ type: 'resume' }));
  }

  /** Like `rewrite`, but it empties the store after the edit, and starts no node. */
  giveUp(verdict: Yield, done: () => void): void {
    this.#edit(verdict, done);
  }

  #edit(edit: StoreEdit, done: () => void): boolean {
    if (this.#changing !== undefined || this.#closing) return false;
    const node = this.#node;
    this.#node = undefined;
    this.#kept = undefined;
    this.#isRewriting = true;
    // Nothing may refer to the stopped node during the edit, which loads its state a second time.
    const stopped = node?.stop(true) ?? Promise.resolve();
    this.#changing = stopped.then(() => this.#rewrite(edit, done)).catch(this.#failed);
    return true;
  }

  async #rewrite(edit: StoreEdit, done: () => void): Promise<void> {
    await this.#host.editStore(edit);
    if (edit.type === 'yield') await this.#host.emptyStore();
    this.#remembered = '';
    this.#changing = undefined;
    this.#isRewriting = false;
    done();
  }

  /** Stops the node if one runs, and empties the store whatever it holds. */
  discard(): boolean {
    if (this.#changing !== undefined || this.#closing) return false;
    const node = this.#node;
    this.#node = undefined;
    this.#kept = undefined;
    this.#changing = this.#drop(node, Infinity).catch(this.#failed);
    return true;
  }

  /** Stops the node, and keeps its store. */
  close(isRemoved: boolean): Promise<void> {
    return (this.#closing ??= Promise.resolve(this.#changing).then(() =>
      this.#node?.stop(isRemoved),
    ));
  }
}

function copyOf({
  clusterId,
  membership,
  lastTerm = 0,
  lastIndex,
}: NodeStatus): KeptCopy | undefined {
  const voters = membership?.voters.length ?? 0;
  return voters === 0 ? undefined : { clusterId, voters, lastTerm, lastIndex };
}
