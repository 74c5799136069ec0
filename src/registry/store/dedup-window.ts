import { limitFields, unreachable, type ErrorFields } from '../../base/index.ts';
import { KeyVersion, valueBytes } from './key-version.ts';
import type {
  KeyView,
  RegistryErrorCode,
  RegistryResult,
  TxnBranchResult,
} from '../schema/types.ts';
import type { KeyRecord } from '../schema/basics.ts';
import type { RegistryLimits } from '../schema/cluster-limits.ts';

const FIRST_CAPACITY = 8;
/** The assumed size of a cached result, without its contents. */
const RESULT_BYTES = 96;
/**
 * The assumed size of an operation's result, a record in a range or an edge id, without contents.
 */
const PART_BYTES = 16;
/** The ring buffer of results is shrunk when it is mostly empty and has more slots than this. */
const IDLE_CAPACITY = 64;
/**
 * The heap bytes for each unacknowledged sequence number, including the ring buffer's spare slots.
 */
const SLOT_HEAP_BYTES = 64;
/** The heap for the objects of a result, of one of its operations, or of a record in a range. */
const PART_HEAP_BYTES = 200;

/**
 * Estimates the heap size of cached results. `bytes` is their size as `maxWindowBytes` counts it,
 * and `parts` the number of results, operation results and range records among them.
 */
export function heapOfResults(bytes: number, parts: number): number {
  return bytes + PART_HEAP_BYTES * parts;
}

/** Whether a sequence number is new, has a cached result, or is rejected. */
export type Verdict =
  | { readonly type: 'new' }
  | { readonly type: 'answered'; readonly result: RegistryResult }
  | {
      readonly type: 'refused';
      readonly code: RegistryErrorCode;
      readonly message: string;
      readonly fields?: ErrorFields;
    };

const NEW: Verdict = { type: 'new' };

/**
 * The cached results of one session, which deduplicate retries. Sequence numbers up to `floor` are
 * acknowledged, and their results removed. Above it, a ring buffer has one slot for each number.
 * Results are cached as objects, not as bytes, so that they share values with the store.
 */
export class DedupWindow {
  #ring: (RegistryResult | undefined)[] = [];
  /** The size of each result in the ring, so that removing one need not measure it again. */
  #costs: number[] = [];
  #floor = 0;
  /** The highest sequence number that has a result or was acknowledged. */
  #highest = 0;
  #bytes = 0;
  /** The number of results, including the parts of transaction results; see `countKept`. */
  #parts = 0;
  /** True if a snapshot reads this window, so that the next change must be made to a copy. */
  shared = false;

  get floor(): number {
    return this.#floor;
  }

  get highest(): number {
    return this.#highest;
  }

  /** Whether a result is cached for this sequence number. */
  has(sequence: number): boolean {
    return sequence > this.#floor && this.#get(sequence) !== undefined;
  }

