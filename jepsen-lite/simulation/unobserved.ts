/** No-op observers, for a process that the checks do not treat as the node. */
import type { HostObservers } from './host.ts';

export const ignore = (): void => {};

export function unobserved(): Pick<HostObservers, 'store' | 'machine'> {
  return {
    store: {
      opened: ignore,
      asked: ignore,
      durable: ignore,
      failed: ignore,
      saved: ignore,
      reading: ignore,
    },
    machine: {
      applying: ignore,
      applied: ignore,
      levelLearned: ignore,
      noted: ignore,
      cut: () => ignore,
      snapshotThrew: ignore,
      restored: ignore,
    },
  };
}
