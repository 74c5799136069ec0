/** Records the history of a run, as its clients make calls. */
import type { NamedMachine, Registry } from '../../src/client/index.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import { EtcdClient, type EtcdCalls } from '../etcd/calls.ts';
import { ClientRecord, OperationRecorder } from '../workloads/client-record.ts';
import type { ProgramContext, Programs } from '../workloads/holds/programs.ts';
import type { NodeConnections } from '../workloads/single-nodes.ts';
import type {
  OperationResult,
  Invocation,
  LoginContext,
  TokenLogin,
} from '../workloads/workload.ts';
import type { CallRate } from './call-rate.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { NodeCalls } from './node-calls.ts';
import type { World } from './world.ts';

export const NS_PER_MS = 1e6;
/**
 * In a replay, a client with no scheduled calls left waits this long at each call that it skips.
 */
const IDLE_MS = 20;
/** An etcd client pauses for the call timeout divided by this before it tries the next node. */
const NODES_IN_TIMEOUT = 4;
/**
 * The most calls that a client may make without simulated time passing. More indicate an endless
 * loop.
 */
const MAX_CALLS_AT_ONCE = 10_000;

/** A call of a client. It is recorded so that a run can be repeated with fewer calls. */
export interface ScheduledOperation {
  /** The number of the client, from 0. */
  readonly client: number;
  /** The number of the call among this client's calls, from 0. */
  readonly number: number;
  /** When it was called, in milliseconds of simulated time. */
  readonly atMs: number;
}

export class Recorder extends OperationRecorder {
  readonly world: World;
  readonly scheduled: ScheduledOperation[] = [];
  /**
   * In a replay, the calls to make and their earliest times, keyed by `client/number`. If
   * undefined, all calls are made.
   */
  readonly #wanted: ReadonlyMap<string, number> | undefined;
  /** For each client, the number of its last call in the replayed schedule. */
  readonly #lastWanted = new Map<number, number>();

  constructor(world: World, wanted: readonly ScheduledOperation[] | undefined) {
    super();
    this.world = world;
    this.#wanted =
      wanted && new Map(wanted.map(({ client, number, atMs }) => [`${client}/${number}`, atMs]));
    for (const { client, number } of wanted ?? []) {
      this.#lastWanted.set(client, Math.max(number, this.#lastWanted.get(client) ?? -1));
    }
  }

  nowNs(): number {
    return Math.round(this.world.now * NS_PER_MS);
  }

