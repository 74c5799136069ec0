import { HoldfastError, messageOf, type StateEntry } from '../base/index.ts';
import { addChange, Change, countEntry, hashOfText } from './digest.ts';
import { entriesIn } from './entries.ts';
import { firstState, type Fields } from './initial-state.ts';
import { heapBytesOf } from './heap-meter.ts';
import { lastHash, lastSize, sealed } from './json.ts';
import { Journal } from './undo-journal.ts';
import { keepDecoded } from './off-heap.ts';
import { SnapshotReader, writeSnapshot, type MapKind, type CapturedState } from './snapshot.ts';
import { SortedMap, sortedTableOf } from './sorted-map.ts';
import type { SortedTable } from './sorted-table.ts';
import { StateMap, tableOf } from './state-map.ts';
import { Table } from './table.ts';

/** A property of the state that is not a map. */
interface Value {
  readonly name: string;
  /** The committed value. */
  value: unknown;
  size: number;
  heapBytes: number;
  /**
   * The value that `apply` sees: the uncommitted one if a command has assigned it, else `value`.
   * `check` validates and freezes it.
   */
  next: unknown;
  nextSize: number;
  nextHeapBytes: number;
  /**
   * The JSON of the initial value. A snapshot omits the property while it has this value. Null if
   * the definition's `state()` lacks the property.
   */
  readonly first: string | undefined | null;
}

/** A property that is a StateMap or a SortedMap. */
interface MapField {
  readonly kind: MapKind;
  readonly name: string;
  readonly table: Table | SortedTable;
  /** Whether the map is empty in the initial state. */
  readonly isEmptyAtFirst: boolean;
}

const KINDS: Readonly<Record<MapKind, string>> = { map: 'a StateMap', sorted: 'a SortedMap' };

/** The tables of unacknowledged effects, and of their dates and failed attempts. */
export interface EffectTables {
  readonly effects: Table;
  readonly effectNotes: Table;
}

function noEffects(): EffectTables {
  return { effects: new Table(), effectNotes: new Table() };
}

interface Contents extends EffectTables {
  readonly fields: Fields;
  readonly values: readonly Value[];
  readonly maps: readonly MapField[];
  /**
   * The names of properties that came from a snapshot, but that the definition's `state()` lacks.
   */
  readonly unknown: readonly string[];
  /**
   * The size of the initial state, in a snapshot and on the heap. `bytes` and `heapBytes` subtract
   * it.
   */
  readonly firstBytes: number;
  readonly firstHeapBytes: number;
}

/** Reads a snapshot without changing the current state. */
export interface StateReader {
  /** @throws HoldfastError as `SnapshotReader` does */
  push(chunk: Uint8Array): void;
  /** Returns a function that installs the snapshot. @throws HoldfastError as `push` does */
  finish(): () => void;
}

/**
 * The state that `apply` changes, with support for rolling back a command, and for saving and
 * restoring snapshots.
 */
export class State<S extends object> {
  readonly #create: () => S;
  readonly #journal = new Journal();
  #contents: Contents;

  /** @throws HoldfastError `invalid-argument` if `create` returns an invalid state */
  constructor(create: () => S) {
    this.#create = create;
    this.#contents = this.#contentsOf(firstState(create), noEffects());
  }

  /** The object that `apply` and `query` get. */
  get fields(): S {
    return this.#contents.fields as S;
  }

  /** The unacknowledged effects, by id. */
  get effects(): Table {
    return this.#contents.effects;
  }

  /** An `EffectNote` for each unacknowledged effect, from level 4 on. */
  get effectNotes(): Table {
    return this.#contents.effectNotes;
  }

  /**
   * The names of properties that came from a snapshot, but that the definition's `state()` lacks.
   */
  get unknownProperties(): readonly string[] {
    return this.#contents.unknown;
  }

  /**
   * The approximate size of a snapshot, including uncommitted changes up to the last `check`. The
   * initial state is not counted. So a property that newer code adds counts only once it changes,
   * and replicas with old and new code compute the same size.
   */
  get bytes(): number {
    const { effects, values, maps, firstBytes } = this.#contents;
    let bytes = effects.bytes + this.effectNotes.bytes - firstBytes;
    for (const { nextSize } of values) bytes += nextSize;
    for (const { table } of maps) bytes += table.bytes;
    return Math.max(0, bytes);
  }

