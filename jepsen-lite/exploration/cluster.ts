/** The states of a small cluster, and all steps that each of them may take next. */
import type { Membership, RaftOptions } from '../../src/raft/index.ts';
import { initialMembership } from '../../src/raft/index.ts';
import {
  leftOf,
  packed,
  spent,
  type Budget,
  type Item,
  type Left,
  type Setting,
} from './budget.ts';
import { CoreText, type StateText } from './core-fingerprint.ts';
import { RuleBroken, type Finding } from './finding.ts';
import { isStaleResponse } from './stale-responses.ts';
import { nameOf, numberOf, receiverOf, senderOf } from './names.ts';
import { emptyDisk } from './node-state.ts';
import type { NodeView } from './node-view.ts';
import { Nodes, type InputType } from './nodes.ts';
import { Numbered } from './interning.ts';
import {
  checkMessage,
  checkRead,
  checkedPast,
  NO_PAST,
  pastText,
  withRead,
  type Past,
} from './history-invariants.ts';
import type { Step } from './step.ts';

/**
 * One state of the whole cluster. Node states, messages and the history are interned as numbers,
 * since many cluster states share them.
 */
export interface ClusterState {
  readonly nodes: readonly number[];
  /** Messages in flight, in the order in which they were sent. */
  readonly flight: readonly number[];
  readonly past: number;
  readonly left: Left;
  /** The node that is partitioned from all others, if any. */
  readonly cut: number | undefined;
}

/**
 * Receives a step, the state after it or the rule that it breaks, and whether it is a surprise: a
 * deviation from the expected order.
 */
export type StepCallback = (step: Step, next: ClusterState | Finding, isSurprise: boolean) => void;

const MIDDLE = 0.5;
/**
 * Returns the election timeout in ticks. With single ticks it is 3, since a lease must be longer
 * than one tick and shorter than the election timeout.
 */
export function electionTicksOf({ ticks }: Budget): number {
  return ticks === 0 ? 2 : 3;
}
const BYTES = 10_000;

export class Cluster {
  readonly nodes: Nodes;
  readonly #pasts = new Numbered<Past>();
  readonly #setting: Setting;

  constructor(
    setting: Setting,
    text: StateText = new CoreText(setting.budget, electionTicksOf(setting.budget)),
  ) {
    this.#setting = setting;
    this.nodes = new Nodes(text, (id) => optionsOf(id, setting));
  }

  /**
   * Whether time advances in single ticks for all nodes at once, rather than by timeouts of
   * individual nodes.
   */
  get isTicking(): boolean {
    return this.#setting.budget.ticks > 0;
  }

