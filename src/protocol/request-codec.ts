/**
 * Encodes requests: version, tag, id, fields. The payload (an encoded command or query) comes last
 * and without a length, so that the reader can use a view of the received message.
 */
import {
  ByteReader,
  ByteWriter,
  LOG_LEVELS,
  MalformedBytesError,
  RELEASE,
  unreachable,
  type Consistency,
} from '../base/index.ts';
import {
  causeNumber,
  causeOf,
  type FencingToken,
  type SessionId,
} from '../registry/schema/index.ts';
import { readLoginStep, writeLoginStep } from './login-codec.ts';
import {
  MAX_PLAIN_REQUEST_BYTES,
  MAX_REQUEST_TIMEOUT_MS,
  REQUEST_OVERHEAD_BYTES,
} from './limits.ts';
import {
  NO_PAYLOAD,
  readPayload,
  readTag,
  writeBeforePayload,
  writeHeader,
} from './message-header.ts';
import type { Diagnostic, MaintainAction, MemberChange, WatchFilter } from './requests.ts';
import type { Request, Response } from './requests.ts';

const PROPOSE = 1;
const QUERY = 2;
const LEADER_QUERY = 3;
const WATCH = 4;
const CANCEL = 5;
const WATCH_CREDIT = 6;
const STATUS = 7;
const MEMBER = 8;
const TRANSFER = 9;
const MAINTAIN = 12;
const BACKUP = 10;
const WATCH_PROGRESS = 13;
const AWAIT_GRANT = 14;
const DIAGNOSE = 15;
const LOGIN = 16;

const WATCHED_TYPES: readonly WatchFilter['types'][] = ['all', 'put', 'delete'];
const CONSISTENCIES: readonly Consistency[] = ['linearizable', 'lease', 'local'];

const CHANGES: readonly MemberChange['type'][] = [
  'add',
  'promote',
  'demote',
  'remove',
  'raiseLevel',
];

const ACTIONS: readonly MaintainAction[] = ['quarantine', 'endQuarantine', 'reinstall'];

const DIAGNOSTICS: readonly Diagnostic['type'][] = [
  'logLevel',
  'log',
  'metrics',
  'configuration',
  'process',
  'profile',
  'machines',
];

/**
 * Writes a request without its payload. The caller appends `requestPayload`, which spares the frame
 * writer a copy.
 */
export function writeRequestFields(writer: ByteWriter, request: Request): void {
  writeFields(writer, request);
  if (hasPayload(request)) writeBeforePayload(writer);
}

function hasPayload({ type }: Request): boolean {
  return type === 'propose' || type === 'query' || type === 'leaderQuery';
}

function writeFields(writer: ByteWriter, request: Request): void {
  switch (request.type) {
    case 'propose':
      writeHeader(writer, PROPOSE, request.id);
      writeTimeout(writer, request.timeoutMs);
      return;
    case 'query':
      writeHeader(writer, QUERY, request.id);
      writeTimeout(writer, request.timeoutMs);
      writer.u8(CONSISTENCIES.indexOf(request.consistency));
      return;
    case 'leaderQuery':
      writeHeader(writer, LEADER_QUERY, request.id);
      writeTimeout(writer, request.timeoutMs);
      return;
    case 'watch':
      writeHeader(writer, WATCH, request.id);
      writeWatch(writer, request);
      return;
    case 'awaitGrant':
      writeHeader(writer, AWAIT_GRANT, request.id);
      writer.byteString(request.name).varint(request.session).varint(request.token);
      return;
    case 'watchProgress':
      writeHeader(writer, WATCH_PROGRESS, request.id);
      writer.varint(request.revision);
      return;
    case 'cancel':
      writeHeader(writer, CANCEL, request.id);
      return;
    case 'watchCredit':
      writeHeader(writer, WATCH_CREDIT, request.id);
      writer.varint(request.bytes);
      return;
    case 'status':
      writeHeader(writer, STATUS, request.id);
      return;
    case 'member':
      writeHeader(writer, MEMBER, request.id);
      writeTimeout(writer, request.timeoutMs);
      writeChange(writer, request.change);
      return;
    case 'transfer':
      writeHeader(writer, TRANSFER, request.id);
      writeTimeout(writer, request.timeoutMs);
      writer.text(request.to);
      return;
    case 'maintain':
      writeHeader(writer, MAINTAIN, request.id);
      writeTimeout(writer, request.timeoutMs);
      writer.u8(ACTIONS.indexOf(request.action));
      return;
    case 'examine':
      writeHeader(writer, DIAGNOSE, request.id);
      writeDiagnostic(writer, request.diagnostic);
      return;
    case 'login':
      writeHeader(writer, LOGIN, request.id);
      writeLoginStep(writer, request.step);
      return;
    case 'backup':
      writeHeader(writer, BACKUP, request.id);
      writeTimeout(writer, request.timeoutMs);
      writer.u8(CONSISTENCIES.indexOf(request.consistency));
      if (request.allowDiverged === true) writer.boolean(true);
      return;
    default:
      unreachable(request);
  }
}

