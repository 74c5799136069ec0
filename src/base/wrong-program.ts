import { HoldfastError } from './errors.ts';
import { recognizeInAllCopies } from './copies.ts';

/**
 * This program lacks code that the cluster's log relies on. A replica that skipped an entry for
 * that reason would diverge, so the node stops before the entry, with its data unchanged.
 */
export class WrongProgramError extends HoldfastError {
  /** Describes the code that the cluster uses and this program lacks. */
  readonly lack: string;

  constructor(lack: string) {
    const remedy =
      'Start the node with the same state machine code as the other nodes (`machines`, or ' +
      '--machines). If they have dropped the state machine since, start the node once more with ' +
      'the code that it ran last, so that it catches up. Its data is unchanged';
    super('wrong-version', `${lack}. ${remedy}`);
    this.lack = lack;
  }
}
recognizeInAllCopies(WrongProgramError, 'WrongProgramError');