  /** An upper estimate of the heap that the state takes. It counts the same parts as `bytes`. */
  get heapBytes(): number {
    const { effects, values, maps, firstHeapBytes } = this.#contents;
    let bytes = effects.heapBytes + this.effectNotes.heapBytes - firstHeapBytes;
    for (const { nextHeapBytes } of values) bytes += nextHeapBytes;
    for (const { table } of maps) bytes += table.heapBytes;
    return Math.max(0, bytes);
  }

  /** Begins a command. */
  begin(): void {
    this.#journal.begin();
    keepDecoded(Infinity);
  }

  /** @throws Error outside of a command */
  assertOpen(): void {
    this.#journal.assertOpen();
  }

  /** Ends a command. Until `commit` or `rollBack`, only further commands may change the state. */
  end(): void {
    for (const { table } of this.#contents.maps) if (table instanceof Table) table.countOrder();
    this.#journal.end();
    keepDecoded(0);
  }

  /**
   * Validates, freezes and measures the assigned properties. Call it after each command, before
   * `commit`.
   * @throws TypeError for a value that JSON cannot express; then call `rollBack`
   */
  check(): void {
    for (const one of this.#contents.values) {
      if (Object.is(one.next, one.value)) {
        // Reset the sizes: an earlier command of this transaction may have assigned another value.
        one.nextSize = one.size;
        one.nextHeapBytes = one.heapBytes;
        continue;
      }
      one.next = this.#sealedField(one.name, one.next);
      addChange(Change.property, one.next === undefined ? 0 : lastHash());
      countEntry(Change.property, one.name, one.value, -1);
      countEntry(Change.property, one.name, one.next, 1);
      one.nextSize = sizeOf(one.next);
      one.nextHeapBytes = heapBytesOf(one.next);
    }
  }

  /** Keeps all uncommitted changes, which may come from several commands of one transaction. */
  commit(): void {
    for (const one of this.#contents.values) {
      one.value = one.next;
      one.size = one.nextSize;
      one.heapBytes = one.nextHeapBytes;
    }
    this.#journal.commit();
  }

  /** Undoes all uncommitted changes. */
  rollBack(): void {
    for (const one of this.#contents.values) {
      one.next = one.value;
      one.nextSize = one.size;
      one.nextHeapBytes = one.heapBytes;
    }
    this.#journal.rollBack();
  }

  /** Captures the current state, and encodes it lazily as it is read. */
  snapshot(): Generator<Uint8Array, undefined> {
    return writeSnapshot(this.#capture());
  }

  /** The entries of the state as it is now. */
  entries(): Generator<StateEntry, undefined> {
    return entriesIn(this.#capture());
  }

  #capture(): CapturedState {
    const { values, maps, effects } = this.#contents;
    const texts = values.map(({ name, value }) => [name, JSON.stringify(value)] as const);
    return {
      values: texts.filter(([, json], i) => json !== values[i]!.first),
      maps: maps.map(({ kind, name, table, isEmptyAtFirst }) => {
        return { kind, name, pages: table.capture(), isUnused: isEmptyAtFirst && table.size === 0 };
      }),
      effects: effects.capture(),
      effectNotes: this.effectNotes.size === 0 ? undefined : this.effectNotes.capture(),
    };
  }

  reader(): StateReader {
    const fields = unsealed(firstState(this.#create));
    const effects = noEffects();
    const begun = new Set<string>();
    const reader = new SnapshotReader({
      ...effects,
      value: (name, value) => {
        if (mapIn(fields[name]) !== undefined) throw mismatch(name, 'a value');
        fields[name] = value;
      },
      map: (kind, name) => {
        if (!Object.hasOwn(fields, name)) {
          fields[name] = kind === 'map' ? new StateMap() : new SortedMap();
        }
        const map = mapIn(fields[name]);
        if (map?.kind !== kind) throw mismatch(name, KINDS[kind]);
        // Drop the map's initial entries, which commands may have deleted before the snapshot.
        if (!begun.has(name)) map.table.clear();
        begun.add(name);
        return map.table;
      },
    });
    return {
      push: (chunk) => reader.push(chunk),
      finish: () => {
        reader.finish();
        return this.#replaceBy(fields, effects);
      },
    };
  }

  /** Returns a function that resets the state to its initial contents. */
  first(): () => void {
    return this.#replaceBy(firstState(this.#create), noEffects());
  }

  #replaceBy(fields: Fields, effects: EffectTables): () => void {
    const contents = this.#contentsOf(fields, effects);
    return () => {
      this.#contents = contents;
    };
  }

  /**
   * Builds the bookkeeping for a state object, and binds its maps to the journal. `given` becomes
   * the object that `apply` changes.
   */
  #contentsOf(given: Fields, effects: EffectTables): Contents {
    const first = firstState(this.#create);
    if (first === given) throw notNew('object');
    const fields = unsealed(given);
    const values: Value[] = [];
    const maps: MapField[] = [];
    let firstBytes = 0;
    let firstHeapBytes = 0;
    for (const table of Object.values(effects) as Table[]) table.bind(this.#journal);
    // Sorted, so that the order of properties in `state` does not matter.
    for (const name of Object.keys(fields).toSorted()) {
      const field = fields[name];
      const map = mapIn(field);
      if (map !== undefined) {
        if (first[name] === field) throw notNew(`map in the property '${name}'`);
        map.table.bind(this.#journal, hashOfText(name));
        const atFirst = mapIn(first[name])?.table;
        firstBytes += atFirst?.bytes ?? 0;
        firstHeapBytes += atFirst?.heapBytes ?? 0;
        const isEmptyAtFirst = (atFirst?.size ?? 0) === 0;
        maps.push({ ...map, name, isEmptyAtFirst });
        Object.defineProperty(fields, name, { writable: false });
        continue;
      }
      const firstValue = this.#sealedField(name, first[name]);
      firstBytes += sizeOf(firstValue);
      firstHeapBytes += heapBytesOf(firstValue);
      const value = this.#sealedField(name, field);
      fields[name] = value;
      const [size, heapBytes] = [sizeOf(value), heapBytesOf(value)];
      const firstJson = Object.hasOwn(first, name) ? JSON.stringify(first[name]) : null;
      const next = { next: value, nextSize: size, nextHeapBytes: heapBytes };
      const one = { name, value, size, heapBytes, ...next, first: firstJson };
      values.push(one);
      this.#define(fields, one);
    }
    // Freeze the object, so that `apply` cannot change what snapshots omit, such as symbol
    // properties.
    Object.freeze(fields);
    const unknown = Object.keys(fields).filter(
      (name) => !Object.hasOwn(first, name) && fields[name] !== undefined,
    );
    return { fields, values, maps, unknown, ...effects, firstBytes, firstHeapBytes };
  }

  /**
   * Defines a property whose assignment throws outside of a command, as a change of a StateMap
   * does. Other replicas would lack such a change, or make it at a different log position.
   */
  #define(fields: Fields, one: Value): void {
    const journal = this.#journal;
    Object.defineProperty(fields, one.name, {
      enumerable: true,
      get: () => one.next,
      set(value: unknown) {
        journal.assertOpen();
        one.next = value;
      },
    });
  }

  #sealedField(name: string, value: unknown): unknown {
    if (value === undefined) return value;
    try {
      return sealed(value);
    } catch (cause) {
      const rule = 'Properties are JSON values, StateMaps or SortedMaps';
      const text = `state.${name}: ${messageOf(cause)}. ${rule}`;
      throw new HoldfastError('invalid-argument', text, { cause });
    }
  }
}

/** The storage of a property, if it is a map. */
export function mapIn(
  field: unknown,
): { readonly kind: MapKind; readonly table: Table | SortedTable } | undefined {
  if (field instanceof StateMap) return { kind: 'map', table: tableOf(field) };
  if (field instanceof SortedMap) return { kind: 'sorted', table: sortedTableOf(field) };
  return undefined;
}

/** Returns `fields`, or a copy if `Object.isSealed`, since its properties must be redefined. */
function unsealed(fields: Fields): Fields {
  if (!Object.isSealed(fields)) return fields;
  const prototype = Object.getPrototypeOf(fields) as object | null;
  return Object.assign(Object.create(prototype) as Fields, fields);
}

/** Returns the size of `value`, which must be the value that was last passed to `sealed`. */
function sizeOf(value: unknown): number {
  return value === undefined ? 0 : lastSize();
}

/**
 * The error for a `state()` that returns the same object or map twice. Two nodes in one process, or
 * a state and its restored successor, would share that object.
 */
function notNew(what: string): HoldfastError {
  const text = `state: two calls returned the same ${what}: create it inside \`state\``;
  return new HoldfastError('invalid-argument', `defineStateMachine: ${text}`);
}

function mismatch(name: string, kind: string): HoldfastError {
  const text =
    `state.${name} is ${kind} in the snapshot, and something else in this code. ` +
    "Change it back in the state machine's `state`, and add the new type under another name";
  return new HoldfastError('configuration-mismatch', text);
}
