/** The public types of `Holdfast.service`. */
import type { HoldfastError } from '../../base/index.ts';
import type { Jobs, Registry } from '../../client/index.ts';
import type { Metric } from '../../metrics/index.ts';
import type { NodeStatus } from '../../node/index.ts';
import type { CertificateTexts } from '../../transport/index.ts';
import type { LeadershipOptions, NodeLeadership } from '../leaderships.ts';
import type { LocalDefinition } from '../local-machines.ts';
import type { StopOptions } from '../handle.ts';
import type { Drain } from '../shutdown/drains.ts';

/** What `HoldfastService.status` returns. */
export interface ServiceStatus {
  /** A start that has failed leaves the service `idle`. */
  readonly phase: 'idle' | 'starting' | 'running' | 'stopping' | 'stopped';
  /** What the environment has made of this process; undefined until it starts. */
  readonly mode: 'local' | 'replica' | 'client' | undefined;
  /** The status of the node in this process; undefined while only other processes run one. */
  readonly node: NodeStatus | undefined;
}

/** The part that this process has in a service. All members can be used before `start`. */
export interface HoldfastService extends AsyncDisposable {
  readonly name: string;
  /** Keys and locks. Without `start`, the first call connects, and the process can still exit. */
  readonly registry: Registry;
  /**
   * Queues and schedules. Handlers run after `start`. One that is declared again replaces the
   * earlier one, whose running jobs finish.
   */
  readonly jobs: Jobs;
  /** Resolves when the service has ended: to undefined after `stop`, or to what stopped it. */
  readonly stopped: Promise<HoldfastError | undefined>;
  /** Returns the calls of one of the state machines in the option `machines`. */
  machine<Calls>(definition: LocalDefinition<Calls>): Calls;
  /**
   * Reads the environment variables, and resolves when the process may take traffic. It waits
   * for a cluster that is away. Call it any number of times.
   * The process then runs until `stop` or a signal. In a build of Next.js or
   * SvelteKit it does nothing.
   *
   * @throws HoldfastError `invalid-argument` in production if no variable says where the data live,
   * or if a port would be open to the network; `stopped` after `stop`; and the errors of
   * `Holdfast.start` and `connect`.
   */
  start(): Promise<void>;
  /**
   * Lets running jobs finish, releases the locks, and hands the data over. Afterwards
   * `Holdfast.service` returns a new service for this name.
   */
  stop(options?: StopOptions): Promise<void>;
  /**
   * Adds a function that finishes your work when a signal ends the process: see
   * `EmbeddedNode.onShutdown`.
   */
  onShutdown(drain: Drain): void;
  /** Adds a function that closes a database or the like: see `EmbeddedNode.afterShutdown`. */
  afterShutdown(cleanup: () => unknown): void;
  status(): ServiceStatus;
  /** Returns the metrics of this process's jobs and lock calls, and of its node if it runs one. */
  metrics(): readonly Metric[];
  /** See `EmbeddedNode.leaderships`. A client never leads. */
  leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership>;
  /** Replaces the certificate of a running replica that has the option `tls`. */
  renewCertificates(tls: CertificateTexts): void;
}
