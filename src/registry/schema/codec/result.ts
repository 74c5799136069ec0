import {
  ByteWriter,
  MalformedBytesError,
  unreachable,
  type ByteReader,
} from '../../../base/index.ts';
import type { FencingToken, KeyView, RegistryCommand, RegistryResult } from '../types.ts';
import type { ByteString, Revision, SessionId } from '../basics.ts';
import { readRegistryError, writeRegistryError } from './error.ts';
import { openReader, writeVersion } from './format.ts';
import { expiryNumber, expiryOf, readHolder, readView, writeHolder, writeView } from './record.ts';
import { MachineResultTag, readMachineReply, writeMachineReply } from './machine.ts';
import { MapResultTag, readMapResult, writeMapResult } from './map.ts';
import { OPENED, splitOpened } from './opening.ts';
import { RightsResultTag, writeRightsResult } from './rights.ts';
import { readTableResult, TableResultTag, writeTableResult } from './table.ts';
import { readTreeResult, TreeResultTag, writeTreeResult } from './tree.ts';
import { readBranchResult, writeBranchInSteps, writeBranchResult } from './txn.ts';

/** These numbers go on the wire and into snapshots: add new ones, never change one. */
const Tag = {
  error: 0,
  key: 1,
  lock: 2,
  session: 3,
  done: 4,
  txn: 5,
  ...TableResultTag,
  ...MapResultTag,
  ...TreeResultTag,
  ...MachineResultTag,
  ...RightsResultTag,
} as const satisfies Record<RegistryResult['type'], number>;

/**
 * The tag of a put's short result, which omits the key, value and node that the client sent. It
 * decodes to a `key` result.
 */
const WRITTEN = 30;
const VERSION_BYTES = 1;

/** The command that a client sent, from which the fields that a short result omits are restored. */
export interface SentCommand {
  readonly command: RegistryCommand;
  /** The node name in the command's header. */
  readonly node: ByteString;
}

/**
 * Encodes a result with all its fields, unlike `writePutResult`, which omits those that were in the
 * command.
 */
export function encodeResult(result: RegistryResult): Uint8Array {
  const writer = new ByteWriter();
  writeResult(writer, result);
  return writer.finish();
}

/** Encodes the result of a transaction in steps. */
export function* encodeTxnResult(
  result: Extract<RegistryResult, { type: 'txn' }>,
): Generator<undefined, Uint8Array, undefined> {
  const writer = new ByteWriter();
  writeVersion(writer);
  yield* writeBranchInSteps(writer.u8(Tag.txn).varint(result.revision), result);
  return writer.finish();
}

function withoutOpened(result: Uint8Array): Uint8Array {
  return result[VERSION_BYTES] === OPENED ? splitOpened(result)!.result : result;
}

/** Whether an encoded result is an error, without decoding it. */
export function isRejection(result: Uint8Array): boolean {
  return withoutOpened(result)[VERSION_BYTES] === Tag.error;
}

/** Returns the id of the session that an encoded result reports as opened, if any. */
export function openedIn(result: Uint8Array): SessionId | undefined {
  if (result[VERSION_BYTES] === OPENED) return splitOpened(result)!.session.id;
  const decoded = result[VERSION_BYTES] === Tag.session ? decodeResult(result) : undefined;
  return decoded?.type === 'session' ? decoded.session : undefined;
}

/** The revision in an encoded result that is not an error, without decoding the rest. */
export function revisionIn(result: Uint8Array): Revision {
  const reader = openReader(withoutOpened(result), 'result');
  reader.u8();
  return reader.varint() as Revision;
}

