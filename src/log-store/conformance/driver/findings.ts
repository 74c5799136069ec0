/** What the checks of a driver have found during one case, and how that explains its failure. */
import { messageOf } from '../../../base/index.ts';

const CALL_LIMIT_S = 30;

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

  /** Rejects in place of a call that never settles. Once the case has failed, it waits less. */
  inTime<T>(call: string, pending: T | Promise<T>): Promise<T> {
    const text = `${call} did not settle within ${CALL_LIMIT_S} s`;
    const limitMs = 1_000 * (this.violation === undefined ? CALL_LIMIT_S : 1);
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error((this.violation ??= text))), limitMs);
      void Promise.resolve(pending)
        .finally(() => clearTimeout(timer))
        .then(resolve, reject);
    });
  }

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
    return new DriverFailure(`${reason}\nThe case then failed with: ${messageOf(error)}`, {
      cause: error,
    });
  }
}
