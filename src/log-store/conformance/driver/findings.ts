/** What the checks of a driver have found during one case, and how that explains its failure. */
import { messageOf } from '../../../base/index.ts';

function causesOf(error: unknown): unknown[] {
  return error instanceof Error ? [error, ...causesOf(error.cause)] : [error];
}

/** The failure of a case that names the method at fault already. */
export class DriverFailure extends Error {}

export class Findings {
  /** The first call that broke the contract. It fails the case. */
  violation: string | undefined;
  /** The first call that may have broken it. It is reported only if the case fails. */
  suspicion: string | undefined;
  /** The call that threw each error. Many cases expect errors. */
  readonly thrown: Map<unknown, string> = new Map();

  /** @throws DriverFailure if a call has broken the contract */
  assertNone(): void {
    if (this.violation !== undefined) throw new DriverFailure(this.violation);
  }

  /** Returns the error of a failed case, in terms of the driver's methods if they explain it. */
  explained(error: unknown): unknown {
    if (this.violation !== undefined) return new DriverFailure(this.violation);
    if (error instanceof DriverFailure) return error;
    const cause = causesOf(error).find((one) => this.thrown.has(one));
    const threw = cause && `${this.thrown.get(cause)} threw: ${messageOf(cause)}`;
    const reason = this.suspicion ?? threw;
    if (typeof reason !== 'string') return error;
    return new DriverFailure(`${reason}\n${messageOf(error)}`, { cause: error });
  }
}
