/**
 * An invariant that a step has violated. `check` is the name that the same check has in simulated
 * clusters.
 */
export interface Finding {
  readonly check: string;
  readonly message: string;
}

/** Thrown when a step violates an invariant. The explorer turns it into a `Finding`. */
export class RuleBroken extends Error {
  override readonly name = 'RuleBroken';
  readonly check: string;

  constructor(check: string, message: string) {
    super(message);
    this.check = check;
  }
}

export function hold(condition: boolean, check: string, message: () => string): void {
  if (!condition) throw new RuleBroken(check, message());
}
