import { HoldfastError } from './errors.ts';

/**
 * This program lacks code that the cluster's log relies on. A replica that skipped an entry for
 * that reason would diverge, so the node stops before the entry, with its data unchanged.
 */
export class WrongProgramError extends HoldfastError {
  /** Describes the code that the cluster uses and this program lacks. */
  readonly lack: string;

  constructor(lack: string) {
    const remedy =
      'Start the node with the program of the other nodes. If they have dropped the state ' +
      'machine since, start the node once more with the program that it ran last. ' +
      'Its data is unchanged';
    super('wrong-version', `${lack}. ${remedy}`);
    this.lack = lack;
  }
}
