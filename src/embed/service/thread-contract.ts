/** What crosses between the program's thread and the Worker that runs a service's backend. */
import type { MessagePort } from 'node:worker_threads';
import type { Metric } from '../../metrics/index.ts';
import type { NodeStatus } from '../../node/index.ts';
import type { OwnChannel } from '../../protocol/index.ts';
import type { CertificateTexts } from '../../transport/index.ts';
import type { ClientProgram } from '../../wire/index.ts';
import type { ProgramReport } from '../program-thread.ts';
import type { ProgramCalls, WorkerCalls } from '../thread/contract.ts';
import type { ServiceOptions } from './api.ts';

/** The Worker's `workerData`. */
export interface BackendSetup {
  readonly name: string;
  /** The result of `withVariables`, without the options that only the program's thread reads. */
  readonly options: ServiceOptions;
  readonly isServer: boolean;
  /** The program's `process.argv`, which shows its project and its host. */
  readonly argv: string[];
}

export interface StartedBackend {
  readonly nodeId: string | undefined;
  readonly status: NodeStatus | undefined;
  /** The DNS servers at which a replica resolves the names of members. */
  readonly dnsServers: readonly string[];
}

export interface BackendCalls extends WorkerCalls<StartedBackend> {
  /** Connects the port as `Route.open` would. */
  openEndpoint(port: MessagePort, address: string): void;
  /** Connects the port to a replica's own node. */
  openOwn(port: MessagePort, program: ClientProgram | undefined): void;
  announceLeaving(handOverMs: number): void;
  hurryBackups(): void;
}

/** The program's thread blocks until these return. */
export interface BackendReads {
  status(): NodeStatus | undefined;
  metrics(report?: ProgramReport): readonly Metric[] | undefined;
  /** The addresses of the replicas. */
  addresses(): readonly string[];
  /** Undefined unless a replica runs a node. */
  ownIdentity(): OwnChannel['identity'] | undefined;
  suitsLocalReads(minRevision: number): boolean;
  renewOffline(sessions: readonly number[], ttlMs: number): boolean;
  renewCertificates(tls: CertificateTexts): void;
}

export interface ServiceCalls extends ProgramCalls {
  report(): ProgramReport;
  readsLeaderships(): boolean;
  print(line: string): void;
}
