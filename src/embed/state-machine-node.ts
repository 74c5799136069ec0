import {
  HoldfastError,
  isBytes,
  optionNames,
  type Consistency,
  type StopPlan,
} from '../base/index.ts';
import { onAbort } from '../system/index.ts';
import {
  NodeControls,
  callOptions,
  type EmbeddedNode,
  type NodeContext,
  type WaitOptions,
  memberTls,
} from './embedded-node.ts';
import {
  createNode,
  NodeLogger,
  SlowMachineMonitor,
  systemEnvironment,
  type CallResult,
  type Environment,
  type NodeOptions,
  type RaftNode,
  type StateMachine,
  type StateVerification,
} from '../node/index.ts';
import { guardedMachine } from './guarded-machine.ts';
import { openHttpListener, type ListenerOptions, type HttpListener } from './http-listener.ts';
import { machineView } from './http-view.ts';
import { Leaderships } from './leaderships.ts';
import { NodeStop, type Stoppable } from './node-stop.ts';
import {
  resolveOptions,
  type ResolvedOptions,
  type ServerOptions,
} from '../server/lifecycle/server-options.ts';
import { checkMachine } from './machine-option.ts';
import { nodeBudgets } from '../server/lifecycle/state-budget.ts';
import { StartLog } from '../server/lifecycle/start-log.ts';
import { checkNotAborted, startError } from '../server/lifecycle/start-error.ts';
import { resolvePort } from '../server/lifecycle/start-server.ts';
import {
  TcpTransport,
  tcpLimitsOf,
  type RenewableTls,
  type TcpTransportOptions,
} from '../transport/index.ts';

export interface QueryOptions extends WaitOptions {
  /** How fresh the state that the query reads must be; `linearizable` by default. */
  readonly consistency?: Consistency;
}

/** Options of `verify` for a state machine. */
export interface StateVerifyOptions extends WaitOptions {
  /** Also show the values of entries that differ. By default only their keys are read. */
  readonly values?: boolean;
}

/** A node in this process that replicates a state machine of your own. */
export interface StateMachineNode extends EmbeddedNode {
  /** The state machine that the node was started with. */
  readonly stateMachine: StateMachine;
  /**
   * Replicates one command, whose bytes are copied at once. Resolves to the state machine's result
   * once the command is durable on a majority. Failed commands are not retried: if the outcome is
   * `unknown`, only your program can decide whether to propose the command again.
   */
  propose(command: Uint8Array, options?: WaitOptions): Promise<Uint8Array>;
  /** Reads this node's state machine, once its state is as fresh as `consistency` requires. */
  query(request: Uint8Array, options?: QueryOptions): Promise<Uint8Array>;
  /**
   * Compares the states of all members at one log index, while commands continue: each member
   * hashes a snapshot taken there. Differences come from an `apply` that is not deterministic, or
   * from two versions of the code. The result names the entries that differ, if the state machine
   * was made by `defineStateMachine` or has `entriesToCompare`.
   */
  verify(options?: StateVerifyOptions): Promise<StateVerification>;
  /** A node with your own state machine has no registry. */
  readonly registry?: never;
}

const VERIFY_NAMES = optionNames<StateVerifyOptions>({ timeout: true, values: true });
const QUERY_NAMES = optionNames<QueryOptions>({ timeout: true, consistency: true });

type Options = ServerOptions & ListenerOptions & { readonly stateMachine: StateMachine };

export async function startStateMachineNode(given: Options): Promise<StateMachineNode & Stoppable> {
  const { signal, stateMachine } = given;
  checkMachine(stateMachine);
  checkNotAborted(signal);
  const resolved = await resolvePort(resolveOptions(given));
  checkNotAborted(signal);
  const log = new NodeLogger(given);
  const tls = memberTls(given, log);
  const options = { ...given, ...(tls && { tls }) };
  const listener = await openHttpListener(options, resolved.serviceLimits, log);
  const leaderships = new Leaderships(resolved.id);
  const around = { leaderships, tls, log, connections: listener.connections };
  let node: MachineNode;
  try {
    // The constructor may throw, since it reads the configuration of the user's state machine.
    node = new MachineNode(options, resolved, listener.onHttp, around);
  } catch (error) {
    listener.close();
    throw error;
  }
  const startLog = new StartLog(resolved.id, log, options);
  void node.stopped.then(() => listener.close());
  const abort = (): void => void node.stop();
  const ignoreAbort = onAbort(signal, abort);
  try {
    // The signal may have been aborted while the port for HTTP was opened.
    checkNotAborted(signal);
    await node.begin(listener);
  } catch (error) {
    await node.stop();
    throw startError(error, signal);
  } finally {
    startLog.end();
    ignoreAbort();
  }
  node.showOn(listener, resolved.clusterName, tls);
  return node;
}

