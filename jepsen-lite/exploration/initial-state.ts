/** The state that an exploration begins with. */
import { packed, type Setting } from './budget.ts';
import { isFinding, type Cluster, type ClusterState } from './cluster.ts';
import { afterTimeout } from './liveness.ts';

const TICKS = 4;

/**
 * Returns empty nodes, or nodes whose leader has committed its first entry everywhere. The steps to
 * get there do not count against the budget. If a planted bug makes such a step fail, the last
 * valid state is used.
 */
export function initialStateOf(cluster: Cluster, { isEmpty, budget }: Setting): ClusterState {
  let state = cluster.start();
  if (isEmpty) return state;
  // The second-to-last timeout elects node a, and the last one sends the others the commit index.
  for (let timeouts = cluster.isTicking ? TICKS : 2; timeouts > 0; timeouts--) {
    const next = afterTimeout(cluster, state, 0);
    if (!isFinding(next)) state = next;
  }
  return { ...state, left: packed(budget) };
}
