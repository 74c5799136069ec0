/** Draws all faults of a run, with their targets and times, from a seed, before the run begins. */
import { power, type RandomSource } from '../simulation/random.ts';
import { LEADER } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';
import { linksOf } from './partition-links.ts';
import { drawFaultSequences } from './fault-sequences.ts';
import type { ClientCutFault, DiskFault, Fault, PartitionShape } from './fault.ts';

/** The inputs for drawing a single fault. */
export interface Draw {
  readonly dice: RandomSource;
  readonly targets: FaultTargets;
  readonly atMs: number;
  readonly forMs: number;
}

type DrawFault = (draw: Draw) => Fault;

/**
 * Weights of the fault kinds that appear in more runs, and more often in a run. Other kinds weigh
 * 1.
 */
const FAVOURED: Readonly<Record<string, number>> = {
  crash: 3,
  partition: 3,
  weather: 3,
  slowLink: 2,
  disk: 2,
  membership: 2,
  transfer: 2,
};
/** Kinds that need more than one node. */
const NEEDS_PEERS: ReadonlySet<string> = new Set([
  'partition',
  'weather',
  'slowLink',
  'damage',
  'wipe',
  'oldDisk',
  'membership',
  'transfer',
]);
/**
 * The largest clock drift under which time-based guarantees must hold: clients leave this share of
 * a TTL unused (`DRIFT_SHARE` in `src/client/sessions/client-session.ts`).
 */
export const DECLARED_DRIFT: number = 1 / 64;
/** The largest drift of a clock's own rate. The rest of the declared drift is for clock jumps. */
export const MAX_RATE_DRIFT: number = 0.9 * DECLARED_DRIFT;
const PENDING_CRASHES = 10 / 11;

/**
 * Faults, sorted by the time they begin. Each seed has its own mix of kinds (swarm testing: a kind
 * that is left out cannot hide the effects of the others).
 */
export function drawFaults(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { electionTimeoutMs, faultsMs, nodes } = targets;
  const kinds = Object.keys(DRAWS).filter(
    (kind) => (nodes.length > 1 || !NEEDS_PEERS.has(kind)) && targets.kinds?.has(kind) !== false,
  );
  const share = dice.magnitude(0.15, 1);
  const weights = kinds.map((kind) =>
    dice.chance(power(share, 1 / (FAVOURED[kind] ?? 1)))
      ? dice.between(0.1, 1) * (FAVOURED[kind] ?? 1)
      : 0,
  );
  const meanGapMs = electionTimeoutMs * dice.magnitude(0.7, 8);
  const longestMs = electionTimeoutMs * dice.magnitude(1, 12);
  const faults: Fault[] = [];
  let atMs = meanGapMs * dice.random();
  while (atMs < faultsMs && weights.some((weight) => weight > 0)) {
    const forMs = Math.round(longestMs * dice.magnitude(0.02, 1));
    const draw = { dice, targets, atMs: Math.round(atMs), forMs };
    faults.push(drawFault(weighted(dice, kinds, weights), draw));
    atMs += -Math.log(1 - dice.random()) * meanGapMs;
  }
  if (nodes.length >= 3) faults.push(...drawFaultSequences(dice, targets));
  return faults
    .filter(({ type, atMs: at }) => at < faultsMs && targets.kinds?.has(type) !== false)
    .toSorted((a, b) => a.atMs - b.atMs);
}

/** Draws one fault of this kind. Throws if the kind is not listed in `DRAWS`. */
export function drawFault(kind: string, draw: Draw): Fault {
  const drawn = DRAWS[kind];
  if (drawn === undefined) throw new Error(`${kind} cannot be drawn alone`);
  return drawn(draw);
}

function weighted(
  dice: RandomSource,
  kinds: readonly string[],
  weights: readonly number[],
): string {
  let left = dice.random() * weights.reduce((sum, weight) => sum + weight, 0);
  const at = weights.findIndex((weight) => {
    left -= weight;
    return left < 0;
  });
  return kinds[Math.max(0, at)]!;
}

/** Returns the leader in 40% of the cases, otherwise a random node. */
function someNode({ dice, targets }: Draw): string {
  return dice.chance(0.4) ? LEADER : dice.pick(targets.nodes);
}

/** Makes half of all pauses, those with an odd duration, a sleep of the whole machine. */
function sleep({ forMs }: Draw): { readonly asleep?: true } {
  return forMs % 2 === 1 ? { asleep: true } : {};
}

