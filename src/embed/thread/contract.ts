/** What crosses between the program's thread and the Worker that runs its backend. */
import type { MessagePort } from 'node:worker_threads';
import type { StopPlan } from '../../base/index.ts';
import type { ClientTls } from '../../client/index.ts';
import type { Metric } from '../../metrics/index.ts';
import type { LogLevel, NodeStatus } from '../../node/index.ts';
import type { OwnChannel } from '../../protocol/index.ts';
import type { CertificateTexts } from '../../transport/index.ts';
import type { ClientProgram } from '../../wire/index.ts';
import type { BackendFacts, NodeControls } from '../backends/backend.ts';
import type { EffectLimits } from '../local-machines.ts';
import type { ProgramReport } from '../serving/program-thread.ts';
import type { SentError } from './port-calls.ts';

export const SERVE = 'The file of the Worker must call Holdfast.serveThread';

/**
 * The first message from the program to the Worker. All later ones use the ports that it carries.
 */
export interface Hello {
  /** The port for the asynchronous calls in both directions: `WorkerCalls` and `ProgramCalls`. */
  readonly calls: MessagePort;
  /** The port for the program's synchronous calls: `WorkerReads`. */
  readonly reads: MessagePort;
  /** Shared memory: the number of responses on `reads`. */
  readonly responses: Int32Array;
  /** Shared memory: see `LeadershipReader`. */
  readonly leadership: BigInt64Array;
  /** Whether the program has the option `log`. */
  readonly hasLog: boolean;
}

/** What the program needs to know of a backend that has opened. */
export interface StartedBackend extends BackendFacts {
  /** Undefined on one machine, while another process runs the node. */
  readonly status: NodeStatus | undefined;
  /** See `Backend`. */
  readonly shared: string | undefined;
  readonly isReplica: boolean;
  readonly clusterName: string;
  readonly tls: ClientTls | undefined;
  /** The DNS servers at which the node resolves the names of members. */
  readonly dnsServers: readonly string[];
  /** The node's setting. The program enforces it if the Worker is stuck. */
  readonly requestTimeoutMs: number;
  readonly ways: Ways;
}

/** What the program's link asks before it chooses a connection. */
export interface Ways {
  /** Those of all replicas, or of the other fixed peers. */
  readonly addresses: readonly string[];
  /** Undefined unless a replica runs a node that takes clients in process. */
  readonly identity: OwnChannel['identity'] | undefined;
  /** The revision that its `local` reads have at least; -1 while it should serve none. */
  readonly localRevision: number;
}

/** The controls of a node that return a promise. */
export type NodeCall = keyof Pick<
  NodeControls,
  'change' | 'transfer' | 'waitForLeader' | 'saveSnapshot'
>;

/** The asynchronous calls that the program makes to the Worker. */
export interface WorkerCalls {
  start(isServer: boolean): Promise<StartedBackend>;
  abortStart(): void;
  /** Reports leaderships until the backend has ended. Resolves to the error that stopped it. */
  run(): Promise<SentError | undefined>;
  /** Stops the backend within what the program's thread has left of the plan. */
  stop(plan: StopPlan): Promise<void>;
  announceLeaving(handOverMs: number): void;
  hurryBackups(): void;
  ways(): Ways;
  /** Connects the port as `Route.open` would, or as `OpenBackend.others` would. */
  openEndpoint(port: MessagePort, address: string, isDetour: boolean): void;
  /** Connects the port to a replica's own node, if that still belongs to this cluster. */
  openOwn(port: MessagePort, clusterId: string, program: ClientProgram | undefined): void;
  invoke(call: NodeCall, ...args: unknown[]): Promise<unknown>;
  log(level: LogLevel, line: string): void;
  /** Runs a state machine's effects by calling the program's handler: see `remoteHandling`. */
  handleEffects(machine: string, port: MessagePort, limits: EffectLimits): Promise<void>;
}

/** The program's thread blocks until these return, so no call that returns a promise uses them. */
export interface WorkerReads {
  status(): NodeStatus | undefined;
  metrics(report: ProgramReport | undefined): readonly Metric[] | undefined;
  logLevel(): LogLevel;
  setLogLevel(level: LogLevel): void;
  certificateExpiresAt(): number | undefined;
  renewCertificates(tls: CertificateTexts): void;
  renewOffline(sessions: readonly number[], ttlMs: number): boolean;
}

/** The calls that the node's thread makes to the program's thread. */
export interface ProgramCalls {
  /** Reports that the Worker serves these calls. */
  serving(): void;
  log(level: LogLevel, line: string): void;
  /**
   * Reports that the node leads `term`, or no longer leads if that is undefined. A report with the
   * same sequence number means that the lease has ended or returned.
   */
  leadership(term: number | undefined, number: number): void;
  /** Returns whether the program reads `leaderships()`. It also shows that the program runs. */
  readsLeaderships(): boolean;
  /** Only a service's Worker makes these two calls. */
  report(): ProgramReport | undefined;
  print(line: string): void;
}

/** The samples of an instrument are a getter, which a message would leave out. */
export function plainMetrics(metrics: readonly Metric[]): Metric[] {
  return metrics.map(({ name, help, type, samples }) => ({ name, help, type, samples }));
}
