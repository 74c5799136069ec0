/**
 * Checks liveness: from every state, if no further fault occurs, a leader must emerge, commit its
 * log everywhere and serve reads. If one node is cut off, the other nodes must do so without it.
 * Only states with no message or write in flight are checked, since every other state leads to such
 * a state.
 */
import { settingOf, packed } from './budget.ts';
import { isFinding, type Cluster, type ClusterState } from './cluster.ts';
import type { Finding } from './finding.ts';
import type { NodeView } from './node-view.ts';
import type { Step } from './step.ts';

const ONE_TIMEOUT = packed(settingOf({ timeouts: 1 }).budget);
const ONE_TICK = packed(settingOf({ ticks: 1 }).budget);
/** The most messages that may follow one timeout. More count as an endless exchange. */
const MAX_MESSAGES = 500;
const ENDLESS = 'the nodes respond to each other without end, though nothing goes wrong any more';
/** The number of timeouts per node within which the cluster must make progress. */
const ROUNDS = 6;

export function isQuiet(cluster: Cluster, { flight, nodes }: ClusterState): boolean {
  return flight.length === 0 && nodes.every((node) => cluster.nodes.view(node).writes === 0);
}

/** Receives each step, with the state before it. */
export type StepListener = (before: ClusterState, step: Step, next: ClusterState | Finding) => void;

/**
 * Returns the state after a timeout of `node`, or after one tick of all nodes if the cluster counts
 * single ticks. All resulting messages are delivered, oldest first.
 */
export function afterTimeout(
  cluster: Cluster,
  state: ClusterState,
  node: number,
  onStep?: StepListener,
): ClusterState | Finding {
  const isTimeout = (step: Step): boolean => {
    return step.type === 'tick' || (step.type === 'timeout' && step.node === node);
  };
  const left = cluster.isTicking ? ONE_TICK : ONE_TIMEOUT;
  let next = stepFrom(cluster, { ...state, left }, isTimeout, onStep);
  for (let messages = 0; !isFinding(next) && next.flight.length > 0; messages++) {
    if (messages > MAX_MESSAGES) return { check: 'liveness', message: ENDLESS };
    const [oldest] = next.flight;
    next = stepFrom(cluster, next, ({ message }) => message === oldest, onStep);
  }
  return next;
}

/** Takes the first possible step that `isWanted` accepts. Returns `state` if there is none. */
function stepFrom(
  cluster: Cluster,
  state: ClusterState,
  isWanted: (step: Step) => boolean,
  onStep?: StepListener,
): ClusterState | Finding {
  let found: ClusterState | Finding | undefined;
  cluster.eachStep(state, (step, next) => {
    if (found !== undefined || !isWanted(step)) return;
    found = next;
    onStep?.(state, step, next);
  });
  return found ?? state;
}

export class Liveness {
  readonly #cluster: Cluster;
  readonly #onStep: StepListener | undefined;
  /** Cluster states from which a leader is known to emerge. */
  readonly #live = new Set<string>();

  constructor(cluster: Cluster, onStep?: StepListener) {
    this.#cluster = cluster;
    this.#onStep = onStep;
  }

  /**
   * Continues without faults from a state with nothing in flight. Returns the violation if no
   * leader emerges and commits its log, or if a step violates an invariant.
   */
  faultOf(state: ClusterState): Finding | undefined {
    const passed: string[] = [];
    const isMajority = this.#isMajority(state);
    let at: ClusterState = { ...state, cut: isMajority ? state.cut : undefined };
    const count = at.nodes.length;
    for (let round = 0; round < ROUNDS * count; round++) {
      const key = `${at.cut} ${round % count} ${at.nodes.join(' ')}`;
      const views = this.#cluster.views(at);
      const connected = views.filter((_, node) => node !== at.cut);
      const leader = leaderOf(connected);
      passed.push(key);
      if (this.#live.has(key) || (leader !== undefined && isDone(leader, connected))) {
        for (const one of passed) this.#live.add(one);
        return undefined;
      }
      const next = afterTimeout(
        this.#cluster,
        at,
        leader === undefined ? round % count : views.indexOf(leader),
        this.#onStep,
      );
      if (isFinding(next)) return next;
      at = next;
    }
    return { check: 'liveness', message: faultText(leaderOf(this.#cluster.views(at))) };
  }

  /** Whether the connected nodes have to make progress without the node that is cut off. */
  #isMajority({ cut, nodes }: ClusterState): boolean {
    const views = this.#cluster.views({ nodes });
    const isWhole = views.every(({ membership }) => {
      return membership.voters.length === nodes.length && membership.outgoing.length === 0;
    });
    return cut !== undefined && isWhole && nodes.length > 2;
  }
}

/** The leader of the latest term. Older leaders step down when they hear from it. */
function leaderOf(views: readonly NodeView[]): NodeView | undefined {
  const leaders = views.filter(({ role }) => role === 'leader');
  return leaders.toSorted((a, b) => b.term - a.term)[0];
}

/**
 * Whether all members know the leader's term and have committed its whole log, and no read is
 * pending.
 */
function isDone(
  { term, terms, membership, openReads }: NodeView,
  views: readonly NodeView[],
): boolean {
  const members = views.filter(({ id }) => Object.hasOwn(membership.members, id));
  const last = terms.length - 1;
  return openReads === 0 && members.every((one) => one.term === term && one.commit === last);
}

function faultText(leader: NodeView | undefined): string {
  if (leader === undefined) return 'no leader emerges, though nothing goes wrong any more';
  const lacking =
    leader.openReads > 0 ? 'a read does not complete' : 'its log is not committed everywhere';
  return `${leader.id} leads, but ${lacking}, though nothing goes wrong any more`;
}
