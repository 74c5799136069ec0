/**
 * The login prefix of a command. The node that serves the client adds it, so that `apply` knows the
 * caller. A client cannot set it itself, and forwarding preserves it.
 */
import { allocateShortLived, levelFor, MalformedBytesError } from '../../../base/index.ts';
import { versionOfLevel } from './format.ts';

/** The type number of the wrapper command, which consists of a login and the actual command. */
export const LOGIN_TAG = 31;
const VERSION = versionOfLevel(levelFor('authorization'));
/** The wrapper command's header, which has no acting session, and its type number. */
const HEADER = Uint8Array.of(VERSION, 0, 0, 0, 0, LOGIN_TAG);
/** Prefixes an encoded command with a login. A guest's command is returned unchanged. */
export function withLogin(login: number, command: Uint8Array): Uint8Array {
  if (login === 0) return command;
  let start = HEADER.length + 1;
  for (let rest = login; rest >= 0x80; rest /= 0x80) start++;
  // Encoded without a `ByteWriter` for speed, since every authenticated write passes here.
  const bytes = allocateShortLived(start + command.length);
  for (let at = 0; at < HEADER.length; at++) bytes[at] = HEADER[at]!;
  let rest = login;
  for (let at = HEADER.length; at < start - 1; at++) {
    bytes[at] = (rest % 0x80) + 0x80;
    rest = Math.floor(rest / 0x80);
  }
  bytes[start - 1] = rest;
  bytes.set(command, start);
  return bytes;
}

/** Returns the offset at which the client's own command begins; 0 if it has no login prefix. */
export function offsetAfterLogin(bytes: Uint8Array): number {
  if (bytes[HEADER.length - 1] !== LOGIN_TAG || bytes[0] !== VERSION) return 0;
  if ((bytes[1]! | bytes[2]! | bytes[3]! | bytes[4]!) !== 0) return 0;
  let at = HEADER.length;
  while (bytes[at]! >= 0x80) at++;
  return at + 1;
}

/**
 * Decodes the login id in the prefix that ends at `start`; 0 (guest) without a prefix. Throws
 * `MalformedBytesError`.
 */
export function loginBefore(bytes: Uint8Array, start: number): number {
  if (start === 0) return 0;
  let login = 0;
  for (let at = start - 1; at >= HEADER.length; at--) login = login * 0x80 + (bytes[at]! & 0x7f);
  if (login <= Number.MAX_SAFE_INTEGER) return login;
  throw new MalformedBytesError('a login above 2^53 - 1');
}

/** Strips the login prefix, and returns the command as its client sent it. */
export function withoutLogin(bytes: Uint8Array): Uint8Array {
  const start = offsetAfterLogin(bytes);
  return start === 0 ? bytes : bytes.subarray(start);
}
