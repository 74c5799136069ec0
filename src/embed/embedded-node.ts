/** What a program can do with any node that `Holdfast.start` returns, whatever it replicates. */
import { checkKnownOptions, optionNames } from '../base/index.ts';
import type { HoldfastError, OptionNames } from '../base/index.ts';
import { parseDuration } from '../client/index.ts';
import type { BackupOptions, Duration, MemberStatus, NewMember } from '../client/index.ts';
import type { Metric } from '../metrics/index.ts';
import type { CallOptions, LogLevel, NodeStatus } from '../node/index.ts';
import type { MemberChange } from '../protocol/index.ts';
import { membersOf } from '../server/index.ts';
import type { CertificateTexts } from '../transport/index.ts';
import type { NodeControls } from './backends/backend.ts';
import type { LeadershipOptions, NodeLeadership } from './leaderships.ts';
import { addDrain, type Drain } from './shutdown/drains.ts';

export interface WaitOptions {
  /** How long to wait; by default the node's `requestTimeoutMs`. */
  readonly timeout?: Duration;
}

/** One member of a cluster, in this process. */
export interface EmbeddedNode extends AsyncDisposable {
  readonly id: string;
  /** Where other nodes and clients reach this node, `host:port`. */
  readonly address: string;
  /**
   * Resolves when the node has ended: to undefined after `stop`, or to the error that stopped it.
   */
  readonly stopped: Promise<HoldfastError | undefined>;
  /** Returns the current status of this node. */
  status(): NodeStatus;
  /**
   * Returns the current metrics of this node. `formatMetrics` formats them for Prometheus.
   * docs/reference/metrics.md explains each.
   */
  metrics(): readonly Metric[];
  /**
   * The minimum level of the lines that the node logs. You can assign it while the node runs; the
   * next start uses the option `logLevel` again.
   */
  logLevel: LogLevel;
  /** Writes a line into the node's log, where `holdfast debug` finds it too. */
  log(level: LogLevel, line: string): void;
  /** The cluster's members as this node knows them. */
  members(): readonly MemberStatus[];
  /** Adds a member. Rejects with `membership-refused` when the cluster cannot change now. */
  addMember(member: NewMember, options?: WaitOptions): Promise<void>;
  /** Promotes a learner that has caught up to a voter. */
  promote(id: string, options?: WaitOptions): Promise<void>;
  demote(id: string, options?: WaitOptions): Promise<void>;
  removeMember(id: string, options?: WaitOptions): Promise<void>;
  /**
   * Raises the cluster's level (its version) to the highest one that all members support, at once
   * and regardless of `holdLevel`; see `status().level`. Older releases can no longer take part
   * afterwards. It also activates the versions of state machines that all members have, and
   * resolves once they are active or the last migration has begun; `status().machines` shows a
   * migration's result. Rejects with `membership-refused` while a member supports no higher level,
   * or if a version waits and none can be activated.
   */
  raiseLevel(options?: WaitOptions): Promise<void>;
  /** Transfers leadership to the node `to`, or by default to the best follower. */
  transfer(to?: string, options?: WaitOptions): Promise<void>;
  /** Resolves to the leader's id; rejects with `no-leader` if there is none in time. */
  waitForLeader(options?: WaitOptions): Promise<string>;
  /**
   * Yields for each term in which this node leads, the current one included, as soon as the node
   * has applied all earlier committed entries. Use it for work that only one node may do at a time.
   * The signal aborts when a majority has not confirmed the leadership within the leader's lease,
   * by default three quarters of the election timeout. If the node still leads, the term is yielded
   * again. Ends when the node ends.
   *
   * @example
   * for await (const { term, signal } of node.leaderships()) {
   *   await handOutWork({ term, signal }).catch(console.error);
   * }
   */
  leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership>;
  /**
   * Saves a snapshot of this node's state now, and then compacts its log. Resolves to the log index
   * of the snapshot. Nodes also do this automatically; see `snapshotEveryEntries`.
   */
  saveSnapshot(): Promise<number>;
  /**
   * A backup of the whole registry, or of the state machine in its place, taken from this node: the
   * bytes that `saveBackup` writes into a file and `restoreBackup` reads. Rejects like
   * `HoldfastClient.backup` when it is interrupted.
   */
  backup(options?: BackupOptions): AsyncIterable<Uint8Array>;
  /**
   * The earliest expiry of the node's certificate and the CAs in its chain, in ms since 1970;
   * undefined without the option `tls`.
   */
  readonly certificateExpiresAt: number | undefined;
  /**
   * Replaces the certificate and key for new connections, inbound and outbound. Existing
   * connections stay open until their certificate expires or `ca` no longer includes its CA.
   *
   * @throws HoldfastError `invalid-argument` if key, certificate and CA do not match, are not valid
   * now, or lack a name, signature or key usage that the current certificate has. That one then
   * stays in use.
   */
  renewCertificates(tls: CertificateTexts): void;
  /**
   * Transfers leadership, completes pending requests, and closes everything. Idempotent.
   *
   * Running effect handlers may finish first: by default for 6 s, or 15 s on a replica. Then the
   * node closes its own registry, which releases its locks as `HoldfastClient.close` does, and
   * transfers leadership. It saves a snapshot, within the setting `stopTimeoutMs`, for its machines
   * or a faster start. It keeps serving its clients meanwhile.
   */
  stop(): Promise<void>;
  /**
   * Adds a function that finishes the work of your service when a signal ends the process. The node
   * and its locks work until all these functions have ended, or `drainTimeout` has passed. Jobs
   * finish meanwhile, so close a database in `afterShutdown`.
   *
   * @throws HoldfastError `invalid-argument` if the node was started without the option `shutdown`
   * @example
   * node.onShutdown(() => server.close());
   */
  onShutdown(drain: Drain): void;
  /**
   * Adds a function that closes what your work uses, just before a signal ends the process. By then
   * the functions of `onShutdown`, all jobs and the final backup have ended, and so has the node.
   *
   * @throws HoldfastError `invalid-argument` if the node was started without the option `shutdown`
   * @example
   * node.afterShutdown(() => pool.end());
   */
  afterShutdown(cleanup: () => unknown): void;
}

