/** The commands that compare machines' results with the leader's digests, or accept a mismatch. */
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { REGISTRY } from '../machine-digests.ts';
import type { Revision } from '../schema/basics.ts';
import type { RegistryResult } from '../schema/types.ts';
import { after, type Progress } from '../steps.ts';
import { compactTo } from './compact.ts';
import { noteVersion, recordMachines } from './machine-versions.ts';
import { checkActive } from './machines.ts';

/** The most revisions that one command makes to raise the revision. */
const MAX_RAISE = 5_000;
/** The least that a revision from the date skips, in case the clock is behind. */
const LOST_REVISIONS = 10_000_000;

export function checkMachines(
  { state }: ExecutionContext,
  { machines, runtime }: CommandOf<'checkMachines'>,
): RegistryResult {
  const { digests, observer, known } = state.machines;
  const before = digests.diverged;
  for (const leaders of machines) digests.check(leaders, state.level);
  for (const name of digests.diverged.keys()) {
    if (before.has(name)) continue;
    digests.runtimes.set(name, [runtime, known.get(name)?.runtime]);
    observer?.diverged(digests.describe(name, state.level));
  }
  return { type: 'done', revision: state.commit() };
}

export function acceptMachine(
  context: ExecutionContext,
  command: CommandOf<'acceptMachine'>,
): Progress {
  const { machine, revision = 0 } = command;
  const { state } = context;
  const { store, compaction, machines } = state;
  const rejection = checkActive(state, machine);
  if (rejection !== undefined) return rejection;
  if (revision === 'date' && compaction.compactRevision < store.revision)
    return after(compactTo(compaction, store.revision), () => acceptMachine(context, command));
  const least = revision === 'date' ? 0 : revision;
  for (let left = MAX_RAISE; store.revision < least; state.commit()) {
    if (left-- === 0) return { type: 'done', revision: store.revision };
    recordMachines(state);
  }
  if (machines.digests.diverged.has(machine)) machines.observer?.accepted(machine);
  machines.digests.reset(machine);
  if (machines.digests.diverged.size === 1) machines.digests.reset(REGISTRY);
  // Before the skip, which would hide that a node's revision differs from the leader's.
  noteVersion(context, machine);
  if (revision === 'date') {
    const byDate = Math.floor(state.leaderClock) * 1_000;
    compaction.skipTo(Math.max(byDate, store.revision + LOST_REVISIONS) as Revision);
    recordMachines(state);
  }
  return { type: 'done', revision: state.commit() };
}
