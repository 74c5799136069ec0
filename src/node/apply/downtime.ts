/** Makes cluster time count the time in which the nodes of a service did not run. */
import { ageText, messageOf, MIB } from '../../base/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import type { Entry, LogIndex, Raft, Term } from '../../raft/index.ts';
import type { CampaignPermit } from '../calls/campaign-permit.ts';
import type { Peers } from '../members/peers.ts';
import type { ClusterClock } from '../runtime/cluster-clock.ts';
import type { DatedState } from '../runtime/dated-state.ts';
import { noteIn } from '../runtime/log-note.ts';
import { nextIteration, settle, type Runtime } from '../runtime/runtime.ts';
import type { Applier } from './applier.ts';

/** The log is searched backwards in windows of this many entries. */
const WINDOW_ENTRIES = 4_096;

interface Parts {
  readonly raft: Raft;
  readonly applier: Applier;
  readonly clock: ClusterClock;
  readonly peers: Peers;
  readonly permit: CampaignPermit;
}

/**
 * A node that has just started cannot know how long the cluster was down, except by the date. The
 * last leader's note maps dates to cluster time, so the node begins its term at today's:
 *
 *     cluster time   4 s, the last entry               3,604 s, the next term
 *     date           12:00:04 ──── all are stopped ──── 13:00:04
 *
 * The mapping is the same afterwards, so a start that is repeated counts nothing twice.
 */
export class Downtime {
  readonly #runtime: Runtime;
  readonly #state: DatedState;
  readonly #parts: Parts;
  /** The end of the log at the start. */
  readonly #lastIndex: LogIndex;
  readonly #lastTerm: Term | undefined;
  /** `current` once the node has caught up with a leader, and so has its cluster time. */
  #phase: 'restarted' | 'current' | 'stopped' = 'restarted';
  /** The last note after the snapshot; undefined unless the search has succeeded. */
  #found: { readonly note: Uint8Array | undefined } | undefined;

  constructor(runtime: Runtime, state: DatedState, store: LogStore, parts: Parts) {
    const { raft } = parts;
    this.#runtime = runtime;
    this.#state = state;
    this.#parts = parts;
    this.#lastIndex = raft.lastIndex;
    this.#lastTerm = raft.termAt(raft.lastIndex);
    if (raft.lastIndex === raft.snapshotIndex) this.#found = { note: undefined };
    else this.#search(store);
  }

  /** The least cluster time of a term that this node begins now. */
  openingTime(): number {
    if (!this.#needsDate || this.#found === undefined) return 0;
    return this.#state.timeAt(this.#parts.peers.dates.confirmed, this.#found.note);
  }

  /** A leader's note adds this to its date, since the next start counts by the same clocks. */
  get clockLagMs(): number {
    return this.#parts.peers.dates.lagMs;
  }

  /** Call it for each applied note. The first after the start ends the downtime. */
  noted({ index, time }: Entry): void {
    if (this.#phase !== 'restarted' || index <= this.#lastIndex) return;
    const { keys, idleMs } = this.#state.overdueAt(time);
    if (keys === 0) return;
    const since = `by the date, ${ageText(idleMs)} have passed since the last write`;
    this.#runtime.environment.log('info', `the downtime has expired ${keys} of the keys: ${since}`);
  }

  /**
   * Whether the state may show something that has expired in an outage. The first entry of a term
   * is no command, so the state learns its time only from the command that the leader adds next.
   */
  get hasOverdue(): boolean {
    this.tick();
    const { applier, clock } = this.#parts;
    if (this.#state.hasOverdueAt(Math.max(applier.time, clock.timeAfterFreeze))) return true;
    if (this.#phase !== 'restarted') return false;
    const date = this.#runtime.environment.date?.() ?? 0;
    return this.#state.hasOverdueAt(this.#state.timeAt(date, undefined));
  }

  tick(): void {
    const { raft, applier } = this.#parts;
    if (this.#phase !== 'restarted' || raft.leader === undefined || raft.isBehind) return;
    if (raft.termAt(applier.index) === raft.term) this.#phase = 'current';
  }

  stop(): void {
    this.#phase = 'stopped';
  }

  /** False once a leader has changed the log, since its entries may have later notes. */
  get #needsDate(): boolean {
    const { raft } = this.#parts;
    if (this.#phase !== 'restarted' || raft.lastIndex !== this.#lastIndex) return false;
    return raft.termAt(raft.lastIndex) === this.#lastTerm;
  }

  /** The log is applied only after an election, which is too late to learn its last note. */
  #search(store: LogStore): void {
    const { permit } = this.#parts;
    const found = (note: Uint8Array | undefined): void => {
      this.#found = { note };
      permit.allow('downtime');
    };
    const failed = (error: unknown): void => {
      const text = `the downtime may not count for TTLs: ${messageOf(error)}`;
      if (this.#needsDate) this.#runtime.environment.log('warn', text);
      permit.allow('downtime');
    };
    permit.forbid('downtime');
    settle(this.#runtime, this.#lastNote(store), found, failed);
  }

  async #lastNote(store: LogStore): Promise<Uint8Array | undefined> {
    const first = this.#parts.raft.snapshotIndex + 1;
    let note: Uint8Array | undefined;
    for (let last: number = this.#lastIndex; last >= first && !note; last -= WINDOW_ENTRIES) {
      let next = Math.max(first, last - WINDOW_ENTRIES + 1);
      while (next <= last && this.#needsDate) {
        const entries = await store.slice(next as LogIndex, last as LogIndex, MIB);
        for (const entry of entries) note = noteIn(entry) ?? note;
        next = entries.at(-1)!.index + 1;
        await nextIteration(this.#runtime.environment);
      }
    }
    // Copied, so that it does not retain the block that was read.
    return note && new Uint8Array(note);
  }
}
