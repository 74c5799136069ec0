/** Encodes the payloads of forwarded requests and their responses. */
import {
  ByteReader,
  ByteWriter,
  fieldsOf,
  HoldfastError,
  MalformedBytesError,
  readErrorFields,
  supports,
  writeErrorFields,
} from '../../base/index.ts';
import type { ErrorCode } from '../../base/index.ts';
import type { NodeId, Term } from '../../raft/index.ts';
import type { CallResult, MembershipChange } from '../runtime/contract.ts';

const EPOCHS = 2 ** 20;
const REQUESTS_PER_EPOCH = 2 ** 32;

/**
 * Returns the first request id after a node starts, drawn at random. So a response to a request
 * from before the restart matches no new request, and a duplicate of an old request is not mistaken
 * for a new one.
 */
export function firstIdOfIncarnation(random: number): number {
  return Math.floor(random * EPOCHS) * REQUESTS_PER_EPOCH;
}

/** Identifies the node's incarnation (one run between restarts) that issued a request id. */
export function incarnationOf(node: NodeId, id: number): string {
  return `${node}/${Math.floor(id / REQUESTS_PER_EPOCH)}`;
}

/** Commands of several callers, in one message. */
export interface ForwardedWork {
  /** The sender's term. The leader accepts the work only in this term, see `ForwardReceiver`. */
  readonly term: Term;
  /**
   * The longest timeout among the callers. The forwarding node enforces each call's own deadline.
   */
  readonly timeoutMs: number;
  readonly commands: readonly Uint8Array[];
}

export function encodeWork(work: ForwardedWork): Uint8Array {
  let size = 32;
  for (const command of work.commands) size += command.length + 5;
  const writer = new ByteWriter(size);
  writer.varint(work.term).varint(Math.max(0, Math.ceil(work.timeoutMs)));
  writer.varint(work.commands.length);
  for (const command of work.commands) writer.bytes(command);
  return writer.finish();
}

export function decodeWork(payload: Uint8Array): ForwardedWork {
  const reader = new ByteReader(payload);
  const term = reader.varint() as Term;
  const timeoutMs = reader.varint();
  const count = reader.varint();
  const commands: Uint8Array[] = [];
  for (let i = 0; i < count; i++) commands.push(reader.bytes());
  reader.end();
  return { term, timeoutMs, commands };
}

export interface SlotResult {
  readonly slot: number;
  readonly result: CallResult;
}

const ResultTag = { error: 0, ok: 1, errorWithFields: 2 } as const;

export function encodeResults(results: readonly SlotResult[], level: number): Uint8Array {
  const writer = new ByteWriter();
  const hasFields = supports(level, 'errorFields');
  writer.varint(results.length);
  for (const { slot, result } of results) {
    writer.varint(slot);
    if (result.type === 'ok') writer.u8(ResultTag.ok).bytes(result.payload);
    else {
      writeError(writer.u8(hasFields ? ResultTag.errorWithFields : ResultTag.error), result.error);
      if (hasFields) writeErrorFields(writer, result.error.fields ?? {});
    }
  }
  return writer.finish();
}

export function decodeResults(payload: Uint8Array): SlotResult[] {
  const reader = new ByteReader(payload);
  const count = reader.varint();
  const results: SlotResult[] = [];
  for (let i = 0; i < count; i++) {
    const slot = reader.varint();
    const tag = reader.u8();
    const result: CallResult =
      tag === ResultTag.ok
        ? { type: 'ok', payload: reader.bytes() }
        : { type: 'error', error: readError(reader, tag) };
    results.push({ slot, result });
  }
  reader.end();
  return results;
}

function writeError(writer: ByteWriter, error: HoldfastError): void {
  writer
    .text(error.code)
    .text(error.message)
    .boolean(error.outcome === 'unknown');
  writer.text(error.leader ?? '');
}

function readError(reader: ByteReader, tag: number): HoldfastError {
  if (tag > ResultTag.errorWithFields) throw new MalformedBytesError(`unknown response tag ${tag}`);
  const code = reader.text() as ErrorCode;
  const message = reader.text();
  const outcome = reader.boolean() ? 'unknown' : 'not-applied';
  const leader = reader.text();
  const fields = tag === ResultTag.error ? fieldsOf({ code, message }) : readErrorFields(reader);
  return new HoldfastError(code, message, {
    outcome,
    fields,
    ...(leader === '' ? {} : { leader }),
  });
}

const CHANGE_TYPES = [
  'add',
  'promote',
  'demote',
  'remove',
  'standDown',
  'giveUpStore',
  'raiseLevel',
  'mark',
] as const;

export function encodeChange(change: MembershipChange): Uint8Array {
  const writer = new ByteWriter();
  writer.u8(CHANGE_TYPES.indexOf(change.type)).text('id' in change ? change.id : '');
  if (change.type === 'add') writer.text(change.address).boolean(change.promote);
  if (change.type === 'giveUpStore') writer.text(change.storeId);
  if (change.type === 'mark') writer.text(change.mark);
  return writer.finish();
}

export function decodeChange(bytes: Uint8Array): MembershipChange {
  const reader = new ByteReader(bytes);
  const type = CHANGE_TYPES[reader.u8()];
  const id = reader.text() as NodeId;
  if (type === undefined) throw new HoldfastError('invalid-argument', 'unknown membership change');
  if (type === 'raiseLevel') return { type };
  if (type === 'mark') return { type, mark: reader.text() };
  if (type === 'giveUpStore') return { type, id, storeId: reader.text() };
  if (type !== 'add') return { type, id };
  return { type, id, address: reader.text(), promote: reader.boolean() };
}

/** Encodes the target of a transfer; '' lets the leader choose. */
export function encodeTarget(to: NodeId | undefined): Uint8Array {
  return new ByteWriter().text(to ?? '').finish();
}

export function decodeTarget(bytes: Uint8Array): NodeId | undefined {
  const text = new ByteReader(bytes).text();
  return text === '' ? undefined : (text as NodeId);
}
