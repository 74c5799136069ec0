/** Reads the state of a stopped node from its store, which the caller closes. */
import { HoldfastError } from '../../base/index.ts';
import { JobsMachine } from '../../jobs/index.ts';
import { appliedIndexOf, captureState, replayStore, restoreError } from '../../node/index.ts';
import type { Environment, ReplayedLog, StateMachine } from '../../node/index.ts';
import { RegistryStateMachine } from '../../registry/index.ts';
import { checkMachines, hostedMachinesOf } from './machine-options.ts';
import { checkSkipEntries, type ServerOptions } from './server-options.ts';
import { storedKind, type StoredKind } from './stored-kind.ts';
import { WallClock } from './wall-clock.ts';

export interface StoredState extends ReplayedLog {
  /** 0 for a machine in place of the registry. */
  readonly revision: number;
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Lets the machine free what it kept for `chunks`. */
  end?(): Promise<void>;
}

const MISMATCHES = {
  'own-machine':
    'this store holds a state machine of your own, not a registry: give `backupStore` a new, ' +
    'empty one as the option `stateMachine`. For `holdfast recover`, export a function ' +
    '`stateMachine` that returns one from the file of --machines',
  registry:
    'this store holds a registry, not a state machine in its place: leave `stateMachine` out',
} as const;

/** Returns a check that fails for a store of this kind, whose backup would lack the state. */
function rejecting(kind: Exclude<StoredKind, 'unknown'>) {
  return async (store: ServerOptions['store']): Promise<void> => {
    if ((await storedKind(store)) !== kind) return;
    throw new HoldfastError('configuration-mismatch', MISMATCHES[kind]);
  };
}

/** Requires the cluster's state machines, since the log has commands for them. */
export async function readStoredRegistry(
  { store, machines, skipEntries }: Pick<ServerOptions, 'store' | 'machines' | 'skipEntries'>,
  environment: Environment,
): Promise<StoredState> {
  const machine = new RegistryStateMachine({
    machines: hostedMachinesOf(checkMachines(machines)),
    jobs: new JobsMachine(),
  });
  const log = await replayStore(store, machine, environment, {
    notes: new WallClock(() => Date.now(), machine),
    skipEntries: checkSkipEntries(skipEntries),
    check: rejecting('own-machine'),
  });
  // The registry's time is that of the last command. Membership changes may have followed it.
  const { revision, time } = machine.view;
  return { ...log, revision, time, chunks: machine.snapshot() };
}

/** Builds the state in `machine`, which has to be empty. */
export async function readStoredMachine(
  { store, skipEntries }: Pick<ServerOptions, 'store' | 'skipEntries'>,
  machine: StateMachine,
  environment: Environment,
): Promise<StoredState> {
  const keptIndex = appliedIndexOf(machine);
  if (keptIndex > 0) {
    const text = `stateMachine: it has applied log index ${keptIndex} already`;
    throw new HoldfastError('invalid-argument', `${text}: give a new one, on an empty database`);
  }
  const log = await replayStore(store, machine, environment, {
    skipEntries: checkSkipEntries(skipEntries),
    check: rejecting('registry'),
  }).catch((error: unknown) => {
    throw error instanceof HoldfastError ? error : restoreError(error);
  });
  const { chunks, end } = captureState(machine, log, environment);
  return { ...log, revision: 0, chunks, end };
}
