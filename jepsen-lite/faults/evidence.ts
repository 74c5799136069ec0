/** Evidence that a fault took effect. A cut link that carries no traffic has tested nothing. */
import type { InjectedFault } from '../simulation/run-record.ts';

export class Evidence {
  /** The reason to show if the fault never takes effect. */
  readonly lack: string;
  readonly #hasActed: () => boolean;
  #atEnd: boolean | undefined = undefined;

  constructor(lack: string, hasActed: () => boolean) {
    this.lack = lack;
    this.#hasActed = hasActed;
  }

  get hasActed(): boolean {
    return this.#atEnd ?? this.#hasActed();
  }

  /** Freezes `hasActed` when the fault ends, since later effects belong to other faults. */
  end(): void {
    this.#atEnd = this.hasActed;
  }
}

/** @param hits a counter that rises whenever such a fault takes effect */
export function rising(lack: string, hits: () => number): Evidence {
  const before = hits();
  return new Evidence(lack, () => hits() > before);
}

export const NO_TRAFFIC = 'nothing was sent over its links';
export const NO_MESSAGE_HIT = 'it hit no message';
export const NO_CONNECTION = 'it hit no connection of the client';

interface Effect {
  readonly targets: readonly string[];
  readonly note?: string;
  readonly evidence?: Evidence;
}

/** The effect as it is recorded: a fault that had no effect has no targets. */
export function seenEffect(effect: Effect): Pick<InjectedFault, 'targets' | 'note'> {
  const { targets, note, evidence } = effect;
  if (evidence?.hasActed === false) return { targets: [], note: `no effect: ${evidence.lack}` };
  return { targets, ...(note !== undefined && { note }) };
}
