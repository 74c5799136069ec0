/** The file of the Worker that a service with `thread` starts. */
import { parentPort, workerData } from 'node:worker_threads';
import { NodeLogger } from '../../node/index.ts';
import { redirectStderr } from '../../system/index.ts';
import { backendOf } from '../backends/backend-of.ts';
import { loggingTo } from '../client-log.ts';
import { programThread } from '../serving/program-thread.ts';
import { BackendHost } from './backend-host.ts';
import { systemThreadClock } from './environment.ts';
import { receiveHello } from './handshake.ts';
import type { WorkerData } from './service-worker.ts';

const { setup, logLevel, argv } = workerData as WorkerData;
process.argv = argv;
receiveHello(parentPort!, (hello) => {
  const { program } = new BackendHost(systemThreadClock, hello, (toProgram) => {
    const log = new NodeLogger({ logLevel, ...(toProgram && { log: toProgram }) });
    return { setup, backend: backendOf(setup, log), log, environment: loggingTo(log) };
  });
  programThread.ask = async () => {
    programThread.report = await program.call('report');
  };
  // pm2 and loggers capture only the standard error of the program's thread.
  redirectStderr((line) => program.notify('print', line));
});
