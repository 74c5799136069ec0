/**
 * Checks that every acknowledged command is in the log, and that no command is there more often
 * than it was proposed. (The workloads check that the registry deduplicates a client's retries.)
 */
import type { CallResult, OwnState, RaftNode } from '../../src/node/index.ts';
import { LeaseSafety } from './lease-safety.ts';
import type { Sometimes } from './sometimes.ts';
import type { Violations } from './violations.ts';

interface Proposal {
  /**
   * How often the command was proposed to a node. `rejected` counts the calls that certainly had no
   * effect.
   */
  calls: number;
  rejected: number;
  inLog: number;
}

/** The bytes as a key for a map. */
function keyOf(command: Uint8Array): string {
  return Buffer.from(command.buffer, command.byteOffset, command.length).toString('latin1');
}

export class Acknowledgements {
  readonly #violations: Violations;
  readonly #sometimes: Sometimes;
  readonly #proposals = new Map<string, Proposal>();
  /**
   * The read consistencies that must never return stale data. Lease reads are included only if
   * clock drift is bounded.
   */
  readonly freshReads: Set<string> = new Set(['linearizable']);
  readonly leases: LeaseSafety;
  /** The last log index known to be committed. */
  lastCommitted: () => number = () => 0;

  constructor(violations: Violations, sometimes: Sometimes) {
    this.#violations = violations;
    this.#sometimes = sometimes;
    this.leases = new LeaseSafety(violations, sometimes);
  }

  /** Wraps the node, so that its proposals, reads and renewals are checked from now on. */
  watching(node: RaftNode): RaftNode {
    const propose: RaftNode['propose'] = (command, done, options) => {
      const key = keyOf(command);
      const proposal = this.#proposals.get(key) ?? { calls: 0, rejected: 0, inLog: 0 };
      this.#proposals.set(key, proposal);
      proposal.calls += 1;
      if (proposal.calls > 1) this.#sometimes.met('writeRepeated');
      const onResult = (result: CallResult): void => {
        this.#onResult(node.id, proposal, result);
        done(result);
      };
      node.propose(command, onResult, options);
    };
    return {
      id: node.id,
      clock: node.clock,
      propose,
      get isBehind() {
        return node.isBehind === true;
      },
      get appliedIndex() {
        return node.appliedIndex;
      },
      get level() {
        return node.level;
      },
      get replayTarget() {
        return node.replayTarget ?? 0;
      },
      unreplayed: () => node.unreplayed!(),
      start: () => node.start(),
      readBarrier: (consistency, done, options) => {
        const committed = this.lastCommitted();
        const checked: typeof done = (error) => {
          if (error === undefined && this.freshReads.has(consistency)) {
            this.#checkFresh(node, consistency, committed);
          }
          done(error);
        };
        node.readBarrier(consistency, checked, options);
      },
      ownState: () => this.#watchingState(node),
      leaderQuery: (request, done, options) =>
        node.leaderQuery(request, this.leases.watching(node.id, request, done), options),
      changeMembership: (change, options) => node.changeMembership(change, options),
      transfer: (to, options) => node.transfer(to, options),
      suspendCampaigns: (reason) => node.suspendCampaigns(reason),
      saveSnapshot: () => node.saveSnapshot(),
      saveForRestart: (signal, leftMs) => node.saveForRestart(signal, leftMs),
      compareStates: (options) => node.compareStates(options),
      status: () => node.status(),
      metrics: () => node.metrics(),
      waitForLeader: (options) => node.waitForLeader(options),
      stop: () => node.stop(),
    };
  }

  #watchingState(node: RaftNode): OwnState | undefined {
    const state = node.ownState?.();
    if (state === undefined) return undefined;
    let asked = '';
    return {
      suits: (consistency) => state.suits(consistency),
      ownsStore: () => state.ownsStore(),
      isReadable: (consistency, now) => {
        asked = consistency;
        return state.isReadable(consistency, now);
      },
      countRead: () => {
        if (this.freshReads.has(asked)) this.#checkFresh(node, asked, this.lastCommitted());
        state.countRead();
      },
    };
  }

  #onResult(node: string, proposal: Proposal, result: CallResult): void {
    if (result.type === 'ok') {
      if (proposal.inLog > 0) return;
      const text = `${node} acknowledged a command that was applied nowhere`;
      this.#violations.report('acknowledged-in-log', text, [node]);
    } else if (result.error.outcome === 'not-applied') {
      proposal.rejected += 1;
      this.#checkCount(node, proposal);
    }
  }

  /**
   * Checks that the node has applied everything that was committed on any node when the read began.
   */
  #checkFresh({ id, appliedIndex }: RaftNode, consistency: string, committed: number): void {
    if (appliedIndex >= committed) return;
    const text = `${id} let a ${consistency} read through when it had applied ${appliedIndex}`;
    const why = `entry ${committed} was committed before the read`;
    this.#violations.report('read-fresh', `${text}, though ${why}`, [id]);
  }

  /** Counts the command once for each index at which it is committed. */
  committed(node: string, command: Uint8Array): void {
    const proposal = this.#proposals.get(keyOf(command));
    if (proposal === undefined) return;
    proposal.inLog += 1;
    this.#checkCount(node, proposal);
  }

  #checkCount(node: string, { inLog, calls, rejected }: Proposal): void {
    if (inLog <= calls - rejected) return;
    const asked = `it was proposed ${calls} times, ${rejected} of them rejected`;
    const text = `a command stands ${inLog} times in the log, but ${asked}`;
    this.#violations.report('exactly-once', text, [node]);
  }
}
