/** Collects the records of an input, and knows the line of each. */
import { bytesToByteString, utf8ToByteString } from '../../base/index.ts';
import { usageError, type ExitError } from '../exit.ts';
import { linesOf } from './input-text.ts';
import type { ImportRecord } from './record.ts';

export interface RecordOptions {
  /** The text before every key. */
  readonly prefix?: string | undefined;
  /** The TTL of all keys, which overrides those in the input. */
  readonly ttlMs?: number | undefined;
  /** Called now and then with the number of records that were read. */
  readonly onProgress?: (count: number) => void;
}

export interface ListedRecord extends ImportRecord {
  /** The offset in the input at which the record begins. */
  readonly at: number;
}

const PROGRESS_EVERY = 1024;

export class RecordList {
  readonly input: Buffer;
  readonly #options: RecordOptions;
  readonly #byKey = new Map<string, ListedRecord>();
  readonly #notes = new Map<string, number>();
  #at = 0;
  #count = 0;

  constructor(input: Buffer, options: RecordOptions) {
    this.input = input;
    this.#options = options;
  }

  /** One record for each key. Of several with the same key, the last one counts. */
  get records(): ListedRecord[] {
    return [...this.#byKey.values()];
  }

  /** What the user should know about how the input was read. */
  get notes(): string[] {
    return Array.from(this.#notes, ([text, at]) => this.#withLine(text, at));
  }

  get overridesTtls(): boolean {
    return this.#options.ttlMs !== undefined;
  }

  /** Sets the offset in the input to which the next records, notes and faults belong. */
  moveTo(at: number): void {
    this.#at = at;
  }

  add(record: ImportRecord): void {
    const { prefix = '', ttlMs = record.ttlMs, onProgress } = this.#options;
    const key =
      typeof record.key === 'string'
        ? prefix + record.key
        : Buffer.concat([Buffer.from(prefix), record.key]);
    const bytes = typeof key === 'string' ? utf8ToByteString(key) : bytesToByteString(key);
    this.#byKey.set(bytes, { key, value: record.value, ttlMs, at: this.#at });
    if (++this.#count % PROGRESS_EVERY === 0) onProgress?.(this.#count);
  }

  /** Adds a note, unless an earlier line has the same. */
  note(text: string): void {
    this.#notes.getOrInsert(text, this.#at);
  }

  /** Returns the error that rejects the whole input, for a fault at this offset. */
  rejection(reason: string, at: number = this.#at): ExitError {
    return usageError(`nothing was imported: ${this.#withLine(reason, at)}`);
  }

  #withLine(text: string, at: number): string {
    let line = 1;
    for (const { end } of linesOf(this.input)) {
      if (end >= at) break;
      line++;
    }
    return `line ${line}: ${text}`;
  }
}
