/**
 * Makes a chunk cheaper to load, and leaves names and statements as they are, for stack traces and
 * planted bugs. V8 keeps the text of each module for as long as the process runs, with two bytes
 * per character if one of them is not Latin-1.
 */
import { MODULE_MARK } from '../../dist/jepsen-lite/mutants/bundled-modules.js';

/** A comment on lines of its own, or else the indentation. Licenses and annotations stay. */
const LINE_START = /^ *(?:\/\/.*|\/\*[*\s](?:(?!\*\/)[^])*\*\/)\n|^(?: {4})+/gm;
const ANNOTATION = /[@#]__[A-Z_]+__/;

/** Collects the literal parts of templates that span lines: what they contain is data. */
function findTexts(node, code, found) {
  if (node.type === 'TemplateElement') {
    if (node.value.raw.includes('\n')) found.push(node);
  } else if (Array.isArray(node) || code.slice(node.start, node.end).includes('`')) {
    for (const child of Object.values(node)) {
      if (child?.type !== undefined || Array.isArray(child)) findTexts(child, code, found);
    }
  }
  return found;
}

const escaped = (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Returns a function for the lines of one chunk, in order. Only our own code stays indented. */
function lineCompactor() {
  let indent = '\t';
  return (text) => {
    if (text.startsWith(MODULE_MARK)) indent = text.endsWith('.js\n') ? '\t' : '';
    if (text.startsWith(MODULE_MARK) || ANNOTATION.test(text)) return text;
    return text.endsWith('\n') ? '' : indent.repeat(text.length / 4);
  };
}

/** Drops comments, indents with tabs, and escapes all but ASCII. `tree` is the syntax of `code`. */
export function compact(code, tree) {
  const texts = findTexts(tree, code, []).toSorted((a, b) => a.start - b.start);
  const compactLine = lineCompactor();
  let result = '';
  let at = 0;
  for (const { start, end } of [...texts, { start: code.length, end: code.length }]) {
    result += code.slice(at, start).replace(LINE_START, compactLine) + code.slice(start, end);
    at = end;
  }
  return result.replace(/[\u0080-\uffff]/g, escaped);
}