function writeWatch(
  writer: ByteWriter,
  { from, start, end, filter, isPlace }: Extract<Request, { type: 'watch' }>,
): void {
  writer
    .varint(from)
    .byteString(start)
    .boolean(end !== undefined);
  if (end !== undefined) writer.byteString(end);
  writeFilter(writer, filter);
  writer.boolean(isPlace === true);
}

/** Returns the encoded command or query of a request; empty for other request types. */
export function requestPayload(request: Request): Uint8Array {
  if (request.type === 'propose') return request.command;
  if (request.type === 'query' || request.type === 'leaderQuery') return request.query;
  return NO_PAYLOAD;
}

/** Encodes a request as one message in its own buffer. */
export function encodeRequest(request: Request): Uint8Array {
  const payload = requestPayload(request);
  const writer = new ByteWriter(REQUEST_OVERHEAD_BYTES + payload.length);
  writeRequestFields(writer, request);
  return writer.raw(payload).finish();
}

/** Thrown for a request type that a later release added. The sender gets an error response. */
export class UnknownRequestError extends MalformedBytesError {
  readonly id: number;

  constructor(tag: number, id: number) {
    super(`the node's release ${RELEASE} does not know requests of type ${tag}: upgrade the node`);
    this.name = 'UnknownRequestError';
    this.id = id;
  }
}

/**
 * Thrown for a request that is longer than any valid one of its type. The sender gets an error
 * response.
 */
export class OversizedRequestError extends MalformedBytesError {
  readonly id: number;

  constructor(bytes: number, id: number) {
    super(`request of ${bytes} bytes: shorten its arguments to ${MAX_PLAIN_REQUEST_BYTES} bytes`);
    this.name = 'OversizedRequestError';
    this.id = id;
  }
}

/**
 * Like `decodeRequest`, but a request that is too long or too new fails alone: `reject` gets its
 * response, and the result is undefined.
 */
export function readRequest(
  bytes: Uint8Array,
  reject: (response: Response) => void,
): Request | undefined {
  try {
    return decodeRequest(bytes);
  } catch (error) {
    const isUnknown = error instanceof UnknownRequestError;
    if (!isUnknown && !(error instanceof OversizedRequestError)) throw error;
    const code = isUnknown ? 'wrong-version' : 'too-large';
    const { id, message } = error;
    reject({ type: 'error', id, code, message, outcome: 'not-applied', leader: '' });
    return undefined;
  }
}

/**
 * Decodes one request. Its command or query is a view of `bytes`. Throws `UnknownRequestError` for
 * a request of a later release, `OversizedRequestError`, and `MalformedBytesError` for anything
 * else that no client sends.
 */
export function decodeRequest(bytes: Uint8Array): Request {
  const reader = new ByteReader(bytes);
  const tag = readTag(reader);
  const id = reader.varint();
  if (id === 0) throw new MalformedBytesError('request id 0 is reserved');
  // Check the size before decoding, which copies the request's strings into the heap unvalidated.
  const isPlain = tag !== PROPOSE && tag !== QUERY && tag !== LEADER_QUERY;
  if (isPlain && bytes.length > MAX_PLAIN_REQUEST_BYTES) {
    throw new OversizedRequestError(bytes.length, id);
  }
  return decodeFields(reader, tag, id);
}

