/** Starts the Worker of a service with `thread`. */
import { pathToFileURL } from 'node:url';
import { getHeapStatistics } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { MIB } from '../../base/index.ts';
import { workMetrics } from '../../client/calls/work-metrics.ts';
import type { LogLevel, NodeLogger } from '../../node/index.ts';
import { printToStderr, processMemory } from '../../system/index.ts';
import type { BackendEvents, OpenBackend } from '../backends/backend.ts';
import { loggingTo } from '../client-log.ts';
import { backgroundEnvironment } from '../service/lifetime.ts';
import type { ProgramReport } from '../serving/program-thread.ts';
import type { LocalSetup, ReplicaSetup } from '../setup/setup.ts';
import { plainMetrics } from './contract.ts';
import { ProgramStalls } from './program-stalls.ts';
import { environmentWith } from './real-environment.ts';
import { openInWorker } from './worker-backend.ts';

/** The `workerData` of a service's Worker. */
export interface WorkerData {
  readonly setup: LocalSetup | ReplicaSetup;
  readonly logLevel: LogLevel;
  /** The program's `process.argv`, which shows its name and where its drivers are. */
  readonly argv: string[];
}

/** A busy node would fill V8's default of up to 192 MiB. With 3 MiB, puts are 5% slower. */
const YOUNG_HEAP_MIB = 6;

/** Starts a Worker on this file, which ends with the backend. */
export async function openForService(
  file: string,
  setup: WorkerData['setup'],
  log: NodeLogger,
  events: BackendEvents,
): Promise<OpenBackend> {
  const workerData: WorkerData = { setup, logLevel: log.level, argv: process.argv };
  const resourceLimits = {
    // The limit of the state follows from this.
    maxOldGenerationSizeMb: processMemory().heapBytes / MIB,
    maxYoungGenerationSizeMb: YOUNG_HEAP_MIB,
  };
  const worker = new Worker(entryOf(file), { workerData, resourceLimits });
  const stalls = new ProgramStalls(log.warn);
  const program = {
    thread: environmentWith(worker, loggingTo(log, backgroundEnvironment)),
    settings: setup.registry,
    log: log.unfiltered(),
    report: () => programReport(stalls),
    print: printToStderr,
  };
  const opened = await openInWorker(program, events).catch((error: unknown) => {
    void worker.terminate();
    throw error;
  });
  // As without a thread, only a replica keeps a script from exiting.
  opened.unref();
  if (setup.mode === 'local') worker.unref();
  stalls.start();
  void opened.failed.then(() => {
    stalls.stop();
    return worker.terminate();
  });
  return opened;
}

/** A Worker inherits the options of Node.js, and `--input-type` rules out a file as its entry. */
function entryOf(file: string): string | URL {
  if (!process.execArgv.some((option) => option.startsWith('--input-type'))) return file;
  const code = `import ${JSON.stringify(pathToFileURL(file))}`;
  return new URL(`data:text/javascript,${encodeURIComponent(code)}`);
}

function programReport({ delays }: ProgramStalls): ProgramReport {
  return {
    heapBytes: getHeapStatistics().used_heap_size,
    busyMs: performance.eventLoopUtilization().active,
    work: plainMetrics(workMetrics()),
    replaced: plainMetrics([delays]),
  };
}
