/** Bugs of identical replicas: in the bootstrap rule, the policy and the handover. */
import { REPLICAS, type Mutant } from './mutant.ts';

const RULE = 'src/replica/bootstrap-rule.js';
const REPLICA = 'src/replica/replica.js';
const RECOGNITION = 'src/replica/recognition.js';
const RECOVERY = 'src/replica/recovery-rule.js';
const OUTAGE = 'src/replica/outage.js';
const PLAN = 'src/node/autopilot/plan.js';
const AUTOPILOT = 'src/node/autopilot/autopilot.js';

const bugs: readonly Mutant[] = [
  {
    id: 'bootstrap-silent',
    breaks: 'a replica bootstraps a cluster although another replica does not respond',
    file: RULE,
    text: 'if (silent.length > 0)',
    replacement: 'if (false)',
  },
  {
    id: 'bootstrap-survivor',
    breaks:
      'a replica bootstraps a cluster although members of one that lost its majority still run',
    file: RULE,
    text: 'if (members.length > 0)',
    replacement: 'if (false)',
  },
  {
    id: 'bootstrap-unlisted',
    breaks: 'a replica bootstraps a cluster although discovery does not list that replica',
    file: RULE,
    text: 'if (!own.some((one) => discovered.includes(one)))',
    replacement: 'if (false)',
  },
  {
    id: 'bootstrap-lowest',
    breaks: 'a replica bootstraps a cluster although another replica has a lower address',
    file: RULE,
    text: 'lowest !== undefined && lowest < address',
    replacement: 'false',
  },
  {
    id: 'bootstrap-term',
    breaks: 'the terms of a new cluster begin at 1 again',
    file: 'src/node/bootstrap/initialize-cluster.js',
    text: 'Math.floor(snapshot.index / INDEXES_PER_TERM)',
    replacement: 'NO_TERM',
  },
  {
    id: 'plan-one-copy',
    breaks: 'a rolling deploy continues before two of the new replicas hold the data',
    file: PLAN,
    text: 'fillTo(wanted.length + NEW_COPIES - copies, newest);',
    replacement: '',
  },
  {
    id: 'plan-zones',
    breaks: 'voters are not spread across zones',
    file: PLAN,
    text: 'inZone(a) - inZone(b) ||',
    replacement: '',
  },
  {
    id: 'plan-restless',
    breaks: 'spares are preferred to members, so the membership never stabilizes',
    file: PLAN,
    text: 'ROLE_ORDER.indexOf(a.role) - ROLE_ORDER.indexOf(b.role)',
    replacement: 'ROLE_ORDER.indexOf(b.role) - ROLE_ORDER.indexOf(a.role)',
  },
  {
    id: 'hand-over-skipped',
    breaks: 'a stopping replica exits before it is removed from the cluster',
    file: REPLICA,
    text: 'const limitMs = hasData ? withDataMs',
    replacement: 'const limitMs = hasData ? 0',
  },
  {
    id: 'hand-over-early',
    breaks: 'a replica is notified of its removal before the removal is committed',
    file: AUTOPILOT,
    text: '=== undefined && membershipIndex <= commitIndex',
    replacement: '=== undefined',
  },
  {
    id: 'drain-cut-off',
    breaks: 'a replica that was replaced ends while its service drains',
    file: REPLICA,
    text: "if (isRemoved && type === 'leaving')",
    replacement: 'if (isRemoved)',
  },
  {
    id: 'ready-early',
    breaks: 'a replica is ready before the members hold the data',
    file: AUTOPILOT,
    text: "return pending.length === 0 ? ''",
    replacement: "return true ? ''",
  },
  {
    id: 'joins-any-cluster',
    breaks: "a replica joins the cluster at a stale address, although that is another service's",
    file: REPLICA,
    text: "clusterId === '' && listed !== 'fixed' &&",
    replacement: 'false &&',
  },
  {
    id: 'ancestor-serves',
    breaks: 'a cluster serves beside the restore that has replaced it',
    file: RECOGNITION,
    text: 'if (!replaces(clusterId, own.clusterId))',
    replacement: 'if (true)',
  },
  {
    id: 'spare-forgets',
    breaks: 'a spare that returns on its store bootstraps a second cluster',
    file: 'src/replica/affiliation.js',
    text: "(this.#parts.settings.formerClusterId ?? '')",
    replacement: "''",
  },
  {
    id: 'copy-serves',
    breaks: 'several replicas serve on copies of one store',
    file: RECOGNITION,
    text: 'startId === undefined || startId === own.startId',
    replacement: 'true',
  },
  {
    id: 'survivor-hasty',
    breaks: 'both of two voters go on alone when they cannot reach each other',
    file: RECOVERY,
    text: '!view.isGone(one.address)',
    replacement: 'false',
  },
  {
    id: 'vote-by-role',
    breaks: 'a vacated vote goes to a new standby, although an old spare runs',
    file: PLAN,
    text: 'seniors(a) - seniors(b) ||',
    replacement: '',
  },
  {
    id: 'second-votes',
    breaks: 'a new replica votes as the second of two',
    file: PLAN,
    text: 'votesOf(wanted, present.length, policy, seniors)',
    replacement: 'wantedVoters',
  },
  {
    id: 'deploy-leaves-one',
    breaks: 'a deploy takes the vote from a new replica, and leaves a single voter',
    file: PLAN,
    text: 'isEphemeral ? held >= 2',
    replacement: 'isEphemeral ? false',
  },
  {
    id: 'stop-loses-vote',
    breaks: 'a voter on a persistent store loses its vote at a stop, although nobody takes it',
    file: PLAN,
    text: 'next.push(stopping);',
    replacement: ';',
  },
  {
    id: 'recovery-never',
    breaks: 'the survivors of a lost majority wait for a person, although the stores are ephemeral',
    file: 'src/replica/affiliation.js',
    text: 'isEphemeral === true && manualRecovery !== true',
    replacement: 'false',
  },
  {
    id: 'recovery-by-all',
    breaks: 'every survivor recovers the cluster',
    file: RECOVERY,
    text: 'chosen === own',
    replacement: 'true',
  },
  {
    id: 'recovery-old-log',
    breaks: 'the survivor with the oldest log recovers the cluster',
    file: OUTAGE,
    text: 'compareLogs(b, a) ||',
    replacement: 'compareLogs(a, b) ||',
  },
  {
    id: 'recovery-frees-locks',
    breaks: 'a recovered cluster grants a lock before the TTL of its former holder has passed',
    file: 'src/registry/recovery-hold.js',
    text: 'time + owner.ttlMs + terms.delayMs',
    replacement: 'time',
  },
  {
    id: 'yields-for-ever',
    breaks: 'the replicas wait for the lowest address, although its discovery fails',
    file: 'src/replica/initiative.js',
    text: 'mayCreate && !abstains',
    replacement: 'mayCreate',
  },
  {
    id: 'closed-port-blocks',
    breaks: 'a first rollout waits for the processes that have no replica',
    file: RULE,
    text: 'isClosedFor(neighbor, vacantAfterMs)',
    replacement: 'false',
  },
  {
    id: 'closed-port-hasty',
    breaks: 'the data of containers that are only restarting are given up',
    file: 'src/replica/neighbors.js',
    text: 'resultAtMs - closedSinceMs >= ms',
    replacement: 'ms < Infinity',
  },
];

export const replicaMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  workload: REPLICAS,
}));
