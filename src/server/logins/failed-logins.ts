/** What clients, the log and the audit log are told about a login that failed. */
import { HoldfastError, oneLine } from '../../base/index.ts';

export interface LoginAttempt {
  readonly way: 'password' | 'token' | 'certificate';
  /** The user's name, the token's id or the certificate's name, as claimed; '' if unreadable. */
  readonly name: string;
}

/** Who has tried to log in. Fits `ConnectedClient`. */
export interface LoginClient {
  readonly address: string | undefined;
  readonly certificateNames: readonly string[];
}

export interface LoginAudit {
  /** @param result the code of the error that the client gets */
  loginFailed(attempt: LoginAttempt, result: string, client: LoginClient): void;
}

/** The name without secrets. `USER:PASSWORD` and whole tokens are common mistakes for a name. */
export function shownName({ way, name }: LoginAttempt): string {
  if (way === 'token') return /^\d{0,16}$/.test(name) ? name : '...';
  return oneLine(name.replace(/(:|h[fp]1\.\d+\.).*/s, '$1...'));
}

/** Says the same of a user who does not exist and of a wrong password. */
export function refusalOf(attempt: LoginAttempt): HoldfastError {
  const shown = shownName(attempt);
  const text =
    attempt.way === 'token'
      ? `token ${shown} is unknown, or has ended: make a new one`
      : `there is no user '${shown}' with this password: check both, ` +
        `or have an admin set a new password (\`holdfast user password ${shown}\`)`;
  return new HoldfastError('not-logged-in', text);
}
