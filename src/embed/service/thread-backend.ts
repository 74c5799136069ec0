/** The program's side of a service with `thread`: opens its backend in a Worker. */
import { getHeapStatistics } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { MIB, STOP_STEP_MS, workerLimitMs } from '../../base/index.ts';
import { workMetrics } from '../../client/calls/work-metrics.ts';
import type { ConnectSettings } from '../../client/values/settings.ts';
import { NodeLogger } from '../../node/index.ts';
import { printToStderr, processMemory } from '../../system/index.ts';
import { useDnsServer } from '../../wire/index.ts';
import { isRead, Leaderships } from '../leaderships.ts';
import type { ProgramReport } from '../program-thread.ts';
import { plainMetrics } from '../thread/contract.ts';
import { environmentWith } from '../thread/start-thread.ts';
import { NO_MACHINES } from '../thread/thread-node.ts';
import { WorkerLink } from '../thread/worker-link.ts';
import type { ServiceOptions } from './api.ts';
import type { Backend, BackendEvents, NodeView, OpenBackend } from './backend.ts';
import { ProgramStalls } from './program-stalls.ts';
import type { BackendSetup, StartedBackend } from './thread-contract.ts';
import { routeToHolder, routeToReplicas, type BackendLink } from './thread-route.ts';

/** A busy node would fill V8's default of up to 192 MiB. With 3 MiB, puts are 5% slower. */
const YOUNG_HEAP_MIB = 6;

interface ThreadPlan {
  readonly backend: Backend;
  readonly client: ConnectSettings;
  readonly log: ServiceOptions['log'];
  /** The options that the Worker gets, and its file. */
  readonly options: ServiceOptions;
  readonly file: string;
}

interface Running {
  readonly backend: Backend;
  readonly client: ConnectSettings;
  readonly worker: Worker;
  readonly link: BackendLink;
  readonly leading: Leaderships;
  readonly stalls: ProgramStalls;
}

export async function openInThread(
  { backend, client, log, options, file }: ThreadPlan,
  events: BackendEvents,
): Promise<OpenBackend> {
  const { signal, isServer = false } = events;
  const setup = { name: client.clusterName, options, isServer, argv: process.argv };
  const worker = startWorker(file, setup);
  // The Worker has filtered its lines by level.
  const lines = new NodeLogger({ log: log ?? (() => undefined), logLevel: 'debug' });
  const leading = new Leaderships(client.clusterName);
  const stalls = new ProgramStalls(new NodeLogger({ ...options, ...(log && { log }) }).warn);
  const link: BackendLink = new WorkerLink(environmentWith(worker, lines), lines, !!log, {
    report: () => programReport(stalls),
    readsLeaderships: () => isRead(leading),
    print: printToStderr,
  });
  const started = await link.start(signal).catch((error: unknown) => {
    void worker.terminate();
    throw error;
  });
  return openedIn({ backend, client, worker, link, leading, stalls }, started, events);
}

function startWorker(file: string, workerData: BackendSetup): Worker {
  // The program's preloaded modules, such as a tracer, must not run again.
  const { NODE_OPTIONS: _preloads, ...env } = process.env;
  const resourceLimits = {
    // The limit of the state follows from this.
    maxOldGenerationSizeMb: processMemory().heapBytes / MIB,
    maxYoungGenerationSizeMb: YOUNG_HEAP_MIB,
  };
  return new Worker(file, { workerData, execArgv: [], env, resourceLimits });
}

function openedIn(running: Running, started: StartedBackend, events: BackendEvents): OpenBackend {
  const { backend, client, worker, link, stalls } = running;
  const { shared, stop } = backend;
  for (const server of started.dnsServers) useDnsServer(server);
  const route =
    shared === undefined
      ? routeToReplicas(link, started.status!, client)
      : routeToHolder(link, shared, client);
  const view = viewOf(running);
  events.hosts(view);
  // As without a thread, only a replica keeps a script from exiting.
  link.calls.unref();
  if (shared !== undefined) worker.unref();
  stalls.start();
  const failed = link.run(view.leading).then((why) => {
    stalls.stop();
    if (shared !== undefined) events.hosts(undefined);
    view.leading.end();
    if (why !== undefined) route.giveUp(why.message);
    void worker.terminate();
    return why;
  });
  return {
    link: route.link,
    open: route.open,
    failed,
    ...(started.nodeId !== undefined && { nodeId: started.nodeId }),
    hurryBackups: () => link.calls.notify('hurryBackups'),
    announceLeaving: (forMs) => link.calls.notify('announceLeaving', forMs),
    async leave(plan) {
      route.link.close();
      link.stop(plan, workerLimitMs(plan, stop.stopTimeoutMs!) + STOP_STEP_MS.finalBackup);
      await failed;
    },
  };
}

function viewOf({ client, link, leading, stalls }: Running): NodeView {
  return {
    leading,
    localMachines: { registry: () => NO_MACHINES },
    status: () => link.status(),
    metrics: () => link.read('metrics', programReport(stalls)) ?? workMetrics(),
    renewCertificates(tls) {
      link.change('renewCertificates', tls);
      // The client reads this object for each connection.
      Object.assign(client.tls!, tls, { ca: tls.ca ?? client.tls!.ca });
    },
  };
}

function programReport({ delays }: ProgramStalls): ProgramReport {
  return {
    heapBytes: getHeapStatistics().used_heap_size,
    busyMs: performance.eventLoopUtilization().active,
    work: plainMetrics(workMetrics()),
    replaced: plainMetrics([delays]),
  };
}
