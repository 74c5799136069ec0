import {
  MalformedBytesError,
  unreachable,
  type ByteReader,
  type ByteWriter,
} from '../../../base/index.ts';
import type {
  NamedHash,
  TreeResponse,
  TreeCommand,
  TreePath,
  TreeQuery,
  TreeResult,
  TreeState,
} from '../tree-types.ts';
import type { Revision, SessionId } from '../basics.ts';
import { bareForm, type CommandForms } from './command-form.ts';
import { readCount, readOptional, writeOptional } from './format.ts';

/** Tree commands have no fields. */
export const treeForms: CommandForms<TreeCommand> = {
  lockTree: bareForm(26, 'lockTree'),
  updateTree: bareForm(27, 'updateTree'),
  releaseTree: bareForm(28, 'releaseTree'),
};

/** These numbers go on the wire and into snapshots: add new ones, never change one. */
export const TreeResultTag: { readonly [Type in TreeResult['type']]: number } = {
  treeLocked: 10,
  treeRefused: 11,
};

/** These numbers are sent from client to server: add new ones, never change one. */
export const TreeQueryTag: { readonly [Type in TreeQuery['type']]: number } = {
  treeHash: 26,
  treeBucket: 27,
  treeKeys: 28,
  resetTree: 29,
};

/** These numbers are sent from server to client: add new ones, never change one. */
export const TreeResponseTag: { readonly [Type in TreeResponse['type']]: number } = { tree: 26 };

/** Rejections and states are encoded as their index in these lists: add new ones at the end. */
const REJECTIONS = ['locked', 'not_locked', 'not_allowed'] as const;
const STATES = ['ready', 'not_built', 'ongoing_update', 'not_locked'] as const;

const MAX_PATH = 2;
const HASH_DIGITS = 16;
const HASH_BYTES = 8;

/** Writes a hash tree result, after its type tag. */
export function writeTreeResult(writer: ByteWriter, result: TreeResult): void {
  writer.varint(result.revision);
  if (result.type === 'treeLocked') writer.varint(result.index);
  else writer.u8(REJECTIONS.indexOf(result.why)).varint(result.holder);
}

/**
 * Reads a hash tree result, after its type tag and revision; undefined if `tag` is of another type.
 */
export function readTreeResult(
  reader: ByteReader,
  tag: number,
  revision: Revision,
): TreeResult | undefined {
  switch (tag) {
    case TreeResultTag.treeLocked:
      return { type: 'treeLocked', revision, index: reader.varint() };
    case TreeResultTag.treeRefused: {
      const why = oneOf(REJECTIONS, reader.u8(), 'refusal');
      return { type: 'treeRefused', revision, why, holder: reader.varint() as SessionId };
    }
    default:
      return undefined;
  }
}

/** Writes a hash tree query, after its type tag. */
export function writeTreeQuery(writer: ByteWriter, query: TreeQuery): void {
  switch (query.type) {
    case 'treeHash':
      writePath(writer, query.path);
      return;
    case 'treeBucket':
      writePath(writer, query.path);
      writer.varint(query.level).varint(query.bucket);
      writeOptional(writer, query.after);
      return;
    case 'treeKeys':
      writePath(writer, query.path);
      writer.varint(query.segment);
      writeOptional(writer, query.after);
      return;
    case 'resetTree':
      return;
    default:
      unreachable(query);
  }
}

/** Reads a hash tree query, after its type tag; undefined if `tag` is of another type. */
export function readTreeQuery(reader: ByteReader, tag: number): TreeQuery | undefined {
  switch (tag) {
    case TreeQueryTag.treeHash:
      return { type: 'treeHash', path: readPath(reader) };
    case TreeQueryTag.treeBucket: {
      const path = readPath(reader);
      const level = reader.varint();
      const bucket = reader.varint();
      return { type: 'treeBucket', path, level, bucket, after: readOptional(reader) };
    }
    case TreeQueryTag.treeKeys: {
      const path = readPath(reader);
      const segment = reader.varint();
      return { type: 'treeKeys', path, segment, after: readOptional(reader) };
    }
    case TreeQueryTag.resetTree:
      return { type: 'resetTree' };
    default:
      return undefined;
  }
}

/** Writes a hash tree response, after its type tag. */
export function writeTreeResponse(writer: ByteWriter, response: TreeResponse): void {
  const { revision, state, hashes, more } = response;
  writer.varint(revision).u8(STATES.indexOf(state.type));
  if (state.type === 'ready') {
    writer.varint(state.index).varint(state.revision).varint(state.keys).boolean(state.locked);
  }
  writer.boolean(more).varint(hashes.length);
  for (const { name, hash } of hashes) writeHash(writer.byteString(name), hash);
}

/** Reads a hash tree response, after its type tag and revision. */
export function readTreeResponse(reader: ByteReader, revision: Revision): TreeResponse {
  const state = readState(reader);
  const more = reader.boolean();
  const hashes: NamedHash[] = [];
  for (let left = readCount(reader, 1 + HASH_BYTES); left > 0; left--) {
    const name = reader.byteString();
    hashes.push({ name, hash: readHash(reader) });
  }
  return { type: 'tree', revision, state, hashes, more };
}

function readState(reader: ByteReader): TreeState {
  const type = oneOf(STATES, reader.u8(), 'state');
  if (type !== 'ready') return { type };
  const index = reader.varint();
  const revision = reader.varint() as Revision;
  const keys = reader.varint();
  return { type, index, revision, keys, locked: reader.boolean() };
}

function writePath(writer: ByteWriter, path: TreePath): void {
  writer.u8(path.length);
  for (const name of path) writer.byteString(name);
}

function readPath(reader: ByteReader): TreePath {
  const length = reader.u8();
  if (length > MAX_PATH)
    throw new MalformedBytesError(`invalid hash tree path of length ${length}`);
  return Array.from({ length }, () => reader.byteString());
}

function writeHash(writer: ByteWriter, hash: string): void {
  writer.u32(Number.parseInt(hash.slice(0, HASH_BYTES), HASH_DIGITS));
  writer.u32(Number.parseInt(hash.slice(HASH_BYTES), HASH_DIGITS));
}

function readHash(reader: ByteReader): string {
  const high = hex(reader.u32());
  return high + hex(reader.u32());
}

function hex(word: number): string {
  return word.toString(HASH_DIGITS).padStart(HASH_DIGITS / 2, '0');
}

function oneOf<T>(values: readonly T[], number: number, what: string): T {
  const value = values[number];
  if (value === undefined) throw new MalformedBytesError(`unknown hash tree ${what} ${number}`);
  return value;
}
