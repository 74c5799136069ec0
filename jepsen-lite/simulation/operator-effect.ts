/**
 * The effect of an operator's action: the nodes that it hit and how to undo it, or a note on why it
 * was skipped.
 */
export interface OperatorEffect {
  readonly targets: readonly string[];
  readonly undo?: () => void;
  readonly note?: string;
}

export const nothing = (why: string): OperatorEffect => ({
  targets: [],
  note: `not carried out: ${why}`,
});
