/**
 * Maps a client's certificate to a login. The login `CN=NAME` matches a common name only. The login
 * `NAME` matches a common name, a DNS name or a URI.
 */
import type { Socket } from 'node:net';
import { utf8ToByteString } from '../../base/index.ts';
import { COMMON_NAME_PREFIX, type Login, type Rights } from '../../registry/index.ts';
import { commonNamesShownBy, namesShownBy } from '../../wire/index.ts';

export interface CertificateMatch {
  readonly login: Login;
  /** Whether the match was by a DNS name or URI, rather than by a common name. */
  readonly isAlternative: boolean;
}

/** The names in a trusted certificate, followed by `CN=NAME` for each common name. */
export function loginNamesOf(socket: Socket): readonly string[] {
  // Drop names that start with `CN=`, or the DNS name `CN=root` would pass for a common name.
  const plain = namesShownBy(socket).filter((name) => !isCommon(name));
  return [...plain, ...commonNamesShownBy(socket).map((name) => COMMON_NAME_PREFIX + name)];
}

/**
 * Finds the login that matches a certificate.
 * @param names the certificate's names, from `loginNamesOf`
 */
export function matchCertificate(
  rights: Rights,
  names: readonly string[],
): CertificateMatch | undefined {
  const matches = [...names.filter(isCommon), ...names].flatMap((name) => {
    const bytes = utf8ToByteString(name);
    const login = rights.certificateLogin(bytes);
    if (login?.method.type !== 'certificate') return [];
    const isAlternative = !isCommon(name) && !names.includes(COMMON_NAME_PREFIX + name);
    return [{ match: { login, isAlternative }, isExact: login.method.name === bytes }];
  });
  // Prefer a byte-exact match: another Unicode form of the name may belong to another user.
  return (matches.find(({ isExact }) => isExact) ?? matches[0])?.match;
}

function isCommon(name: string): boolean {
  return name.startsWith(COMMON_NAME_PREFIX);
}
