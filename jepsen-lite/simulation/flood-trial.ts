/**
 * Checks that a cluster keeps its rate while many clients make more calls than it can serve. The
 * flood gets a cluster of its own, with the default settings, whose capacity is known.
 */
import type { SimulatedCluster } from './cluster.ts';
import { Flood } from './flood.ts';
import { RandomSource, randomFor } from './random.ts';

const COMMAND_MS = 2;
const CAPACITY = 1_000 / COMMAND_MS;
/** A backlog without a bound needs this long to outgrow the clients' timeouts. */
const BUILD_UP_MS = 6_000;
const MEASURED_MS = 4_000;
const MIN_RATE_SHARE = 0.7;
const MAX_UNKNOWN_SHARE = 0.01;

export async function tryFlood({ seed, violations }: SimulatedCluster): Promise<void> {
  if (violations.isOver) return;
  const dice = new RandomSource(randomFor(seed, 'flood'));
  const nodes = dice.pick([1, 3]);
  const clients = dice.pick([8, 32]);
  const times = dice.pick([2, 5, 10]);
  const flood = new Flood(seed, nodes, COMMAND_MS);
  await flood.start(clients);
  await flood.run(times * CAPACITY, BUILD_UP_MS);
  const rate = await flood.run(times * CAPACITY, MEASURED_MS);

  const { served, unknown, rejected } = flood.tally;
  const ended = served + unknown + rejected;
  const load = `${clients} clients send ${times} times the capacity of ${nodes} nodes`;
  const { first } = flood.cluster.violations;
  if (first !== undefined) {
    violations.report(first.check, `${load}, and ${first.message}`);
  } else if (rate < MIN_RATE_SHARE * CAPACITY) {
    violations.report('overload', `${load}, and get ${rate} of ${CAPACITY} calls a second`);
  } else if (unknown >= MAX_UNKNOWN_SHARE * ended) {
    violations.report('overload', `${load}, and ${unknown} of ${ended} outcomes are unknown`);
  }
}
