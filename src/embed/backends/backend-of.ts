/** Chooses the backend of a setup. The code of a node is loaded when one opens. */
import type { NodeLogger } from '../../node/index.ts';
import { nodeCode } from '../node-loader.ts';
import type { NodeSetup, Setup } from '../setup/setup.ts';
import { describeStorage, isInMemory } from '../setup/storage.ts';
import type { Backend, BackendFacts } from './backend.ts';
import { asClient } from './client.ts';

export function backendOf(setup: Setup, log: NodeLogger): Backend {
  if (setup.mode === 'client') return asClient(setup.client, log);
  const { mode } = setup;
  const place = describeStorage(setup.storage);
  if (mode === 'fixed') {
    return {
      mode,
      description: `has fixed peers, and its data in ${place}`,
      ...factsOf(setup),
      open: async ({ signal }) => await (await nodeCode.load()).openFixed(setup, log, signal),
    };
  }
  if (mode === 'replica') {
    const { discover } = setup.discovery;
    const others = typeof discover === 'function' ? '' : ` at ${String(discover)}`;
    return {
      mode,
      description: `is one of the replicas${others}, with its data in ${place}`,
      ...factsOf(setup),
      open: async ({ signal }) => await (await nodeCode.load()).openReplica(setup, log, signal),
    };
  }
  const instance = setup.command?.endpoint;
  return {
    mode,
    description: instance
      ? `has no volume, so it uses the instance at ${instance} if that runs`
      : `shares the data in ${place} with the other processes of this machine`,
    ...factsOf(setup),
    shared: setup.storage.data,
    // In a reload that changes the secret, the holder with the former one is about to end.
    passing: ['wrong-certificate'],
    open: async (events) => await (await nodeCode.load()).openOneMachine(setup, log, events),
  };
}

function factsOf({ storage, backups, stop }: NodeSetup): BackendFacts {
  return { isEphemeral: isInMemory(storage), hasBackups: backups !== undefined, stop };
}
