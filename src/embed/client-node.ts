/**
 * The base class of replicas and of nodes in a Worker: the program reaches both through a client.
 */
import { SharedCall } from '../base/index.ts';
import type { HoldfastError } from '../base/index.ts';
import type { NodeBoundClient } from '../client/connect.ts';
import type { BackupOptions, CallOptions, HoldfastClient, MemberStatus } from '../client/index.ts';
import type { NewMember, Registry, Verification, VerifyOptions } from '../client/index.ts';
import type { ClientEnvironment } from '../client/time/environment.ts';
import type { ConnectSettings } from '../client/values/settings.ts';
import type { Metric } from '../metrics/index.ts';
import type { LogLevel, NodeStatus } from '../node/index.ts';
import { membersOf } from '../server/index.ts';
import type { CertificateTexts } from '../transport/index.ts';
import type { WaitOptions } from './embedded-node.ts';
import type { LeadershipOptions, Leaderships, NodeLeadership } from './leaderships.ts';
import { drainMs, type LocalDefinition, type LocalMachines } from './local-machines.ts';
import type { HoldfastNode, StopOptions } from './registry-node.ts';
import { handOverMs } from './replica/options.ts';
import { addDrain, type Drain } from './shutdown/drains.ts';

export type NodeClient = Omit<HoldfastClient, 'status' | 'members' | keyof AsyncDisposable> &
  Pick<NodeBoundClient, 'nodeFailed' | 'jobs'>;

/** The clock and the network of a node's client. A simulation replaces them. */
export interface ClientNodeEnvironment {
  readonly client: ClientEnvironment;
  readonly connect: (settings: ConnectSettings) => NodeBoundClient;
}

interface ClientNodeParts {
  readonly environment: ClientNodeEnvironment;
  readonly id: string;
  readonly address: string;
  readonly leaderships: Leaderships;
  readonly machines: LocalMachines;
  /** The default for the option `handOver` of `stop`. */
  readonly handOverMs: number;
  /** Set only for a node with fixed peers. */
  readonly stopTimeoutMs?: number;
}

export abstract class ClientNode implements HoldfastNode {
  readonly id: string;
  readonly address: string;
  abstract readonly stopped: Promise<HoldfastError | undefined>;
  abstract readonly certificateExpiresAt: number | undefined;
  abstract logLevel: LogLevel;
  /** The client that reaches the cluster. It is set before `Holdfast.start` returns this node. */
  protected client!: NodeClient;
  readonly #parts: ClientNodeParts;
  readonly #finishing = new SharedCall();
  /** When the hand-over ends. The orchestrator's grace period runs from the first request. */
  #untilMs = Infinity;

  constructor(parts: ClientNodeParts) {
    this.id = parts.id;
    this.address = parts.address;
    this.#parts = parts;
  }

  abstract status(): NodeStatus;
  abstract metrics(): readonly Metric[];
  abstract log(level: LogLevel, line: string): void;
  abstract waitForLeader(options?: WaitOptions): Promise<string>;
  abstract saveSnapshot(): Promise<number>;
  abstract renewCertificates(tls: CertificateTexts): void;
  /** Stops the node itself, after which `stopped` resolves. */
  protected abstract leave(handOverMs: number): void;
  /** Asks the cluster to replace a replica, which keeps running until `leave`. */
  abstract announceLeaving(handOverMs: number): void;

  get registry(): Registry {
    return this.client.registry;
  }

  get jobs(): NodeBoundClient['jobs'] {
    return this.client.jobs;
  }

