/**
 * The snapshot format: lines of JSON.
 *
 *     ["holdfast state machine",1]            the format version
 *     ["value","finished",7]                  a property; without a value it is undefined
 *     ["map","jobs",[["a",{...}],...]]        entries of a StateMap, in as many lines as needed
 *     ["sorted","asks",[[[101,7],{...}],...]] entries of a SortedMap, in the same way
 *     ["effects",[["12/0",{...}],...]]        unacknowledged effects
 *     ["effectNotes",[["12/0",{...}],...]]    their dates and failed attempts
 *     ["end",5]                               the number of lines before it
 *
 * Properties are sorted by name, and those that have their initial value are omitted. So versions
 * of the code with different properties write the same bytes until one of them uses a new property.
 * A snapshot with entries of a SortedMap has version 2, which release 0.2.0 rejects. One with
 * effect notes has version 3, and is written from level 4 on.
 */
import { HoldfastError, NewerFormatError, REPLACE_STORE } from '../base/index.ts';
import { lastSize, sealedJson } from './json.ts';
import { keySize, type SortedKey } from './sorted-key.ts';
import { plainKeySize, type CapturedPage, type Table } from './table.ts';

const MARK = 'holdfast state machine';
const FIRST_FORMAT = 1;
/** The format version of snapshots with SortedMap entries. */
const SORTED_FORMAT = 2;
const NOTES_FORMAT = 3;
/** The approximate number of bytes that are encoded in one event loop iteration. */
const STEP_BYTES = 64 * 1024;
const CHUNK_BYTES = 256 * 1024;
const NEWLINE = 10;
/** The first bytes of every snapshot. */
const BEGINNING = Buffer.from(JSON.stringify([MARK]).slice(0, -1));

export type MapKind = 'map' | 'sorted';

export interface CapturedMap {
  readonly kind: MapKind;
  readonly name: string;
  readonly pages: Iterable<CapturedPage<SortedKey>>;
  /** Whether the map is empty, and was also empty in the initial state. */
  readonly isUnused: boolean;
}

/** A point-in-time view of a state. */
export interface CapturedState {
  /** The JSON of each property that is not a map; undefined if its value is undefined. */
  readonly values: readonly (readonly [name: string, json: string | undefined])[];
  readonly maps: readonly CapturedMap[];
  readonly effects: readonly CapturedPage[];
  /** The dates and failed attempts of the effects; undefined if no effect has any. */
  readonly effectNotes: readonly CapturedPage[] | undefined;
}

export function* writeSnapshot(captured: CapturedState): Generator<Uint8Array, undefined> {
  let text = '';
  let count = 0;
  for (const line of linesOf(captured)) {
    text += `${line}\n`;
    count += 1;
    // Short lines are batched into one chunk, since a store writes each chunk immediately.
    if (text.length < STEP_BYTES / 2) continue;
    yield* chunksOf(text);
    text = '';
  }
  yield* chunksOf(`${text}["end",${count}]\n`);
}

function* chunksOf(text: string): Generator<Uint8Array, undefined> {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    yield bytes.subarray(at, at + CHUNK_BYTES);
  }
}

function* linesOf(captured: CapturedState): Generator<string, undefined> {
  const { values, maps, effects, effectNotes } = captured;
  // Use the newer format only if a SortedMap is in use, so that release 0.2.0 can otherwise still
  // read the snapshot.
  const isSorted = maps.some(({ kind, isUnused }) => kind === 'sorted' && !isUnused);
  const format = isSorted ? SORTED_FORMAT : FIRST_FORMAT;
  yield JSON.stringify([MARK, effectNotes === undefined ? format : NOTES_FORMAT]);
  for (const [name, json] of values) {
    const value = json === undefined ? '' : `,${json}`;
    yield `["value",${JSON.stringify(name)}${value}]`;
  }
  for (const { kind, name, pages, isUnused } of maps) {
    if (isUnused) continue;
    const beginning = `["${kind}",${JSON.stringify(name)}`;
    let isEmpty = true;
    for (const entries of entriesOf(pages)) {
      yield `${beginning},${entries}]`;
      isEmpty = false;
    }
    if (isEmpty) yield `${beginning},[]]`;
  }
  for (const entries of entriesOf(effects)) yield `["effects",${entries}]`;
  for (const entries of entriesOf(effectNotes ?? [])) yield `["effectNotes",${entries}]`;
}

/**
 * Yields the entries as JSON arrays of about `STEP_BYTES` each. The split depends only on the
 * entries, not on page boundaries, so that all replicas write the same bytes.
 */
function* entriesOf(pages: Iterable<CapturedPage<SortedKey>>): Generator<string, undefined> {
  let entries: [SortedKey, unknown][] = [];
  let bytes = 0;
  for (const { keys, values, sizes } of pages) {
    for (let i = 0; i < keys.length; i++) {
      const key = keys[i];
      if (key === undefined) continue;
      entries.push([key, values[i]]);
      bytes += sizes[i]!;
      if (bytes < STEP_BYTES) continue;
      yield JSON.stringify(entries);
      entries = [];
      bytes = 0;
    }
  }
  if (entries.length > 0) yield JSON.stringify(entries);
}

