/** The services of this process: one for each name, in all copies of the package. */
import { isMainThread } from 'node:worker_threads';
import { HoldfastError } from '../../base/index.ts';
import { NodeLogger } from '../../node/index.ts';
import { systemTimers } from '../../system/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import { copyProcessWarnings, loggingTo } from '../client-log.ts';
import { admitSetup } from '../setup/admit.ts';
import { thisHost, type Host, serviceVariables } from '../setup/host.ts';
import { resolveSetup, type Context } from '../setup/resolve.ts';
import { inThread } from '../thread/service-thread.ts';
import { addDrain, type Drain, type ShutdownHook } from '../shutdown/drains.ts';
import { resolveShutdown } from '../shutdown/options.ts';
import { Participant, type StartedNode } from '../shutdown/participant.ts';
import { startWithShutdown } from '../shutdown/process-shutdown.ts';
import { RESTART_MS } from '../shutdown/watchers.ts';
import { endPreview, isPreview } from '../setup/vite.ts';
import type { HoldfastService } from './api.ts';
import type { ServiceOptions } from '../setup/options.ts';
import type { Backend } from '../backends/backend.ts';
import { backendOf } from '../backends/backend-of.ts';
import { backgroundEnvironment, keeperOf } from './lifetime.ts';
import { closeEndedSessions, noteEndedSessions } from './ended-sessions.ts';
import { movableClock } from './movable-clock.ts';
import { Reloads, type Script } from './reloads.ts';
import { Service, type ServiceHost } from './service.ts';
import { describeInstance, locationLog } from '../setup/storage.ts';
import { withVariables } from '../setup/variables.ts';

/** Other copies of the package read this, so a later release may only add members. */
interface Entry {
  readonly service: HoldfastService;
  readonly options: ServiceOptions;
  readonly log: Pick<NodeLogger, 'write'>;
  /** Set in development. */
  readonly reloads?: Pick<Reloads, 'runs'>;
}

type ServiceContext = Required<Context> & { readonly log: NodeLogger };

const NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;
const UNSTARTED_REPLICA =
  'a call before `node.start()` has made this process a replica, which does not exit. ' +
  'For a script, set HOLDFAST_ENDPOINTS';
const NOT_STARTED_MS = 15_000;

/** The code of the machines as this copy saw it last. Another bundle has the same in other text. */
const machineCode = new WeakMap<Entry, string>();

function entries(): Map<string, Entry> {
  const shared = globalThis as Record<symbol, { services?: Map<string, Entry> } | undefined>;
  return ((shared[Symbol.for('holdfast')] ??= {}).services ??= new Map());
}

/** Implements `Holdfast.service`. Without options, it takes those of the first call. */
export function serviceNamed(
  name: string,
  options: ServiceOptions | undefined,
  host: Host,
  caller: () => Script,
): HoldfastService {
  if (typeof name !== 'string' || !NAME.test(name)) {
    const rule = `a name like 'shop': 1 to 64 letters or digits, with "-", "_" or "." between`;
    throw new HoldfastError('invalid-argument', `Holdfast.service takes ${rule}`);
  }
  const known = entries().get(name);
  const isCurrent = known !== undefined && known.service.status().phase !== 'stopped';
  const entry = isCurrent ? known : newEntry(name, options ?? known?.options ?? {}, host);
  entries().set(name, entry);
  if (options !== undefined) checkSameOptions(entry, options, host);
  entry.reloads?.runs(caller());
  return entry.service;
}

function newEntry(name: string, options: ServiceOptions, host: Host): Entry {
  const log = new NodeLogger(options);
  const service: Service = new Service(
    name,
    options,
    processHost(name, options, log, () => service),
  );
  if (log.isRedirected) void service.stopped.then(copyProcessWarnings(log));
  const { isTest, isBuild, isDevelopment } = host;
  if (!isTest && !isBuild) warnIfNotStarted(service, log);
  if (!isDevelopment) return { service, options, log };
  const reloads = new Reloads((text) => log.write('warn', text));
  service.jobs.onDeclared = reloads.onDeclared;
  return { service, options, log, reloads };
}

