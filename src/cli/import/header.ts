/** Parses the header line of a table. */

export interface Header {
  readonly delimiter: string;
  /** The headings, without their quotes and padding. */
  readonly names: readonly string[];
  /** Whether spaces surround the separators. They then belong to no cell, in any row. */
  readonly isPadded: boolean;
}

/** Returns the header if the line names the columns `key` and `value`, in any letter case. */
export function headerOf(line: string): Header | undefined {
  if (!/key/i.test(line) || !/value/i.test(line)) return undefined;
  // With a TAB, the line may be `key TAB value`, and commas belong to its text.
  for (const delimiter of line.includes('\t') ? ['\t'] : [',', ';']) {
    const names = cellsOf(line, delimiter);
    const lowerCase = names.map((name) => name.toLowerCase());
    if (!lowerCase.includes('key') || !lowerCase.includes('value')) continue;
    const isPadded = line.includes(`${delimiter} `) || line.includes(` ${delimiter}`);
    return { delimiter, names, isPadded };
  }
  return undefined;
}

/** Splits one line into trimmed cells. A separator between quotes belongs to its cell. */
export function cellsOf(line: string, delimiter: string): string[] {
  const cells = new RegExp(`(?<=^|${delimiter})(?: *"[^"]*(?:""[^"]*)*")?[^${delimiter}]*`, 'g');
  return (line.match(cells) ?? []).map((cell) => cell.trim().replace(/^"(.*)"$/, '$1'));
}
