import {
  FIRST_LEVEL,
  levelFor,
  MalformedBytesError,
  supports,
  unreachable,
  type ByteReader,
  type ByteWriter,
} from '../../../base/index.ts';
import type { LeasePut } from '../put-types.ts';
import type {
  CompareOperator,
  KeyRange,
  KeyView,
  SortTarget,
  TxnBranchResult,
  TxnCommand,
  TxnCompare,
  TxnOp,
  TxnOpResult,
} from '../types.ts';
import { MAX_TXN_DEPTH } from '../cluster-limits.ts';
import { readLease, writeLease } from '../lease-id.ts';
import { readCount } from './format.ts';
import { readMachineCommand, writeMachineCommand } from './machine.ts';
import { readRange, writeRange } from './range.ts';
import { readView, writeView } from './record.ts';

export const RECORDS_PER_STEP = 1024;
/** A usual upper bound for the size of an operation or compare, without its keys and values. */
const FIXED_OP_BYTES = 24;

/**
 * These numbers are in the log: add new ones, never change one. A new operation needs a new level,
 * which `levelOfTxn` has to return for every transaction that contains it.
 */
const OpTag = {
  put: 1,
  delete: 2,
  deleteRange: 3,
  get: 4,
  range: 5,
  txn: 6,
  increment: 7,
  leasePut: 8,
  machine: 9,
  expire: 10,
  incrementWithTtl: 11,
} as const satisfies Record<TxnOp['type'] | 'incrementWithTtl', number>;

/** A target's number in the log is its index here: add new ones at the end. */
const TARGETS: readonly TxnCompare['target'][] = [
  'version',
  'createRevision',
  'modRevision',
  'session',
  'value',
  'lease',
  'number',
];
/**
 * The flags of a `leasePut`: which fields it leaves unchanged, and whether its id is a session id.
 */
const KEEP_VALUE = 1;
const KEEP_LEASE = 2;
const IS_SESSION = 4;
/** A flag of both kinds of put. The only other flag of a plain one is `EPHEMERAL`. */
const KEEP_TTL = 8;
const EPHEMERAL = 1;
const OPERATORS: readonly CompareOperator[] = ['equal', 'notEqual', 'less', 'greater'];

/** These numbers go on the wire and into snapshots: add new ones, never change one. */
const ResultTag = {
  put: 1,
  delete: 2,
  deleteRange: 3,
  get: 4,
  range: 5,
  txn: 6,
  count: 7,
  machine: 9,
} as const satisfies Record<TxnOpResult['type'], number>;

export const RANGE_RESULT: number = ResultTag.range;
export const TXN_RESULT: number = ResultTag.txn;

/** The level that a cluster needs for the transaction. */
export function levelOfTxn({ compares, success, failure }: TxnCommand): number {
  let level = Math.max(levelOfOps(success), levelOfOps(failure));
  for (const { target } of compares) level = Math.max(level, levelOfTarget(target));
  return level;
}

type Target = TxnCompare['target'] | SortTarget | undefined;

/** Returns the level that is needed to compare or sort by a target. */
function levelOfTarget(target: Target): number {
  if (target === 'number') return levelFor('numericValues');
  return target === 'lease' ? levelFor('leases') : FIRST_LEVEL;
}

function hasTarget(level: number, target: Target): boolean {
  if (target === 'number') return supports(level, 'numericValues');
  return target !== 'lease' || supports(level, 'leases');
}

/**
 * Returns the level that the operations need. It is a plain loop for speed, since it runs several
 * times for every transaction.
 */
function levelOfOps(ops: readonly TxnOp[]): number {
  let level = FIRST_LEVEL;
  for (const op of ops) level = Math.max(level, levelOfOp(op));
  return level;
}

function levelOfOp(op: TxnOp): number {
  if (op.type === 'machine') return levelFor('hostedMachines');
  if (op.type === 'expire') return levelFor('expire');
  if (op.type === 'increment' && op.ttlMs !== undefined) return levelFor('incrementTtl');
  if ('keepTtl' in op) return levelFor('keepTtl');
  if (op.type === 'leasePut') return levelFor('leases');
  if (op.type === 'range') return levelOfTarget(op.select?.sortBy);
  return op.type === 'txn' ? levelOfTxn(op) : FIRST_LEVEL;
}

