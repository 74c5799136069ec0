/** A node that needs long to apply its log after a restart. */
import type { Cluster, Instance } from './cluster.ts';

const STEP_MS = 10;
/** With `STEP_MS` for each, applying them takes much longer than any election. */
const ENTRIES = 500;
const KEPT = { snapshotEveryEntries: 1e9, snapshotEveryBytes: 1e12 };

/** Settings with which the log is long after a restart. */
export const LONG_LOG: { readonly settings: Readonly<Record<string, number>> } = {
  settings: { ...KEPT, requestTimeoutMs: 60_000 },
};

export async function fillLog(cluster: Cluster, leader: Instance): Promise<void> {
  const calls = Array.from({ length: ENTRIES }, (_, i) => cluster.propose(leader, `c${i}`));
  await cluster.settled(...calls);
  await cluster.converged();
}

/** Restarts a node that then takes `STEP_MS` for each entry, and waits until it has begun. */
export async function restartSlow(cluster: Cluster, name: string): Promise<Instance> {
  await cluster.crash(name);
  const instance = cluster.start(name);
  const { machine, life, node } = instance;
  const { world } = cluster;
  const applyInSteps = (...command: Parameters<typeof machine.apply>): Iterator<undefined> =>
    (function* (): Generator<undefined, Uint8Array> {
      yield;
      return machine.apply(...command);
    })();
  const endsTurn = (): boolean => {
    life.pause(world.now + STEP_MS, false);
    return true;
  };
  Object.assign(machine, { applyInSteps });
  Object.assign(life, { endsTurn });
  await world.until(`${name} applies its log`, () => node.appliedIndex > 20);
  return instance;
}
