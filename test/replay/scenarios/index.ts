/** The scenarios from which a level's log is recorded. Replaying a log does not use them. */
import type { Part } from '../log-file.ts';
import type { Scenario } from '../recorder.ts';
import { COLLECTIONS } from './collections.ts';
import { DENIALS } from './denials.ts';
import { GENERATED } from './generated.ts';
import { INTERACTIONS } from './interactions.ts';
import { JOB_HANDLES } from './job-handles.ts';
import { JOB_EDGES } from './job-limits.ts';
import { JOBS } from './jobs.ts';
import { KEYS } from './keys.ts';
import { LIMITS } from './limits.ts';
import { MACHINE_CALLS } from './machine-calls.ts';
import { MACHINE_STATE } from './machine-state.ts';
import { MACHINES } from './machines.ts';
import { MEMORY } from './memory.ts';
import { PERMISSIONS } from './permissions.ts';
import { JOB_RECOVERIES, RECOVERIES } from './recoveries.ts';
import { SESSIONS } from './sessions.ts';
import { TIMERS } from './timers.ts';
import { TRANSACTIONS } from './transactions.ts';
import { UPGRADES } from './upgrades.ts';

const REGISTRY: readonly Scenario[] = [
  ...KEYS,
  ...SESSIONS,
  ...TRANSACTIONS,
  ...COLLECTIONS,
  ...LIMITS,
  ...PERMISSIONS,
  ...MACHINES,
  ...TIMERS,
  ...MEMORY,
  ...UPGRADES,
  ...INTERACTIONS,
  ...DENIALS,
  ...MACHINE_CALLS,
  ...MACHINE_STATE,
  ...GENERATED,
  ...RECOVERIES,
];

export const SCENARIOS: Readonly<Record<Part, readonly Scenario[]>> = {
  level: REGISTRY,
  jobs: [...JOBS, ...JOB_EDGES, ...JOB_HANDLES, ...JOB_RECOVERIES],
};
