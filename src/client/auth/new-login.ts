/**
 * Derives the verifier that the cluster stores for a password or token. The secret is never sent.
 */
import { decodingFault } from '../../base/index.ts';
import type { LoginMethod } from '../../registry/schema/index.ts';
import { warnOnce } from '../../system/index.ts';
import {
  keysOf,
  loginTokenText,
  newVerifier,
  TOKEN_SECRET_BYTES,
  verifierOf,
} from '../../wire/index.ts';
import { newSecret, type ClientEnvironment } from '../time/environment.ts';

/** Returns the login record for a new password. Hashing the password takes about 0.1 s. */
export async function passwordLogin(password: string): Promise<LoginMethod> {
  const verifier = await newVerifier(password);
  const fault = decodingFault(password) ?? (/[\r\n]$/.test(password) && 'ends with a line break');
  // A password with signs of a wrong text encoding cannot be typed. That is only a warning, since a
  // program that always reads the password the same way can still log in.
  if (fault !== false) {
    const remedy =
      'If it comes from a file, save that as UTF-8, `trim()` its text, and set it again';
    warnOnce(
      'HOLDFAST_UNTYPABLE_PASSWORD',
      `a new password ${fault}: nobody can type it. ${remedy}`,
    );
  }
  return { type: 'password', ...verifier };
}

export interface TokenLogin {
  readonly method: LoginMethod;
  /** Returns the token's text, given the id of its login. The cluster cannot recover that text. */
  readonly textFor: (login: number) => string;
}

export function tokenLogin(environment: ClientEnvironment): TokenLogin {
  const secret = newSecret(environment, TOKEN_SECRET_BYTES);
  const method = { type: 'token', ...verifierOf(keysOf(secret)) } as const;
  return { method, textFor: (login) => loginTokenText(login, secret) };
}
