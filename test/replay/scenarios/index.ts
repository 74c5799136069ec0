/** The scenarios from which a level's log is recorded. Replaying a log does not use them. */
import type { Scenario } from '../recorder.ts';
import { COLLECTIONS } from './collections.ts';
import { DENIALS } from './denials.ts';
import { GENERATED } from './generated.ts';
import { INTERACTIONS } from './interactions.ts';
import { KEYS } from './keys.ts';
import { LIMITS } from './limits.ts';
import { MACHINE_CALLS } from './machine-calls.ts';
import { MACHINE_STATE } from './machine-state.ts';
import { MACHINES } from './machines.ts';
import { MEMORY } from './memory.ts';
import { PERMISSIONS } from './permissions.ts';
import { SESSIONS } from './sessions.ts';
import { TIMERS } from './timers.ts';
import { TRANSACTIONS } from './transactions.ts';
import { UPGRADES } from './upgrades.ts';

export const SCENARIOS: readonly Scenario[] = [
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
];
