/**
 * Fires the timers and schedules that are pending when a run ends. A simulated cluster would need
 * hours of real time for a month, so one copy of its state leaps from one due time to the next.
 */
import { finish } from '../../src/base/index.ts';
import { liveWithPrefix } from '../../src/registry/commands/live-keys.ts';
import { EntryApplier } from '../../src/registry/entry-applier.ts';
import type { HostedMachine } from '../../src/registry/index.ts';
import { SessionLeases } from '../../src/registry/leader/leases.ts';
import { MachineTasks } from '../../src/registry/leader/machine-tasks.ts';
import { ResultPool } from '../../src/registry/result-pool.ts';
import { BARE_HEADER, encodeCommand } from '../../src/registry/schema/codec/command.ts';
import { isDatedTimer } from '../../src/registry/schema/reserved-keys.ts';
import { SnapshotReader } from '../../src/registry/snapshot/snapshot-reader.ts';
import type { RegistryState } from '../../src/registry/state.ts';
import type { SimulatedCluster } from '../simulation/cluster.ts';

/** Each round fires the timers that the round before has set, and each schedule once more. */
const ROUNDS = 3;
/** With more due times than this in a round, several timers share a leap. */
const MAX_LEAPS = 200;
/** The beginnings of the keys of timers, without and with a date. */
const TIMER_PREFIXES = ['\0w', '\0c'];
const TICK = encodeCommand(BARE_HEADER, { type: 'tick' });

/** `machines` are new ones, for the copy. */
export function firePendingTimers(
  cluster: SimulatedCluster,
  machines: ReadonlyMap<string, HostedMachine>,
): void {
  const [node] = cluster.running().toSorted((a, b) => b.raft.appliedIndex - a.raft.appliedIndex);
  const backup = node?.application.backup?.();
  if (node === undefined || backup === undefined) return;
  const reader = new SnapshotReader({ known: machines, jobs: undefined });
  for (const chunk of backup.chunks()) reader.push(chunk);
  const state = reader.finishWithMachines();
  const entries = new EntryApplier(state, new ResultPool(), new SessionLeases(() => state));
  const tasks = new MachineTasks(() => state);
  const { term } = node.raft.status();
  let index: number = node.raft.appliedIndex;
  const apply = (command: Uint8Array, time = state.store.time): void => {
    const applied = entries.apply(command, { index: ++index, term, time }, false);
    if (!(applied instanceof Uint8Array)) finish(applied);
  };
  for (let round = 0; round < ROUNDS; round++) {
    for (let plans = tasks.plans(); plans !== undefined; plans = tasks.plans()) apply(plans);
    for (const time of dueTimes(state)) {
      do apply(TICK, time);
      while (state.dueEntry !== undefined);
    }
  }
}

/** The cluster times at which timers are due, in ascending order. */
function dueTimes({ store, dates }: RegistryState): readonly number[] {
  const timers = TIMER_PREFIXES.flatMap((prefix) => finish(liveWithPrefix(store, prefix)));
  const times = timers.flatMap(({ key, latest: { expiresAt } }) => {
    return expiresAt === undefined ? [] : expiresAt - (isDatedTimer(key) ? dates.origin : 0);
  });
  const sorted = [...new Set(times)].toSorted((a, b) => a - b);
  const gap = Math.ceil(sorted.length / MAX_LEAPS);
  return sorted.filter((_, i) => (sorted.length - 1 - i) % gap === 0);
}