  start(): ClusterState {
    const ids = Array.from({ length: this.#setting.nodes }, (_, node) => nameOf(node));
    const members = Object.fromEntries(ids.map((id) => [id, { address: id, storeId: id }]));
    const membership: Membership = initialMembership('cluster', members);
    const nodes = ids.map((id) => this.nodes.started(emptyDisk(membership), id));
    const past = this.#numberOf(NO_PAST);
    return { nodes, flight: [], past, left: packed(this.#setting.budget), cut: undefined };
  }

  #numberOf(past: Past): number {
    return this.#pasts.numberOf(pastText(past), () => past);
  }

  views({ nodes }: Pick<ClusterState, 'nodes'>): readonly NodeView[] {
    return nodes.map((node) => this.nodes.view(node));
  }

  /** A key that only equal states share. Message order counts only within one link. */
  keyOf({ nodes, flight, past, left, cut }: ClusterState): string {
    const chars: number[] = [(cut ?? -1) + 1];
    for (const node of nodes) addChars(chars, node);
    addChars(chars, past);
    addChars(chars, left % CHAR_PAIR);
    addChars(chars, Math.floor(left / CHAR_PAIR));
    const byLink = flight.toSorted((a, b) => this.nodes.link(a) - this.nodes.link(b));
    for (const message of byLink) addChars(chars, message);
    return String.fromCharCode.apply(undefined, chars);
  }

  /** Visits the possible steps, in an order that depends only on the state's key. */
  eachStep(state: ClusterState, visit: StepCallback): void {
    const views = this.views(state);
    const isBusy = state.flight.length > 0 || views.some(({ writes }) => writes > 0);
    this.#eachMessage(state, visit);
    views.forEach((view, node) => this.#eachOfNode(state, node, view, isBusy, visit));
    if (has(state, 'ticks')) {
      visit(
        { type: 'tick', node: 0 },
        attempt(() => this.#ticked(spend(state, 'ticks'))),
        isBusy,
      );
    }
    if (state.cut !== undefined) {
      visit({ type: 'joined', node: state.cut }, { ...state, cut: undefined }, isBusy);
    }
  }

  #eachMessage(state: ClusterState, visit: StepCallback): void {
    for (const at of this.#heads(state.flight)) {
      const message = state.flight[at]!;
      const node = receiverOf(this.nodes.link(message));
      const rest = { ...state, flight: state.flight.toSpliced(at, 1) };
      const step = { node, message };
      this.#act(rest, { type: 'message', ...step }, message, at > 0, visit);
      if (has(state, 'repeats')) {
        // The copy arrives after all messages that are in flight now.
        const kept = { ...spend(rest, 'repeats'), flight: [...rest.flight, message] };
        this.#act(kept, { type: 'message', ...step, isRepeated: true }, message, true, visit);
      }
      if (has(state, 'losses')) visit({ type: 'lost', ...step }, spend(rest, 'losses'), true);
    }
  }

  /** The indexes of the oldest message of each link, in the order of links. */
  #heads(flight: readonly number[]): readonly number[] {
    const heads = new Map<number, number>();
    flight.forEach((message, at) => {
      const link = this.nodes.link(message);
      if (!heads.has(link)) heads.set(link, at);
    });
    return [...heads].toSorted(([a], [b]) => a - b).map(([, at]) => at);
  }

  #eachOfNode(
    state: ClusterState,
    node: number,
    { role, writes }: NodeView,
    isBusy: boolean,
    visit: StepCallback,
  ): void {
    if (writes > 0) {
      const next = attempt(() => this.#given(state, node, 'written', 1));
      visit({ type: 'written', node }, next, false);
    }
    if (has(state, 'timeouts')) {
      const waited = role === 'leader' ? state : this.#waited(state, node);
      this.#act(spend(waited, 'timeouts'), { type: 'timeout', node }, 0, isBusy, visit);
    }
    if (role === 'leader' && has(state, 'commands')) {
      this.#act(spend(state, 'commands'), { type: 'command', node }, 0, isBusy, visit);
    }
    if (has(state, 'reads')) {
      const read = leftOf(state.left, 'reads');
      const past = this.#numberOf(withRead(this.#pasts.at(state.past), read));
      this.#act({ ...spend(state, 'reads'), past }, { type: 'read', node }, read, isBusy, visit);
    }
    if (has(state, 'snapshots')) {
      this.#act(spend(state, 'snapshots'), { type: 'snapshot', node }, 0, isBusy, visit);
    }
    if (role === 'leader') this.#eachRequest(state, node, isBusy, visit);
    if (has(state, 'crashes')) {
      for (let kept = 0; kept <= writes; kept++) {
        const next = attempt(() => this.#crashed(state, node, kept));
        visit({ type: 'crash', node, kept, writes }, next, isBusy);
      }
    }
    if (state.cut === undefined && has(state, 'cuts')) {
      const flight = state.flight.filter((message) => !this.#touches(message, node));
      visit({ type: 'cut', node }, { ...spend(state, 'cuts'), flight, cut: node }, isBusy);
    }
  }

  #ticked(state: ClusterState): ClusterState {
    let next = state;
    for (const node of state.nodes.keys()) {
      next = this.#quick(this.#given(next, node, 'tick', 0), node);
    }
    return next;
  }

  /** Visits the requests that an operator can make to a leader. */
  #eachRequest(state: ClusterState, node: number, isBusy: boolean, visit: StepCallback): void {
    for (const to of state.nodes.keys()) {
      if (has(state, 'transfers')) {
        this.#act(spend(state, 'transfers'), { type: 'transfer', node, to }, to, isBusy, visit);
      }
      if (has(state, 'changes')) {
        const next = spend(state, 'changes');
        this.#act(next, { type: 'demote', node, to }, to, isBusy, visit);
        this.#act(next, { type: 'remove', node, to }, to, isBusy, visit);
      }
    }
  }

  #touches(message: number, node: number): boolean {
    const link = this.nodes.link(message);
    return senderOf(link) === node || receiverOf(link) === node;
  }

  /**
   * Advances every other non-leader to just before its election timeout, so that it no longer
   * withholds its vote from the `campaigning` node.
   */
  #waited(state: ClusterState, campaigning: number): ClusterState {
    const nodes = state.nodes.map((one, node) => {
      const isWaiting = node !== campaigning && this.nodes.view(one).role !== 'leader';
      return isWaiting ? this.nodes.after(one, 'waiting').node : one;
    });
    return { ...state, nodes };
  }

  /**
   * Visits a step of one node. If the step begins a write, visits each outcome that the budget
   * allows: the write completes at once, is slow, or is lost in a crash.
   */
  #act(
    state: ClusterState,
    step: Step & { readonly type: InputType },
    value: number,
    isSurprise: boolean,
    visit: StepCallback,
  ): void {
    const { node, type } = step;
    const wasWriting = this.#writesOf(state, node) > 0;
    const begun = attempt(() => this.#given(state, node, type, value));
    // Skip an input that changes nothing: it would only use up budget, and reach no new state.
    if (type !== 'message' && !isFinding(begun) && isSame(begun, state)) return;
    if (isFinding(begun) || wasWriting || this.#writesOf(begun, node) === 0) {
      visit(step, begun, isSurprise);
      return;
    }
    const next = attempt(() => this.#quick(begun, node));
    visit(step, next, isSurprise);
    if (has(state, 'slowWrites')) {
      visit({ ...step, disk: 'slow' }, spend(begun, 'slowWrites'), true);
    }
    if (has(state, 'crashes')) {
      const lost = attempt(() => this.#crashed(begun, node, 0));
      visit({ ...step, disk: 'crash' }, lost, true);
    }
  }

  #writesOf({ nodes }: ClusterState, node: number): number {
    return this.nodes.view(nodes[node]!).writes;
  }

  /** Completes all of the node's writes at once. */
  #quick(begun: ClusterState, node: number): ClusterState {
    let state = begun;
    for (let writes = this.#writesOf(state, node); writes > 0; writes = this.#writesOf(state, node))
      state = this.#given(state, node, 'written', writes);
    return state;
  }

  /**
   * Crashes and restarts the node after `kept` of its pending writes have completed. Messages in
   * flight to the node are lost.
   */
  #crashed(state: ClusterState, node: number, kept: number): ClusterState {
    const next = this.#given(spend(state, 'crashes'), node, 'crash', kept);
    const flight = next.flight.filter((message) => receiverOf(this.nodes.link(message)) !== node);
    return { ...next, flight };
  }

  /** The state after one input of one node. @throws RuleBroken */
  #given(state: ClusterState, node: number, type: InputType, value: number): ClusterState {
    const effect = this.nodes.after(state.nodes[node]!, type, value);
    const { finding, sent, reads } = effect;
    if (finding !== undefined) throw new RuleBroken(finding.check, finding.message);
    const isIgnored = effect.node === state.nodes[node] && sent.length + reads.length === 0;
    if (isIgnored) return state;
    const nodes = state.nodes.with(node, effect.node);
    const views = nodes.map((one) => this.nodes.view(one));
    const before = this.#pasts.at(state.past);
    const past = checkedPast(before, views, views[node]!);
    for (const message of sent) checkMessage(this.nodes.message(message), views, past);
    for (const read of reads) checkRead(read, past, nameOf(node));
    const next = {
      ...state,
      nodes,
      past: past === before ? state.past : this.#numberOf(past),
    };
    return { ...next, flight: this.#flight(next, sent, node) };
  }

  /** The messages in flight after a node has changed, without stale responses. */
  #flight(state: ClusterState, sent: readonly number[], node: number): readonly number[] {
    const { flight, nodes, cut } = state;
    const isOpen = (message: number): boolean => {
      return !isStaleResponse(this.nodes, message, nodes[receiverOf(this.nodes.link(message))]!);
    };
    const old = flight.filter((one) => receiverOf(this.nodes.link(one)) !== node || isOpen(one));
    if (sent.length === 0) return old;
    return [...old, ...sent.filter((one) => !this.#isCut(one, cut) && isOpen(one))];
  }

  #isCut(message: number, cut: number | undefined): boolean {
    return cut !== undefined && this.#touches(message, cut);
  }
}

export function isFinding(next: ClusterState | Finding): next is Finding {
  return 'check' in next;
}

function isSame(one: ClusterState, other: ClusterState): boolean {
  const isUnchanged = one.nodes.every((node, at) => node === other.nodes[at]);
  return isUnchanged && one.flight.length === other.flight.length;
}

function attempt(take: () => ClusterState): ClusterState | Finding {
  try {
    return take();
  } catch (error) {
    if (!(error instanceof RuleBroken)) throw error;
    return { check: error.check, message: error.message };
  }
}

/** In a state's key, a number below this limit takes one character; a larger one takes two. */
const CHAR = 2 ** 15;
const CHAR_PAIR = 2 ** 30;

/**
 * Appends the number to a state's key, as one character code if it is below `CHAR`, else as two.
 */
function addChars(chars: number[], number: number): void {
  if (number < CHAR) chars.push(number);
  else chars.push(CHAR + (number >>> 15), number % CHAR);
}

function has({ left }: ClusterState, item: Item): boolean {
  return leftOf(left, item) > 0;
}

function spend(state: ClusterState, item: Item): ClusterState {
  return { ...state, left: spent(state.left, item) };
}

function optionsOf(id: string, { singleEntries, budget, nodes }: Setting): RaftOptions {
  const electionTicks = electionTicksOf(budget);
  return {
    id: id as RaftOptions['id'],
    storeId: id,
    electionTicks,
    heartbeatTicks: 1,
    // With single ticks, each node gets a different election timeout, so that nodes campaign in
    // turn.
    random: () => (budget.ticks === 0 ? MIDDLE : numberOf(id) / nodes),
    maxAppendBytes: singleEntries ? 1 : BYTES,
    // Give the leader's first entry data, since empty entries would fit into any message.
    ...(singleEntries && { openingNote: () => Uint8Array.of(0) }),
    maxInflightMessages: 8,
    maxInflightBytes: BYTES,
    maxUncommittedBytes: BYTES,
    maxCommittedBytes: BYTES,
    maxCachedBytes: BYTES,
    leaseMarginTicks: 1,
    isRestarted: budget.ticks > 0,
    checkInvariants: true,
  };
}
