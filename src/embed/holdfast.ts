/** The entries: each resolves its options once, and gives the program a handle on a backend. */
import { HoldfastError, type StopSettings } from '../base/index.ts';
import { namedForNode } from '../client/embedded.ts';
import type { ClientEnvironment } from '../client/index.ts';
import { registrySettings, type RegistrySettings } from '../client/values/settings.ts';
import { NodeLogger, type LogLevel, type NodeSettings, type StateMachine } from '../node/index.ts';
import { callLog } from '../node/runtime/log-option.ts';
import type { ServiceLimits } from '../server/index.ts';
import { checkNotAborted } from '../server/lifecycle/start-error.ts';
import { callGuarded, checkRealTimers, systemTimers } from '../system/index.ts';
import type { BackendFacts, OpenBackend } from './backends/backend.ts';
import { backendOf } from './backends/backend-of.ts';
import { loggingTo } from './client-log.ts';
import { nodeCode } from './node-loader.ts';
import type { Stoppable } from './node-stop.ts';
import { StartedNode, type HoldfastNode } from './registry-node.ts';
import { warnOfSecondStart } from './second-start.ts';
import type { HoldfastService } from './service/api.ts';
import type { AnyOptions, NodeOptions, ReplicaOptions, ServiceOptions } from './setup/options.ts';
import { serviceNamed } from './service/process-services.ts';
import { callerOf } from './service/reloads.ts';
import { admitSetup } from './setup/admit.ts';
import { thisHost } from './setup/host.ts';
import { checkNodeNames, checkServiceNames, hasThread } from './setup/options.ts';
import type { ServeThreadOptions, ThreadOptions } from './setup/options.ts';
import { resolveSetup, type Context } from './setup/resolve.ts';
import type { FixedSetup, ReplicaSetup } from './setup/setup.ts';
import { resolveShutdown } from './shutdown/options.ts';
import { Participant } from './shutdown/participant.ts';
import { startWithShutdown } from './shutdown/process-shutdown.ts';
import type { StateMachineNode } from './state-machine-node.ts';
import { environmentWith } from './thread/real-environment.ts';
import { serveBackend } from './thread/serve-thread.ts';
import { threadCode } from './thread/service-thread.ts';

/** The node that `start` resolves to. */
type NodeWith<Machine> = Machine extends undefined ? HoldfastNode : StateMachineNode;

type AnyNode = (HoldfastNode | StateMachineNode) & Stoppable;

/** How a node starts, and what is known of its stop before that. */
interface Starter {
  readonly stop: StopSettings;
  readonly start: (signal: AbortSignal) => Promise<AnyNode>;
}

const NO_HOSTS = (): void => undefined;

/**
 * Returns this process's part in the service with that name: the same object at each call, also in
 * a reloaded module or another bundle. It starts nothing. The environment chooses where the data
 * live: see docs/developers/how-to/production.md.
 *
 * @throws HoldfastError `invalid-argument` for an invalid name or an unknown option
 * @example
 * export const node = Holdfast.service('shop');
 * node.jobs.cron('report', '0 2 * * *', sendReport);
 * // Where the server starts:
 * await node.start();
 */
function service(name: string, options?: ServiceOptions): HoldfastService {
  checkServiceNames(options);
  return serviceNamed(name, options, contextOf().host, () => callerOf(service));
}

/**
 * Starts a node in this process. Resolves when the node takes part in its cluster; it may not have
 * a leader yet. The first start of a cluster waits until all initial members have connected.
 *
 * With `discover` it starts a replica, and resolves when an orchestrator may stop another one. At
 * the first deploy it waits for `holdfast init`. It rejects with `wrong-version` if the cluster
 * uses a level or machine version that this code lacks.
 *
 * With `thread` the node runs in that Worker: see `Holdfast.serveThread`.
 *
 * @throws HoldfastError `invalid-argument` for invalid options, `address-in-use`, `data-directory`,
 * `data-in-use`, `corrupt-data`, `configuration-mismatch` when peers or the stored membership
 * disagree with the options, `aborted` when `signal` ended the start.
 *
 * @example
 * await using node = await Holdfast.start({
 *   id: 'a',
 *   peers: { a: '10.0.0.1:7400', b: '10.0.0.2:7400', c: '10.0.0.3:7400' },
 *   secret: process.env.HOLDFAST_SECRET,
 *   data: 'data/a',
 * });
 * await node.registry.put('config/rate', '100', { ttl: '10m' });
 */
function start<Machine extends StateMachine | undefined = undefined>(
  options: NodeOptions<Machine> | ReplicaOptions | ThreadOptions,
): Promise<NodeWith<Machine>>;
async function start(options: AnyOptions | ThreadOptions): Promise<AnyNode> {
  const log = new NodeLogger({ ...options });
  const context = contextOf(log);
  const starter = hasThread(options) ? inWorker(options, log) : onThisThread(options, context, log);
  const shutdown = resolveShutdown(options.shutdown);
  const given = options.signal === undefined ? [] : [options.signal];
  if (shutdown === undefined) return await starter.start(AbortSignal.any(given));
  const participant = new Participant(shutdown, starter.stop, log);
  const node = await startWithShutdown(participant, context.host, (signal) =>
    starter.start(AbortSignal.any([signal, ...given])),
  );
  if ('discover' in options && options.discover !== undefined) warnOfSecondStart(node, options);
  return node;
}

