import { JobsMachine } from '../../jobs/index.ts';
import { replayStore, type Environment, type ReplayedLog } from '../../node/index.ts';
import { RegistryStateMachine } from '../../registry/index.ts';
import { checkMachines, hostedMachinesOf } from './machine-options.ts';
import { checkSkipEntries, type ServerOptions } from './server-options.ts';
import { WallClock } from './wall-clock.ts';

export interface StoredRegistry extends ReplayedLog {
  readonly revision: number;
  /** Cluster time of the last command, in ms. Membership changes may have followed it. */
  readonly time: number;
  readonly chunks: AsyncIterable<Uint8Array>;
}

/**
 * Reads the registry of a stopped node from its store, which the caller closes. Requires the
 * cluster's state machines, since the log has commands for them.
 */
export async function readStoredRegistry(
  { store, machines, skipEntries }: Pick<ServerOptions, 'store' | 'machines' | 'skipEntries'>,
  environment: Environment,
): Promise<StoredRegistry> {
  const machine = new RegistryStateMachine({
    machines: hostedMachinesOf(checkMachines(machines)),
    jobs: new JobsMachine(),
  });
  const dates = new WallClock(() => Date.now(), machine);
  const log = await replayStore(store, machine, environment, dates, checkSkipEntries(skipEntries));
  const { revision, time } = machine.view;
  return { ...log, revision, time, chunks: machine.snapshot() };
}
