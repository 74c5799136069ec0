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
  /** Whether a DNS name or URI has matched. */
  readonly isAlternative: boolean;
}

/** The names in a trusted certificate, followed by `CN=NAME` for each common name. */
export function loginNamesOf(socket: Socket): readonly string[] {
  // Otherwise the DNS name `CN=root` would be mistaken for a common name.
  const plain = namesShownBy(socket).filter((name) => !isCommon(name));
  return [...plain, ...commonNamesShownBy(socket).map((name) => COMMON_NAME_PREFIX + name)];
}

/** @param names the result of `loginNamesOf` */
export function matchCertificate(
  rights: Rights,
  names: readonly string[],
): CertificateMatch | undefined {
  const matches = [...names.filter(isCommon), ...names].flatMap((name) => {
    const bytes = utf8ToByteString(name);
    const login = rights.certificateLogin(bytes);
    if (login?.way.type !== 'certificate') return [];
    const isAlternative = !isCommon(name) && !names.includes(COMMON_NAME_PREFIX + name);
    return [{ match: { login, isAlternative }, isExact: login.way.name === bytes }];
  });
  // Another Unicode form of a name may belong to another user.
  return (matches.find(({ isExact }) => isExact) ?? matches[0])?.match;
}

function isCommon(name: string): boolean {
  return name.startsWith(COMMON_NAME_PREFIX);
}