/** Whether a branch of the transaction has a command of a machine. */
export function usesMachines({ success, failure }: TxnCommand): boolean {
  return haveMachine(success) || haveMachine(failure);
}

function haveMachine(ops: readonly TxnOp[]): boolean {
  for (const op of ops) {
    if (op.type === 'machine' || (op.type === 'txn' && usesMachines(op))) return true;
  }
  return false;
}

/** The approximate length of the encoded transaction. It may be too low for rare operations. */
export function bytesOfTxn({ compares, success, failure }: TxnCommand): number {
  let bytes = bytesOfOps(success) + bytesOfOps(failure);
  for (const { start } of compares) bytes += FIXED_OP_BYTES + start.length;
  return bytes;
}

function bytesOfOps(ops: readonly TxnOp[]): number {
  let bytes = FIXED_OP_BYTES * ops.length;
  for (const op of ops) {
    if (op.type === 'put' || op.type === 'leasePut') bytes += op.value?.length ?? 0;
    if (op.type === 'txn') bytes += bytesOfTxn(op);
    else if ('key' in op) bytes += op.key.length;
    else if ('start' in op) bytes += op.start.length + (op.end?.length ?? 0);
  }
  return bytes;
}

export function writeTxn(writer: ByteWriter, txn: TxnCommand): void {
  writer.varint(txn.compares.length);
  for (const compare of txn.compares) writeCompare(writer, compare);
  for (const branch of [txn.success, txn.failure]) {
    writer.varint(branch.length);
    for (const op of branch) writeOp(writer, op);
  }
}

function writeCompare(writer: ByteWriter, compare: TxnCompare): void {
  writer.u8(TARGETS.indexOf(compare.target)).u8(OPERATORS.indexOf(compare.operator));
  writeKeyRange(writer, compare);
  if (compare.target === 'value') writer.bytes(compare.operand);
  else if (compare.target === 'lease') writeLease(writer, compare.operand);
  else if (compare.target === 'number') writer.f64(compare.operand);
  else writer.varint(compare.operand);
}

function writeKeyRange(writer: ByteWriter, { start, end }: KeyRange): void {
  writer.byteString(start).boolean(end !== undefined);
  if (end !== undefined) writer.byteString(end);
}

function writeOp(writer: ByteWriter, op: TxnOp): void {
  if (op.type === 'increment' && op.ttlMs !== undefined) {
    writer.u8(OpTag.incrementWithTtl).byteString(op.key).f64(op.by).f64(op.ttlMs);
    return;
  }
  writer.u8(OpTag[op.type]);
  switch (op.type) {
    case 'put':
      writer.byteString(op.key).bytes(op.value).f64(op.ttlMs);
      writer.u8((op.ephemeral ? EPHEMERAL : 0) | (op.keepTtl === true ? KEEP_TTL : 0));
      return;
    case 'expire':
      writer.byteString(op.key).f64(op.ttlMs);
      return;
    case 'increment':
      writer.byteString(op.key).f64(op.by);
      return;
    case 'delete':
    case 'get':
      writer.byteString(op.key);
      return;
    case 'deleteRange':
      writeKeyRange(writer, op);
      return;
    case 'range':
      writeRange(writer, op);
      return;
    case 'leasePut':
      writeLeasePut(writer, op);
      return;
    case 'machine':
      writeMachineCommand(writer, op);
      return;
    case 'txn':
      writeTxn(writer, op);
      return;
    default:
      unreachable(op);
  }
}

function writeLeasePut(writer: ByteWriter, put: LeasePut): void {
  const { key, value, ttlMs, lease, isSession } = put;
  const kept = (value === undefined ? KEEP_VALUE : 0) | (lease === undefined ? KEEP_LEASE : 0);
  writer
    .byteString(key)
    .f64(ttlMs)
    .u8(kept | (isSession ? IS_SESSION : 0) | (put.keepTtl === true ? KEEP_TTL : 0));
  if (value !== undefined) writer.bytes(value);
  if (lease !== undefined) writeLease(writer, lease);
}