export function writeResult(writer: ByteWriter, result: RegistryResult): void {
  writeVersion(writer);
  writer.u8(Tag[result.type]);
  switch (result.type) {
    case 'error':
      writeRegistryError(writer, result);
      return;
    case 'key':
      writer.varint(result.revision);
      writeView(writer, result.view);
      return;
    case 'lock':
      writer.varint(result.revision).varint(result.token).boolean(result.held);
      if (result.delayMs !== undefined) writer.varint(result.delayMs);
      return;
    case 'session':
      writer.varint(result.revision).varint(result.session).varint(result.ttlMs);
      return;
    case 'done':
      writer.varint(result.revision);
      return;
    case 'txn':
      writer.varint(result.revision);
      writeBranchResult(writer, result);
      return;
    case 'table':
    case 'stored':
    case 'connections':
      writeTableResult(writer, result);
      return;
    case 'map':
      writeMapResult(writer, result);
      return;
    case 'treeLocked':
    case 'treeRefused':
      writeTreeResult(writer, result);
      return;
    case 'machine':
      writeMachineReply(writer, result);
      return;
    case 'rights':
      writeRightsResult(writer, result);
      return;
    default:
      unreachable(result);
  }
}

/** Writes the result of a put without the fields that were in the command, above all its value. */
export function writePutResult(writer: ByteWriter, result: RegistryResult): void {
  if (result.type !== 'key' || result.view.record === undefined) {
    writeResult(writer, result);
    return;
  }
  const { record, lock } = result.view;
  writeVersion(writer);
  writer
    .u8(WRITTEN)
    .varint(result.revision)
    .varint(record.createRevision)
    .varint(record.version)
    .varint(record.session)
    .varint(expiryNumber(record.expiresAt))
    .varint(record.time)
    .boolean(lock !== undefined);
  if (lock !== undefined) writeHolder(writer, lock);
}

function readWritten(reader: ByteReader, revision: Revision, sent?: SentCommand): KeyView {
  if (sent?.command.type !== 'put') throw new MalformedBytesError('unexpected result of a put');
  const { key, value } = sent.command;
  const createRevision = reader.varint() as Revision;
  const version = reader.varint();
  const session = reader.varint() as SessionId;
  const expires = reader.varint();
  const record = {
    key,
    value,
    createRevision,
    modRevision: revision,
    version,
    session,
    expiresAt: expiryOf(expires),
    node: sent.node,
    time: reader.varint(),
  };
  return { record, lock: reader.boolean() ? readHolder(reader) : undefined };
}

/**
 * Decodes what `apply` returned for the command `sent`, or what `encodeResult` made. Throws
 * `MalformedBytesError` for any other bytes. Values are views. It skips the session of an opening
 * command: see `splitOpened`.
 */
export function decodeResult(bytes: Uint8Array, sent?: SentCommand): RegistryResult {
  const reader = openReader(withoutOpened(bytes), 'result');
  const result = readBody(reader, reader.u8(), sent);
  reader.end();
  return result;
}

function readBody(reader: ByteReader, tag: number, sent?: SentCommand): RegistryResult {
  if (tag === Tag.error) return readRegistryError(reader);
  const revision = reader.varint() as Revision;
  switch (tag) {
    case Tag.key:
      return { type: 'key', revision, view: readView(reader) };
    case WRITTEN:
      return { type: 'key', revision, view: readWritten(reader, revision, sent) };
    case Tag.lock: {
      const token = reader.varint() as FencingToken;
      const result = { type: 'lock', revision, token, held: reader.boolean() } as const;
      const delayMs = reader.remaining === 0 ? undefined : reader.varint();
      if (delayMs === 0) throw new MalformedBytesError('invalid lock-delay of 0');
      return delayMs === undefined ? result : { ...result, delayMs };
    }
    case Tag.session: {
      const session = reader.varint() as SessionId;
      return { type: 'session', revision, session, ttlMs: reader.varint() };
    }
    case Tag.done:
      return { type: 'done', revision };
    case Tag.machine:
      return readMachineReply(reader, revision);
    case Tag.rights:
      return { type: 'rights', revision, id: reader.varint() };
    case Tag.txn:
      return { type: 'txn', revision, ...readBranchResult(reader) };
    default:
      return (
        readTableResult(reader, tag, revision) ??
        readMapResult(reader, tag, revision) ??
        readTreeResult(reader, tag, revision) ??
        unknown(tag)
      );
  }
}

function unknown(tag: number): never {
  throw new MalformedBytesError(`unknown result type ${tag}`);
}
