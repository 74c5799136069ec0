/** The built-in machine of jobs: their replicated state and its rules. */
export { JobsMachine } from './jobs-machine.ts';
export type { JobClaims, SyncJobsCommand } from '../registry/index.ts';
