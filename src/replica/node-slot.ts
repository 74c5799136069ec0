import type { NodeStatus, RaftNode } from '../node/index.ts';
import type { HostedNode, NodeStart, ReplicaHost } from './contract.ts';

/** Holds the node that a replica runs while it is a member. Starts and stops never overlap. */
export class NodeSlot {
  readonly #host: ReplicaHost;
  readonly #failed: (error: unknown) => void;
  #node: HostedNode | undefined;
  #dropping: Promise<void> | undefined;
  #isJoining = false;
  #isClosed = false;

  constructor(host: ReplicaHost, failed: (error: unknown) => void) {
    this.#host = host;
    this.#failed = failed;
  }

  /** No node runs, and the store is empty. */
  get isEmpty(): boolean {
    return this.#node === undefined && this.#dropping === undefined;
  }

  get raft(): RaftNode | undefined {
    return this.#node?.raft;
  }

  status(): NodeStatus | undefined {
    return this.raft?.status();
  }

  start(start: NodeStart): void {
    if (!this.isEmpty || this.#isClosed) return;
    this.#isJoining = start.type === 'join';
    this.#node = this.#host.startNode(start);
  }

  /** Whether the store may hold any of the cluster's data. */
  get hasData(): boolean {
    return this.#node !== undefined && (!this.#isJoining || (this.status()?.lastIndex ?? 0) > 0);
  }

  /** Whether the node's log ends at this index or before. False while it opens its store. */
  endsBy(index: number): boolean {
    const status = this.status();
    const isKnown = status !== undefined && status.storeId !== '';
    return isKnown && status.lastIndex <= index;
  }

  /**
   * Stops the node and empties its store, since it is not a member at the committed index
   * `removedAt`. Does nothing if the node's log is longer: it may have been added again, and may
   * vote.
   */
  drop(removedAt: number): void {
    const node = this.#node;
    if (node === undefined || !this.endsBy(removedAt)) return;
    this.#node = undefined;
    this.#dropping = this.#drop(node, removedAt).catch(this.#failed);
  }

  async #drop(node: HostedNode, removedAt: number): Promise<void> {
    await node.stop(true);
    // Check the log again: the node may have received entries while it was stopping.
    const isOutside = (node.raft?.status().lastIndex ?? 0) <= removedAt;
    if (isOutside) await this.#host.emptyStore();
    this.#dropping = undefined;
    if (!isOutside) this.start({ type: 'resume' });
  }

  /** Stops the node, and keeps its store. */
  async close(isRemoved: boolean): Promise<void> {
    this.#isClosed = true;
    await this.#dropping;
    await this.#node?.stop(isRemoved);
  }
}
