/** Reads histories: JSON lines with empty lines allowed, a JSON array, and what Jepsen records. */
import { createReadStream } from 'node:fs';
import { markedEncoding } from '../../src/system/byte-order-mark.ts';
import { decoderOf, type Decoder } from '../../src/system/text-decoder.ts';
import { HistoryError, operationOf, parseJson, type LineRule } from './format.ts';
import type { Located } from './jepsen/edn.ts';
import { eventOf, eventsOf, type Event } from './jepsen/events.ts';
import { pairEvents } from './jepsen/operations.ts';
import { isJson, jsonValues } from './json-values.ts';
import { hasLargeTime, withSmallTimes } from './large-times.ts';
import { checkProcesses } from './order.ts';
import type { Operation } from './operation.ts';

/** Bytes that are read at once. */
const CHUNK = 1 << 20;
/** A first line that is a complete operation. Any other file is parsed as a whole. */
const BEGINS_LINES = /^\s*\{(?=.*"call"\s*:).*\}\s*$/s;

/**
 * Parses the operations of a text, in its order.
 * @param rule a further check of each operation, such as `shapeFault` for a model
 * @throws HistoryError for the first line that breaks a rule
 */
export function parseHistory(text: string, rule?: LineRule): Operation[] {
  const reader = new Reader(rule);
  for (const line of text.replace(/^\uFEFF/, '').split('\n')) reader.take(line);
  return reader.end();
}

/**
 * Reads the operations of a file, in its order.
 * @param rule a further check of each operation, such as `shapeFault` for a model
 * @throws HistoryError for the first line that breaks a rule, or the error of the file system
 */
export async function readHistory(path: string, rule?: LineRule): Promise<Operation[]> {
  const reader = new Reader(rule);
  let rest = '';
  let decoder: Decoder | undefined;
  const textOf = (decode: () => string | undefined): string => {
    try {
      return decode() ?? '';
    } catch {
      const fault = 'this line or a later one has bytes that are no text: save the file as UTF-8';
      throw new HistoryError(reader.nextLine, fault);
    }
  };
  for await (const chunk of createReadStream(path, { highWaterMark: CHUNK })) {
    decoder ??= await decoderOf(markedEncoding(chunk as Buffer) ?? 'utf-8');
    const lines = textOf(() => decoder?.write(chunk as Buffer)).split('\n');
    lines[0] = rest + lines[0]!;
    rest = lines.pop()!;
    for (const line of lines) reader.take(line);
  }
  reader.take(rest + textOf(() => decoder?.end()));
  return reader.end();
}

/**
 * The line on which each operation of a history began in its file.
 * @param history as `parseHistory` or `readHistory` returned it; other histories have no lines
 */
export function linesOf(history: readonly Operation[]): readonly number[] {
  return linesRead.get(history) ?? [];
}

/** Whether `parseHistory` or `readHistory` has made the history from the events of Jepsen. */
export function isFromJepsen(history: readonly Operation[]): boolean {
  return fromJepsen.has(history);
}

const fromJepsen = new WeakSet<readonly Operation[]>();
const linesRead = new WeakMap<readonly Operation[], readonly number[]>();

class Reader {
  readonly #history: Operation[] = [];
  readonly #lines: number[] = [];
  readonly #rule: LineRule | undefined;
  /** All operations since the first one with a time beyond 2^53. `end` converts and checks them. */
  readonly #deferred: Located[] = [];
  #line = 0;
  /**
   * The lines read so far, if the file must be parsed as a whole; undefined for one operation per
   * line.
   */
  #document: string[] | undefined;

  constructor(rule: LineRule | undefined) {
    this.#rule = rule;
  }

  get nextLine(): number {
    return this.#line + 1;
  }

  take(text: string): void {
    this.#line++;
    if (this.#document !== undefined) {
      this.#document.push(text);
      return;
    }
    if (text.trim() === '') return;
    const isFirst = this.#history.length + this.#deferred.length === 0;
    if (isFirst && !BEGINS_LINES.test(text)) {
      this.#document = [...Array<string>(this.#line - 1).fill(''), text];
      return;
    }
    this.#add(parseJson(text, this.#line), this.#line);
  }

  end(): Operation[] {
    const events = this.#document && this.#readDocument(this.#document.join('\n'));
    const origin = this.#history.length > 0 ? 0n : undefined;
    for (const { value, line } of withSmallTimes(this.#deferred, origin)) this.#keep(value, line);
    if (events === undefined) checkProcesses(this.#history, this.#lines);
    else this.#addEvents(events);
    linesRead.set(this.#history, this.#lines);
    return this.#history;
  }

  #add(value: unknown, line: number): void {
    if (this.#deferred.length > 0 || hasLargeTime(value)) this.#deferred.push({ value, line });
    else this.#keep(value, line);
  }

  #keep(json: unknown, line: number): void {
    this.#history.push(operationOf(json, line, this.#rule));
    this.#lines.push(line);
  }

  /** Returns the events if the text is a Jepsen history, and otherwise adds its operations. */
  #readDocument(text: string): Iterable<Event> | undefined {
    if (!isJson(text)) return eventsOf(text);
    const values = jsonValues(text);
    if (values.some(({ value }) => isInvocation(value))) return values.map(eventOf);
    for (const { value, line } of values) this.#add(value, line);
    return undefined;
  }

  #addEvents(events: Iterable<Event>): void {
    fromJepsen.add(this.#history);
    for (const { operation, line } of pairEvents(events)) {
      const fault = this.#rule?.(operation);
      if (fault !== undefined) throw new HistoryError(line, fault);
      this.#history.push(operation);
      this.#lines.push(line);
    }
  }
}

function isInvocation(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || 'call' in value) return false;
  return 'type' in value && value.type === 'invoke';
}
