/** Makes the cluster's election timeout follow the setting that its nodes are started with. */
import { majority, type NodeId, type Raft } from '../../raft/index.ts';
import type { NodeSettings } from '../runtime/settings.ts';
import { wholeTimeout } from '../runtime/effective-settings.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Peers } from './peers.ts';

/**
 * Leases depend on the election timeout of all voters, so it is part of the membership. To change
 * it, operators restart the nodes with another setting, in any order and as quickly as they like:
 *
 *     a 400, b 400, c 400    the cluster has 400
 *     a 900, b 400, c 400    a follows the cluster
 *     a 900, b 900, c down   all that are connected agree, and are a majority: the leader takes 900
 *
 * Two majorities share a node, so the timeout changes only once for each change of the settings.
 */
export class ClusterTimeout {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #peers: Peers;
  readonly #ownMs: number;
  readonly #stamp: () => number;
  #loggedMs: number | undefined;

  constructor(
    runtime: Runtime,
    raft: Raft,
    peers: Peers,
    { own, stamp }: { readonly own: NodeSettings; readonly stamp: () => number },
  ) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#peers = peers;
    this.#ownMs = wholeTimeout(own);
    this.#stamp = stamp;
  }

  tick(): void {
    const { electionTimeoutMs } = this.#raft.membership;
    if (electionTimeoutMs === undefined) return;
    if (electionTimeoutMs !== this.#loggedMs) this.#log(electionTimeoutMs);
    // A new timeout needs the agreement of all connected nodes, this leader included. So there is
    // nothing to change if the leader's own setting is the active one.
    if (electionTimeoutMs === this.#ownMs || this.#raft.role !== 'leader') return;
    if (!this.#isAgreed()) return;
    const { voters, learners, promotable, members } = this.#raft.membership;
    const target = { voters, learners, promotable, members, electionTimeoutMs: this.#ownMs };
    this.#raft.changeMembership(target, this.#stamp());
  }

  #log(electionTimeoutMs: number): void {
    const { environment } = this.#runtime;
    const isChange = this.#loggedMs !== undefined;
    this.#loggedMs = electionTimeoutMs;
    const text = `electionTimeoutMs is ${electionTimeoutMs} in this cluster`;
    if (electionTimeoutMs === this.#ownMs) {
      if (isChange) environment.log('info', `${text} from now on`);
      return;
    }
    const how = `to change it, restart all nodes with ${this.#ownMs}`;
    environment.log('warn', `${text}, not ${this.#ownMs} as in the settings of this node: ${how}`);
  }

  /** Whether all connected members, and a majority of the voters, have the setting of this node. */
  #isAgreed(): boolean {
    const { voters, outgoing, members } = this.#raft.membership;
    const { id: own } = this.#runtime;
    const present = (id: NodeId): boolean => id === own || this.#peers.connected(id) !== undefined;
    const agrees = (id: NodeId): boolean =>
      id === own || this.#peers.connected(id)?.start.electionTimeoutMs === this.#ownMs;
    return (
      outgoing.length === 0 &&
      voters.filter(present).length >= majority(voters.length) &&
      (Object.keys(members) as NodeId[]).filter(present).every(agrees)
    );
  }
}
