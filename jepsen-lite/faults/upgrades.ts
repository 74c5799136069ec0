/** An upgrade of the cluster from one release to the next, by restarting its nodes one by one. */
import { FIRST_LEVEL, NEWEST_LEVEL } from '../../src/base/index.ts';
import type { RandomSource } from '../simulation/random.ts';
import type { Fault } from './fault.ts';

export interface UpgradeTargets {
  /** The nodes that begin with the older release. */
  readonly nodes: readonly string[];
  readonly faultsMs: number;
  readonly electionTimeoutMs: number;
  /** Whether all nodes get the new release, and let the cluster level rise. */
  readonly mustFinish?: boolean;
}

/** The share of runs in which nodes hold back the cluster level until an operator raises it. */
const HELD = 0.3;
/** The share of nodes that return to the older release once before their final upgrade. */
const GOING_BACK = 0.2;
/** The share of runs in which one node keeps the older release. */
const UNFINISHED = 0.1;
/**
 * Among runs in which the cluster level rises automatically, the share in which an operator also
 * tries to raise it early.
 */
const IMPATIENT = 0.3;
const RAISES = 4;

/** Upgrades all nodes, spread over a part of the run. */
export function drawUpgrades(dice: RandomSource, targets: UpgradeTargets): Fault[] {
  const { nodes, faultsMs, electionTimeoutMs, mustFinish = false } = targets;
  const holdsLevel = dice.chance(HELD) && !mustFinish;
  const order = dice.shuffled(nodes);
  const upgraded = dice.chance(UNFINISHED) && !mustFinish ? order.slice(1) : order;
  const last = { newestLevel: NEWEST_LEVEL, holdsLevel };
  // A node that will be downgraded holds back the cluster level. Otherwise the level could rise
  // beyond what the older release supports.
  const steps = upgraded.flatMap((node) => [
    ...(dice.chance(GOING_BACK)
      ? [
          { node, newestLevel: NEWEST_LEVEL, holdsLevel: true },
          { node, newestLevel: FIRST_LEVEL, holdsLevel: false },
        ]
      : []),
    { node, ...last },
  ]);
  const fromMs = faultsMs * dice.between(0, 0.3);
  const gapMs = (faultsMs * dice.magnitude(0.05, 0.6)) / (steps.length + 1);
  const timeOf = (step: number): number => {
    return Math.min(faultsMs - 1, Math.round(fromMs + gapMs * (step + dice.random())));
  };
  const upgrades = steps.map((step, i): Fault => {
    const forMs = Math.round(electionTimeoutMs * dice.magnitude(0.05, 4));
    return { type: 'upgrade', atMs: timeOf(i), forMs, ...step, power: dice.chance(0.3) };
  });
  if (!holdsLevel && !dice.chance(IMPATIENT)) return upgrades;
  const raises = Array.from({ length: RAISES }, (_, i): Fault => {
    return { type: 'raiseLevel', atMs: timeOf(steps.length - 1 + i), forMs: 0 };
  });
  return [...upgrades, ...raises];
}
