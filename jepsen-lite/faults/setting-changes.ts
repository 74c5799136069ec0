/** Settings that are changed by restarts, of one node after the other or of many at once. */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import type { Fault, SettingsFault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

/** The share of nodes that become leader directly after their change, and are then cut off. */
const LEADING = 0.7;
/** The share of changes for which all nodes but the leader, which is cut off, restart at once. */
const AT_ONCE = 0.3;
/** The largest factor by which a change multiplies a setting. */
const MAX_TIMEOUT_FACTOR = 10;
const FACTORS = [1, 1, 3, 6, MAX_TIMEOUT_FACTOR] as const;

/** Draws one round of setting changes after another, until the fault phase ends. */
export function drawSettingChanges(
  dice: RandomSource,
  targets: FaultTargets,
  initial: SettingsFault['settings'],
): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  let atMs = someMs(1, 10);
  while (atMs < faultsMs) {
    const settings = drawSettings(dice, initial);
    if (dice.chance(AT_ONCE)) {
      faults.push(...drawChangeAtOnce(dice, targets, settings, atMs));
      atMs += someMs(20, 60);
      continue;
    }
    for (const node of dice.shuffled(nodes)) {
      const timed = { atMs, forMs: someMs(0.05, 2) };
      faults.push({ type: 'settings', ...timed, node, settings });
      atMs += timed.forMs + someMs(1, 10);
      if (!dice.chance(LEADING)) continue;
      faults.push({ type: 'transfer', atMs, forMs: 0, to: node });
      atMs += someMs(0.2, 3);
      const cut = { type: 'partition', shape: 'leader', links: [], flapMs: 0 } as const;
      faults.push({ ...cut, atMs, forMs: someMs(1, 12) });
      atMs += someMs(1, 12);
    }
    atMs += someMs(1, 30);
  }
  return faults.filter((fault) => fault.atMs < faultsMs);
}

/**
 * Cuts off the leader, and restarts all other nodes with the new settings at once. No reachable
 * node is left to report the former settings.
 */
function drawChangeAtOnce(
  dice: RandomSource,
  { nodes, electionTimeoutMs }: FaultTargets,
  settings: SettingsFault['settings'],
  atMs: number,
): Fault[] {
  const someMs = durationsOf(dice, electionTimeoutMs);
  const [leader = '', ...others] = dice.shuffled(nodes);
  const cutAtMs = atMs + someMs(0.5, 10);
  const cut = { type: 'partition', shape: 'leader', links: [], flapMs: 0 } as const;
  return [
    { type: 'transfer', atMs, forMs: 0, to: leader },
    { ...cut, atMs: cutAtMs, forMs: someMs(5, 15) },
    ...others.map((node): Fault => {
      const timed = { atMs: cutAtMs + someMs(0.01, 0.3), forMs: someMs(0.05, 0.3) };
      return { type: 'settings', ...timed, node, settings };
    }),
  ];
}

/**
 * Draws new settings. The election timeout is at least the initial one, and heartbeats stay
 * frequent enough for the node with the shortest timeout.
 */
function drawSettings(
  dice: RandomSource,
  { electionTimeoutMs, heartbeatMs, tickMs }: SettingsFault['settings'],
): SettingsFault['settings'] {
  const factor = dice.pick(FACTORS);
  return {
    electionTimeoutMs: factor * electionTimeoutMs,
    heartbeatMs: dice.pick([heartbeatMs, heartbeatMs / 2]),
    tickMs: dice.pick([tickMs, tickMs / 2]),
  };
}