/** The table into which the entries of one map are restored. */
export interface MapTable {
  set(key: SortedKey, value: unknown, size: number): void;
}

/** Receives the contents of a snapshot. */
export interface SnapshotTarget {
  value(name: string, value: unknown): void;
  /** Returns the map with this name. It is empty on the first call. */
  map(kind: MapKind, name: string): MapTable;
  readonly effects: Table;
  readonly effectNotes: Table;
}

/** @throws HoldfastError as `SnapshotReader` does */
export async function readSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  target: SnapshotTarget,
): Promise<void> {
  const reader = new SnapshotReader(target);
  for await (const chunk of chunks) reader.push(chunk);
  reader.finish();
}

/**
 * Reads a snapshot line by line, however it is split into chunks.
 *
 * @throws HoldfastError `configuration-mismatch` if it is not from a state machine made by
 * `defineStateMachine`, and `corrupt-data` if it is incomplete
 */
export class SnapshotReader {
  readonly #target: SnapshotTarget;
  /** The bytes read so far of a line whose end has not arrived yet, in parts. */
  #parts: Uint8Array[] = [];
  /** Number of lines read so far. */
  #count = 0;
  #isComplete = false;
  /**
   * How many of the snapshot's first bytes have been checked against the format prefix `BEGINNING`.
   */
  #marked = 0;

  constructor(target: SnapshotTarget) {
    this.#target = target;
  }

  /** Reads the next chunk. The caller may reuse the chunk's memory after the call. */
  push(chunk: Uint8Array): void {
    this.#checkFormat(chunk);
    let from = 0;
    for (let to = chunk.indexOf(NEWLINE); to !== -1; to = chunk.indexOf(NEWLINE, from)) {
      this.#parts.push(chunk.subarray(from, to));
      this.#read(parse(Buffer.concat(this.#parts).toString()));
      this.#parts = [];
      from = to + 1;
    }
    if (from < chunk.length) this.#parts.push(new Uint8Array(chunk.subarray(from)));
  }

  /** Throws if the snapshot is incomplete. Call it after the last chunk. */
  finish(): void {
    if (this.#parts.length > 0) throw corrupt('it ends in the middle of a line');
    if (!this.#isComplete) throw corrupt('its end is missing');
  }

  #read(line: readonly unknown[]): void {
    if (this.#isComplete) throw corrupt('it has trailing data');
    if (line[0] === 'end') this.#isComplete = line[1] === this.#count;
    else readLine(line, this.#target);
    this.#count += 1;
  }

  #checkFormat(chunk: Uint8Array): void {
    const expected = BEGINNING.subarray(this.#marked, this.#marked + chunk.length);
    if (expected.compare(chunk, 0, expected.length) !== 0) {
      const text =
        'this data belongs to another state machine, or to a node without the option ' +
        '`stateMachine`. Start the node with the code that wrote it, or on a store of its own';
      throw new HoldfastError('configuration-mismatch', text);
    }
    this.#marked += expected.length;
  }
}

function parse(text: string): readonly unknown[] {
  try {
    const line: unknown = JSON.parse(text);
    if (Array.isArray(line)) return line;
  } catch (cause) {
    throw corrupt('a line is not valid JSON', cause);
  }
  throw corrupt('a line is not an array');
}

function readLine([kind, name, content]: readonly unknown[], target: SnapshotTarget): void {
  switch (kind) {
    case MARK:
      if (Number(name) > NOTES_FORMAT)
        throw new NewerFormatError('snapshot of format version', Number(name), NOTES_FORMAT);
      return;
    case 'value':
      target.value(String(name), content);
      return;
    case 'map':
    case 'sorted':
      fill(target.map(kind, String(name)), content, kind === 'map' ? plainKeySize : keySize);
      return;
    case 'effects':
    case 'effectNotes':
      fill(target[kind], name, plainKeySize);
      return;
    default:
      throw corrupt(`it has a line of the kind ${String(kind)}`);
  }
}

function fill(table: MapTable, entries: unknown, sizeOfKey: (key: never) => number): void {
  if (!Array.isArray(entries)) throw corrupt('a line lacks its entries');
  for (const [key, value] of entries as [never, unknown][]) {
    const kept = sealedJson(value);
    table.set(key, kept, lastSize() + sizeOfKey(key));
  }
}

function corrupt(why: string, cause?: unknown): HoldfastError {
  const found = `the saved state of a state machine is damaged (${why})`;
  const text = `${found}. If it comes from a backup, use another backup. ${REPLACE_STORE}`;
  return new HoldfastError('corrupt-data', text, { cause });
}