  /** The earliest time for a call; undefined if it is left out. */
  timeOf(client: number, number: number): number | undefined {
    if (this.#wanted === undefined) return 0;
    return this.#wanted.get(`${client}/${number}`);
  }

  /** Whether the replayed schedule has this call of the client, or a later one. */
  wantsMore(client: number, number: number): boolean {
    return number <= (this.#lastWanted.get(client) ?? -1);
  }
}

export interface ContextParts {
  readonly recorder: Recorder;
  /** Receives the client's operations. */
  readonly history: OperationRecorder;
  readonly registry: RegistryClient;
  readonly calls: NodeCalls;
  readonly incarnation: SimulatedProcess;
  readonly client: number;
  readonly node: string;
  /** Random numbers for the workload. They depend on the number of the client's calls so far. */
  readonly randomBy: (calls: () => number) => () => number;
  /** The nodes that an etcd client calls. Other nodes may belong to another cluster. */
  readonly initialMembers: readonly string[];
  /** How long the client waits for a response. */
  readonly timeoutMs: number;
  /** The factor by which a workload's pauses are multiplied. */
  readonly pace: number;
  /** Absent if the client may call as often as it likes. */
  readonly rate?: CallRate | undefined;
  readonly sharesCluster?: boolean;
  /** Lets the client's machine fall asleep now, for this long. */
  readonly fallAsleep: (ms: number) => void;
  /** Called when the workload begins a pause. */
  readonly onPause: (ms: number) => void;
  readonly stopped: () => boolean;
  readonly actAs: (login: number) => void;
  readonly connections: NodeConnections;
  readonly programs: Programs;
}

export class RecordingContext implements LoginContext, ProgramContext {
  readonly connections: NodeConnections;
  readonly programs: Programs;
  readonly registry: Registry;
  /** Calls to the nodes themselves, if they do not replicate the registry. */
  readonly calls: NodeCalls;
  readonly etcd: EtcdCalls;
  readonly node: string;
  readonly sharesCluster: boolean;
  readonly random: () => number;
  readonly stopped: () => boolean;
  readonly #parts: ContextParts;
  readonly #record: ClientRecord;
  #calls = 0;
  #callsAtOnce = 0;
  #calledAt = -1;

  constructor(parts: ContextParts) {
    this.#parts = parts;
    this.registry = parts.registry;
    this.calls = parts.calls;
    this.connections = parts.connections;
    this.programs = parts.programs;
    this.node = parts.node;
    this.sharesCluster = parts.sharesCluster === true;
    const { calls, node, initialMembers, timeoutMs } = parts;
    this.etcd = new EtcdClient(() => initialMembers, initialMembers.indexOf(node), {
      ask: (id, name, request) => calls.callEtcd(id, name, request, timeoutMs),
      pause: () => this.#pause(timeoutMs / NODES_IN_TIMEOUT),
    });
    this.random = parts.randomBy(() => this.#calls);
    this.stopped = parts.stopped;
    this.#record = new ClientRecord(parts.history, parts.node);
  }

  machine<Calls>(definition: NamedMachine<Calls>): Calls {
    return this.#parts.registry.machine(definition);
  }

  /** Makes the client use this login from now on. Until then, it has a node's full permissions. */
  actAs({ id }: Pick<TokenLogin, 'id'>): void {
    this.#parts.actAs(id);
  }

  pause(ms: number): Promise<void> {
    const { pace, rate, onPause } = this.#parts;
    // A pause of 0 only lets overdue timers fire.
    const pauseMs = ms > 0 && rate !== undefined ? Math.max(ms * pace, rate.delayMs) : ms * pace;
    onPause(pauseMs);
    return this.#pause(pauseMs);
  }

  sleep(ms: number): Promise<void> {
    this.#parts.fallAsleep(ms);
    return this.#pause(0);
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#parts.incarnation.setTimer(ms, resolve);
    });
  }

  async invoke<T>(
    f: string,
    what: Invocation,
    call: () => Promise<T>,
    output?: (result: T) => OperationResult,
  ): Promise<T | undefined> {
    const { recorder, client } = this.#parts;
    const number = this.#calls++;
    const notBefore = recorder.timeOf(client, number);
    if (notBefore === undefined) {
      if (!recorder.wantsMore(client, number)) await this.#pause(IDLE_MS);
      return undefined;
    }
    if (notBefore > recorder.world.now) await this.#pause(notBefore - recorder.world.now);
    this.#checkTimePasses();
    this.#parts.rate?.called();
    recorder.scheduled.push({ client, number, atMs: recorder.world.now });
    return await this.#record.invoke(f, what, call, output);
  }

  /**
   * Throws if the client makes too many calls without simulated time passing. A loop of calls that
   * fail at once would otherwise block the event loop forever.
   */
  #checkTimePasses(): void {
    const { now } = this.#parts.recorder.world;
    this.#callsAtOnce = now === this.#calledAt ? this.#callsAtOnce + 1 : 0;
    this.#calledAt = now;
    if (this.#callsAtOnce < MAX_CALLS_AT_ONCE) return;
    throw new Error(`${MAX_CALLS_AT_ONCE} calls at one moment: let time pass with pause()`);
  }

  note(f: string, what: Invocation & Partial<OperationResult>): void {
    this.#record.note(f, what);
  }
}