function readPut(reader: ByteReader, level: number): TxnOp {
  const key = reader.byteString();
  const value = reader.bytes();
  const ttlMs = reader.f64();
  const flags = supports(level, 'keepTtl') ? reader.u8() : Number(reader.boolean());
  if ((flags & ~(EPHEMERAL | KEEP_TTL)) !== 0) throw new MalformedBytesError(`put flags ${flags}`);
  const put = { type: 'put', key, value, ttlMs, ephemeral: (flags & EPHEMERAL) !== 0 } as const;
  return (flags & KEEP_TTL) === 0 ? put : { ...put, keepTtl: true };
}

function readLeasePut(reader: ByteReader, level: number): LeasePut {
  const key = reader.byteString();
  const ttlMs = reader.f64();
  const flags = reader.u8();
  const known = KEEP_VALUE | KEEP_LEASE | IS_SESSION | (supports(level, 'keepTtl') ? KEEP_TTL : 0);
  if (flags > known) throw new MalformedBytesError(`put flags ${flags}`);
  const value = (flags & KEEP_VALUE) === 0 ? reader.bytes() : undefined;
  const lease = (flags & KEEP_LEASE) === 0 ? readLease(reader) : undefined;
  const isSession = (flags & IS_SESSION) !== 0;
  const put = { type: 'leasePut', key, value, ttlMs, lease, isSession } as const;
  return (flags & KEEP_TTL) === 0 ? put : { ...put, keepTtl: true };
}

/** Reads a transaction, after its type tag. Values are views of the reader's bytes. */
export function readTxn(reader: ByteReader, level: number, depth = 1): TxnCommand {
  if (depth > MAX_TXN_DEPTH) {
    throw new MalformedBytesError(`transactions nested deeper than ${MAX_TXN_DEPTH}`);
  }
  const compares: TxnCompare[] = [];
  for (let left = readCount(reader, 5); left > 0; left--) {
    compares.push(readCompare(reader, level));
  }
  const success = readOps(reader, level, depth);
  return { type: 'txn', compares, success, failure: readOps(reader, level, depth) };
}

function readCompare(reader: ByteReader, level: number): TxnCompare {
  const target = TARGETS[reader.u8()];
  const operator = OPERATORS[reader.u8()];
  if (target === undefined || operator === undefined || !hasTarget(level, target)) {
    throw new MalformedBytesError('no such compare');
  }
  const { start, end } = readKeyRange(reader);
  if (target === 'value') return { target, operator, start, end, operand: reader.bytes() };
  if (target === 'lease') return { target, operator, start, end, operand: readLease(reader) };
  const operand = target === 'number' ? reader.f64() : reader.varint();
  return { target, operator, start, end, operand };
}

function readKeyRange(reader: ByteReader): KeyRange {
  const start = reader.byteString();
  return { start, end: reader.boolean() ? reader.byteString() : undefined };
}

function readOps(reader: ByteReader, level: number, depth: number): TxnOp[] {
  const ops: TxnOp[] = [];
  for (let left = readCount(reader, 2); left > 0; left--) ops.push(readOp(reader, level, depth));
  return ops;
}

function readOp(reader: ByteReader, level: number, depth: number): TxnOp {
  const tag = reader.u8();
  if (tag === OpTag.machine && supports(level, 'hostedMachines')) return readMachineCommand(reader);
  if (tag === OpTag.leasePut && supports(level, 'leases')) return readLeasePut(reader, level);
  if (tag === OpTag.expire && supports(level, 'expire')) {
    return { type: 'expire', key: reader.byteString(), ttlMs: reader.f64() };
  }
  if (tag === OpTag.incrementWithTtl && supports(level, 'incrementTtl')) {
    return { type: 'increment', key: reader.byteString(), by: reader.f64(), ttlMs: reader.f64() };
  }
  switch (tag) {
    case OpTag.put:
      return readPut(reader, level);
    case OpTag.increment: {
      const key = reader.byteString();
      return { type: 'increment', key, by: reader.f64() };
    }
    case OpTag.delete:
      return { type: 'delete', key: reader.byteString() };
    case OpTag.get:
      return { type: 'get', key: reader.byteString() };
    case OpTag.deleteRange:
      return { type: 'deleteRange', ...readKeyRange(reader) };
    case OpTag.range: {
      const range = readRange(reader);
      if (hasTarget(level, range.select?.sortBy)) return range;
      throw new MalformedBytesError('no such order');
    }
    case OpTag.txn:
      return readTxn(reader, level, depth + 1);
    default:
      throw new MalformedBytesError(`no operation has the number ${tag}`);
  }
}