class MachineNode extends NodeControls implements StateMachineNode {
  readonly address: string;
  readonly stopped: Promise<HoldfastError | undefined>;
  readonly stopper: NodeStop;
  readonly #node: RaftNode;
  readonly stateMachine: StateMachine;
  readonly #environment: Environment;
  readonly #slowMonitor: SlowMachineMonitor;
  #over: (why: HoldfastError | undefined) => void = () => {};

  constructor(
    options: Options,
    resolved: ResolvedOptions,
    onHttp: HttpListener['onHttp'],
    around: NodeContext,
  ) {
    const { leaderships, tls, log, connections } = around;
    const environment = options.environment ?? systemEnvironment(log);
    const transport = { onHttp, connections, ...(tls && { tls }) };
    const node = assemble(options, resolved, environment, transport, {
      onFatal: (why) => this.#over(why),
      onLeadership: leaderships.changed,
    });
    super(() => node, around);
    this.#node = node;
    this.stateMachine = options.stateMachine;
    this.#environment = environment;
    this.#slowMonitor = new SlowMachineMonitor({ environment, settings: resolved.settings });
    this.address = resolved.address;
    this.stopper = new NodeStop(
      { handOverMs: undefined, stopTimeoutMs: resolved.settings.stopTimeoutMs },
      { now: () => environment.now(), leave: (plan) => this.#leave(plan) },
    );
    this.stopped = new Promise((resolve) => {
      this.#over = resolve;
    });
    void this.stopped.then(() => leaderships.end());
  }

  begin(listener: HttpListener): Promise<void> {
    listener.starting(() => this.#node.status().unhealthy);
    return this.#node.start();
  }

  showOn(listener: HttpListener, clusterName: string, tls: RenewableTls | undefined): void {
    const view = machineView(this.#node, clusterName, tls);
    listener.started({ ...view, metrics: () => this.metrics() });
  }

  propose(command: Uint8Array, options?: WaitOptions): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const done = (result: CallResult): void => {
        if (result.type === 'ok') resolve(result.payload);
        else reject(result.error);
      };
      const copy = new Uint8Array(bytes(command, 'a command'));
      this.#node.propose(copy, done, callOptions(options));
    });
  }

  query(request: Uint8Array, options: QueryOptions = {}): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const copy = copyOf(bytes(request, 'a query'));
      const waiting = callOptions(options, QUERY_NAMES);
      const done = (error: HoldfastError | undefined): void => {
        if (error !== undefined) reject(error);
        else resolve(this.#serve(copy));
      };
      this.#node.readBarrier(options.consistency ?? 'linearizable', done, waiting);
    });
  }

  /**
   * Runs a query on the state machine at once, without a read barrier. A slow query causes a
   * warning.
   */
  async #serve(request: Uint8Array): Promise<Uint8Array> {
    const machine = this.stateMachine;
    const begunAt = this.#environment.now();
    try {
      return machine.queryAsync?.(request) ?? machine.query(request);
    } finally {
      this.#slowMonitor.took('run a query', this.#environment.now() - begunAt);
    }
  }

  verify(options?: StateVerifyOptions): Promise<StateVerification> {
    const { values = false } = options ?? {};
    return this.#node.compareStates({ ...callOptions(options, VERIFY_NAMES), values });
  }

  async #leave({ snapshotMs }: StopPlan): Promise<void> {
    const saving = this.#node.saveForRestart(undefined, snapshotMs);
    // Await only if needed: any `await` delays the stop, and the node would accept commands
    // proposed right after `stop`.
    if (saving !== undefined) await saving;
    await this.#node.stop();
    this.#over(undefined);
  }
}

function assemble(
  options: Options,
  resolved: ResolvedOptions,
  environment: Environment,
  port: Pick<TcpTransportOptions, 'onHttp' | 'tls' | 'connections'>,
  hooks: Pick<NodeOptions, 'onFatal' | 'onLeadership'>,
): RaftNode {
  const { store, stateMachine } = options;
  const { id, clusterName, address, peers, routes, settings, listen } = resolved;
  const limits = tcpLimitsOf(settings);
  const transport = new TcpTransport({ ...listen, environment, routes, limits, ...port });
  return createNode({
    id,
    clusterName,
    address,
    peers,
    store,
    transport,
    stateMachine: guardedMachine(stateMachine),
    environment,
    settings,
    logBudget: nodeBudgets(options).logBudget,
    skipEntries: resolved.skipEntries,
    ...hooks,
  });
}

/** Copies a `Buffer` as a `Buffer`, since state machines may use its methods. */
function copyOf(request: Uint8Array): Uint8Array {
  return Buffer.isBuffer(request) ? Buffer.from(request) : new Uint8Array(request);
}

function bytes(value: Uint8Array, what: string): Uint8Array {
  if (isBytes(value)) return value;
  throw new HoldfastError('invalid-argument', `${what} must be a Uint8Array`);
}
