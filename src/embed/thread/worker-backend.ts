/** The program's side: a backend that runs in a Worker, as if it ran on this thread. */
import { HoldfastError, STOP_STEP_MS, workerLimitMs } from '../../base/index.ts';
import { workMetrics } from '../../client/calls/work-metrics.ts';
import { namedForNode } from '../../client/embedded.ts';
import type { RegistrySettings } from '../../client/values/settings.ts';
import type { CallOptions, LogLevel, NodeLogger } from '../../node/index.ts';
import { MAX_TIMER_MS } from '../../system/index.ts';
import { useDnsServer } from '../../wire/index.ts';
import type { BackendEvents, BackendFacts, NodeControls } from '../backends/backend.ts';
import type { NodeView, OpenBackend } from '../backends/backend.ts';
import type { NodeCall, StartedBackend } from './contract.ts';
import type { ProgramEnvironment } from './environment.ts';
import { WorkerLink, type ProgramReports } from './worker-link.ts';
import { routeThrough } from './worker-routes.ts';

/**
 * How long after its timeout the program gives a call up. Until then a Worker that is not stuck
 * rejects the call itself, with an error that says more.
 */
const CALL_MARGIN_MS = 250;

export interface Program extends ProgramReports {
  readonly thread: ProgramEnvironment;
  readonly settings: RegistrySettings;
  /** Gets the lines of the Worker, which has filtered them by their level. */
  readonly log: NodeLogger;
}

export interface WorkerBackend extends OpenBackend {
  readonly facts: BackendFacts;
  readonly failed: Promise<HoldfastError | undefined>;
  /** Lets the process exit although calls can still reach the Worker. */
  readonly unref: () => void;
}

export async function openInWorker(
  program: Program,
  { signal, isServer = false, hosts }: BackendEvents,
): Promise<WorkerBackend> {
  const { thread, log } = program;
  const worker = new WorkerLink(thread, log, program);
  const started = await worker.start(signal, isServer);
  for (const server of started.dnsServers) useDnsServer(server);
  const view = viewOf(worker, started, program);
  const node = started.shared === undefined ? controlsOf(view, worker, started, thread) : undefined;
  if (node === undefined) hosts(view);
  const client = { environment: thread.client, settings: program.settings };
  const settings = node && !started.isReplica ? namedForNode(client, node.id) : client.settings;
  const { link, open, backupSource } = routeThrough(worker, started, thread, settings);
  const failed = worker.run().then((why) => {
    if (node === undefined) hosts(undefined);
    if (why !== undefined) link.giveUp(node ? `its node stopped: ${why.message}` : why.message);
    return why;
  });
  return {
    link,
    open,
    ...(backupSource && { backupSource }),
    node,
    facts: started,
    failed,
    thread: {
      leads: () => worker.leadership.leads,
      onLeaseExpiry: (listener) => worker.leadership.onExpiry(listener),
      handleEffects: (...args) => worker.calls.call('handleEffects', ...args),
    },
    unref: () => worker.calls.unref(),
    hurryBackups: () => worker.calls.notify('hurryBackups'),
    announceLeaving: (forMs) => worker.calls.notify('announceLeaving', forMs),
    async leave(plan) {
      link.close();
      const backupMs = started.hasBackups ? STOP_STEP_MS.finalBackup : 0;
      worker.stop(plan, workerLimitMs(plan, started.stop.stopTimeoutMs!) + backupMs);
      await failed;
    },
  };
}

function viewOf(worker: WorkerLink, { tls }: StartedBackend, { report }: Program): NodeView {
  return {
    leading: worker.leading,
    status: () => worker.status(),
    metrics() {
      // Jobs run and lock calls wait on this thread.
      const own = new Map(workMetrics().map((metric) => [metric.name, metric]));
      const metrics = worker.read('metrics', report?.()) ?? [...own.values()];
      return metrics.map((metric) => own.get(metric.name) ?? metric);
    },
    renewCertificates(next) {
      worker.change('renewCertificates', next);
      // A replica's client reads this object for each connection.
      Object.assign(tls!, next, { ca: next.ca ?? tls!.ca });
    },
  };
}

function controlsOf(
  view: NodeView,
  worker: WorkerLink,
  { status, requestTimeoutMs }: StartedBackend,
  { timers }: ProgramEnvironment,
): NodeControls {
  /** Its timeout holds even if the Worker is stuck. */
  const invoke = (name: NodeCall, args: unknown[], options: CallOptions): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const { timeoutMs = requestTimeoutMs } = options;
      const cancel = timers.setTimer(Math.min(timeoutMs + CALL_MARGIN_MS, MAX_TIMER_MS), () => {
        const text = `the thread of the node did not respond within ${timeoutMs} ms`;
        const outcome = name === 'waitForLeader' ? 'not-applied' : 'unknown';
        reject(new HoldfastError('timeout', `${text}: check what blocks it`, { outcome }));
      });
      const call = worker.calls.call('invoke', name, ...args, options);
      void call.then(resolve, reject).finally(cancel);
    });
  return {
    ...view,
    id: status!.id,
    address: status!.address,
    log: {
      get level(): LogLevel {
        return worker.read('logLevel') ?? 'info';
      },
      set level(level: LogLevel) {
        worker.change('setLogLevel', level);
      },
      write: (level, line) => worker.calls.notify('log', level, line),
    },
    status: () => view.status()!,
    certificateExpiresAt: () => worker.read('certificateExpiresAt'),
    change: (change, options) => invoke('change', [change], options),
    transfer: (to, options) => invoke('transfer', [to], options),
    waitForLeader: (options) => invoke('waitForLeader', [], options) as Promise<string>,
    saveSnapshot: () => worker.calls.call('invoke', 'saveSnapshot') as Promise<number>,
  };
}