  /** The size of the cached results, as `maxWindowBytes` counts it. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The window's estimated heap size in bytes. It is the same on a replica that restored it. */
  get heapBytes(): number {
    return (
      heapOfResults(this.#bytes, this.#parts) + SLOT_HEAP_BYTES * (this.#highest - this.#floor)
    );
  }

  /** The window to change: this one, or a copy while a snapshot reads this one. */
  writable(): DedupWindow {
    if (!this.shared) return this;
    const copy = new DedupWindow();
    copy.#ring = this.#ring.slice();
    copy.#costs = this.#costs.slice();
    copy.#floor = this.#floor;
    copy.#highest = this.#highest;
    copy.#bytes = this.#bytes;
    copy.#parts = this.#parts;
    // The copy also references the results' key versions, so count it. The original's references
    // are never released, because nothing reports when the snapshot is done with its results.
    for (const [, result] of this.results()) countKept(result, 1);
    return copy;
  }

  /** Removes the results up to `acknowledged`. */
  acknowledge(acknowledged: number): void {
    if (acknowledged <= this.#floor) return;
    const last = Math.min(acknowledged, this.#highest);
    for (let sequence = this.#floor + 1; sequence <= last; sequence++) {
      const slot = sequence % this.#ring.length;
      this.#bytes -= this.#costs[slot]!;
      this.#costs[slot] = 0;
      const forgotten = this.#ring[slot];
      if (forgotten !== undefined) this.#parts -= 1 + countKept(forgotten, -1);
      this.#ring[slot] = undefined;
    }
    this.#floor = acknowledged;
    this.#highest = Math.max(this.#highest, acknowledged);
    const used = Math.max(this.#highest - acknowledged, IDLE_CAPACITY / 4);
    if (this.#ring.length > 4 * used) this.#resize(acknowledged + used);
  }

  /**
   * Returns whether a sequence number is new, has a cached result, or is rejected. Clients
   * recognize a full window by the limit in the error's fields.
   */
  classify(sequence: number, limits: RegistryLimits): Verdict {
    if (sequence <= this.#floor) {
      const message = `sequence ${sequence} was acknowledged (all up to ${this.#floor} are)`;
      return { type: 'refused', code: 'sequence-too-old', message };
    }
    const result = this.#get(sequence);
    if (result !== undefined) return { type: 'answered', result };
    if (sequence > this.#floor + limits.maxWindow) {
      const message =
        `sequence ${sequence} is more than ${limits.maxWindow} (maxWindow) above ` +
        `${this.#floor}, the last acknowledged`;
      const fields = limitFields('maxWindow', limits.maxWindow);
      return { type: 'refused', code: 'overloaded', message, fields };
    }
    if (this.#bytes >= limits.maxWindowBytes) {
      const message =
        `unacknowledged answers of the session exceed ${limits.maxWindowBytes} bytes ` +
        '(maxWindowBytes)';
      const fields = limitFields('maxWindowBytes', limits.maxWindowBytes);
      return { type: 'refused', code: 'overloaded', message, fields };
    }
    return NEW;
  }

  /** Caches the result for a sequence number that `classify` found new. */
  record(sequence: number, result: RegistryResult): void {
    if (sequence > this.#floor + this.#ring.length) this.#resize(sequence);
    const slot = sequence % this.#ring.length;
    const cost = costOf(result);
    this.#ring[slot] = result;
    this.#parts += 1 + countKept(result, 1);
    this.#costs[slot] = cost;
    this.#bytes += cost;
    if (sequence > this.#highest) this.#highest = sequence;
  }

  /** The cached results, ordered by sequence number. */
  *results(): Generator<readonly [sequence: number, result: RegistryResult]> {
    for (let sequence = this.#floor + 1; sequence <= this.#highest; sequence++) {
      const result = this.#get(sequence);
      if (result !== undefined) yield [sequence, result];
    }
  }

  #get(sequence: number): RegistryResult | undefined {
    const capacity = this.#ring.length;
    return sequence > this.#floor + capacity ? undefined : this.#ring[sequence % capacity];
  }

  /** Allocates the smallest ring with a slot for `sequence`, which is not below `#highest`. */
  #resize(sequence: number): void {
    let capacity = FIRST_CAPACITY;
    while (sequence > this.#floor + capacity) capacity *= 2;
    const ring = Array<RegistryResult | undefined>(capacity).fill(undefined);
    const costs = Array<number>(capacity).fill(0);
    for (let kept = this.#floor + 1; kept <= this.#highest; kept++) {
      ring[kept % capacity] = this.#get(kept);
      costs[kept % capacity] = this.#costs[kept % this.#ring.length]!;
    }
    this.#ring = ring;
    this.#costs = costs;
  }
}

/**
 * Adds `by` to the reference count (`results`) of every version in the result. Returns the number
 * of its parts: the results of a transaction's operations, and the records in its ranges.
 */
function countKept(result: RegistryResult, by: 1 | -1): number {
  switch (result.type) {
    case 'key':
      count(result.view.record, by);
      return 0;
    case 'txn':
      return countBranch(result, by);
    case 'stored':
      count(result.record, by);
      return 0;
    case 'error':
    case 'connections':
    case 'lock':
    case 'session':
    case 'done':
    case 'table':
    case 'map':
    case 'treeLocked':
    case 'treeRefused':
    case 'machine':
    case 'rights':
      return 0;
    default:
      return unreachable(result);
  }
}

function countBranch({ results }: TxnBranchResult, by: 1 | -1): number {
  let parts = results.length;
  for (const result of results) {
    if (result.type === 'txn') parts += countBranch(result, by);
    else if ('view' in result) count(result.view.record, by);
    else if ('views' in result) {
      for (const { record } of result.views) count(record, by);
      parts += result.views.length;
    }
  }
  return parts;
}

function count(record: KeyRecord | undefined, by: 1 | -1): void {
  if (record instanceof KeyVersion) record.results += by;
}

/**
 * Returns a result's size for `maxWindowBytes`. It depends only on the contents, so that it is the
 * same on a replica that restored the result from a snapshot.
 */
function costOf(result: RegistryResult): number {
  switch (result.type) {
    case 'key':
      return RESULT_BYTES + bytesOfView(result.view);
    case 'txn':
      return RESULT_BYTES + bytesOfBranch(result);
    case 'error':
      return RESULT_BYTES + result.message.length;
    case 'stored':
      return RESULT_BYTES + bytesOfView({ record: result.record, lock: undefined });
    case 'machine':
      return RESULT_BYTES + result.payload.length;
    case 'connections':
      return RESULT_BYTES + result.connections.length * PART_BYTES;
    case 'lock':
    case 'session':
    case 'done':
    case 'table':
    case 'map':
    case 'treeLocked':
    case 'treeRefused':
    case 'rights':
      return RESULT_BYTES;
    default:
      return unreachable(result);
  }
}

function bytesOfView({ record }: KeyView): number {
  return record === undefined ? 0 : record.key.length + record.node.length + valueBytes(record);
}

function bytesOfBranch({ results }: TxnBranchResult): number {
  let bytes = 0;
  for (const result of results) {
    bytes += PART_BYTES;
    if (result.type === 'txn') bytes += bytesOfBranch(result);
    else if (result.type === 'range') {
      for (const view of result.views) bytes += PART_BYTES + bytesOfView(view);
    } else if (result.type === 'machine') bytes += result.payload.length;
    else if (result.type !== 'deleteRange' && result.type !== 'count') {
      bytes += bytesOfView(result.view);
    }
  }
  return bytes;
}
