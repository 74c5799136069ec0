/**
 * Sequences of faults that belong together. Many failures need several faults in a certain order,
 * which independent random draws hardly ever produce.
 */
import type { RandomSource } from '../simulation/random.ts';
import { LEADER } from './fault.ts';
import type { DirectedLink, Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';
import { bothDirections } from './partition-links.ts';

/** The share of seeds that lose one leader after the other, in addition to their other faults. */
const SUCCESSIONS = 0.3;
/**
 * Among seeds whose clocks are trusted for leases, the share in which leaders receive responses
 * late.
 */
const LATE_RESPONSES = 0.4;
/**
 * The share of seeds in which all disks but one are slow together, like volumes of one storage
 * system.
 */
const SLOW_VOTERS = 0.15;
/** The share of seeds in which a node loses its disk just before its vote decides an election. */
const LOST_VOTES = 0.2;
/** The share of seeds in which machines sleep for longer than their sessions and leases last. */
const LONG_SLEEPS = 0.25;
/** The range of a client's sleep. It exceeds the TTL of client sessions, which is 2 s. */
const CLIENT_SLEEP_MS = [2_200, 4_000] as const;
/** The range of the gap between two faults, which lets clients acquire locks again. */
const AWAKE_MS = [1_000, 4_000] as const;

/** The share of seeds in which one clock of a machine jumps independently of its other clocks. */
const CLOCK_LEAPS = 0.25;
const LONGEST_LEAP_MS = 90 * 86_400_000;

/** The share of seeds in which no node reaches another for about one session TTL. */
const OUTAGES = 0.25;
const OUTAGE_MS = [1_800, 2_400] as const;

/** Draws zero or more fault sequences. The cluster must have at least three nodes. */
export function drawFaultSequences(dice: RandomSource, targets: FaultTargets): Fault[] {
  const faults: Fault[] = [];
  if (dice.chance(SUCCESSIONS)) faults.push(...drawSuccession(dice, targets));
  // Late responses test leader leases, which are used only if clocks are trusted.
  if (!targets.clocksMayPart && dice.chance(LATE_RESPONSES)) {
    faults.push(...drawLateResponses(dice, targets));
  }
  if (dice.chance(SLOW_VOTERS)) faults.push(...drawSlowVoters(dice, targets));
  if (dice.chance(LOST_VOTES)) faults.push(...drawLostVotes(dice, targets));
  if (dice.chance(LONG_SLEEPS)) faults.push(...drawLongSleeps(dice, targets));
  if (dice.chance(OUTAGES)) faults.push(...drawOutages(dice, targets));
  if (dice.chance(CLOCK_LEAPS)) faults.push(...drawClockLeaps(dice, targets));
  return faults;
}

/**
 * Leaders fail one after the other, each with entries that its successor lacks, and return while
 * later leaders fail. (Figure 8 of the Raft paper is such a sequence.)
 */
function drawSuccession(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { electionTimeoutMs, faultsMs } = targets;
  const faults: Fault[] = [];
  // Some leaders are lost before much is committed, so that entries of earlier terms remain
  // uncommitted for longer.
  const reignMs = Math.max(electionTimeoutMs * dice.magnitude(0.3, 4), targets.leastReignMs ?? 0);
  const awayMs = electionTimeoutMs * dice.magnitude(1, 8);
  const crashes = dice.pick([0, 0.5, 1]);
  const coups = dice.pick([0, 0, 0.5, 1]);
  for (let atMs = reignMs; atMs < faultsMs; atMs += reignMs * dice.between(0.6, 1.4)) {
    const forMs = Math.round(awayMs * dice.between(0.5, 1.5));
    const timed = { atMs: Math.round(atMs), forMs };
    if (dice.chance(coups)) {
      faults.push(...drawCoup(dice, targets, timed));
      continue;
    }
    faults.push(
      dice.chance(crashes)
        ? { type: 'crash', ...timed, node: LEADER, whilePending: false, power: dice.chance(0.5) }
        : { type: 'partition', ...timed, shape: 'leader', links: [], flapMs: 0 },
    );
  }
  return faults;
}

/**
 * Leadership is transferred, and the old leader is cut off before it learns the result. It still
 * believes that it leads while another node leads already, earlier than any timeout would allow.
 */
function drawCoup(
  dice: RandomSource,
  { nodes, electionTimeoutMs }: FaultTargets,
  { atMs, forMs }: { readonly atMs: number; readonly forMs: number },
): Fault[] {
  const laterMs = electionTimeoutMs * dice.magnitude(0.002, 0.1);
  return [
    { type: 'transfer', atMs, forMs: 0, to: dice.pick(nodes) },
    { type: 'partition', atMs: atMs + laterMs, forMs, shape: 'leader', links: [], flapMs: 0 },
  ];
}

/**
 * A leader receives its followers' responses late, and is then cut off. The responses are stale
 * when they arrive. Meanwhile the other nodes elect a new leader, and the old one does not notice
 * for as long as the delay.
 */
function drawLateResponses(
  dice: RandomSource,
  { nodes, electionTimeoutMs, faultsMs }: FaultTargets,
): Fault[] {
  const faults: Fault[] = [];
  let atMs = Math.round(electionTimeoutMs * dice.between(1, 4));
  while (atMs < faultsMs) {
    const to = dice.pick(nodes);
    const others = nodes.filter((node) => node !== to);
    const delayMs = Math.round(electionTimeoutMs * dice.between(0.3, 0.95));
    const slowAtMs = atMs + Math.round(electionTimeoutMs * dice.between(0.1, 1));
    const cutAtMs = slowAtMs + delayMs + Math.round(electionTimeoutMs * dice.between(0.1, 1));
    const forMs = 3 * electionTimeoutMs;
    const links = others.map((other): DirectedLink => [to, other]);
    faults.push({ type: 'transfer', atMs, forMs: 0, to });
    for (const from of others) {
      faults.push({ type: 'slowLink', atMs: slowAtMs, forMs: 2 * forMs, from, to, delayMs });
    }
    faults.push({ type: 'partition', atMs: cutAtMs, forMs, shape: 'oneWay', links, flapMs: 0 });
    atMs += Math.round(electionTimeoutMs * dice.between(8, 16));
  }
  return faults;
}

/**
 * All disks but one are slow when the leader is lost. Votes then take longer to become durable than
 * a candidate waits for them, and arrive late in its next election.
 */
function drawSlowVoters(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  const faults: Fault[] = [];
  let atMs = Math.round(electionTimeoutMs * dice.between(1, 8));
  while (atMs < faultsMs) {
    const forMs = Math.round(electionTimeoutMs * dice.between(4, 12));
    const latencyMs = Math.round(electionTimeoutMs * dice.between(0.8, 2.5));
    const quick = dice.pick(nodes);
    for (const node of nodes) {
      if (node === quick) continue;
      faults.push({ type: 'disk', atMs, forMs, node, how: { type: 'slow', latencyMs } });
    }
    const lostAtMs = atMs + Math.round(electionTimeoutMs * dice.between(0.1, 1));
    faults.push({
      type: 'partition',
      atMs: lostAtMs,
      forMs,
      shape: 'leader',
      links: [],
      flapMs: 0,
    });
    atMs += forMs + Math.round(electionTimeoutMs * dice.between(4, 12));
  }
  return faults;
}

/**
 * A bare majority acknowledges entries that the other nodes do not receive. One of its nodes loses
 * its disk, restarts at once, and is cut off from the rest of that majority while it catches up. If
 * its vote counted, it would now elect a node that lacks those entries.
 */
function drawLostVotes(
  dice: RandomSource,
  { nodes, electionTimeoutMs, faultsMs }: FaultTargets,
): Fault[] {
  const faults: Fault[] = [];
  let atMs = Math.round(electionTimeoutMs * dice.between(1, 4));
  while (atMs < faultsMs) {
    const order = dice.shuffled(nodes);
    const [leader, wiped] = [order[0]!, order[1]!];
    const majority = Math.floor(nodes.length / 2) + 1;
    const behind = order.slice(majority);
    const keepers = order.slice(0, majority).filter((node) => node !== wiped);
    const partAtMs = atMs + Math.round(electionTimeoutMs * dice.between(0.5, 1.5));
    // The wipe and the restart happen before the leader steps down. From then on it hears from no
    // quorum.
    const wipeAtMs = partAtMs + Math.round(electionTimeoutMs * dice.magnitude(0.03, 0.3));
    const awayMs = Math.round(electionTimeoutMs * dice.magnitude(0.01, 0.1));
    // A slow link delivers the log in parts, so that the node learns the membership before it has
    // caught up.
    const delayMs = Math.round(electionTimeoutMs * dice.magnitude(0.03, 0.3));
    const cutAtMs = wipeAtMs + Math.round(electionTimeoutMs * dice.between(0.3, 1.2));
    const endAtMs = cutAtMs + Math.round(electionTimeoutMs * dice.between(3, 8));
    const part = (fromMs: number, one: readonly string[], others: readonly string[]): Fault => ({
      type: 'partition',
      atMs: fromMs,
      forMs: endAtMs - fromMs,
      shape: 'halves',
      links: bothDirections(one, others),
      flapMs: 0,
    });
    faults.push(
      { type: 'transfer', atMs, forMs: 0, to: leader },
      part(partAtMs, keepers, behind),
      { type: 'wipe', atMs: wipeAtMs, forMs: awayMs, node: wiped },
      {
        type: 'slowLink',
        atMs: wipeAtMs,
        forMs: endAtMs - wipeAtMs,
        from: leader,
        to: wiped,
        delayMs,
      },
      part(cutAtMs, keepers, [wiped]),
    );
    atMs = endAtMs + Math.round(electionTimeoutMs * dice.between(4, 10));
  }
  return faults;
}

/**
 * A client or the leader sleeps until its locks or its leadership have passed to another process.
 * If it trusted a clock that stopped during the sleep, it would continue as if nothing had
 * happened.
 */
function drawLongSleeps(
  dice: RandomSource,
  { clients, electionTimeoutMs, faultsMs }: FaultTargets,
): Fault[] {
  const faults: Fault[] = [];
  let atMs = Math.round(dice.between(...AWAKE_MS));
  while (atMs < faultsMs) {
    const isClient = dice.chance(0.6);
    const forMs = Math.round(
      isClient ? dice.between(...CLIENT_SLEEP_MS) : electionTimeoutMs * dice.between(1.5, 5),
    );
    faults.push(
      isClient
        ? { type: 'clientPause', atMs, forMs, client: dice.below(clients), asleep: true }
        : { type: 'pause', atMs, forMs, node: LEADER, asleep: true },
    );
    atMs += forMs + Math.round(dice.between(...AWAKE_MS));
  }
  return faults;
}

/**
 * Cuts all links for about one session TTL. Clients consider their sessions lost, and then reach a
 * leader that still has them, since a new leader gives each session a full TTL.
 */
function drawOutages(dice: RandomSource, { nodes, faultsMs }: FaultTargets): Fault[] {
  const links = nodes.flatMap((from) =>
    nodes.filter((to) => to !== from).map((to) => [from, to] as const),
  );
  const faults: Fault[] = [];
  let atMs = Math.round(dice.between(...AWAKE_MS));
  while (atMs < faultsMs) {
    const forMs = Math.round(dice.between(...OUTAGE_MS));
    faults.push({ type: 'partition', atMs, forMs, shape: 'halves', links, flapMs: 0 });
    atMs += forMs + Math.round(dice.between(...AWAKE_MS));
  }
  return faults;
}

/** Clocks of clients and leaders show a wrong time for a while. */
function drawClockLeaps(dice: RandomSource, { clients, faultsMs }: FaultTargets): Fault[] {
  const faults: Fault[] = [];
  let atMs = Math.round(dice.between(...AWAKE_MS));
  while (atMs < faultsMs) {
    const forMs = Math.round(dice.between(...AWAKE_MS));
    const byMs = Math.round(LONGEST_LEAP_MS * dice.magnitude(1e-6, 1));
    const machine = dice.chance(0.8) ? dice.below(clients) : LEADER;
    const clock = dice.chance(0.7) ? 'uptime' : 'wall';
    faults.push({ type: 'clockLeap', atMs, forMs, machine, clock, byMs });
    atMs += forMs;
  }
  return faults;
}