function processHost(
  name: string,
  options: ServiceOptions,
  log: NodeLogger,
  service: () => Service,
): ServiceHost {
  // Only the main thread gets signals, and builds and test runners import modules in Workers.
  const shutdown = isMainThread ? resolveShutdown(options.shutdown ?? true) : undefined;
  const drains: [ShutdownHook, Drain][] = isPreview() ? [['onShutdown', endPreview]] : [];
  const besideListeners = (forMs: number): Promise<void> =>
    service().registry.functions.endWithin(forMs);
  const isScript = (): boolean => !service().isServer;
  let started: StartedNode | undefined;
  /** As the last start has found it. A program may load its variables after its imports. */
  let host: Host;
  return {
    ...movableClock({ environment: loggingTo(log, backgroundEnvironment), timers: systemTimers }),
    log,
    keepAlive: keeperOf(() => void service().stop()),
    backend() {
      const variables = serviceVariables();
      host = thisHost(variables);
      if (host.isBuild) return undefined;
      const all = withVariables(options, variables, host, log.warn);
      return chooseBackend(all, { service: name, host, log }, service().isServer);
    },
    async supervise(backend, start) {
      const { stop, shared } = backend;
      if (shutdown === undefined) return await start();
      const returnWork = host.isProduction ? undefined : restartOf(service(), backend);
      started = await startWithShutdown(
        new Participant({ ...shutdown, besideListeners, isScript, returnWork }, stop, log),
        host,
        start,
      );
      for (const added of drains.splice(0)) addDrain(started, ...added);
      if (shared !== undefined) closeEndedSessions(shared, service().registry);
      return started;
    },
    addDrain(...added) {
      if (started === undefined) drains.push(added);
      else addDrain(started, ...added);
    },
  };
}

function chooseBackend(
  options: ServiceOptions,
  context: ServiceContext,
  isServer: boolean,
): Backend {
  const { service: name, log } = context;
  const { thread = false } = options;
  if (typeof thread !== 'boolean' && options.endpoints === undefined) {
    const text = 'thread must be true or false: a service starts its own Worker';
    throw new HoldfastError('invalid-argument', text);
  }
  log.configure(options);
  const setup = admitSetup(resolveSetup(options, context), log, isServer);
  const here = backendOf(setup, log);
  const backend = thread ? inThread(here, setup, log) : here;
  locationLog(log)('info', `${name} ${backend.description}`);
  if (setup.mode === 'replica' && !isServer) log.warn(UNSTARTED_REPLICA);
  return backend;
}

/** Returns `ShutdownSettings.returnWork`. A replica has data to hand over, in development too. */
function restartOf(service: Service, { mode, shared }: Backend): (() => void) | undefined {
  const { jobs, options, registry } = service;
  const hasOwnSignals = Object(options.shutdown).signals !== undefined;
  if (mode === 'replica' || hasOwnSignals) return undefined;
  return () => {
    jobs.worker.returnRuns(RESTART_MS.drain, RESTART_MS.exit);
    if (shared === undefined) return;
    process.once('exit', () => noteEndedSessions(shared, registry.functions.sessions));
  };
}

/** Checks after a while, or when a process without other work is about to end. */
function warnIfNotStarted(service: Service, log: NodeLogger): void {
  const check = (exitCode?: unknown): void => {
    cancel();
    process.off('beforeExit', check);
    const { worker } = service.jobs;
    const { phase } = service.status();
    // A script that has made its calls ends without a warning.
    const isOwed = phase === 'idle' || (phase === 'running' && exitCode === undefined);
    const hasJobs = worker.drainMs !== undefined;
    if (!isOwed || !worker.isPaused || !(hasJobs || service.registry.candidates.areDeclared))
      return;
    const what = hasJobs ? 'jobs' : 'candidates';
    const remedy = 'call `await node.start()` where the server starts';
    log.write('warn', `the ${what} of ${service.name} do not run in this process: ${remedy}`);
  };
  const cancel = systemTimers.setDeadline(NOT_STARTED_MS, check);
  process.on('beforeExit', check);
  void service.stopped.then(check);
}

/** Functions and instances are new at each evaluation of a module. */
function textOf(options: ServiceOptions, name: keyof ServiceOptions): string {
  const value = options[name];
  if (typeof value === 'function') return 'a function';
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (name === 'store') return describeInstance(value as LogStore);
  if (name === 'backups') return `the storage ${Object(value).address}`;
  return name === 'log' ? 'a logger' : JSON.stringify(value);
}

/**
 * In development, a reloaded module may bring new options, or drop some.
 * @throws HoldfastError `invalid-argument` for options that would not take effect
 */
function checkSameOptions(entry: Entry, options: ServiceOptions, { isDevelopment }: Host): void {
  const names = Object.keys({
    ...(isDevelopment && entry.options),
    ...options,
  }) as (keyof ServiceOptions)[];
  const changed: string[] = names.filter(
    (name) => textOf(entry.options, name) !== textOf(options, name),
  );
  const code = Object.values(options.machines ?? {})
    .map((definition) => String(Object(definition?.guest?.()).options?.apply))
    .join();
  if (code !== (machineCode.get(entry) ?? code)) changed.push('the code of a state machine');
  machineCode.set(entry, code);
  if (changed.length === 0) return;
  const fact = `the service ${entry.service.name} keeps the options of its first call`;
  const what = changed.join(' and ');
  if (isDevelopment)
    return entry.log.write('warn', `${fact}: restart the process to change ${what}`);
  const remedy = 'give the options in one module, and import the service from there';
  throw new HoldfastError('invalid-argument', `${fact}, and this one changes ${what}: ${remedy}`);
}
