/** The RPC interfaces between the program's thread and the node's thread. */
import type { MessagePort } from 'node:worker_threads';
import { type StopPlan } from '../../base/index.ts';
import type { Peers } from '../../client/embedded.ts';
import type { Metric } from '../../metrics/index.ts';
import type { LogLevel, NodeStatus } from '../../node/index.ts';
import type { CertificateTexts } from '../../transport/index.ts';
import type { LoginKeys } from '../../wire/index.ts';
import type { EmbeddedNode } from '../embedded-node.ts';
import type { EffectLimits } from '../local-machines.ts';
import type { SentError } from './port-calls.ts';

/**
 * The first message from the program to the Worker. All later ones use the ports that it carries.
 */
export interface Hello {
  /** The port for the asynchronous calls in both directions: `NodeCalls` and `ProgramCalls`. */
  readonly calls: MessagePort;
  /** The port for the program's synchronous calls: `NodeReads`. */
  readonly reads: MessagePort;
  /** Shared memory: the number of responses on `reads`. */
  readonly responses: Int32Array;
  /** Shared memory: see `LeadershipReader`. */
  readonly leadership: BigInt64Array;
  /** Whether the program has given `Holdfast.start` the option `log`. */
  readonly hasLog: boolean;
}

/** What the program's client needs to know of a node that has started. */
export interface StartedNode {
  readonly id: string;
  readonly address: string;
  readonly status: NodeStatus;
  readonly clusterName: string;
  readonly tls: (CertificateTexts & { readonly serverName?: string }) | undefined;
  /** The DNS servers at which the node resolves the names of members. */
  readonly dnsServers: readonly string[];
  /** The option `handOver` of a replica; undefined for a node with fixed peers. */
  readonly handOverMs: number | undefined;
  /** Whether the replica's disk goes away with its process. */
  readonly isEphemeral: boolean;
  /** The node's settings of these names. The program enforces them if the Worker is stuck. */
  readonly requestTimeoutMs: number;
  readonly stopTimeoutMs: number;
}

/** The methods of the node that `invoke` forwards with unchanged arguments. */
export type NodeMethods = Pick<
  EmbeddedNode,
  | 'addMember'
  | 'promote'
  | 'demote'
  | 'removeMember'
  | 'raiseLevel'
  | 'transfer'
  | 'waitForLeader'
  | 'saveSnapshot'
  | 'log'
>;

/** The calls that every Worker with a node serves. */
export interface WorkerCalls<Started> {
  start(): Promise<Started>;
  abortStart(): void;
  /** Reports leaderships until the node has ended. Resolves to the error that stopped it. */
  run(): Promise<SentError | undefined>;
  /** Stops the node within what the program's thread has left of the plan. */
  stop(plan: StopPlan): Promise<void>;
}

/** The asynchronous calls that the program makes to the node's thread. */
export interface NodeCalls extends WorkerCalls<StartedNode> {
  invoke(method: keyof NodeMethods, ...args: unknown[]): unknown;
  openChannel(port: MessagePort): void;
  /**
   * Runs a state machine's effects by calling the program's handler over `port`; see
   * `remoteHandling`.
   */
  handleEffects(machine: string, port: MessagePort, limits: EffectLimits): Promise<void>;
  announceLeaving(handOverMs: number): void;
  hurryBackups(): void;
}

/** The synchronous calls to the node's thread. The program's thread blocks until they return. */
export interface NodeReads {
  status(): NodeStatus;
  metrics(): readonly Metric[];
  logLevel(): LogLevel;
  certificateExpiresAt(): number | undefined;
  nodeKeys(): LoginKeys | undefined;
  peers(): Peers | undefined;
  setLogLevel(level: LogLevel): void;
  renewCertificates(tls: CertificateTexts): void;
}

/** The calls that the node's thread makes to the program's thread. */
export interface ProgramCalls {
  /** Reports that the Worker has called `serveThread`. */
  serving(): void;
  log(level: LogLevel, line: string): void;
  /**
   * Reports that the node leads `term`, or no longer leads if that is undefined. A report with the
   * same sequence number means that the lease has ended or returned.
   */
  leadership(term: number | undefined, number: number): void;
  ping(): void;
}

/** The samples of an instrument are a getter, which a message would leave out. */
export function plainMetrics(metrics: readonly Metric[]): Metric[] {
  return metrics.map(({ name, help, type, samples }) => ({ name, help, type, samples }));
}
