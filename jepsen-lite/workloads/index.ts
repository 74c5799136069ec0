/** Every workload, by the name that `--workload` takes. */
import { appendWorkload } from './append.ts';
import { bankWorkload } from './bank.ts';
import { commandsWorkload } from './commands.ts';
import { compareAndSwapWorkload } from './compare-and-swap.ts';
import { contentionWorkload } from './contention.ts';
import { electionWorkload } from './election.ts';
import { extremesWorkload } from './extremes.ts';
import { leadWorkload } from './lead.ts';
import { levelsWorkload } from './levels.ts';
import { etcdLockWorkload } from './etcd-lock.ts';
import { etcdWatchWorkload } from './etcd-watch.ts';
import { holdsWorkload } from './holds.ts';
import { jobsWorkload } from './jobs.ts';
import { lockWorkload, unfencedLockWorkload } from './lock.ts';
import { lookupsWorkload } from './lookups.ts';
import { machineBankWorkload } from './machine-bank.ts';
import { machineCountersWorkload } from './machine-counters.ts';
import { machineJobsWorkload } from './machine-jobs.ts';
import { machineTimersWorkload } from './machine-timers.ts';
import { mapsWorkload } from './maps.ts';
import { outcomesWorkload } from './outcomes.ts';
import { overloadWorkload } from './overload.ts';
import { ownKeysWorkload } from './own-keys.ts';
import { readWriteLockWorkload } from './read-write-lock.ts';
import { etcdWorkload, leaseWorkload, registerWorkload } from './register.ts';
import { registryWorkload } from './registry.ts';
import { renewalsWorkload } from './renewals.ts';
import { rightsWorkload } from './rights.ts';
import { semaphoreWorkload } from './semaphore.ts';
import { sessionsWorkload } from './sessions.ts';
import { setWorkload } from './set.ts';
import { watchWorkload } from './watch.ts';
import type { CreateWorkload } from './workload.ts';
import { machinePathsWorkload, writePathsWorkload } from './write-paths.ts';

/**
 * The workloads that run both in simulation and on real processes. `--workload all` runs those
 * without `mustFail`.
 */
export const workloads: Readonly<Record<string, CreateWorkload>> = {
  register: registerWorkload,
  lease: leaseWorkload,
  'compare-and-swap': compareAndSwapWorkload,
  set: setWorkload,
  append: appendWorkload,
  bank: bankWorkload,
  lock: lockWorkload,
  'lock-unfenced': unfencedLockWorkload,
  'read-write-lock': readWriteLockWorkload,
  semaphore: semaphoreWorkload,
  election: electionWorkload,
  watch: watchWorkload,
  sessions: sessionsWorkload,
  maps: mapsWorkload,
  levels: levelsWorkload,
  'own-keys': ownKeysWorkload,
  etcd: etcdWorkload,
  'etcd-lock': etcdLockWorkload,
  'machine-counters': machineCountersWorkload,
  'machine-bank': machineBankWorkload,
  'machine-timers': machineTimersWorkload,
  rights: rightsWorkload,
  registry: registryWorkload,
};

/** All of `workloads`, plus those that only simulated nodes can run. */
export const simulatedWorkloads: Readonly<Record<string, CreateWorkload>> = {
  ...workloads,
  commands: commandsWorkload,
  'etcd-watch': etcdWatchWorkload,
  extremes: extremesWorkload,
  outcomes: outcomesWorkload,
  'machine-jobs': machineJobsWorkload,
  holds: holdsWorkload,
  jobs: jobsWorkload,
  renewals: renewalsWorkload,
  'write-paths': writePathsWorkload,
  'machine-paths': machinePathsWorkload,
  overload: overloadWorkload,
  lookups: lookupsWorkload,
  lead: leadWorkload,
  contention: contentionWorkload,
};
