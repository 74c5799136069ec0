/** Records the history of a run on real processes, as its clients make calls. */
import type { HoldfastClient, NamedMachine, Registry } from '../../src/client/index.ts';
import type { EtcdCalls } from '../etcd/calls.ts';
import { ClientRecord, OperationRecorder } from '../workloads/client-record.ts';
import type { NodeConnections } from '../workloads/single-nodes.ts';
import type {
  OperationResult,
  Invocation,
  LoginContext,
  TokenLogin,
} from '../workloads/workload.ts';

const NS_PER_MS = 1e6;

export class Recorder extends OperationRecorder {
  /**
   * When the run began, in nanoseconds of the system's monotonic clock, which all processes share.
   */
  readonly #beganNs: bigint;

  /** @param beganNs when the run began, if several processes write one history */
  constructor(beganNs: bigint = process.hrtime.bigint()) {
    super();
    this.#beganNs = beganNs;
  }

  /** Milliseconds since the run began. */
  now(): number {
    return this.nowNs() / NS_PER_MS;
  }

  nowNs(): number {
    return Number(process.hrtime.bigint() - this.#beganNs);
  }
}

export interface CallingClient extends Pick<HoldfastClient, 'registry' | 'machine'> {
  pause(ms: number): Promise<void>;
}

export interface ContextParts {
  readonly recorder: Recorder;
  readonly client: CallingClient;
  /** A client of etcd's API; absent unless the workload uses it. */
  readonly etcd?: EtcdCalls | undefined;
  /** Lets the workload log in as other users; absent if these clients cannot log in. */
  readonly logins?: Pick<LoginContext, 'actAs' | 'connections'>;
  readonly node: string;
  readonly random: () => number;
  /** The current factor for a workload's pauses. */
  readonly pace: () => number;
  readonly stopped: () => boolean;
}

export class RecordingContext implements LoginContext {
  readonly node: string;
  readonly random: () => number;
  readonly stopped: () => boolean;
  readonly #parts: ContextParts;
  readonly #record: ClientRecord;

  constructor(parts: ContextParts) {
    this.#parts = parts;
    this.node = parts.node;
    this.random = parts.random;
    this.stopped = parts.stopped;
    this.#record = new ClientRecord(parts.recorder, parts.node);
  }

  get registry(): Registry {
    return this.#parts.client.registry;
  }

  get etcd(): EtcdCalls {
    if (this.#parts.etcd === undefined) throw new Error('the workload does not say speaksEtcd');
    return this.#parts.etcd;
  }

  get connections(): NodeConnections {
    return this.#logins.connections;
  }

  actAs(login: TokenLogin): void {
    this.#logins.actAs(login);
  }

  get #logins(): NonNullable<ContextParts['logins']> {
    if (this.#parts.logins === undefined) throw new Error('these clients cannot log in');
    return this.#parts.logins;
  }

  machine<Calls>(definition: NamedMachine<Calls>): Calls {
    return this.#parts.client.machine(definition);
  }

  pause(ms: number): Promise<void> {
    return this.#parts.client.pause(ms * this.#parts.pace());
  }

  invoke<T>(
    f: string,
    what: Invocation,
    call: () => Promise<T>,
    output?: (result: T) => OperationResult,
  ): Promise<T | undefined> {
    return this.#record.invoke(f, what, call, output);
  }

  note(f: string, what: Invocation & Partial<OperationResult>): void {
    this.#record.note(f, what);
  }
}
