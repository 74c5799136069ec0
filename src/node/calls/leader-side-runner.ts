/**
 * Runs the state machine's `LeaderSide` while this node leads, and passes clients' queries to it.
 */
import { isBytes, type HoldfastError } from '../../base/index.ts';
import { levelOf, type Entry, type Raft, type Role, type Term } from '../../raft/index.ts';
import type { LeaderService } from './leader-queue.ts';
import type { Proposals } from './proposals.ts';
import type { Reads } from './reads.ts';
import type { ClusterView, LeaderSide } from '../runtime/leader-side.ts';
import { failure, settleAll, settleWaiter, type Waiter } from '../runtime/waiter.ts';

export interface LeaderSideRunnerOptions {
  readonly side: LeaderSide | undefined;
  /**
   * Called with the term when this node begins to lead, and with undefined when it stops: see
   * `NodeOptions`.
   */
  readonly onLeadership?: ((term: number | undefined) => void) | undefined;
  readonly stamp: () => number;
  readonly proposals: Proposals;
  readonly reads: Reads;
  /** Retries the queries on whichever node leads by then. */
  readonly retry: (waiters: readonly Waiter[]) => void;
  readonly deadline: () => number;
  /** Raises the level of a new cluster. Must precede every command of the leader's term. */
  readonly raiseLevel: () => void;
  /**
   * Whether a majority of the voters is connected, and all connected nodes were started with the
   * same configuration.
   */
  readonly isAgreed: () => boolean;
  /** Supplies the field of the same name in `ClusterView`. */
  readonly stateShare: () => number;
  /** Supplies the field of the same name in `ClusterView`. */
  readonly memoryLimit: () => ClusterView['memoryLimit'];
  /** Supplies the field of the same name in `ClusterView`. */
  readonly machines: () => ReadonlyMap<string, number>;
  /** Supplies the field of the same name in `ClusterView`. */
  readonly voters: () => NonNullable<ClusterView['voters']>;
  /** Whether the state can be read: no restore is running, and no command is partly applied. */
  readonly isReadable: () => boolean;
  readonly queued: () => readonly Entry[];
  /** See `Autopilot.rejection`. */
  readonly rejection: () => HoldfastError | undefined;
  /** Whether the log's seal is closed. */
  readonly isSealed: () => boolean;
}

export class LeaderSideRunner implements LeaderService {
  readonly #raft: Raft;
  readonly #options: LeaderSideRunnerOptions;
  /**
   * The leader side's view of the cluster. Its fields are lazy getters, since some are rarely read.
   */
  readonly #cluster: ClusterView;
  /** The term in which the state machine and the program were notified that this node leads. */
  #term: Term | undefined;
  /** The term for which `LeaderSide.opening` was called. */
  #opened: Term | undefined;
  /** The number of commands that the leader side has proposed and that have no result yet. */
  #pending = 0;
  #asking = 0;