const DRAWS: Readonly<Record<string, DrawFault>> = {
  partition: drawPartition,
  weather: ({ dice, atMs, forMs, targets }) => ({
    type: 'weather',
    atMs,
    forMs,
    loss: dice.chance(0.5) ? 0 : dice.magnitude(0.01, 0.4),
    duplicate: dice.chance(0.5) ? 0 : dice.magnitude(0.01, 0.4),
    delayMs: dice.chance(0.4) ? 0 : Math.round(targets.electionTimeoutMs * dice.magnitude(0.01, 1)),
    corrupt: dice.chance(0.6) ? 0 : dice.magnitude(0.002, 0.05),
  }),
  slowLink: ({ dice, atMs, forMs, targets }) => {
    const [from, to] = dice.shuffled(targets.nodes);
    const delayMs = Math.round(targets.electionTimeoutMs * dice.magnitude(0.05, 1.5));
    return { type: 'slowLink', atMs, forMs, from: from!, to: to!, delayMs };
  },
  crash: (draw) => ({
    type: 'crash',
    atMs: draw.atMs,
    forMs: draw.forMs,
    node: someNode(draw),
    whilePending: draw.dice.chance(PENDING_CRASHES),
    power: draw.dice.chance(0.6),
  }),
  powerLoss: ({ atMs, forMs }) => ({ type: 'powerLoss', atMs, forMs }),
  pause: (draw) => ({
    type: 'pause',
    atMs: draw.atMs,
    forMs: draw.forMs,
    node: someNode(draw),
    ...sleep(draw),
  }),
  clientPause: (draw) => {
    const { dice, atMs, forMs, targets } = draw;
    const client = dice.below(targets.clients);
    return { type: 'clientPause', atMs, forMs, client, ...sleep(draw) };
  },
  clientCut: ({ dice, atMs, forMs, targets }) => {
    const how = dice.pick<ClientCutFault['how']>(['reset', 'frame', 'corrupt', 'silence']);
    return { type: 'clientCut', atMs, forMs, client: dice.below(targets.clients), how };
  },
  clockRate: (draw) => {
    const { dice, atMs, forMs, targets } = draw;
    const apart = targets.clocksMayPart ? 0.5 : MAX_RATE_DRIFT;
    const rate = 1 + apart * dice.between(-1, 1);
    return { type: 'clockRate', atMs, forMs: 2 * forMs, node: someNode(draw), rate };
  },
  clockJump: (draw) => {
    const { dice, atMs, targets } = draw;
    const longest = targets.clocksMayPart ? 20 * targets.electionTimeoutMs : 1;
    const byMs = Math.round(longest * dice.magnitude(0.01, 1));
    return { type: 'clockJump', atMs, forMs: 0, node: someNode(draw), byMs };
  },
  disk: (draw) => ({
    type: 'disk',
    atMs: draw.atMs,
    forMs: draw.forMs,
    node: someNode(draw),
    how: drawDiskFault(draw),
  }),
  damage: (draw) => ({
    type: 'damage',
    atMs: draw.atMs,
    forMs: draw.forMs,
    node: someNode(draw),
    how: draw.dice.chance(0.7) ? 'bitFlip' : 'misdirected',
    where: draw.dice.random(),
  }),
  oldDisk: (draw) => ({
    type: 'oldDisk',
    atMs: draw.atMs,
    forMs: draw.forMs,
    node: someNode(draw),
  }),
  wipe: (draw) => ({ type: 'wipe', atMs: draw.atMs, forMs: draw.forMs, node: someNode(draw) }),
  membership: (draw) => ({
    type: 'membership',
    atMs: draw.atMs,
    forMs: 3 * draw.forMs,
    node: someNode(draw),
    how: draw.dice.pick(['demote', 'remove', 'join']),
  }),
  transfer: ({ dice, atMs, targets }) => {
    return { type: 'transfer', atMs, forMs: 0, to: dice.pick(targets.nodes) };
  },
};

function drawDiskFault({ dice, targets }: Draw): DiskFault['how'] {
  const type = dice.pick(['slow', 'stuck', 'error', 'full']);
  if (type === 'slow') {
    return { type, latencyMs: Math.round(targets.electionTimeoutMs * dice.magnitude(0.05, 3)) };
  }
  if (type === 'error') return { type, written: dice.chance(0.5) };
  return type === 'stuck' ? { type: 'stuck' } : { type: 'full' };
}

function drawPartition({ dice, targets, atMs, forMs }: Draw): Fault {
  const shapes: PartitionShape[] = ['one', 'halves', 'oneWay', 'leader', 'leader'];
  if (targets.nodes.length > 3) shapes.push('majorityRing', 'bridge');
  const shape = dice.pick(shapes);
  const links = linksOf(shape, dice.shuffled(targets.nodes));
  const flapMs = dice.chance(0.2)
    ? Math.round(targets.electionTimeoutMs * dice.magnitude(0.1, 2))
    : 0;
  return { type: 'partition', atMs, forMs, shape, links, flapMs };
}