function onThisThread(options: AnyOptions, context: Context, log: NodeLogger): Starter {
  const setup = nodeSetup('Holdfast.start', options, context);
  return {
    stop: setup.stop,
    async start(signal) {
      admitSetup(setup, log, true);
      if (setup.mode === 'fixed' && setup.stateMachine !== undefined) {
        return await (await nodeCode.load()).startStateMachineNode(setup, log, signal);
      }
      const backend = backendOf(setup, log);
      const opened = await backend.open({ signal, hosts: NO_HOSTS });
      const environment = setup.server.environment ?? loggingTo(log);
      return nodeOn(opened, backend, { environment, settings: setup.registry, log });
    },
  };
}

function inWorker({ thread: worker, registry = {} }: ThreadOptions, given: NodeLogger): Starter {
  checkRealTimers();
  const settings = registrySettings(registry);
  const log = given.unfiltered();
  const environment = loggingTo(log);
  return {
    // The Worker has the settings of its node.
    stop: { handOverMs: undefined, stopTimeoutMs: undefined },
    async start(signal) {
      const thread = environmentWith(worker, environment);
      const { openInWorker } = await threadCode.load();
      const opened = await openInWorker({ thread, settings, log }, { signal, hosts: NO_HOSTS });
      const node = nodeOn(opened, opened.facts, { environment, settings, log });
      if (signal.aborted) await node.stop();
      checkNotAborted(signal);
      return node;
    },
  };
}

function nodeOn(
  opened: OpenBackend,
  facts: BackendFacts,
  program: { environment: ClientEnvironment; settings: RegistrySettings; log: NodeLogger },
): AnyNode {
  const { id: name } = opened.node!;
  const settings = namedForNode(program, name);
  return new StartedNode(opened, facts, { ...program, name, settings, timers: systemTimers });
}

/** Each entry reads the host once, and passes it on. A service reads it again at its start. */
function contextOf(log?: NodeLogger): Context {
  return { host: thisHost(), log };
}

/** @param what the function that has got the options */
function nodeSetup(what: string, options: AnyOptions, context: Context): FixedSetup | ReplicaSetup {
  checkNodeNames(what, options);
  return resolveSetup(options, context) as FixedSetup | ReplicaSetup;
}

/**
 * Runs a node in this Worker, so that a blocked event loop of your program does not disturb the
 * cluster. The node starts when the program gives the Worker to `Holdfast.start`, which also
 * reports every mistake in these options.
 *
 * @throws HoldfastError `invalid-argument` on the main thread, or when it is called twice
 * @example
 * // node.js
 * Holdfast.serveThread({ discover, data: '/data' });
 * // main.js
 * const node = await Holdfast.start({ thread: new Worker(new URL('node.js', import.meta.url)) });
 */
function serveThread(options: ServeThreadOptions): void {
  serveBackend((toProgram) => {
    const { log: own, signal } = { ...options };
    const toBoth = (level: LogLevel, line: string): void => {
      toProgram!(level, line);
      if (own) callGuarded('`log`', () => callLog(own, level, line));
    };
    const log = new NodeLogger({ ...options, ...(toProgram && { log: toBoth }) });
    const setup = nodeSetup('Holdfast.serveThread', options, contextOf(log));
    checkForThread(options);
    admitSetup(setup, log, true);
    return { setup, backend: backendOf(setup, log), log, signal, environment: loggingTo(log) };
  });
}

function checkForThread(options: AnyOptions): void {
  const other = ['registry', 'shutdown'].find((name) => Reflect.get(options, name) !== undefined);
  if (other !== undefined) {
    const text = `Holdfast.serveThread: give ${other} to Holdfast.start`;
    throw new HoldfastError('invalid-argument', text);
  }
  if (Reflect.get(options, 'stateMachine') === undefined) return;
  const rule =
    'a node on its own thread always runs the registry: pass your state machines in `machines`';
  throw new HoldfastError('invalid-argument', `stateMachine: ${rule}`);
}

/** The effective options of a node, with all defaults filled in. */
export interface CheckedOptions {
  /**
   * Where other nodes and clients reach the node, `host:port`; '' for a replica without
   * `advertise`.
   */
  readonly address: string;
  readonly settings: NodeSettings;
  readonly serviceLimits: ServiceLimits;
}

/**
 * Validates the options as `start` does, without starting a node. The option `log` receives the
 * warnings about certificates.
 *
 * @throws HoldfastError `invalid-argument` for invalid options
 */
function check(options: AnyOptions): CheckedOptions {
  const log = options?.log && new NodeLogger({ log: options.log });
  const setup = nodeSetup('Holdfast.check', options, contextOf(log));
  resolveShutdown(options.shutdown);
  const { address, settings, serviceLimits } = setup.server;
  const own = setup.mode === 'replica' ? (setup.discovery.own.advertise ?? '') : address;
  return { address: own, settings, serviceLimits };
}

/** Starts nodes in your process: see `Holdfast.service` and `Holdfast.start`. */
export const Holdfast: {
  readonly service: typeof service;
  readonly start: typeof start;
  readonly serveThread: typeof serveThread;
  readonly check: typeof check;
} = { service, start, serveThread, check };
