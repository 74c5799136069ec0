/** Operator actions on one node: quarantine, and reinstall (replacing its store). */
import { HoldfastError, unreachable, messageOf } from '../../base/index.ts';
import { isToBeEmptied, type CallOptions, type Environment } from '../../node/index.ts';
import type { MaintainAction } from '../../protocol/index.ts';
import type { ServerInstance } from './server-instance.ts';

export interface MaintainedServer {
  readonly instance: ServerInstance;
  readonly environment: Pick<Environment, 'setTimer' | 'log'>;
  /** Stops the current node instance, empties its store and starts a new one, in the background. */
  readonly restartEmpty: () => void;
}

const QUARANTINE =
  'this node is quarantined: its data may differ from that of the other nodes (see `holdfast ' +
  'verify`)';

/** How often a node checks for an interrupted reinstall. */
const RECHECK_MS = 1_000;
/**
 * Call options for resuming a reinstall. The timeout is short, so that a request lost with a
 * failing leader is retried soon.
 */
const RESUMED = { timeoutMs: 3_000 };

export class Maintenance {
  readonly #server: MaintainedServer;
  #reinstalling = false;
  /** The interrupted reinstall that this node has resumed. */
  #resumed: Promise<void> | undefined = undefined;
  /** The node instance whose store is being replaced. */
  #emptied: ServerInstance | undefined = undefined;
  #stopped = false;
  #cancelTimer: () => void = () => undefined;
  /** Whether the node is quarantined only because a reinstall was interrupted. */
  #isInterrupted = false;

  constructor(server: MaintainedServer) {
    this.#server = server;
  }

  /**
   * Checks periodically, until `stop`, for a reinstall that a timeout or a process exit
   * interrupted, and resumes it. The cluster has already given up this node's store and would never
   * refill it, so the node would remain a learner, and no other node could be reinstalled.
   */
  watch(): void {
    if (this.#stopped) return;
    this.#cancelTimer = this.#server.environment.setTimer(RECHECK_MS, () => {
      this.#resume();
      this.watch();
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#cancelTimer();
  }

  #resume(): void {
    const { instance, environment } = this.#server;
    if (this.#reinstalling || instance === this.#emptied) return;
    if (!isToBeEmptied(instance.node.status())) {
      // No reinstall is pending. If one was interrupted, its membership change was never committed,
      // so this node can serve again.
      if (this.#isInterrupted) this.#endQuarantine();
      return;
    }
    environment.log('info', 'the repair that resyncs this node was interrupted: resuming it');
    const reinstalled = this.maintain('reinstall', RESUMED);
    this.#resumed = reinstalled;
    const over = (): void => {
      this.#resumed = undefined;
    };
    reinstalled.then(over, (error: unknown) => {
      over();
      const why = messageOf(error);
      const remedy = 'The node retries by itself';
      environment.log('warn', `the repair of this node is postponed: ${why}. ${remedy}`);
    });
  }

  async maintain(action: MaintainAction, options: CallOptions): Promise<void> {
    // An operator who repeats the request gets the result of the resumed reinstall.
    if (action === 'reinstall' && this.#resumed !== undefined) return await this.#resumed;
    if (this.#reinstalling)
      throw rejected('it is already being wiped and resynced; wait until it has rejoined');
    switch (action) {
      case 'quarantine':
        this.#isInterrupted = false;
        return await this.#quarantine(options);
      case 'endQuarantine':
        return this.#endQuarantine();
      case 'reinstall':
        this.#reinstalling = true;
        try {
          await this.#reinstall(options);
        } finally {
          this.#reinstalling = false;
        }
        return undefined;
      default:
        return unreachable(action);
    }
  }

  async #quarantine(options: CallOptions): Promise<void> {
    const { node, service } = this.#server.instance;
    const { membership, role } = node.status();
    const others = membership?.voters.filter((voter) => voter !== node.id) ?? [];
    if (others.length === 0) throw rejected('it is the only voter; add another first');
    service.quarantine(QUARANTINE);
    if (role === 'leader') {
      try {
        await node.transfer(undefined, options);
      } catch {
        // A failed transfer is harmless: `suspendCampaigns` below steps down even without a
        // successor.
      }
    }
    node.suspendCampaigns(QUARANTINE);
  }

  #endQuarantine(): void {
    this.#isInterrupted = false;
    const { node, service } = this.#server.instance;
    service.quarantine(undefined);
    node.suspendCampaigns(undefined);
  }

  /**
   * Throws unless the node could reconnect to the other voters, as it must once its store is empty.
   */
  async #checkReturn(): Promise<void> {
    const { node, whyCannotRejoin } = this.#server.instance;
    const { membership } = node.status();
    const others = membership?.voters.filter((voter) => voter !== node.id) ?? [];
    const why = await whyCannotRejoin?.(others);
    if (why !== undefined) throw rejected(`once wiped, it would fail to rejoin, because ${why}`);
  }

  /**
   * Empties this node's store and restarts the node. First the cluster stops relying on the store,
   * which requires all other voters to be reachable and to hold all data. The node does not vote
   * from then on, so a crash at any later point cannot lose an acknowledged write.
   */
  async #reinstall(options: CallOptions): Promise<void> {
    const { node, service } = this.#server.instance;
    const { id } = node;
    await this.#checkReturn();
    const wasServing = service.quarantined === undefined || this.#isInterrupted;
    await this.#quarantine(options);
    try {
      if (node.status().membership?.voters.includes(id) === true) {
        await node.changeMembership({ type: 'standDown', id }, options);
      }
    } catch (error) {
      if (wasServing) this.#endQuarantine();
      throw error;
    }
    const { storeId } = node.status();
    this.#isInterrupted = wasServing;
    await node.changeMembership({ type: 'giveUpStore', id, storeId }, options);
    this.#isInterrupted = false;
    this.#emptied = this.#server.instance;
    this.#server.restartEmpty();
  }
}

function rejected(why: string): HoldfastError {
  return new HoldfastError('membership-refused', `cannot take this node out of service: ${why}`);
}
