/** A node that replicates the user's own state machine, in place of the registry. */
import { HoldfastError, isBytes, optionNames, SharedCall } from '../base/index.ts';
import type { Consistency, StopPlan } from '../base/index.ts';
import type { BackupOptions } from '../client/index.ts';
import { knownOptions } from '../client/values/option-names.ts';
import type { LogStore } from '../log-store/index.ts';
import {
  createNode,
  isResumable,
  SlowMachineMonitor,
  systemEnvironment,
  type CallResult,
  type CreatedNode,
  type Environment,
  type NodeLogger,
  type NodeOptions,
  type StateMachine,
  type StateVerification,
} from '../node/index.ts';
import type { ResolvedOptions } from '../server/lifecycle/server-options.ts';
import { checkNotAborted, startError } from '../server/lifecycle/start-error.ts';
import { StartLog } from '../server/lifecycle/start-log.ts';
import { resolvePort } from '../server/lifecycle/start-server.ts';
import { nodeBudgets } from '../server/lifecycle/state-budget.ts';
import { rejectingStartOn } from '../server/lifecycle/stored-kind.ts';
import { onAbort } from '../system/index.ts';
import { RenewableTls, TcpTransport, tcpLimitsOf } from '../transport/index.ts';
import { onOwnStore } from './backends/own-store.ts';
import { callOptions, ControlledNode } from './embedded-node.ts';
import type { EmbeddedNode, WaitOptions } from './embedded-node.ts';
import { guardedMachine } from './guarded-machine.ts';
import { Leaderships, type LeadershipOptions, type NodeLeadership } from './leaderships.ts';
import type { LeadingNode } from './leaderships.ts';
import { machineBackup } from './machine-backup.ts';
import { NodeStop, type Stoppable } from './node-stop.ts';
import { openHttpListener, type HttpListener } from './serving/http-listener.ts';
import { machineView } from './serving/http-view.ts';
import { raftControls } from './serving/raft-controls.ts';
import type { FixedSetup } from './setup/setup.ts';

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

/** What the node is made of. */
interface Parts {
  readonly resolved: ResolvedOptions;
  readonly stateMachine: StateMachine;
  readonly store: LogStore;
  readonly log: NodeLogger;
  readonly tls: RenewableTls | undefined;
  readonly listener: HttpListener;
}

export function startStateMachineNode(
  setup: FixedSetup,
  log: NodeLogger,
  signal: AbortSignal,
): Promise<StateMachineNode & Stoppable> {
  return onOwnStore(setup, log, async (store) => {
    const resolved = await resolvePort(setup.server);
    checkNotAborted(signal);
    const tls = resolved.tls && new RenewableTls(resolved.tls, log);
    const listener = await openHttpListener(setup, { log, tls, signal });
    const parts = { resolved, stateMachine: setup.stateMachine!, store, log, tls, listener };
    return await begin(parts, signal).catch((error: unknown) => {
      listener.close();
      throw error;
    });
  });
}

async function begin(parts: Parts, signal: AbortSignal): Promise<MachineNode> {
  // The constructor may throw, since it reads the configuration of the user's state machine.
  const node = new MachineNode(parts);
  const startLog = new StartLog(parts.resolved, parts.log);
  const ignoreAbort = onAbort(signal, () => void node.stop());
  try {
    // The signal may have been aborted while the port for HTTP was opened.
    checkNotAborted(signal);
    await node.begin(parts);
    return node;
  } catch (error) {
    await node.stop();
    throw startError(error, signal);
  } finally {
    startLog.end();
    ignoreAbort();
  }
}

class MachineNode extends ControlledNode implements StateMachineNode, LeadingNode {
  readonly #ended = Promise.withResolvers<HoldfastError | undefined>();
  readonly stopped: Promise<HoldfastError | undefined> = this.#ended.promise;
  readonly stopper: NodeStop;
  readonly stateMachine: StateMachine;
  readonly leading: Leaderships;
  readonly #node: CreatedNode;
  readonly #clusterName: string;
  readonly #environment: Environment;
  readonly #slowMonitor: SlowMachineMonitor;
  readonly #stopping = new SharedCall();
  #failure: HoldfastError | undefined;

  constructor(parts: Parts) {
    const { resolved, log, tls, listener } = parts;
    const { id, address, settings, environment = systemEnvironment(log) } = resolved;
    const leading = new Leaderships(id);
    const node = assemble(parts, environment, {
      onFatal: (why) => void this.#fail(why),
      onLeadership: leading.changed,
    });
    const { connections } = listener;
    super(raftControls(() => node, { address, leading, tls, log, connections }));
    this.stateMachine = parts.stateMachine;
    this.#node = node;
    this.#clusterName = resolved.clusterName;
    this.leading = leading;
    this.#environment = environment;
    this.#slowMonitor = new SlowMachineMonitor({ environment, settings });
    this.stopper = new NodeStop(
      { handOverMs: undefined, stopTimeoutMs: settings.stopTimeoutMs },
      { now: () => environment.now(), leave: (plan) => this.#leave(plan) },
    );
    void this.stopped.then(() => leading.end());
    void this.stopped.then(() => listener.close());
  }

  async begin({ resolved, tls, listener }: Parts): Promise<void> {
    listener.starting(() => this.#node.status().unhealthy);
    await this.#node.start();
    const view = machineView(this.#node, resolved.clusterName, tls);
    listener.started({ ...view, metrics: () => this.metrics() });
  }

  leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership> {
    return this.leading.read(options);
  }

  stop(): Promise<void> {
    return this.#stopping.run(() => this.stopper.stop());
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

  backup(options: BackupOptions = {}): AsyncIterable<Uint8Array> {
    knownOptions('backup', options);
    const { timeout } = options;
    const waiting = callOptions(timeout === undefined ? undefined : { timeout });
    return machineBackup(this.#node, this.#clusterName, { ...options, ...waiting });
  }

  async #leave({ snapshotMs }: StopPlan): Promise<void> {
    const saving = this.#node.saveForRestart(undefined, snapshotMs);
    // Await only if needed: any `await` delays the stop, and the node would accept commands
    // proposed right after `stop`.
    if (saving !== undefined) await saving;
    await this.#node.stop();
    this.#ended.resolve(this.#failure);
  }

  /** Ends with the error once the store is closed, so that the program can open it again. */
  async #fail(why: HoldfastError): Promise<void> {
    this.#failure = why;
    this.leading.end();
    await this.#node.stop();
    this.#ended.resolve(why);
  }
}

function assemble(
  { resolved, stateMachine, store, tls, listener }: Parts,
  environment: Environment,
  hooks: Pick<NodeOptions, 'onFatal' | 'onLeadership'>,
): CreatedNode {
  const { id, clusterName, address, peers, routes, settings, listen } = resolved;
  const port = { onHttp: listener.onHttp, connections: listener.connections, ...(tls && { tls }) };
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
    mayKeepState: true,
    mayAwaitSnapshot: true,
    // The applied index of another cluster's database then lies outside this cluster's log.
    beginsAtDate: isResumable(stateMachine),
    checkStoredKind: rejectingStartOn('registry'),
    environment,
    settings,
    logBudget: nodeBudgets({ store, settings: resolved.chosenSettings }).logBudget,
    skipEntries: resolved.skipEntries,
    protection: resolved.protection,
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
