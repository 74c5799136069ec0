/** The state that an exploration begins with. */
import { packed, type Setting } from './budget.ts';
import { isFinding, type Cluster, type ClusterState } from './cluster.ts';
import { afterTimeout } from './liveness.ts';

const TICKS = 4;

/**
 * Empty nodes, or nodes whose leader has committed its first entry everywhere. What that takes is
 * not counted. Where a planted bug prevents it, the nodes stay as far as they came.
 */
export function beginningOf(cluster: Cluster, { isEmpty, budget }: Setting): ClusterState {
  let state = cluster.start();
  if (isEmpty) return state;
  // The last timeout but one elects a, and the last one tells the others what is committed.
  for (let timeouts = cluster.isTicking ? TICKS : 2; timeouts > 0; timeouts--) {
    const next = afterTimeout(cluster, state, 0);
    if (!isFinding(next)) state = next;
  }
  return { ...state, left: packed(budget) };
}
