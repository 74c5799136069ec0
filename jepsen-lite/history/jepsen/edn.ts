/**
 * Parses EDN, Clojure's data notation, into JSON values: keywords, symbols and characters become
 * strings, lists arrays, sets sorted arrays, and maps objects. A tag is replaced by its value.
 */
import { HistoryError } from '../format.ts';
import { canonicalText } from '../json.ts';
import { exactNumber } from '../large-numbers.ts';

/** A value, and the line on which it begins, counted from 1. */
export interface Located {
  readonly value: unknown;
  readonly line: number;
}

const CLOSING: Readonly<Record<string, string>> = { '[': ']', '(': ')', '{': '}' };
const SPACE = /(?:[\s,]+|;[^\n]*)+/y;
const TOKEN = /[^\s,;"()[\]{}\\]+/y;
const TEXT = /"((?:[^"\\]+|\\[^])*)"/y;
const CHARACTER = /\\(u[0-9a-fA-F]{4}|[a-z]{2,}|[^])/y;
const NUMBER = /^[+-]?\d+(?:\.\d*)?(?:[eE][+-]?\d+)?[NM]?$/;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', b: '\b', f: '\f' };
const CHARACTERS: Readonly<Record<string, string>> = {
  newline: '\n',
  tab: '\t',
  return: '\r',
  space: ' ',
  backspace: '\b',
  formfeed: '\f',
};
const CONSTANTS: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ['nil', null],
  ['true', true],
  ['false', false],
]);
/** The result of `#_`, which discards a value. */
const NOTHING = Symbol('nothing');

export class EdnReader {
  readonly #text: string;
  #at = 0;
  #line: number;
  /** The offset at which `#line` ends. */
  #lineEnd: number;

  constructor(text: string, firstLine = 1) {
    this.#text = text;
    this.#line = firstLine;
    this.#lineEnd = this.#breakFrom(0);
  }

  /** Yields the elements of the top-level vector or list, or else the text's top-level values. */
  *elements(): Generator<Located> {
    this.#skipSpace();
    const close = /[[(]/.test(this.#text[this.#at] ?? '') ? CLOSING[this.#text[this.#at++]!]! : '';
    for (let one = this.#next(close); one !== undefined; one = this.#next(close)) yield one;
    if (close === '') return;
    if (this.#text[this.#at++] !== close)
      throw this.#fault(`the history ends without its ${close}`);
    for (const { line } of this.values()) {
      throw new HistoryError(line, `a value after the ${close} that ends the history`);
    }
  }

  /** The values of the text, one after another. */
  *values(): Generator<Located> {
    for (let one = this.#next(''); one !== undefined; one = this.#next('')) yield one;
  }

  /** The next value; undefined if `close` or the end of the text comes first. */
  #next(close: string): Located | undefined {
    for (;;) {
      this.#skipSpace();
      if (this.#at >= this.#text.length || this.#text[this.#at] === close) return undefined;
      const line = this.#lineNow();
      const value = this.#value();
      if (value !== NOTHING) return { value, line };
    }
  }

  #value(): unknown {
    const character = this.#text[this.#at]!;
    if (character === '{') return this.#map();
    if (character === '[' || character === '(') return this.#list(CLOSING[character]!);
    if (character === '"') return this.#string();
    if (character === '\\') return this.#character();
    if (character === '#') return this.#dispatched();
    const token = this.#match(TOKEN)?.[0];
    if (token === undefined) throw this.#fault(`'${character}' where a value has to begin`);
    return atom(token);
  }

  /** Parses a form that begins with `#`: a set, a discarded value, or a tagged value. */
  #dispatched(): unknown {
    const after = this.#text[this.#at + 1];
    if (after === '{') {
      this.#at++;
      return sorted(this.#list('}'));
    }
    if (after === '"') {
      this.#at++;
      return this.#string();
    }
    if (after === '_') {
      this.#at += 2;
      this.#required();
      return NOTHING;
    }
    const tag = this.#match(TOKEN)![0];
    return tag.startsWith('##') ? tag.slice(2) : this.#required();
  }

  #list(close: string): unknown[] {
    const begunAt = this.#lineNow();
    this.#at++;
    const values: unknown[] = [];
    for (let one = this.#next(close); one !== undefined; one = this.#next(close)) {
      values.push(one.value);
    }
    if (this.#text[this.#at++] === close) return values;
    throw new HistoryError(begunAt, `what begins here has no ${close} at its end`);
  }

  #map(): Record<string, unknown> {
    const line = this.#lineNow();
    const parts = this.#list('}');
    if (parts.length % 2 === 1) throw new HistoryError(line, 'a map has a key without a value');
    const entries: [string, unknown][] = [];
    for (let i = 0; i < parts.length; i += 2) entries.push([nameOf(parts[i]), parts[i + 1]]);
    return Object.fromEntries(entries);
  }

  #string(): string {
    const found = this.#match(TEXT);
    if (found === undefined) throw this.#fault('a text has no " at its end');
    return found[1]!.replace(/\\(u[0-9a-fA-F]{4}|[^])/g, (_, escaped: string) => {
      if (escaped.length > 1) return String.fromCharCode(parseInt(escaped.slice(1), 16));
      return ESCAPES[escaped] ?? escaped;
    });
  }

  #character(): string {
    const name = this.#match(CHARACTER)?.[1];
    if (name === undefined) throw this.#fault('a \\ without a character');
    if (/^u.{4}$/.test(name)) return String.fromCharCode(parseInt(name.slice(1), 16));
    return CHARACTERS[name] ?? name;
  }

  /** Parses the value that must follow a tag or `#_`. */
  #required(): unknown {
    const placed = this.#next('');
    if (placed === undefined) throw this.#fault('the text ends where a value belongs');
    return placed.value;
  }

  #skipSpace(): void {
    this.#match(SPACE);
  }

  #match(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text) ?? undefined;
    if (found !== undefined) this.#at = pattern.lastIndex;
    return found;
  }

  #lineNow(): number {
    while (this.#lineEnd < this.#at) {
      this.#line++;
      this.#lineEnd = this.#breakFrom(this.#lineEnd + 1);
    }
    return this.#line;
  }

  #breakFrom(position: number): number {
    const found = this.#text.indexOf('\n', position);
    return found === -1 ? Infinity : found;
  }

  #fault(rule: string): HistoryError {
    return new HistoryError(this.#lineNow(), rule);
  }
}

/** Orders the elements of a set, so that equal sets are equal lists. */
function sorted(elements: readonly unknown[]): unknown[] {
  return elements
    .map((value) => ({ value, text: canonicalText(value) }))
    .toSorted((a, b) => a.text.length - b.text.length || (a.text < b.text ? -1 : 1))
    .map(({ value }) => value);
}

function atom(token: string): unknown {
  if (token.startsWith(':')) return token.slice(1);
  if (CONSTANTS.has(token)) return CONSTANTS.get(token);
  return NUMBER.test(token) ? exactNumber(token.replace(/[NM]$/, '')) : token;
}

/** Converts a map key to a string, since JSON has no other keys. */
export function nameOf(value: unknown): string {
  return typeof value === 'string' ? value : canonicalText(value);
}
