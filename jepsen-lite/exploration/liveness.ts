/**
 * Liveness: from every state on, if nothing else goes wrong, a leader must emerge, commit its log
 * everywhere and serve reads. If one node is cut off, the others must do so without it. Only states
 * with nothing in flight are tried. Each other state leads to one of them in the expected order.
 */
import { settingOf, packed } from './budget.ts';
import { isFinding, type Cluster, type ClusterState } from './cluster.ts';
import type { Finding } from './finding.ts';
import type { NodeView } from './node-view.ts';
import type { Step } from './step.ts';

const ONE_TIMEOUT = packed(settingOf({ timeouts: 1 }).budget);
const ONE_TICK = packed(settingOf({ ticks: 1 }).budget);
/** After one timeout, the cluster is quiescent again within this many messages. */
const MOST_MESSAGES = 500;
const ENDLESS = 'the nodes answer each other without end, though nothing goes wrong any more';
/** Each node campaigns this many times, as long as there is no leader. */
const ROUNDS = 6;

export function isQuiet(cluster: Cluster, { flight, nodes }: ClusterState): boolean {
  return flight.length === 0 && nodes.every((node) => cluster.nodes.view(node).writes === 0);
}

/** Receives each step, with the state before it. */
export type StepListener = (before: ClusterState, step: Step, next: ClusterState | Finding) => void;

/**
 * Time passes for one node, or for all if the cluster counts single ticks. Then everything happens
 * in the expected order.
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
    if (messages > MOST_MESSAGES) return { check: 'liveness', message: ENDLESS };
    const [oldest] = next.flight;
    next = stepFrom(cluster, next, ({ message }) => message === oldest, onStep);
  }
  return next;
}

/** The outcome of the first step that is wanted. */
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

  /** Takes a state with nothing in flight. Returns what prevents a leader from emerging. */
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

/** All members know the leader's term, and that its whole log is committed. No read waits. */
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
    leader.openReads > 0 ? 'a read is not answered' : 'its log is not committed everywhere';
  return `${leader.id} leads, but ${lacking}, though nothing goes wrong any more`;
}
