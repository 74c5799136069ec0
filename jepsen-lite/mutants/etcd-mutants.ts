/** Bugs that only clients of etcd see. */
import type { Mutant } from './mutant.ts';

export const etcdMutants: readonly Mutant[] = [
  {
    id: 'etcd-read',
    breaks:
      "linearizable reads of etcd clients use one node's local state, without asking the leader",
    foundBy: 'register',
    file: 'src/gateways/etcd/kv/read-range.js',
    text: "const consistency = request.serializable ? 'local' : 'linearizable';",
    replacement: "const consistency = 'local';",
    workload: 'etcd',
  },
  {
    id: 'etcd-outcome',
    breaks: 'an etcd client gets a definite failure for a write whose outcome is unknown',
    foundBy: 'register',
    file: 'src/gateways/etcd/api/errors.js',
    text: "error.outcome === 'unknown' ? 'timeout' : FAULTS[error.code]",
    replacement: "error.outcome === 'unknown' ? 'noLeader' : FAULTS[error.code]",
    workload: 'etcd',
  },
  {
    id: 'etcd-lock',
    breaks: 'an etcd client that waits for a lock does not see the key right before its own',
    foundBy: 'lock',
    file: 'src/gateways/etcd/kv/range-queries.js',
    text: 'maxCreateRevision: bound(maxCreate),',
    replacement: 'maxCreateRevision: bound(maxCreate && Math.max(1, maxCreate - 2)),',
    workload: 'etcd-lock',
  },
];
