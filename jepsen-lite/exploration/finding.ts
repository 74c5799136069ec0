/** A rule that a step has broken. The names are those of the checks of simulated clusters. */
export interface Finding {
  readonly check: string;
  readonly message: string;
}

/** Thrown while a step is checked. */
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
