/** Every planted bug, sorted by number. */
import { backupMutants } from './backup-mutants.ts';
import { callMutants } from './call-mutants.ts';
import { clusterMutants } from './cluster-mutants.ts';
import { dialingMutants } from './dialing-mutants.ts';
import { electionMutants } from './election-mutants.ts';
import { etcdMutants } from './etcd-mutants.ts';
import { extremeMutants } from './extreme-mutants.ts';
import { faultMutants } from './fault-mutants.ts';
import { holdMutants } from './hold-mutants.ts';
import { jobMutants } from './job-mutants.ts';
import { keyMutants } from './key-mutants.ts';
import { levelMutants } from './level-mutants.ts';
import type { Mutant } from './mutant.ts';
import { pathMutants } from './path-mutants.ts';
import { queueMutants } from './queue-mutants.ts';
import { readMutants } from './read-mutants.ts';
import { registryMutants } from './registry-mutants.ts';
import { repeatMutants } from './repeat-mutants.ts';
import { replicaMutants } from './replica-mutants.ts';
import { replicationMutants } from './replication-mutants.ts';
import { rightsMutants } from './rights-mutants.ts';
import { serviceMutants } from './service-mutants.ts';
import { shareMutants } from './share-mutants.ts';
import { ttlMutants } from './ttl-mutants.ts';

const numbered = [
  ...electionMutants,
  ...replicationMutants,
  ...serviceMutants,
  ...callMutants,
  ...repeatMutants,
  ...pathMutants,
  ...ttlMutants,
  ...keyMutants,
  ...readMutants,
  ...registryMutants,
  ...levelMutants,
  ...clusterMutants,
  ...rightsMutants,
  ...etcdMutants,
  ...extremeMutants,
  ...jobMutants,
  ...holdMutants,
  ...dialingMutants,
  ...queueMutants,
  ...replicaMutants,
  ...backupMutants,
  ...shareMutants,
].toSorted((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }));

/** First the bugs in the tested code, then faults of the simulation that do nothing. */
export const mutants: readonly Mutant[] = [...numbered, ...faultMutants];
