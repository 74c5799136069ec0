/**
 * Checks that leadership is transferred only to a node that holds the whole log, and that the
 * leader appends nothing during the transfer (thesis 3.10).
 */
import type { PeerMessage } from '../../src/transport/index.ts';
import type { Violations } from './violations.ts';

/** The state of a message's sender when the message leaves. */
export interface TransferView {
  readonly isLeader: boolean;
  readonly transferTo: string | undefined;
  readonly lastIndex: number;
  /** The present time on the sender's own clock. */
  readonly nowMs: number;
}

/** The leader's log when it was first seen transferring leadership. */
interface Handover {
  readonly term: number;
  readonly to: string;
  readonly lastIndex: number;
  readonly sinceMs: number;
}

/**
 * The share of an election timeout within which two observations certainly belong to the same
 * transfer. A transfer is given up after one timeout, and another to the same node may begin at
 * once.
 */
const SURELY_THE_SAME = 0.5;

type LeadersMessage = Extract<
  PeerMessage,
  { type: 'timeoutNowRequest' | 'appendRequest' | 'heartbeatRequest' }
>;

/** Whether this is a message type that only leaders send, and that this check looks at. */
function isLeaders(message: PeerMessage): message is LeadersMessage {
  const { type } = message;
  return type === 'timeoutNowRequest' || type === 'appendRequest' || type === 'heartbeatRequest';
}

export class TransferSafety {
  readonly #violations: Violations;
  readonly #electionTimeoutMs: number;
  readonly #handovers = new Map<string, Handover>();
  /** The latest term in which a leader sent a message. */
  #term = 0;
  /** Nodes whose disks were replaced by an older copy, with the value of `#term` at that time. */
  readonly #wentBack = new Map<string, number>();
  /**
   * The time until which messages are checked. The check is costly, so it runs only during and
   * shortly after a requested transfer.
   */
  #checksUntilMs = -Infinity;

  constructor(violations: Violations, electionTimeoutMs: number) {
    this.#violations = violations;
    this.#electionTimeoutMs = electionTimeoutMs;
  }

  /** Records a requested transfer, which ends by `untilMs`. */
  asked(untilMs: number): void {
    this.#checksUntilMs = untilMs;
  }

  /**
   * Records that the node's disk was rolled back, so it holds less than it has acknowledged. Only
   * the leader of a later term probes its log again.
   */
  wentBack(node: string): void {
    this.#wentBack.set(node, this.#term);
  }

  /** Checks a message as it is sent. `lastDurable` returns the last log index on a node's disk. */
  sent(
    message: PeerMessage,
    nowMs: number,
    viewOf: (node: string) => TransferView | undefined,
    lastDurable: (node: string) => number,
  ): void {
    if (!isLeaders(message)) return;
    const { from, to, term } = message;
    if (term > this.#term) this.#term = term;
    if (nowMs > this.#checksUntilMs) return;
    const view = viewOf(from);
    // Check only requested transfers. A leader that hands over for another reason has already
    // stepped down.
    if (view === undefined || !view.isLeader || view.transferTo === undefined) {
      this.#handovers.delete(from);
      return;
    }
    if (message.type === 'timeoutNowRequest') {
      const held = lastDurable(to);
      // An empty log means that the disk was replaced, which the leader does not know yet.
      if (held === 0 || held >= view.lastIndex) return;
      if (term <= (this.#wentBack.get(to) ?? -1)) return;
      const text = `${from} asked ${to} to take over, which holds entries up to ${held}`;
      this.#report(`${text} of ${view.lastIndex}`, [from, to]);
      return;
    }
    this.#checkQuiet(message, view);
  }

  #checkQuiet(
    message: Exclude<LeadersMessage, { type: 'timeoutNowRequest' }>,
    view: TransferView,
  ): void {
    const { from, term } = message;
    const { lastIndex, nowMs, transferTo: to = '' } = view;
    const known = this.#handovers.get(from);
    if (known === undefined || known.term !== term || known.to !== to) {
      this.#handovers.set(from, { term, to, lastIndex, sinceMs: nowMs });
      return;
    }
    if (message.type === 'heartbeatRequest') return;
    if (nowMs - known.sinceMs > SURELY_THE_SAME * this.#electionTimeoutMs) return;
    const { entries } = message;
    const added = entries.find(({ index, type }) => index > known.lastIndex && type === 'command');
    if (added === undefined) return;
    const text = `${from} took entry ${added.index} while it handed leadership to ${to}`;
    this.#report(text, [from, to]);
  }

  #report(message: string, nodes: readonly string[]): void {
    this.#violations.report('transfer', message, nodes);
  }
}