const WAIT_NAMES = optionNames<WaitOptions>({ timeout: true });

/** Checks a program's arguments, and passes its calls to the node's controls. */
export abstract class ControlledNode implements EmbeddedNode {
  readonly id: string;
  readonly address: string;
  abstract readonly stopped: Promise<HoldfastError | undefined>;
  readonly #node: NodeControls;

  constructor(node: NodeControls) {
    this.id = node.id;
    this.address = node.address;
    this.#node = node;
  }

  abstract leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership>;
  abstract backup(options?: BackupOptions): AsyncIterable<Uint8Array>;
  abstract stop(): Promise<void>;

  status(): NodeStatus {
    return this.#node.status();
  }

  metrics(): readonly Metric[] {
    return this.#node.metrics();
  }

  get logLevel(): LogLevel {
    return this.#node.log.level;
  }

  set logLevel(level: LogLevel) {
    this.#node.log.level = level;
  }

  log(level: LogLevel, line: string): void {
    this.#node.log.write(level, line);
  }

  members(): readonly MemberStatus[] {
    return membersOf(this.status());
  }

  addMember({ id, address, promote = true }: NewMember, options?: WaitOptions): Promise<void> {
    return this.#change({ type: 'add', id, address, promote }, options);
  }

  promote(id: string, options?: WaitOptions): Promise<void> {
    return this.#change({ type: 'promote', id }, options);
  }

  demote(id: string, options?: WaitOptions): Promise<void> {
    return this.#change({ type: 'demote', id }, options);
  }

  removeMember(id: string, options?: WaitOptions): Promise<void> {
    return this.#change({ type: 'remove', id }, options);
  }

  raiseLevel(options?: WaitOptions): Promise<void> {
    return this.#change({ type: 'raiseLevel' }, options);
  }

  async transfer(to?: string, options?: WaitOptions): Promise<void> {
    await this.#node.transfer(to, callOptions(options));
  }

  async waitForLeader(options?: WaitOptions): Promise<string> {
    return await this.#node.waitForLeader(callOptions(options));
  }

  saveSnapshot(): Promise<number> {
    return this.#node.saveSnapshot();
  }

  get certificateExpiresAt(): number | undefined {
    return this.#node.certificateExpiresAt();
  }

  renewCertificates(tls: CertificateTexts): void {
    this.#node.renewCertificates(tls);
  }

  onShutdown(drain: Drain): void {
    addDrain(this, 'onShutdown', drain);
  }

  afterShutdown(cleanup: () => unknown): void {
    addDrain(this, 'afterShutdown', cleanup);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #change(change: MemberChange, options: WaitOptions | undefined): Promise<void> {
    await this.#node.change(change, callOptions(options));
  }
}

/**
 * Converts a public call's `timeout` to the `CallOptions` of `RaftNode`. Throws for an option that
 * is not in `known`.
 */
export function callOptions(
  options: WaitOptions | undefined,
  known: OptionNames = WAIT_NAMES,
): CallOptions {
  if (options !== undefined) checkKnownOptions('options', options, known);
  if (options?.timeout === undefined) return {};
  return { timeoutMs: parseDuration(options.timeout, 'timeout') };
}
