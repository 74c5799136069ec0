/**
 * Logs Raft messages at level `debug`: votes, rejected entries, and messages that Raft ignores.
 * Does nothing while that level is off.
 */
import type { Message } from '../../raft/index.ts';
import type { PeerMessage } from '../../transport/index.ts';
import type { Environment } from './contract.ts';

/** The minimum interval between two log lines about messages ignored for the same reason. */
const REPEAT_MS = 1_000;

export class MessageLogger {
  readonly #environment: Environment;
  /** When a message was last reported as ignored, by reason. */
  readonly #ignoredAt = new Map<string, number>();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  sent(message: PeerMessage): void {
    if (this.#environment.logsDebug !== true) return;
    const text = describeSent(message);
    if (text !== undefined) this.#environment.log('debug', text);
  }

  received(message: Message): void {
    if (this.#environment.logsDebug !== true) return;
    if (message.type !== 'appendResponse' || message.result.type !== 'rejected') return;
    const { from, prevIndex, result } = message;
    const text = `${from} rejects entries after ${prevIndex}: its log may match up to`;
    this.#environment.log('debug', `${text} ${result.hintIndex}`);
  }

  /** Logs that Raft ignored the message, and why. */
  ignored({ type, from, term }: Message, reason: string): void {
    if (this.#environment.logsDebug !== true) return;
    const now = this.#environment.now();
    if (now - (this.#ignoredAt.get(reason) ?? -Infinity) < REPEAT_MS) return;
    this.#ignoredAt.set(reason, now);
    this.#environment.log('debug', `ignored ${type} from ${from} in term ${term}: ${reason}`);
  }
}

function describeSent(message: PeerMessage): string | undefined {
  const { type, to } = message;
  if (type === 'preVoteRequest')
    return `asks whether ${to} would vote for it in term ${message.term}`;
  if (type === 'preVoteResponse') return `would${message.granted ? '' : ' not'} vote for ${to}`;
  if (type === 'voteRequest') return `asks ${to} for its vote in term ${message.term}`;
  if (type === 'timeoutNowRequest') return `transfers leadership to ${to}`;
  if (type !== 'voteResponse') return undefined;
  return `${message.granted ? 'votes' : 'does not vote'} for ${to} in term ${message.term}`;
}
