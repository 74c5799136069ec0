/** Implements `OwnState`. Each condition has its counterpart on the path through `Reads`. */
import type { Consistency } from '../base/index.ts';
import type { Engine } from './engine.ts';
import type { MainLoop } from './main-loop.ts';
import type { OwnState } from './runtime/own-state.ts';

export class RunningState implements OwnState {
  readonly #engine: Engine;
  readonly #mainLoop: MainLoop;

  constructor(engine: Engine, mainLoop: MainLoop) {
    this.#engine = engine;
    this.#mainLoop = mainLoop;
  }

  suits(consistency: Consistency): boolean {
    const { raft, health, writer, context, earlierRuns } = this.#engine;
    if (raft.isBehind || health.unhealthy !== undefined) return false;
    if (consistency === 'local') return earlierRuns.isReached;
    if (raft.leader === undefined) return false;
    // The read would wait for this node's disk, which may be the slowest of the cluster.
    if (!writer.idle) return false;
    return consistency === 'linearizable' && raft.membership.voters.includes(context.runtime.id);
  }

  isReadable(consistency: Consistency, now: number): boolean {
    const { raft, applier, downtime, health, earlierRuns } = this.#engine;
    if (!applier.isReadable) return false;
    // Only a tick advances the time of TTLs, and notices that the process was frozen.
    if (this.#mainLoop.isTickDue(now) || downtime?.hasOverdue === true) return false;
    if (consistency === 'local') return earlierRuns.isReached;
    // A sole voter is its own quorum, so its lease depends on no clock.
    return health.isSoleVoter && applier.index >= (raft.leaseReadIndex() ?? Infinity);
  }

  ownsStore(): boolean {
    const { health, context } = this.#engine;
    return !health.isSoleVoter || context.options.store.ownershipLost?.() === undefined;
  }

  countRead(): void {
    this.#engine.context.runtime.instruments.reads.observe(0);
  }
}
