import { MalformedBytesError, type ByteReader, type ByteWriter } from '../../../base/index.ts';
import type { RangeQuery, RangeSelection, SortTarget } from '../types.ts';
import type { ByteString, Revision } from '../basics.ts';
import { readOptional, writeOptional } from './format.ts';

/** A target's number is its index here: add new ones at the end. */
const SORT_TARGETS: readonly SortTarget[] = [
  'key',
  'version',
  'createRevision',
  'modRevision',
  'value',
  'number',
];
const KEYS_ONLY = 1;
const SELECTED = 2;
const COUNT_ONLY = 1;
const DESCENDING = 2;

/** The query for one key at a past revision. */
export function pastGet(key: ByteString, revision: Revision): RangeQuery {
  return { type: 'range', start: key, end: `${key}\0`, limit: 1, keysOnly: false, revision };
}

/**
 * Writes a range query, with its filters and sort order (`select`) if it has any. `query.ts` has
 * the older encoding, which cannot hold those.
 */
export function writeRange(writer: ByteWriter, query: RangeQuery): void {
  const { start, end, limit, revision, select } = query;
  writeOptional(writer.byteString(start), end);
  writer.varint(limit).varint(revision);
  writer.u8((query.keysOnly ? KEYS_ONLY : 0) | (select === undefined ? 0 : SELECTED));
  if (select !== undefined) writeSelection(writer, select);
}

function writeSelection(writer: ByteWriter, select: RangeSelection): void {
  writer.u8((select.countOnly ? COUNT_ONLY : 0) | (select.descending ? DESCENDING : 0));
  writer.u8(SORT_TARGETS.indexOf(select.sortBy));
  writer.varint(select.minModRevision).varint(select.maxModRevision);
  writer.varint(select.minCreateRevision).varint(select.maxCreateRevision);
}

export function readRange(reader: ByteReader): RangeQuery {
  const start = reader.byteString();
  const end = readOptional(reader);
  const limit = reader.varint();
  const revision = reader.varint() as Revision;
  const flags = reader.u8();
  if (flags > (KEYS_ONLY | SELECTED)) throw new MalformedBytesError(`range flags ${flags}`);
  const keysOnly = (flags & KEYS_ONLY) !== 0;
  const plain: RangeQuery = { type: 'range', start, end, limit, keysOnly, revision };
  return (flags & SELECTED) === 0 ? plain : { ...plain, select: readSelection(reader) };
}

function readSelection(reader: ByteReader): RangeSelection {
  const flags = reader.u8();
  if (flags > (COUNT_ONLY | DESCENDING)) throw new MalformedBytesError(`select flags ${flags}`);
  const sortBy = SORT_TARGETS[reader.u8()];
  if (sortBy === undefined) throw new MalformedBytesError('no such order');
  return {
    countOnly: (flags & COUNT_ONLY) !== 0,
    descending: (flags & DESCENDING) !== 0,
    sortBy,
    minModRevision: reader.varint() as Revision,
    maxModRevision: reader.varint() as Revision,
    minCreateRevision: reader.varint() as Revision,
    maxCreateRevision: reader.varint() as Revision,
  };
}