export function writeBranchResult(writer: ByteWriter, branch: TxnBranchResult): void {
  writer.boolean(branch.succeeded).varint(branch.results.length);
  for (const result of branch.results) writeOpResult(writer, result);
}

/** Like `writeBranchResult`, but yields after every `RECORDS_PER_STEP` records of a range. */
export function* writeBranchInSteps(
  writer: ByteWriter,
  branch: TxnBranchResult,
): Generator<undefined, void, undefined> {
  writer.boolean(branch.succeeded).varint(branch.results.length);
  for (const result of branch.results) {
    if (result.type === 'txn') yield* writeBranchInSteps(writer.u8(ResultTag.txn), result);
    else if (result.type !== 'range') writeOpResult(writer, result);
    else {
      writer.u8(ResultTag.range).boolean(result.more).varint(result.views.length);
      for (const [i, view] of result.views.entries()) {
        writeView(writer, view);
        if (i % RECORDS_PER_STEP === 0) yield;
      }
    }
  }
}

/** Whether the ranges of a result have so many records that it should be written in steps. */
export function hasManyRecords(branch: TxnBranchResult): boolean {
  return recordsIn(branch) > RECORDS_PER_STEP;
}

function recordsIn({ results }: TxnBranchResult): number {
  let count = 0;
  for (const result of results) {
    if (result.type === 'txn') count += recordsIn(result);
    else if (result.type === 'range') count += result.views.length;
  }
  return count;
}

function writeOpResult(writer: ByteWriter, result: TxnOpResult): void {
  writer.u8(ResultTag[result.type]);
  switch (result.type) {
    case 'put':
    case 'delete':
    case 'get':
      writeView(writer, result.view);
      return;
    case 'deleteRange':
      writer.varint(result.deleted);
      return;
    case 'range':
      writer.boolean(result.more).varint(result.views.length);
      for (const view of result.views) writeView(writer, view);
      return;
    case 'count':
      writer.varint(result.count);
      return;
    case 'machine':
      writer.bytes(result.payload);
      return;
    case 'txn':
      writeBranchResult(writer, result);
      return;
    default:
      unreachable(result);
  }
}

export function readBranchResult(reader: ByteReader, depth = 1): TxnBranchResult {
  if (depth > MAX_TXN_DEPTH) {
    throw new MalformedBytesError(`results nested deeper than ${MAX_TXN_DEPTH}`);
  }
  const succeeded = reader.boolean();
  const results: TxnOpResult[] = [];
  for (let left = readCount(reader, 2); left > 0; left--) {
    results.push(readOpResult(reader, depth));
  }
  return { succeeded, results };
}

export function readOpResult(reader: ByteReader, depth: number): TxnOpResult {
  const tag = reader.u8();
  switch (tag) {
    case ResultTag.put:
      return { type: 'put', view: readView(reader) };
    case ResultTag.delete:
      return { type: 'delete', view: readView(reader) };
    case ResultTag.get:
      return { type: 'get', view: readView(reader) };
    case ResultTag.deleteRange:
      return { type: 'deleteRange', deleted: reader.varint() };
    case ResultTag.range: {
      const more = reader.boolean();
      const views: KeyView[] = [];
      for (let left = readCount(reader, 1); left > 0; left--) views.push(readView(reader));
      return { type: 'range', views, more };
    }
    case ResultTag.count:
      return { type: 'count', count: reader.varint() };
    case ResultTag.machine:
      return { type: 'machine', payload: reader.bytes() };
    case ResultTag.txn:
      return { type: 'txn', ...readBranchResult(reader, depth + 1) };
    default:
      throw new MalformedBytesError(`unknown operation result type ${tag}`);
  }
}
