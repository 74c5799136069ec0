/** Reads the header of a command, and the extensions that surround its type number. */
import {
  levelFor,
  MalformedBytesError,
  NEWEST_LEVEL,
  type ByteReader,
} from '../../../base/index.ts';
import type { ByteString, SessionId } from '../basics.ts';
import type { CommandHeader } from '../types.ts';
import { openReader, versionOfLevel } from './format.ts';
import { loginBefore, offsetAfterLogin } from './login.ts';
import { readOpening } from './opening.ts';

export const NEWEST_VERSION: number = versionOfLevel(NEWEST_LEVEL);
/** Added to a command's type number if `CommandHeader.after` follows it. */
export const ORDERED = 0x80;
export const ORDERED_VERSION: number = versionOfLevel(levelFor('orderedWrites'));
/** In place of a type number: `CommandHeader.opening` follows, and then the type number. */
export const OPENING = 0x7f;
export const OPENING_VERSION: number = versionOfLevel(levelFor('openingCommands'));

/**
 * The node name of the last decoded command. Most commands come from the same node, so this string
 * is reused.
 */
let lastNode: ByteString = '';

type OpenHeader = { -readonly [Name in keyof CommandHeader]: CommandHeader[Name] };

/** Reads a command's type number. Adds its opening and its predecessor to `header`. */
export function readTag(reader: ByteReader, version: number, header?: OpenHeader): number {
  let tag = reader.u8();
  if (tag === OPENING && version >= OPENING_VERSION && version <= NEWEST_VERSION) {
    const opening = readOpening(reader);
    if (header !== undefined) header.opening = opening;
    tag = reader.u8();
  }
  if (tag < ORDERED || version < ORDERED_VERSION || version > NEWEST_VERSION) return tag;
  const session = reader.varint() as SessionId;
  const sequence = reader.varint();
  if (header !== undefined) header.after = { session, sequence };
  return tag - ORDERED;
}

export function readHeader(reader: ByteReader, login: number): CommandHeader {
  const header: CommandHeader = {
    session: reader.varint() as SessionId,
    sequence: reader.varint(),
    acknowledged: reader.varint(),
    node: reader.byteStringLike(lastNode),
    login,
  };
  lastNode = header.node;
  return header;
}

/**
 * Decodes only a command's header; undefined if it is unreadable. A command in a batch inherits
 * `loginOfBatch`.
 */
export function headerOf(bytes: Uint8Array, loginOfBatch?: number): CommandHeader | undefined {
  const start = loginOfBatch === undefined ? offsetAfterLogin(bytes) : 0;
  try {
    const login = loginOfBatch ?? loginBefore(bytes, start);
    const reader = openReader(bytes, 'command', Infinity, start);
    const header = readHeader(reader, login);
    if (reader.remaining > 0) readTag(reader, bytes[start]!, header);
    return loginOfBatch !== undefined && header.opening !== undefined ? undefined : header;
  } catch (error) {
    if (error instanceof MalformedBytesError) return undefined;
    throw error;
  }
}
