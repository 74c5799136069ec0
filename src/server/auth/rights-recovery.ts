/**
 * Prevents a node from enforcing older permissions than it did before a restart or a reinstall.
 *
 * A node starts with the state of its snapshot, or with an empty one. Requests that it authorizes
 * locally wait until it has applied every permission change that an earlier run may have applied.
 * That requires a leader. If the log has no such change after the snapshot, no leader is needed, so
 * the node still admits users and operators during an outage.
 */
import { HoldfastError, supports } from '../../base/index.ts';
import type { RaftNode } from '../../node/index.ts';
import { rightsChangeIn, type RegistryView } from '../../registry/index.ts';

export type RecoveringNode = Pick<
  RaftNode,
  'appliedIndex' | 'level' | 'readBarrier' | 'replayTarget' | 'unreplayed'
>;

/**
 * The log indexes of the last permission changes still to be replayed: for any user, and for
 * guests. 0 if there is no such change.
 */
interface LastChanges {
  any: number;
  ofGuests: number;
}

type Done = (error: HoldfastError | undefined) => void;

/** The timeout of the read barrier. It is short, so that clients have time to try another node. */
const BARRIER_MS = 2_000;
const NOT_READ: LastChanges = { any: Infinity, ofGuests: Infinity };

export class RightsRecovery {
  readonly #node: RecoveringNode;
  readonly #registry: Pick<RegistryView, 'rights'>;
  #isComplete = false;
  #lastChanges = NOT_READ;
  #reading: Promise<void> | undefined = undefined;

  constructor(node: RecoveringNode, registry: Pick<RegistryView, 'rights'>) {
    this.#node = node;
    this.#registry = registry;
  }

  /**
   * Whether the applied permissions and logins are at least as new as in any earlier run of this
   * node.
   */
  get isComplete(): boolean {
    return (this.#isComplete ||= this.#hasApplied(this.#lastChanges.any));
  }

  /**
   * Whether guests have all permissions, and no earlier run of this node can have applied an entry
   * that revokes them.
   */
  get isOpen(): boolean {
    const { isOpen } = this.#registry.rights;
    return isOpen && (this.isComplete || this.#hasApplied(this.#lastChanges.ofGuests));
  }

  /** Whether the applied state is recent enough to authorize requests. */
  get canAuthorize(): boolean {
    return this.isComplete || this.isOpen;
  }

  /**
   * Whether this node does not know yet how far it had applied the log before its restart: while it
   * starts, and on an empty store until the cluster has filled it.
   */
  get isBlank(): boolean {
    return !this.isComplete && this.#node.replayTarget === Infinity;
  }

  #hasApplied(lastChange: number): boolean {
    const { replayTarget = 0, appliedIndex, level = 0 } = this.#node;
    if (replayTarget === Infinity) return false;
    return !supports(level, 'authorization') || appliedIndex >= Math.min(replayTarget, lastChange);
  }

  /** Marks recovery as complete. Called after a successful linearizable read barrier. */
  caughtUp(): void {
    this.#isComplete = true;
  }

  /**
   * Calls `done` once the getter named by `property` returns true, or with the error that prevents
   * that.
   */
  when(property: 'canAuthorize' | 'isComplete', done: Done): void {
    if (this[property]) return done(undefined);
    const proceed = (): void => (this[property] ? done(undefined) : this.#awaitLeader(done));
    if (this.isBlank || this.#lastChanges !== NOT_READ) return proceed();
    this.#reading ??= this.#readLog();
    void this.#reading.then(proceed);
  }

  async #readLog(): Promise<void> {
    const last = { any: 0, ofGuests: 0 };
    try {
      for await (const entries of this.#node.unreplayed!()) {
        for (const { type, data, index } of entries) {
          const change = type === 'command' ? rightsChangeIn(data) : undefined;
          if (change !== undefined) last.any = index;
          if (change === 'guests') last.ofGuests = index;
        }
      }
      this.#lastChanges = last;
    } catch {
      // The node reports store failures itself. The next request retries the read.
      this.#reading = undefined;
    }
  }

  #awaitLeader(done: Done): void {
    const passed: Done = (error) => {
      if (error === undefined) this.caughtUp();
      done(error === undefined || this.isComplete ? undefined : notRecovered(error));
    };
    this.#node.readBarrier('linearizable', passed, { timeoutMs: BARRIER_MS });
  }
}

function notRecovered(cause: HoldfastError): HoldfastError {
  const rule =
    'this node serves no clients until it has received users and roles from a leader, so ' +
    'try another node';
  const { code, message, fields } = cause;
  return new HoldfastError(code, `${rule}. Cause: ${message}`, { fields, cause });
}
