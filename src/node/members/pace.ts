/**
 * How slowly the processes of this node and its peers run. A busy node reports the length of its
 * event loop's iterations, so that even an idle peer waits long enough for its responses. A dead or
 * frozen node reports nothing, and gets no extra time.
 */
import { majority, type NodeId, type Raft } from '../../raft/index.ts';
import type { BusyMessage } from '../../transport/index.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { PeerSender } from './peer-sender.ts';
import type { Peers } from './peers.ts';

const REPORT_EVERY_MS = 250;
/** A report holds until this many further ones should have arrived. */
const MISSED_REPORTS = 4;
/** A slower process counts as failed. This bounds how long a peer can delay a failover. */
const MAX_ITERATION_MS = 4_000;
const USUAL_STALL_FACTOR = 1.5;

interface Report {
  readonly iterationMs: number;
  readonly untilMs: number;
}

export class Pace {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #peers: Peers;
  readonly #sender: PeerSender;
  readonly #reports = new Map<NodeId, Report>();
  #reportedAt = -Infinity;
  #slowestMs = 0;

  constructor(runtime: Runtime, raft: Raft, peers: Peers, sender: PeerSender) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#peers = peers;
    this.#sender = sender;
  }

  received({ from, iterationMs: reportedMs }: BusyMessage): void {
    const iterationMs = Math.min(reportedMs, MAX_ITERATION_MS);
    const holdsMs = MISSED_REPORTS * (iterationMs + REPORT_EVERY_MS);
    this.#reports.set(from, { iterationMs, untilMs: this.#runtime.environment.now() + holdsMs });
  }

  /** The longest stall that is no surprise at this process's pace. */
  get usualStallTicks(): number {
    return Math.ceil((USUAL_STALL_FACTOR * this.#ownMs) / this.#runtime.settings.tickMs);
  }

  get #ownMs(): number {
    return Math.min(this.#runtime.stalls?.iterationMs ?? 0, MAX_ITERATION_MS);
  }

  /** Passes the present pace to Raft, and this node's own to its peers. Call it before ticks. */
  update(now: number): void {
    const wasCalm = this.#slowestMs === 0 && this.#reports.size === 0;
    if (wasCalm && this.#runtime.stalls?.iterationMs === 0) return;
    const ownMs = this.#ownMs;
    this.#slowestMs = ownMs;
    for (const [id, { iterationMs, untilMs }] of this.#reports) {
      if (now > untilMs || this.#peers.connected(id) === undefined) this.#reports.delete(id);
      else this.#slowestMs = Math.max(this.#slowestMs, iterationMs);
    }
    const { settings } = this.#runtime;
    this.#raft.setPace({
      slowestTicks: Math.ceil(this.#slowestMs / settings.tickMs),
      majorityTicks: Math.ceil(Math.max(ownMs, this.#majorityMs()) / settings.tickMs),
    });
    if (ownMs > 0 && now - this.#reportedAt >= REPORT_EVERY_MS) this.#report(ownMs, now);
  }

  /** The longest iteration among the quickest majority of the voters. */
  #majorityMs(): number {
    const { voters } = this.#raft.membership;
    const times = voters
      .filter((id) => id === this.#runtime.id || this.#peers.connected(id) !== undefined)
      .map((id) => this.#reports.get(id)?.iterationMs ?? 0)
      .toSorted((a, b) => a - b);
    return times[majority(voters.length) - 1] ?? this.#slowestMs;
  }

  #report(ownMs: number, now: number): void {
    this.#reportedAt = now;
    const iterationMs = Math.ceil(ownMs);
    for (const { id } of this.#peers.all()) {
      this.#sender.send({ type: 'busy', from: this.#runtime.id, to: id, iterationMs });
    }
  }
}
