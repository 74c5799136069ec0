/** Text that is safe inside HTML. */
import { jsonText } from '../history/json.ts';

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Markup. Only `html` and `markup` create it, so plain text cannot be mistaken for it. */
export interface Html {
  readonly markup: string;
}

type Part = string | number | Html | readonly Html[];

/** A template whose parts are escaped, unless they are markup themselves. */
export function html(texts: TemplateStringsArray, ...parts: readonly Part[]): Html {
  let all = texts[0]!;
  parts.forEach((part, i) => {
    all += markupOf(part) + texts[i + 1]!;
  });
  return { markup: all };
}

/** Marks text as markup. Use it only for text of the program itself, never for data of a run. */
export function markup(text: string): Html {
  return { markup: text };
}

export const NOTHING: Html = { markup: '' };

/** JSON for a script element. It contains nothing that could end the element or open a comment. */
export function scriptJson(value: unknown): Html {
  const text = jsonText(value).replace(
    /[<>&\u2028\u2029]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  return { markup: text };
}

function markupOf(part: Part): string {
  if (typeof part === 'string') return part.replace(/[&<>"']/g, (c) => ENTITIES[c]!);
  if (typeof part === 'number') return String(part);
  if ('markup' in part) return part.markup;
  return part.map((one) => one.markup).join('');
}