function decodeFields(reader: ByteReader, tag: number, id: number): Request {
  switch (tag) {
    case PROPOSE: {
      const timeoutMs = readTimeout(reader);
      return { type: 'propose', id, timeoutMs, command: readPayload(reader) };
    }
    case QUERY: {
      const [timeoutMs, consistency] = [readTimeout(reader), readConsistency(reader)];
      return { type: 'query', id, timeoutMs, consistency, query: readPayload(reader) };
    }
    case LEADER_QUERY: {
      const timeoutMs = readTimeout(reader);
      return { type: 'leaderQuery', id, timeoutMs, query: readPayload(reader) };
    }
    case WATCH: {
      const from = reader.varint();
      const start = reader.byteString();
      const end = reader.boolean() ? reader.byteString() : undefined;
      const filter = readFilter(reader);
      const isPlace = reader.boolean();
      const watch = { type: 'watch', id, start, end, from, filter } as const;
      return isPlace ? { ...watch, isPlace } : watch;
    }
    case CANCEL:
      return { type: 'cancel', id };
    case WATCH_CREDIT:
      return { type: 'watchCredit', id, bytes: reader.varint() };
    case WATCH_PROGRESS:
      return { type: 'watchProgress', id, revision: reader.varint() };
    case STATUS:
      return { type: 'status', id };
    case MEMBER:
      return { type: 'member', id, timeoutMs: readTimeout(reader), change: readChange(reader) };
    case AWAIT_GRANT: {
      const name = reader.byteString();
      const session = reader.varint() as SessionId;
      return { type: 'awaitGrant', id, name, session, token: reader.varint() as FencingToken };
    }
    case TRANSFER:
      return { type: 'transfer', id, timeoutMs: readTimeout(reader), to: reader.text() };
    case MAINTAIN: {
      const timeoutMs = readTimeout(reader);
      const action = ACTIONS[reader.u8()];
      if (action === undefined) throw new MalformedBytesError('unknown maintenance action');
      return { type: 'maintain', id, timeoutMs, action };
    }
    case DIAGNOSE: {
      const diagnostic = readDiagnostic(reader);
      if (diagnostic === undefined) throw new UnknownRequestError(tag, id);
      return { type: 'examine', id, diagnostic };
    }
    case LOGIN: {
      const step = readLoginStep(reader);
      if (step === undefined) throw new UnknownRequestError(tag, id);
      return { type: 'login', id, step };
    }
    case BACKUP: {
      const [timeoutMs, consistency] = [readTimeout(reader), readConsistency(reader)];
      const isSet = reader.remaining > 0 && reader.u8() === 1;
      return { type: 'backup', id, timeoutMs, consistency, ...(isSet && { allowDiverged: true }) };
    }
    default:
      throw new UnknownRequestError(tag, id);
  }
}

function writeDiagnostic(writer: ByteWriter, diagnostic: Diagnostic): void {
  writer.u8(DIAGNOSTICS.indexOf(diagnostic.type));
  if (diagnostic.type === 'logLevel') writer.text(diagnostic.level ?? '');
  else if ('durationMs' in diagnostic) writer.varint(diagnostic.durationMs);
  else if (diagnostic.type === 'machines') {
    writeTimeout(writer, diagnostic.timeoutMs);
    writer.boolean(diagnostic.values);
  }
}

/** Reads a diagnostic request. Returns undefined for a type added by a later release. */
function readDiagnostic(reader: ByteReader): Diagnostic | undefined {
  const type = DIAGNOSTICS[reader.u8()];
  if (type === undefined) return undefined;
  if (type === 'process' || type === 'profile') return { type, durationMs: reader.varint() };
  if (type === 'machines') {
    return { type, timeoutMs: readTimeout(reader), values: reader.boolean() };
  }
  if (type !== 'logLevel') return { type };
  const text = reader.text();
  const level = LOG_LEVELS.find((one) => one === text);
  if (level === undefined && text !== '') throw new MalformedBytesError('unknown log level');
  return { type, level };
}

function writeFilter(writer: ByteWriter, filter: WatchFilter): void {
  const { types, causes, previous } = filter;
  writer.u8(WATCHED_TYPES.indexOf(types)).boolean(previous).u8(causes.length);
  for (const cause of causes) writer.u8(causeNumber(cause));
}

function readFilter(reader: ByteReader): WatchFilter {
  const types = WATCHED_TYPES[reader.u8()];
  if (types === undefined) throw new MalformedBytesError('a watch has an unknown event filter');
  const previous = reader.boolean();
  const causes = Array.from({ length: reader.u8() }, () => causeOf(reader.u8()));
  return { types, causes, previous };
}

/**
 * Writes a timeout in whole ms, clamped to the valid range. Callers compute timeouts by subtracting
 * clock readings, so they may be fractional or negative.
 */
function writeTimeout(writer: ByteWriter, timeoutMs: number): void {
  writer.varint(Math.ceil(Math.min(Math.max(timeoutMs, 0), MAX_REQUEST_TIMEOUT_MS)));
}

/** Reads a timeout, and caps it again, since third-party clients may exceed the maximum. */
function readTimeout(reader: ByteReader): number {
  return Math.min(reader.varint(), MAX_REQUEST_TIMEOUT_MS);
}

function readConsistency(reader: ByteReader): Consistency {
  const consistency = CONSISTENCIES[reader.u8()];
  if (consistency === undefined) throw new MalformedBytesError('unknown consistency');
  return consistency;
}

function writeChange(writer: ByteWriter, change: MemberChange): void {
  writer.u8(CHANGES.indexOf(change.type)).text('id' in change ? change.id : '');
  if (change.type === 'add') writer.text(change.address).boolean(change.promote);
}

function readChange(reader: ByteReader): MemberChange {
  const type = CHANGES[reader.u8()];
  if (type === undefined) throw new MalformedBytesError('unknown membership change');
  const id = reader.text();
  if (type === 'raiseLevel') return { type };
  if (type !== 'add') return { type, id };
  return { type, id, address: reader.text(), promote: reader.boolean() };
}
