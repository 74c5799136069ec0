/** The interface and the code that all embedded nodes share, whatever they replicate. */
import { HoldfastError, optionNames, checkKnownOptions, type OptionNames } from '../base/index.ts';
import {
  parseDuration,
  type Duration,
  type MemberStatus,
  type NewMember,
} from '../client/index.ts';
import type {
  CallOptions,
  NodeLogger,
  LogLevel,
  MembershipChange,
  NodeId,
  NodeStatus,
  RaftNode,
} from '../node/index.ts';
import type { ConnectionTracker } from '../connections/index.ts';
import type { Metric } from '../metrics/index.ts';
import { ofProgram, processMetrics } from './process-metrics.ts';
import { membersOf, type ServerOptions } from '../server/index.ts';
import { provenTls, type CertificateTexts, type RenewableTls } from '../transport/index.ts';
import { isOfSecret, secretTls } from '../wire/index.ts';
import type { SecretOptions } from './exposure.ts';
import type { NodeLeadership, LeadershipOptions, Leaderships } from './leaderships.ts';
import type { NodeStop } from './node-stop.ts';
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

export interface NodeContext {
  readonly leaderships: Leaderships;
  readonly tls: RenewableTls | undefined;
  readonly log: NodeLogger;
  readonly connections: ConnectionTracker;
}

/** The part of an embedded node that does not depend on the state machine. */
export abstract class NodeControls implements AsyncDisposable {
  readonly id: string;
  abstract readonly address: string;
  abstract readonly stopper: NodeStop;
  readonly #current: () => RaftNode;
  readonly #leaderships: Leaderships;
  readonly #tls: RenewableTls | undefined;
  readonly #log: NodeLogger;
  readonly #connections: ConnectionTracker;
  #stopping: Promise<void> | undefined = undefined;

  /** `current` returns the current `RaftNode`, which a reinstall replaces. */
  constructor(current: () => RaftNode, { leaderships, tls, log, connections }: NodeContext) {
    this.id = current().id;
    this.#current = current;
    this.#leaderships = leaderships;
    this.#tls = tls;
    this.#log = log;
    this.#connections = connections;
  }

  get #node(): RaftNode {
    return this.#current();
  }

  status(): NodeStatus {
    return this.#node.status();
  }

  metrics(): readonly Metric[] {
    return [
      ...this.#node.metrics().map(ofProgram),
      ...this.#connections.metrics(),
      ...processMetrics(this.certificateExpiresAt),
    ];
  }

  get logLevel(): LogLevel {
    return this.#log.level;
  }

  set logLevel(level: LogLevel) {
    this.#log.level = level;
  }

  log(level: LogLevel, line: string): void {
    this.#log.write(level, line);
  }

  members(): readonly MemberStatus[] {
    return membersOf(this.#node.status());
  }

  addMember({ id, address, promote = true }: NewMember, options?: WaitOptions): Promise<void> {
    return this.#change({ type: 'add', id: id as NodeId, address, promote }, options);
  }

  promote(id: string, options?: WaitOptions): Promise<void> {
    return this.#change({ type: 'promote', id: id as NodeId }, options);
  }

  demote(id: string, options?: WaitOptions): Promise<void> {
    return this.#change({ type: 'demote', id: id as NodeId }, options);
  }

  removeMember(id: string, options?: WaitOptions): Promise<void> {
    return this.#change({ type: 'remove', id: id as NodeId }, options);
  }

  raiseLevel(options?: WaitOptions): Promise<void> {
    return this.#change({ type: 'raiseLevel' }, options);
  }

  async transfer(to?: string, options?: WaitOptions): Promise<void> {
    await this.#node.transfer(to as NodeId | undefined, callOptions(options));
  }

  async waitForLeader(options?: WaitOptions): Promise<string> {
    return await this.#node.waitForLeader(callOptions(options));
  }

  saveSnapshot(): Promise<number> {
    return this.#node.saveSnapshot();
  }

  get leading(): Leaderships {
    return this.#leaderships;
  }

  leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership> {
    return this.#leaderships.read(options);
  }

  stop(): Promise<void> {
    this.#stopping ??= this.stopper.stop();
    return this.#stopping;
  }

  onShutdown(drain: Drain): void {
    addDrain(this, 'onShutdown', drain);
  }

  afterShutdown(cleanup: () => unknown): void {
    addDrain(this, 'afterShutdown', cleanup);
  }

  get certificateExpiresAt(): number | undefined {
    return this.#tls?.expiresAt;
  }

  renewCertificates(tls: CertificateTexts): void {
    const { id, address } = this;
    renewCertificates(this.#tls, tls, { id, address, isAlone: this.members().length === 1 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #change(change: MembershipChange, options: WaitOptions | undefined): Promise<void> {
    await this.#node.changeMembership(change, callOptions(options));
  }
}

const TEXT_NAMES = optionNames<CertificateTexts>({ key: true, cert: true, ca: true });
const WAIT_NAMES = optionNames<WaitOptions>({ timeout: true });

export function renewCertificates(
  present: RenewableTls | undefined,
  next: CertificateTexts,
  owner: Parameters<RenewableTls['renew']>[1],
): void {
  checkKnownOptions('renewCertificates', next, TEXT_NAMES);
  if (present === undefined) {
    throw new HoldfastError(
      'invalid-argument',
      'this node was started without TLS: restart it with the option `tls`',
    );
  }
  if (isOfSecret(present)) {
    const rule = 'a node with a secret has no certificates to renew';
    throw new HoldfastError('invalid-argument', `${rule}: restart it to replace the secret`);
  }
  present.renew(next, owner);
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

/** Reads and proves `tls` or `secret` of a node with fixed peers, after `resolveOptions`. */
export function memberTls(
  options: Pick<ServerOptions, 'tls' | 'peers'> & SecretOptions,
  log?: NodeLogger,
): RenewableTls | undefined {
  const derived = secretTls(options);
  const tls = derived ? ({ ...derived, peerCertificates: 'id' } as const) : options.tls;
  const node = Object.keys(options.peers).length === 1 ? 'single' : 'member';
  return tls && provenTls(tls, node, log);
}
