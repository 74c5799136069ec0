/** Requires that the newer code of a test with `earlier` becomes active. */
import type { SimulatedCluster } from '../simulation/cluster.ts';

/** The election timeouts that a healed cluster has for this, beyond `levelDelayMs`. */
const WAIT_TIMEOUTS = 100;

export async function checkVersionsActive(cluster: SimulatedCluster): Promise<void> {
  const { world, violations, configuration } = cluster;
  const { electionTimeoutMs = 1_000, levelDelayMs = 60_000 } = configuration.settings;
  const deadline = world.now + 2 * levelDelayMs + WAIT_TIMEOUTS * electionTimeoutMs;
  for (let waits = waitsIn(cluster); waits.length > 0; waits = waitsIn(cluster)) {
    // Only the nodes that have run a migration since their start know its error.
    const failure = waits.find((text) => text.includes('migration failed'));
    if (failure !== undefined || world.now >= deadline) {
      violations.report('version-active', failure ?? waits[0]!);
    }
    if (violations.isOver) return;
    await world.runUntil(world.now + electionTimeoutMs, () => violations.isOver);
  }
}

function waitsIn(cluster: SimulatedCluster): readonly string[] {
  return cluster.running().flatMap(({ raft, isStarted }) => {
    const { machine, machines = [] } = isStarted ? raft.status() : {};
    const all = [...(machine === undefined ? [] : [{ ...machine, name: '' }]), ...machines];
    return all.flatMap(({ name, newest, waitsFor }) => {
      const what = name === '' ? 'the state machine' : `machine ${name}`;
      return waitsFor === undefined
        ? []
        : `version ${newest} of ${what} is not active: ${waitsFor}`;
    });
  });
}
