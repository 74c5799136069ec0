/**
 * The work of operators on releases: upgrades, downgrades while they are possible, and raising the
 * level.
 */
import { FIRST_LEVEL, NEWEST_LEVEL } from '../../src/base/index.ts';
import { levelOf } from '../../src/raft/index.ts';
import type { UpgradeFault } from '../faults/fault.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedHost } from './host.ts';
import type { MemberOperator } from './member-operator.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';

interface Operators {
  readonly members: MemberOperator;
  end(id: string, power: boolean): void;
}

export class ReleaseOperator {
  readonly #cluster: SimulatedCluster;
  readonly #operators: Operators;
  /** Nodes that were downgraded to an older release, which other nodes may not know yet. */
  readonly #wentBack = new Set<string>();

  constructor(cluster: SimulatedCluster, operators: Operators) {
    this.#cluster = cluster;
    this.#operators = operators;
  }

  change(host: SimulatedHost, { newestLevel, holdsLevel, power }: UpgradeFault): OperatorEffect {
    const { id } = host;
    const isBack = newestLevel < host.newestLevel;
    const why = isBack ? this.#downgradeSkipReason(host, newestLevel) : undefined;
    if (why !== undefined) return nothing(why);
    this.#operators.end(id, power);
    host.newestLevel = newestLevel;
    host.holdsLevel = holdsLevel;
    if (isBack) this.#wentBack.add(id);
    else this.#wentBack.delete(id);
    if (isBack) this.#cluster.sometimes.met('releaseTakenBack');
    return { targets: [id], undo: () => this.#cluster.start(id) };
  }

  /**
   * Returns the reason why the node must not be downgraded now: an older release cannot take part
   * once the cluster level has risen.
   */
  #downgradeSkipReason({ id, holdsLevel }: SimulatedHost, newestLevel: number): string | undefined {
    if (this.#cluster.levels.highest > newestLevel) return 'the level has risen';
    if (!holdsLevel) return `the level could rise while ${id} is away`;
    return this.#operators.members.isWaiting ? 'the level may be about to rise' : undefined;
  }

  raiseLevel(): OperatorEffect {
    const { members } = this.#operators;
    const membership = members.active();
    if (membership === undefined) return nothing('there is no leader');
    if (levelOf(membership) === NEWEST_LEVEL) return nothing('the level has risen already');
    const [back] = this.#wentBack;
    if (back !== undefined) return nothing(`${back} has gone back to an older release`);
    return members.raiseLevel();
  }
}

/** A difference in levels that remains after all faults were healed; undefined if there is none. */
export function levelDifference(cluster: SimulatedCluster): string | undefined {
  const hosts = [...cluster.hosts.values()].filter(({ node }) => node !== undefined);
  for (const { id, node } of hosts) {
    const { membership } = node!.raft.status();
    const [level, state] = [levelOf(membership ?? {}), node!.application.levels?.now()];
    if (state !== undefined && state !== level) {
      return `${id} is at level ${level}, and its state at level ${state}`;
    }
    const mayRise = hosts.every((one) => one.newestLevel > FIRST_LEVEL && !one.holdsLevel);
    const isSoon = cluster.configuration.settings.levelDelayMs !== undefined;
    if (level === FIRST_LEVEL && mayRise && isSoon) return 'the level has not risen';
  }
  return undefined;
}
