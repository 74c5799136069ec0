/** Describes the steps of one path, each with what it changed. */
import { isFinding, type Cluster, type ClusterState } from './cluster.ts';
import type { Finding } from './finding.ts';
import type { NodeView } from './node-view.ts';
import { isQuiet, Liveness } from './liveness.ts';
import { stepText, type Step } from './step.ts';

export interface TraceLine {
  /** What happened. */
  readonly step: string;
  /** The state of the node after the step, if the step changed what the invariants check. */
  readonly node?: string;
  readonly finding?: Finding;
}

/** The most steps shown of the fault-free continuation that the liveness check runs. */
const MAX_SHOWN = 40;

/** @param path the steps to take, each as its index among the steps possible at that point */
export function describeTrace(
  cluster: Cluster,
  start: ClusterState,
  path: readonly number[],
): readonly TraceLine[] {
  const story: TraceLine[] = [];
  let state = start;
  for (const wanted of path) {
    const taken = stepAt(cluster, state, wanted);
    if (taken === undefined) {
      return [
        ...story,
        { step: `there is no step ${wanted} here: it was taken with other options` },
      ];
    }
    story.push(lineOf(cluster, state, taken.step, taken.next));
    if (isFinding(taken.next)) return story;
    state = taken.next;
  }
  return isQuiet(cluster, state) ? [...story, ...endOf(cluster, state)] : story;
}

/**
 * Describes how the cluster continues from `state` without faults. Empty unless that violates an
 * invariant.
 */
function endOf(cluster: Cluster, state: ClusterState): readonly TraceLine[] {
  const lines: TraceLine[] = [{ step: 'from here on, everything happens in the expected order' }];
  const finding = new Liveness(cluster, (before, step, next) => {
    if (lines.length <= MAX_SHOWN || isFinding(next)) {
      lines.push(lineOf(cluster, before, step, next));
    }
  }).faultOf(state);
  if (finding === undefined) return [];
  if (finding.check === 'liveness') lines.push({ step: 'and so on', finding });
  return lines;
}

function lineOf(
  cluster: Cluster,
  state: ClusterState,
  step: Step,
  next: ClusterState | Finding,
): TraceLine {
  const text = stepText(step, (message) => cluster.nodes.message(message), cluster.views(state));
  if (isFinding(next)) return { step: text, finding: next };
  const before = nodeText(cluster.views(state)[step.node]!);
  const after = nodeText(cluster.views(next)[step.node]!);
  return after === before ? { step: text } : { step: text, node: after };
}

function stepAt(
  cluster: Cluster,
  state: ClusterState,
  wanted: number,
): { readonly step: Step; readonly next: ClusterState | Finding } | undefined {
  let found: { readonly step: Step; readonly next: ClusterState | Finding } | undefined;
  let number = 0;
  cluster.eachStep(state, (step, next) => {
    if (number++ === wanted) found = { step, next };
  });
  return found;
}

const ROLES = {
  follower: 'follower',
  preCandidate: 'asks for pre-votes',
  candidate: 'candidate',
  leader: 'leader',
} as const;

/** Such as `a: leader, term 2, log 1 2 2, committed 1`. The log shows the term of each entry. */
function nodeText({ id, role, term, terms, commit, writes }: NodeView): string {
  const log = terms.length === 1 ? 'empty log' : `log ${terms.slice(1).join(' ')}`;
  const writing = writes === 0 ? '' : `, writes under way: ${writes}`;
  return `${id}: ${ROLES[role]}, term ${term}, ${log}, committed ${commit}${writing}`;
}
