/** Finds the identifiers, comments and strings in a source file. */

const COMMENT = String.raw`\/\/.*(?:\n *\/\/.*)*|\/\*[^]*?\*\/`;
const STRING = String.raw`'(?:\\[^]|[^'\\\n])*'|"(?:\\[^]|[^"\\\n])*"`;
/** A slash begins a regular expression only where no value precedes it. */
const REGEX_START = String.raw`\/(?<=(?:[(,=:[!&|?>{;]|return)\s*\/)`;
const REGEX = String.raw`${REGEX_START}(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\\n])+\/`;
const TOKEN = new RegExp(`${COMMENT}|${STRING}|${REGEX}|[\\w$]+|[\`{}]`, 'g');
/** The text of a template, up to its end or its next placeholder. */
const TEMPLATE_TEXT = /(?:\\[^]|[^`\\])*?(?:`|\$\{)/y;

/** Returns the distinct identifiers and keywords, without those in comments and literals. */
export function identifiersIn(text: string): Set<string> {
  return new Set(tokensIn(text).filter((token) => /^[A-Za-z_$]/.test(token)));
}

/** Returns the comments. Line comments that follow each other count as one. */
export function commentsIn(text: string): string[] {
  return tokensIn(text).filter((token) => /^\/[/*]/.test(token));
}

/** Returns the strings, and the parts of templates between placeholders, without their quotes. */
export function stringsIn(text: string): string[] {
  const literals = tokensIn(text).filter((token) => /^['"`]/.test(token));
  return literals.map((token) => token.slice(1).replace(/(?:['"`]|\$\{)$/, ''));
}

function tokensIn(text: string): string[] {
  const tokens: string[] = [];
  const open: ('block' | 'placeholder')[] = [];
  TOKEN.lastIndex = 0;
  for (let match = TOKEN.exec(text); match !== null; match = TOKEN.exec(text)) {
    const [token] = match;
    if (token === '{') open.push('block');
    else if (token === '`' || (token === '}' && open.pop() === 'placeholder')) {
      TEMPLATE_TEXT.lastIndex = TOKEN.lastIndex;
      const part = TEMPLATE_TEXT.exec(text)?.[0] ?? '';
      TOKEN.lastIndex += part.length;
      tokens.push(`\`${part}`);
      if (part.endsWith('{')) open.push('placeholder');
    } else tokens.push(token);
  }
  return tokens;
}
