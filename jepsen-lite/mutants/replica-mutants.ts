/** Bugs of identical replicas: in the bootstrap, the policy and the handover. */
import { REPLICAS, type Mutant } from './mutant.ts';

const RULE = 'src/replica/bootstrap-rule.js';
const REPLICA = 'src/replica/replica.js';
const RECOGNITION = 'src/replica/recognition.js';
const OUTAGE = 'src/replica/outage.js';
const PLAN = 'src/node/autopilot/plan.js';
const AUTOPILOT = 'src/node/autopilot/autopilot.js';

const bugs: readonly Mutant[] = [
  {
    id: 'disk-forgotten',
    breaks: 'a replica begins empty after each restart, as if it had no disk',
    foundBy: 'deploy-ends',
    file: 'src/replica/stored-member.js',
    text: 'const memberships = membershipsOf(recovered);',
    replacement: 'const memberships = [];',
  },
  {
    id: 'bootstrap-unasked',
    breaks: 'replicas that find no cluster bootstrap one without `holdfast init`',
    foundBy: 'one-cluster',
    file: 'src/replica/initiative.js',
    text: 'if (!isInitiator)',
    replacement: 'if (!agree)',
  },
  {
    id: 'recovery-unasked',
    breaks: 'a replica that finds no leader for half a minute recovers the cluster by itself',
    foundBy: 'no-loss',
    file: REPLICA,
    text: 'this.#notices.lacksLeader(wait, forMs);',
    replacement: 'if (forMs > 30_000) this.#cluster.recover();',
  },
  {
    id: 'vote-dropped',
    breaks: 'a voter that stops loses its vote, although no successor takes it',
    foundBy: 'votes-kept',
    file: PLAN,
    text: '[...fit, ...former]',
    replacement: '[...fit]',
  },
  {
    id: 'sole-voter-writes',
    breaks: 'a new cluster acknowledges writes before it has its voters',
    foundBy: 'two-disks',
    file: AUTOPILOT,
    text: '!this.lacksVoters',
    replacement: 'true',
  },
  {
    id: 'closed-port-blocks',
    breaks: 'a first rollout waits for the processes that have no replica, and names no command',
    foundBy: 'deploy-ends',
    file: RULE,
    text: '!doubt.neighbors.every(isClosed)',
    replacement: 'true',
  },
  {
    id: 'bootstrap-term',
    breaks: 'the terms of a new cluster begin at 1 again',
    foundBy: 'tokens-grow',
    file: 'src/node/bootstrap/initialize-cluster.js',
    text: 'Math.floor(snapshot.index / INDEXES_PER_TERM)',
    replacement: 'NO_TERM',
  },
  {
    id: 'plan-one-copy',
    breaks: 'a rolling deploy continues before two of the new replicas hold the data',
    foundBy: 'ready-with-data',
    file: PLAN,
    text: 'fillTo(wanted.length + newCopies - copies, newest);',
    replacement: '',
  },
  {
    id: 'plan-zones',
    breaks: 'voters are not spread across zones',
    foundBy: 'at-rest',
    file: PLAN,
    text: 'inZone(a) - inZone(b) ||',
    replacement: '',
  },
  {
    id: 'plan-restless',
    breaks: 'spares are preferred to members, so the membership never stabilizes',
    foundBy: 'deploy-ends',
    file: PLAN,
    text: 'ROLE_ORDER.indexOf(a.role) - ROLE_ORDER.indexOf(b.role)',
    replacement: 'ROLE_ORDER.indexOf(b.role) - ROLE_ORDER.indexOf(a.role)',
  },
  {
    id: 'hand-over-skipped',
    breaks: 'a stopping replica exits before it is removed from the cluster',
    foundBy: 'store-kept',
    file: 'src/replica/leave-decision.js',
    text: 'closing?.limitMs ?? handOver.forMs',
    replacement: '0',
  },
  {
    id: 'hand-over-early',
    breaks: 'a replica is notified of its removal before the removal is committed',
    foundBy: 'store-kept',
    file: AUTOPILOT,
    text: '=== undefined && membershipIndex <= commitIndex',
    replacement: '=== undefined',
  },
  {
    id: 'drain-cut-off',
    breaks: 'a replica that was replaced ends while its service drains',
    foundBy: 'stops-in-order',
    file: REPLICA,
    text: "if (isRemoved && type === 'leaving')",
    replacement: 'if (isRemoved)',
  },
  {
    id: 'ready-early',
    breaks: 'a replica is ready before the members hold the data',
    foundBy: 'ready-with-data',
    file: AUTOPILOT,
    text: "return pending.length === 0 ? ''",
    replacement: "return true ? ''",
  },
  {
    id: 'joins-any-cluster',
    breaks: "a replica joins the cluster at a stale address, although that is another service's",
    foundBy: 'own-service',
    file: REPLICA,
    text: "clusterId === '' && listed !== 'fixed' &&",
    replacement: 'false &&',
  },
  {
    id: 'ancestor-serves',
    breaks: 'a cluster serves beside the restore that has replaced it',
    foundBy: 'apply-order',
    file: RECOGNITION,
    text: 'if (!replaces(clusterId, own.clusterId))',
    replacement: 'if (true)',
  },
  {
    id: 'copy-serves',
    breaks: 'several replicas serve on copies of one store',
    foundBy: 'one-copy',
    file: RECOGNITION,
    text: 'startId === undefined || startId === own.startId',
    replacement: 'true',
  },
  {
    id: 'vote-by-role',
    breaks: 'a vacated vote goes to a new standby, although an old spare runs',
    foundBy: 'proven-votes',
    file: PLAN,
    text: 'seniors(a) - seniors(b) ||',
    replacement: '',
  },
  {
    id: 'recovery-old-log',
    breaks: 'the survivor with the oldest log recovers the cluster',
    foundBy: 'recovers-well',
    file: OUTAGE,
    text: 'compareLogs(b, a) ||',
    replacement: 'compareLogs(a, b) ||',
  },
  {
    id: 'recovery-frees-locks',
    breaks: 'a recovered cluster grants a lock before the TTL of its former holder has passed',
    foundBy: 'one-holder',
    file: 'src/registry/recovery-hold.js',
    text: 'owner.ttlMs + terms.delayMs',
    replacement: '0',
  },
];

export const replicaMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  workload: REPLICAS,
}));
