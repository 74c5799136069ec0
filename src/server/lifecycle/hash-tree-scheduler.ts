import type { Environment } from '../../node/index.ts';
import type { RegistryStateMachine } from '../../registry/index.ts';

/**
 * The pause between two time slices of hashing. It is about as long as a slice, to leave time for
 * other work.
 */
const PAUSE_MS = 1;

/**
 * Updates the registry's hash tree in time slices while changes are pending. Returns a function
 * that stops this.
 */
export function runTreeWork(
  registry: Pick<RegistryStateMachine, 'treeWork' | 'onTreeWork'>,
  environment: Pick<Environment, 'setTimer'>,
): () => void {
  let cancel: (() => void) | undefined;
  let ended = false;
  const work = (): void => {
    cancel = undefined;
    if (registry.treeWork()) schedule();
  };
  const schedule = (): void => {
    if (!ended) cancel ??= environment.setTimer(PAUSE_MS, work);
  };
  registry.onTreeWork(schedule);
  return () => {
    ended = true;
    cancel?.();
  };
}
