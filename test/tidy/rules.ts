/** The numbered rules: the promises to users, and the internal rules. */
import { readFileSync } from 'node:fs';

const PAGES = ['SPEC.md', 'docs/internals/rules.md'];

/** Returns the id of every rule, once for each time that it is listed. */
export function ruleIds(): string[] {
  const lines = PAGES.flatMap((page) => readFileSync(page, 'utf8').split('\n'));
  return lines.flatMap((line) => /^- \*\*\[([A-Z]+\d?-?\d+)\]\*\*/.exec(line)?.[1] ?? []);
}
