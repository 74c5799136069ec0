/** The program's side of a Worker, which few programs need. See `threadCode`. */
export { openForService } from './service-worker.ts';
export { openInWorker } from './worker-backend.ts';
