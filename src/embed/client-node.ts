/**
 * The base class of replicas and of nodes in a Worker: the program reaches both through a client.
 */
import type { HoldfastError, StopPlan, StopSettings } from '../base/index.ts';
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
import type { LocalDefinition, LocalMachines } from './local-machines.ts';
import { NodeStop } from './node-stop.ts';
import type { HoldfastNode, StopOptions } from './registry-node.ts';
import { handOverMs } from './replica/options.ts';
import { addDrain, type Drain } from './shutdown/drains.ts';

export type NodeClient = Omit<HoldfastClient, 'status' | 'members' | keyof AsyncDisposable> &
  Pick<NodeBoundClient, 'nodeFailed' | 'jobs' | 'functions'>;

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
  readonly stop: StopSettings;
}

export abstract class ClientNode implements HoldfastNode {
  readonly id: string;
  readonly address: string;
  readonly stopper: NodeStop;
  abstract readonly stopped: Promise<HoldfastError | undefined>;
  abstract readonly certificateExpiresAt: number | undefined;
  abstract logLevel: LogLevel;
  /** The client that reaches the cluster. It is set before `Holdfast.start` returns this node. */
  protected client!: NodeClient;
  readonly #parts: ClientNodeParts;

  constructor(parts: ClientNodeParts) {
    this.id = parts.id;
    this.address = parts.address;
    this.#parts = parts;
    const { environment, machines: effects, leaderships } = parts;
    this.stopper = new NodeStop(parts.stop, {
      now: () => environment.client.now(),
      program: { client: () => this.client, effects, leaderships },
      hurryBackups: () => this.hurryBackups(),
      announceLeaving: (forMs) => this.announceLeaving(forMs),
      leave: async (plan) => {
        this.leave(plan);
        await this.stopped;
      },
    });
  }

  abstract status(): NodeStatus;
  abstract metrics(): readonly Metric[];
  abstract log(level: LogLevel, line: string): void;
  abstract waitForLeader(options?: WaitOptions): Promise<string>;
  abstract saveSnapshot(): Promise<number>;
  abstract renewCertificates(tls: CertificateTexts): void;
  /** Stops the node itself, after which `stopped` resolves. */
  protected abstract leave(plan: StopPlan): void;
  /** Asks the cluster to replace a replica, which keeps running until `leave`. */
  abstract announceLeaving(handOverMs: number): void;
  /** See `StopSteps`. */
  abstract hurryBackups(): void;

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

  get localMachines(): LocalMachines {
    return this.#parts.machines;
  }

  get leading(): Leaderships {
    return this.#parts.leaderships;
  }

  leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership> {
    return this.#parts.leaderships.read(options);
  }

  async stop(options?: StopOptions): Promise<void> {
    const given = options?.handOver;
    await this.stopper.stop(given === undefined ? undefined : handOverMs(given));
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

  /** Returns the endpoints of a replica's client, its own first. */
  protected addressesOf(members: readonly { readonly address: string }[]): string[] {
    return [...new Set([this.address, ...members.map(({ address }) => address)])];
  }

  /** Creates a replica's client. It follows the leader, so sessions outlive changes of role. */
  protected connect(
    members: () => readonly { readonly address: string }[],
    settings: Omit<ConnectSettings, 'endpoints' | 'discovery' | 'login'>,
  ): HoldfastClient {
    const discovery = (): Promise<string[]> => Promise.resolve(this.addressesOf(members()));
    const { connect, client: environment } = this.#parts.environment;
    const client = connect({
      ...settings,
      environment,
      endpoints: [],
      discovery,
      login: {},
      followsRestores: true,
    });
    client.jobs.worker.node = this.id;
    this.client = client;
    return client;
  }

  /**
   * Ends the program's work after the node has ended.
   * @param failure the error that stopped the node. The program has not asked to release anything
   * then, so its locks are left to expire, and their lock-delays follow.
   */
  protected ended(failure: HoldfastError | undefined): Promise<void> {
    if (failure !== undefined) (this.client as NodeClient | undefined)?.nodeFailed(failure.message);
    return this.stopper.ended();
  }
}
