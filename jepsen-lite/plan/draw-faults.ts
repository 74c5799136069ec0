/** Generates the fault schedule for a plan's run from its seed, before the run begins. */
import { unreachable } from '../../src/base/index.ts';
import { drawFault } from '../faults/draw-faults.ts';
import { LEADER, type Fault } from '../faults/fault.ts';
import { overTcp } from '../faults/over-tcp.ts';
import { bothDirections } from '../faults/partition-links.ts';
import type { FaultGroup } from '../real/fault-groups.ts';
import type { RandomSource } from '../simulation/random.ts';

/** The groups of faults that any program can have. */
export type PlanGroup = Extract<FaultGroup, 'kill' | 'pause' | 'partition' | 'disk'>;
export const PLAN_GROUPS: readonly PlanGroup[] = ['kill', 'pause', 'partition', 'disk'];

const KINDS = [
  'crash',
  'powerLoss',
  'pause',
  'partition',
  'slowLink',
  'weather',
  'clientCut',
  'disk',
] as const;

/** A fault that any program can have. */
export type PlanFault = Extract<Fault, { type: (typeof KINDS)[number] }>;
type Kinds = readonly PlanFault['type'][];

export function isPlanFault(fault: Fault): fault is PlanFault {
  return KINDS.some((kind) => kind === fault.type);
}

/** The groups are used in rotation; one that is listed twice occurs twice as often. */
const ROTATION: readonly PlanGroup[] = ['kill', 'kill', 'pause', 'partition', 'disk'];
const ONE_NODE: Readonly<Record<PlanGroup, Kinds>> = {
  kill: ['crash'],
  pause: ['pause'],
  partition: ['clientCut'],
  disk: ['disk'],
};
const SEVERAL_NODES: Readonly<Record<PlanGroup, Kinds>> = {
  kill: ['crash', 'crash', 'crash', 'powerLoss'],
  pause: ['pause'],
  partition: ['partition', 'partition', 'partition', 'slowLink', 'weather', 'clientCut'],
  disk: ['disk'],
};

export interface PlanFaults {
  readonly nodes: readonly string[];
  readonly clients: number;
  readonly faultsMs: number;
  /** The average interval between the starts of two faults, in ms. */
  readonly everyMs: number;
  readonly groups: readonly PlanGroup[];
}

/**
 * Draws all faults of a run. The groups are used in rotation, so that even a short run has each of
 * them.
 */
export function drawPlanFaults(dice: RandomSource, options: PlanFaults): Fault[] {
  const { nodes, clients, faultsMs, everyMs, groups } = options;
  if (groups.length === 0) return [];
  const targets = { nodes, clients, faultsMs, electionTimeoutMs: everyMs / 2, clocksMayPart: true };
  const rotation = roundRobin(dice, () => ROTATION.filter((group) => groups.includes(group)));
  const kinds = new Map(
    groups.map((group) => [group, roundRobin(dice, () => kindsOf(nodes, [group]))]),
  );
  const faults: Fault[] = [];
  for (let roundMs = 0; roundMs < faultsMs; roundMs += everyMs) {
    const atMs = Math.round(roundMs + everyMs * dice.between(0.1, 0.5));
    // Most faults are short, so that the program can recover before the next one.
    const forMs = Math.round(everyMs * dice.magnitude(0.05, 0.8));
    const kind = kinds.get(rotation())!();
    const drawn = drawFault(kind, { dice, targets, atMs, forMs });
    if (atMs < faultsMs && isPlanFault(drawn)) faults.push(forAnyProgram(dice, nodes, drawn));
  }
  return faults;
}

/** Returns one item after another, and reshuffles after each full round. */
function roundRobin<T>(dice: RandomSource, all: () => readonly T[]): () => T {
  let left: T[] = [];
  return () => {
    if (left.length === 0) left = dice.shuffled(all());
    return left.pop()!;
  };
}

/** Returns the fault kinds of these groups that apply to a program with this many nodes. */
export function kindsOf(nodes: readonly string[], groups: readonly PlanGroup[]): Kinds {
  return groups.flatMap((group) => (nodes.length === 1 ? ONE_NODE : SEVERAL_NODES)[group]);
}

/**
 * Adapts a fault to an unknown program. A fault aimed at the leader hits a random node instead.
 * Bytes are never corrupted, since few programs check what TCP already guarantees.
 */
function forAnyProgram(dice: RandomSource, nodes: readonly string[], fault: PlanFault): PlanFault {
  const one = dice.pick(nodes);
  const node = 'node' in fault && fault.node !== LEADER ? fault.node : one;
  switch (fault.type) {
    case 'crash':
      return { ...fault, node, power: false };
    case 'pause':
      return { ...fault, node, asleep: false };
    case 'disk':
      return { ...fault, node };
    case 'partition': {
      if (fault.shape !== 'leader') return fault;
      const others = nodes.filter((id) => id !== one);
      return { ...fault, shape: 'one', links: bothDirections([one], others) };
    }
    case 'weather':
      return overTcp({ ...fault, corrupt: 0 });
    case 'clientCut':
      return fault.how === 'corrupt' ? { ...fault, how: 'frame' } : fault;
    case 'powerLoss':
      return { ...fault, isKill: true };
    case 'slowLink':
      return fault;
    default:
      return unreachable(fault);
  }
}
