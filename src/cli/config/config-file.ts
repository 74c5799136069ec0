/**
 * Reads the configuration file. JSON is valid YAML, so the YAML parser reads both, and gives the
 * line of each value. Import this module lazily: most commands do not need the parser.
 */
import { isAlias, isMap, isNode, isScalar, isSeq, LineCounter, parseDocument } from 'yaml';
import type { Document } from 'yaml';
import { usageError } from '../exit.ts';
import { readText } from '../streams/text-file.ts';
import { unknownSetting } from './names.ts';
import type { RawValue, Settings } from './sources.ts';

/** @throws ExitError that names the file, and the line if one is wrong */
export async function fromFile(file: string, names: readonly string[]): Promise<Settings> {
  return parseConfig(await readText(file, 'configuration file'), file, names);
}

/**
 * Parses the text of a configuration file. `file` names it in messages, and `names` lists the valid
 * settings.
 */
export function parseConfig(text: string, file: string, names: readonly string[]): Settings {
  const lines = new LineCounter();
  const options = { lineCounter: lines, prettyErrors: false };
  const document = parseDocument(withoutSlashComments(plain(text)), options);
  const reader = new Reader(document, lines, file);
  const [fault] = document.errors;
  if (fault !== undefined) {
    throw usageError(`${reader.locationAt(fault.pos[0])}: ${fault.message}${adviceFor(text)}`);
  }
  const settings: Settings = new Map();
  const { contents } = document;
  if (contents === null) return settings;
  if (!isMap(contents)) {
    const rule = 'settings are written as `name: value`, with a space after the colon';
    throw usageError(`${reader.locationOf(contents)}: ${rule}${adviceFor(text)}`);
  }
  for (const { key, value } of contents.items) {
    const place = reader.locationOf(key);
    const name = reader.textOf(key, place);
    if (!names.includes(name)) throw unknownSetting(place, name, names);
    const raw = reader.valueOf(value, place);
    // A name without a value counts as unset, like an empty variable.
    if (raw !== '') settings.set(name, { value: raw, source: 'file', place });
  }
  return settings;
}

/** Reads YAML scalars as their source text, so that the id `01` does not become the number 1. */
class Reader {
  readonly #document: Document;
  readonly #lines: LineCounter;
  readonly #file: string;

  constructor(document: Document, lines: LineCounter, file: string) {
    this.#document = document;
    this.#lines = lines;
    this.#file = file;
  }

  locationAt(offset: number): string {
    return `${this.#file}:${this.#lines.linePos(offset).line}`;
  }

  locationOf(node: unknown): string {
    return this.locationAt(isNode(node) ? (node.range?.[0] ?? 0) : 0);
  }

  textOf(node: unknown, place: string): string {
    const value = isAlias(node) ? node.resolve(this.#document) : node;
    if (value === null) return '';
    if (!isScalar(value)) throw usageError(`${place}: a list or mapping is not allowed here`);
    const text = value.value === null ? '' : (value.source ?? '');
    if (text.includes('\ufffd')) {
      throw usageError(`${place}: this value is not in UTF-8: save the file in UTF-8 or UTF-16`);
    }
    return text;
  }

  /**
   * Reads a setting's value. Peers may be a mapping of ids to addresses, or a list of `id=address`.
   */
  valueOf(node: unknown, place: string): RawValue {
    if (isSeq(node)) return node.items.map((one) => this.textOf(one, place)).join(',');
    if (!isMap(node)) return this.textOf(node, place);
    const pairs = node.items.map(({ key, value }) => [
      this.textOf(key, place),
      this.textOf(value, place),
    ]);
    return Object.fromEntries(pairs);
  }
}

/** Normalizes bare CR line ends, and the non-breaking spaces of examples copied from web pages. */
function plain(text: string): string {
  return text.replaceAll(/\r(?!\n)/g, '\n').replaceAll('\u00a0', ' ');
}

/**
 * Captures `//` and block comments. It also matches strings and YAML comments, so that slashes
 * inside them are skipped.
 */
const TOKENS = /"(?:[^"\\\n]|\\.)*"|(?<=^|\s)#.*|(?<=^|[\s,{}])(\/\/.*|\/\*[^]*?\*\/)/gm;

/**
 * Replaces JavaScript-style comments by spaces: editors allow them in JSON, but YAML knows only
 * `#`.
 */
function withoutSlashComments(text: string): string {
  if (!/^\s*(?:\{|\/[/*])/.test(text)) return text;
  return text.replaceAll(TOKENS, (token, comment: string | undefined) =>
    comment === undefined ? token : token.replaceAll(/[^\r\n]/g, ' '),
  );
}

function adviceFor(text: string): string {
  const isToml = /^\s*[\w-]+\s*=/m.test(text) && !/^\s*[\w-]+:\s/m.test(text);
  return isToml ? '; the file is YAML or JSON, so write `name: value`, not `name = value`' : '';
}
