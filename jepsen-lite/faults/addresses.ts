/** Nodes that restart at other addresses, or with other peer lists than before. */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import type { AddressFault, Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

const MOVING = 0.6;

/** All nodes move at once, each with a list of the other nodes' current addresses. */
export function drawMoveOfAll(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  const atMs = Math.round(faultsMs * dice.between(0.1, 0.6));
  const forMs = Math.round(electionTimeoutMs * dice.magnitude(0.5, 4));
  return nodes.map((node) => {
    return { type: 'address', atMs, forMs, node, isNew: true, peers: 'today' };
  });
}

export function drawAddressChanges(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  for (let atMs = someMs(1, 10); atMs < faultsMs; atMs += someMs(4, 40)) {
    const peers = dice.pick<AddressFault['peers']>(['today', 'first', 'none']);
    const [node, isNew] = [dice.pick(nodes), dice.chance(MOVING)];
    faults.push({ type: 'address', atMs, forMs: someMs(0.05, 4), node, isNew, peers });
  }
  // Then all nodes move at once, each with a list of the current addresses. Earlier lists may be
  // stale, so every node gets a new one first.
  for (const atMs of [0.4, 0.7, 0.75].map((part) => Math.round(part * faultsMs))) {
    for (const [i, node] of nodes.entries()) {
      const early = atMs - Math.round((nodes.length - i) * 2 * electionTimeoutMs);
      const fault = { type: 'address', node, peers: 'today' } as const;
      faults.push({ ...fault, atMs: Math.max(0, early), forMs: someMs(0.05, 0.5), isNew: false });
      faults.push({ ...fault, atMs, forMs: someMs(0.05, 4), isNew: true });
    }
  }
  return faults;
}