  machine<Calls>(definition: LocalDefinition<Calls>): Calls {
    return this.client.machine(this.#parts.machines.withLocal(definition, () => this.status()));
  }

  members(): readonly MemberStatus[] {
    return membersOf(this.status());
  }

  addMember(member: NewMember, options?: WaitOptions): Promise<void> {
    return this.client.addMember(member, options);
  }

  promote(id: string, options?: WaitOptions): Promise<void> {
    return this.client.promote(id, options);
  }

  demote(id: string, options?: WaitOptions): Promise<void> {
    return this.client.demote(id, options);
  }

  removeMember(id: string, options?: WaitOptions): Promise<void> {
    return this.client.removeMember(id, options);
  }

  raiseLevel(options?: WaitOptions): Promise<void> {
    return this.client.raiseLevel(options);
  }

  transfer(to?: string, options?: WaitOptions): Promise<void> {
    return this.client.transfer(to, options);
  }

  backup(options?: BackupOptions): AsyncIterable<Uint8Array> {
    return this.client.backup(options);
  }

  verify(options?: VerifyOptions): Promise<Verification> {
    return this.client.verify(options);
  }

  quarantine(id: string, options?: CallOptions): Promise<void> {
    return this.client.quarantine(id, options);
  }

  endQuarantine(id: string, options?: CallOptions): Promise<void> {
    return this.client.endQuarantine(id, options);
  }

  reinstall(id: string, options?: CallOptions): Promise<void> {
    return this.client.reinstall(id, options);
  }

  get leading(): Leaderships {
    return this.#parts.leaderships;
  }

  leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership> {
    return this.#parts.leaderships.read(options);
  }

  async stop(options?: StopOptions): Promise<void> {
    const given = options?.handOver;
    const forMs = given === undefined ? this.#parts.handOverMs : handOverMs(given);
    const jobs = (this.client as NodeClient | undefined)?.jobs;
    if (given !== undefined) jobs?.worker.abortIn(forMs);
    const drained = jobs?.stop();
    // Jobs drain beside the hand-over: one after the other, they would outlast the grace period.
    if (jobs?.worker.isRunning === true) await Promise.all([drained, this.beginHandOver(forMs)]);
    await this.finish(undefined, this.#beginStop(forMs));
    this.leave(this.#leftMs);
    await this.stopped;
  }

  /** Starts or shortens the time for the hand-over, and returns how much of it effects may use. */
  #beginStop(forMs: number): number {
    const { environment, stopTimeoutMs } = this.#parts;
    this.#untilMs = Math.min(this.#untilMs, environment.client.now() + forMs);
    return drainMs(forMs, stopTimeoutMs);
  }

  get #leftMs(): number {
    return Math.max(0, Math.ceil(this.#untilMs - this.#parts.environment.client.now()));
  }

  onShutdown(drain: Drain): void {
    addDrain(this, drain);
  }

  /**
   * Begins the hand-over of a replica, and keeps its client working until `stop`. The time from now
   * on counts towards `handOver`.
   */
  async beginHandOver(forMs: number = this.#parts.handOverMs): Promise<void> {
    const { machines, leaderships } = this.#parts;
    if (forMs === 0) return;
    // The hand-over moves the leadership, which would abort the running effects.
    await machines.stop(this.#beginStop(forMs));
    leaderships.end();
    const leftMs = this.#leftMs;
    if (leftMs > 0 && !this.isFinishing) this.announceLeaving(leftMs);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Connects a replica's client over the network, so that sessions outlive changes of its role. */
  protected connect(
    members: () => readonly { readonly address: string }[],
    settings: Omit<ConnectSettings, 'endpoints' | 'discovery' | 'login'>,
  ): HoldfastClient {
    const discovery = (): Promise<string[]> => {
      const addresses = members().map(({ address }) => address);
      return Promise.resolve([...new Set([this.address, ...addresses])]);
    };
    const { connect } = this.#parts.environment;
    const client = connect({
      ...settings,
      endpoints: [],
      discovery,
      login: {},
      followsRestores: true,
    });
    client.jobs.worker.node = this.id;
    this.client = client;
    return client;
  }

  protected get isFinishing(): boolean {
    return this.#finishing.hasBegun;
  }

  /**
   * Waits for running effects, and closes the client, which releases its locks.
   * @param failure the error that stopped the node. The program has not asked to release anything
   * then, so its locks are left to expire, and their lock-delays follow.
   */
  protected finish(failure?: HoldfastError, forMs = 0): Promise<void> {
    if (failure !== undefined) (this.client as NodeClient | undefined)?.nodeFailed(failure.message);
    const effects = this.#parts.machines.stop(forMs);
    return this.#finishing.run(async () => {
      if (effects !== undefined) await effects;
      this.#parts.leaderships.end();
      await (this.client as NodeClient | undefined)?.close();
    });
  }
}