  constructor(raft: Raft, options: LeaderSideRunnerOptions) {
    this.#raft = raft;
    this.#options = options;
    this.#cluster = {
      get isAgreed(): boolean {
        return options.isAgreed();
      },
      get level(): number {
        return levelOf(raft.membership);
      },
      get stateShare(): number {
        return options.stateShare();
      },
      get memoryLimit(): ClusterView['memoryLimit'] {
        return options.memoryLimit();
      },
      get machines(): ReadonlyMap<string, number> {
        return options.machines();
      },
      get voters(): NonNullable<ClusterView['voters']> {
        return options.voters();
      },
    };
  }

  /** The number of queries that wait for leadership to be confirmed. */
  get length(): number {
    return this.#asking;
  }

  /**
   * Activates the leader side once the first entry of this leader's term is applied: the state then
   * includes everything that earlier leaders committed.
   */
  applied(entry: Entry): void {
    const { term, role } = this.#raft;
    if (this.#term === term || role !== 'leader' || entry.term !== term) return;
    this.stop();
    this.#term = term;
    const { side, stamp, onLeadership } = this.#options;
    side?.elected(stamp());
    onLeadership?.(term);
  }

  roleChanged(role: Role): void {
    if (role !== 'leader') this.stop();
  }

  /** Called when this node steps down or leaves Raft. */
  stop(): void {
    if (this.#term === undefined) return;
    this.#term = undefined;
    this.#options.side?.deposed();
    this.#options.onLeadership?.(undefined);
  }

  /** Whether this node leads, and its leader side was activated in the current term. */
  get isActive(): boolean {
    return this.#raft.role === 'leader' && this.#term === this.#raft.term;
  }

  get servesQueries(): boolean {
    if (this.isActive || this.#raft.role !== 'leader') return this.isActive;
    const queued = this.#options.queued();
    // With an entry of this term, the queue has all that earlier leaders committed.
    if (queued.at(-1)?.term !== this.#raft.term) return false;
    const commands = queued.flatMap(({ type, data }) => (type === 'command' ? [data] : []));
    return this.#options.side?.servesEarly?.(commands) === true;
  }

  /** Milliseconds until the state machine's `due` has to be polled again. */
  get idleMs(): number {
    const { side, stamp } = this.#options;
    const { nextDueAt = Infinity } = side ?? {};
    return nextDueAt === Infinity || !this.isActive ? Infinity : nextDueAt - stamp();
  }

  /**
   * Proposes the entries that must precede all clients' commands in this term: the level of a new
   * cluster, and the commands of `opening`.
   */
  open(): void {
    if (this.#raft.role !== 'leader' || this.#opened === this.#raft.term) return;
    this.#opened = this.#raft.term;
    this.#options.raiseLevel();
    this.proposeOpening();
  }

  /** Proposes the commands of `opening`. Returns whether all of them are in the log. */
  proposeOpening(): boolean {
    const commands = this.#options.side?.opening?.(this.#cluster) ?? [];
    return (isBytes(commands) ? [commands] : commands).every((command) => this.#propose(command));
  }

  /** Proposes commands that are due; also called after each batch of applied entries. */
  tick(): void {
    this.open();
    const { side, stamp, isReadable } = this.#options;
    if (side === undefined || this.#pending > 0 || !this.isActive || !isReadable()) return;
    const command = side.due(stamp(), this.#cluster);
    if (command !== undefined) this.#propose(command);
  }

  #propose(command: Uint8Array): boolean {
    const { proposals, deadline } = this.#options;
    this.#pending += 1;
    const done = (): void => {
      this.#pending -= 1;
    };
    const waiter = {
      command,
      holder: undefined,
      done,
      batch: undefined,
      slot: 0,
      deadline: deadline(),
      arrivedAt: 0,
    };
    // Raft did not accept the command, because of a leadership transfer or backpressure.
    // `LeaderSide.due` will return it again.
    const isRejected = proposals.lead([waiter]).length > 0;
    if (isRejected) done();
    return !isRejected;
  }

  /** Returns the commands that the leader side accepts, and fails the others. */
  admit(waiters: Waiter[]): Waiter[] {
    const { side, rejection } = this.#options;
    if (side?.reject === undefined) return waiters;
    const ofAll = rejection();
    return waiters.filter((waiter) => {
      const error = ofAll ?? side.reject!(waiter.command);
      if (error !== undefined) settleWaiter(waiter, { type: 'error', error });
      return error === undefined;
    });
  }

  /** Confirms leadership once for all queries, then runs them on the leader side. */
  lead(waiters: Waiter[]): Waiter[] {
    const { side, reads } = this.#options;
    if (side === undefined) {
      const text = 'this state machine does not define `leaderSide`';
      settleAll(waiters, failure('invalid-argument', text));
      return [];
    }
    let deadline = 0;
    for (const waiter of waiters) deadline = Math.max(deadline, waiter.deadline);
    this.#asking += waiters.length;
    reads.add(
      'leadership',
      (error) => {
        this.#asking -= waiters.length;
        if (error === undefined) this.#serve(side, waiters);
        else settleAll(waiters, { type: 'error', error });
      },
      deadline,
    );
    return [];
  }

  #serve(side: LeaderSide, waiters: readonly Waiter[]): void {
    // Only the registry has a seal, so it is no part of the public interface.
    if (('isSealed' in side && side.isSealed === true) || this.#options.isSealed())
      return settleAll(waiters, failure('stopped', 'all replicas are stopping'));
    if (this.servesQueries) {
      const time = this.#options.stamp();
      for (const waiter of waiters) {
        settleWaiter(waiter, { type: 'ok', payload: side.query(waiter.command, time) });
      }
      return;
    }
    this.#options.retry(waiters.filter(({ batch }) => batch === undefined));
    settleAll(
      waiters.filter(({ batch }) => batch !== undefined),
      failure('not-leader', 'this node is no longer the leader'),
    );
  }
}
