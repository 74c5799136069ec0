/** What the code of a machine needs at run time. It is loaded without the code of a node. */
import { HoldfastError, recognizeInAllCopies } from '../base/index.ts';
import type { RegistryError } from './schema/types.ts';

/** The origin of a machine command. `due` is a timer's or schedule's due date, in ms since 1970. */
export type Caller =
  /** `user` is undefined for a client that has not logged in. */
  | { readonly type: 'client'; readonly user: string | undefined }
  /** The program that embeds a node, while authentication is enabled. */
  | { readonly type: 'node' }
  | { readonly type: 'timer'; readonly id: string; readonly due: number }
  | { readonly type: 'schedule'; readonly name: string; readonly due: number };

/** The caller of a command that the program embedding a node has proposed. */
export const OWN_PROGRAM: Caller = Object.freeze({ type: 'node' });

/** Thrown when the registry rejects a call from a machine. */
export class RejectedCall extends HoldfastError {
  readonly rejection: RegistryError;

  constructor(rejection: RegistryError) {
    super(rejection.code, rejection.message, { fields: rejection.fields });
    this.rejection = rejection;
  }
}
recognizeInAllCopies(RejectedCall, 'RejectedCall');

/** Throws `RejectedCall` if there is a rejection. */
export function throwIfRejected(rejection: RegistryError | undefined): void {
  if (rejection !== undefined) throw new RejectedCall(rejection);
}
