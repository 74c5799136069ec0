/**
 * Estimates the heap usage of state values. The estimate decides whether commands are rejected, so
 * it must be the same on all replicas: it depends only on the values, and changing a constant
 * requires a new cluster level. The constants were measured on Node.js 20 and rounded up, for the
 * costlier of two cases: values that commands set, and values restored from a snapshot.
 */
import { mayBeIndex } from './json.ts';

/** The overhead of one map entry, in the map's pages and index. */
export const ENTRY_BYTES = 112;
const SLOT_BYTES = 8;
/** The heap bytes of a number that is not a small integer, which V8 stores as a separate object. */
const NUMBER_BYTES = 16;
const STRING_BYTES = 24;
/** The heap bytes per character. V8 may use two for any string, depending on where it came from. */
const CHARACTER_BYTES = 2;
const ARRAY_BYTES = 56;
const OBJECT_BYTES = 64;
const PROPERTY_BYTES = 16;
/** V8 stores an object with more properties than this as a hash table. */
const FAST_PROPERTIES = 16;
const HASHED_PROPERTY_BYTES = 72;
/**
 * The extra heap bytes of a property with an integer name. V8 stores such properties in a separate
 * table, which may be mostly holes.
 */
const INDEXED_PROPERTY_BYTES = 256;

/**
 * The heap bytes of one hidden class transition in V8, plus those of the meter's `Shape` for it.
 */
const SHAPE_BYTES = 160;
/** The most properties of an object that V8 describes with hidden classes. */
const SHAPE_PROPERTIES = 1024;
/**
 * The number of shapes at which every object is charged in full for a hidden class of its own. With
 * fewer shapes the charge is proportional. It is needed because V8 stops sharing hidden classes
 * once one of them has 1,536 transitions.
 */
const MANY_SHAPES = 1024;
const UNSHARED_OBJECT_BYTES = 160;
const UNSHARED_PROPERTY_BYTES = 80;

/**
 * Models a V8 hidden class: a sequence of property names with which at least one object begins. The
 * shapes form a trie.
 */
interface Shape {
  /** The last property name of this shape's sequence. */
  readonly name: string;
  objects: number;
  /**
   * One child in the trie; further children are in `others`. Most shapes have only one child, so
   * this saves a `Map`.
   */
  next: Shape | undefined;
  others: Map<string, Shape> | undefined;
}

/** 1 for a value that is added, and -1 for one that is removed. */
type Sign = 1 | -1;

/**
 * Estimates the heap usage of a set of JSON values. The order of additions and removals does not
 * affect the result.
 */
export class HeapMeter {
  #bytes = 0;
  /** The extra heap bytes that the counted objects would take if each had its own hidden class. */
  #unsharedBytes = 0;
  #shapes = 0;
  readonly #root = newShape('');

  get bytes(): number {
    const share = Math.min(this.#shapes, MANY_SHAPES) / MANY_SHAPES;
    return this.#bytes + Math.ceil(share * this.#unsharedBytes);
  }

  count(value: unknown, sign: Sign): void {
    const bytes = this.#bytesOf(value, sign);
    this.#bytes += sign * bytes;
  }

  #bytesOf(value: unknown, sign: Sign): number {
    if (typeof value !== 'object' || value === null) return scalarBytes(value);
    if (!Array.isArray(value)) return this.#objectBytes(value as Record<string, unknown>, sign);
    let bytes = ARRAY_BYTES + SLOT_BYTES * value.length;
    for (let i = 0; i < value.length; i++) bytes += this.#bytesOf(value[i], sign);
    return bytes;
  }

  #objectBytes(object: Readonly<Record<string, unknown>>, sign: Sign): number {
    let bytes = OBJECT_BYTES;
    let properties = 0;
    let shape = this.#root;
    let isIndexed = true;
    for (const name in object) {
      properties += 1;
      if (properties > SHAPE_PROPERTIES) bytes += scalarBytes(name);
      else shape = this.#step(shape, name, sign);
      // Integer keys are enumerated first, so stop testing for them after the first other name.
      isIndexed &&= mayBeIndex(name);
      if (isIndexed) bytes += INDEXED_PROPERTY_BYTES;
      const value = object[name];
      bytes += typeof value === 'object' ? this.#bytesOf(value, sign) : scalarBytes(value);
    }
    if (properties === 0) return bytes;
    const inClass = Math.min(properties, SHAPE_PROPERTIES);
    this.#unsharedBytes += sign * (UNSHARED_OBJECT_BYTES + UNSHARED_PROPERTY_BYTES * inClass);
    const each = properties > FAST_PROPERTIES ? HASHED_PROPERTY_BYTES : PROPERTY_BYTES;
    return bytes + each * properties;
  }

  /**
   * Returns the child `name` of a shape, after adding `sign` to its object count. The child is
   * created on demand, and removed when its count reaches 0.
   */
  #step(from: Shape, name: string, sign: Sign): Shape {
    let shape = from.next?.name === name ? from.next : from.others?.get(name);
    if (shape === undefined) {
      shape = newShape(name);
      if (from.next === undefined) from.next = shape;
      else (from.others ??= new Map()).set(name, shape);
      this.#countShape(name, 1);
    }
    shape.objects += sign;
    if (shape.objects > 0) return shape;
    if (from.next === shape) from.next = undefined;
    else if (from.others!.delete(name) && from.others!.size === 0) from.others = undefined;
    this.#countShape(name, -1);
    return shape;
  }

  #countShape(name: string, sign: Sign): void {
    this.#shapes += sign;
    this.#bytes += sign * (SHAPE_BYTES + scalarBytes(name));
  }
}

/** Returns the estimate for a single value. */
export function heapBytesOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return scalarBytes(value);
  const meter = new HeapMeter();
  meter.count(value, 1);
  return meter.bytes;
}

function scalarBytes(value: unknown): number {
  if (typeof value === 'string') return STRING_BYTES + CHARACTER_BYTES * value.length;
  return typeof value === 'number' && (value | 0) !== value ? NUMBER_BYTES : 0;
}

function newShape(name: string): Shape {
  return { name, objects: 0, next: undefined, others: undefined };
}
