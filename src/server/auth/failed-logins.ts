/** Describes a failed login for the client, the log and the audit log. */
import { HoldfastError, oneLine } from '../../base/index.ts';

export interface LoginAttempt {
  readonly method: 'password' | 'token' | 'certificate';
  /** The user's name, the token's id or the certificate's name, as claimed; '' if unreadable. */
  readonly name: string;
}

/** The client that tried to log in. A `ConnectedClient` has these properties. */
export interface LoginClient {
  readonly address: string | undefined;
  readonly certificateNames: readonly string[];
}

export interface LoginAudit {
  /** Records a failed login. `result` is the error code that the client receives. */
  loginFailed(attempt: LoginAttempt, result: string, client: LoginClient): void;
}

/** The name with secrets redacted. Users often pass `USER:PASSWORD` or a whole token by mistake. */
export function shownName({ method, name }: LoginAttempt): string {
  if (method === 'token') return /^\d{0,16}$/.test(name) ? name : '...';
  return oneLine(name.replace(/(:|h[fp]1\.\d+\.).*/s, '$1...'));
}

/**
 * Builds the error for a failed login. It is the same for an unknown user and a wrong password, so
 * that it does not reveal which users exist.
 */
export function rejectionOf(attempt: LoginAttempt): HoldfastError {
  const shown = shownName(attempt);
  const text =
    attempt.method === 'token'
      ? `token ${shown} is unknown, expired or revoked: create a new one`
      : `there is no user '${shown}' with this password: check both, ` +
        `or have an admin set a new password (\`holdfast user password ${shown}\`)`;
  return new HoldfastError('not-logged-in', text);
}
