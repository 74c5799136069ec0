/** Derives the mutants of the reference store from its compiled text, line by line. */
import { readFileSync } from 'node:fs';

const REFERENCE = new URL('./reference-store.js', import.meta.url);
/** A statement that changes or syncs files. */
const STEP = /^(await )?(sync|syncDirectory|write|fs\.(?!close)\w+Sync|this\.#replaceJournal)\(/;
const CHECK = /^if \(.*\) (break|throw)\b/;
const FUNCTION = /^(?:async |function )*(?!if|for|while)(#?\w+)\(.*\{$/;

/** The sync of a commit is also left out for one kind of change alone. */
const COMMIT_SYNC = 'await sync(this.#journal);';
const KINDS = {
  'a vote': "added.length + removed.length === 0 && records[0].name === 'metadata'",
  'a removal': 'added.length === 0 && removed.length > 0',
  'a snapshot': "records[0].name === 'snapshot'",
};

export interface Mutant {
  readonly name: string;
  readonly source: string;
}

/** The text of the reference store, with one statement in each line. It runs from any directory. */
export function referenceSource(): string {
  return readFileSync(REFERENCE, 'utf8')
    .replaceAll(/^( *(?:if|while) \(.*\))\n +/gm, '$1 ')
    .replaceAll(/from ["'](\.[^"']+)["']/g, (_, path) => `from '${new URL(path, REFERENCE).href}'`)
    .replace(/^\/\/# sourceMappingURL.*/m, '');
}

function quoted(line: string): string {
  return `\`${line.replace(/^await |;$| (break|throw)\b.*/g, '')}\``;
}

/** Returns the name of each mutation of a line, and what replaces this line and the next. */
function mutationsOf(line: string, next: string): [name: string, ...lines: string[]][] {
  const all: [applies: boolean, name: string, ...lines: string[]][] = [
    [STEP.test(line) || CHECK.test(line), `omit ${quoted(line)}`, ';', next],
    [line.startsWith('await sync('), `do not await ${quoted(line)}`, line.slice(6), next],
    [
      line.startsWith('await sync('),
      `ignore the error of ${quoted(line)}`,
      line.replace(/;$/, '.catch(() => {});'),
      next,
    ],
    [STEP.test(line) && STEP.test(next), `swap ${quoted(line)} with the next step`, next, line],
    [line.startsWith('while '), 'do not continue a short write', line.replace('while', 'if'), next],
    ...Object.entries(KINDS).map(([kind, condition]): [boolean, string, string, string] => [
      line === COMMIT_SYNC,
      `omit ${quoted(line)} for ${kind}`,
      `if (!(${condition})) ${line}`,
      next,
    ]),
  ];
  return all.filter(([applies]) => applies).map(([, ...mutation]) => mutation);
}

export function mutants(): Mutant[] {
  const lines = referenceSource()
    .split('\n')
    .map((line) => line.trim());
  let within = '';
  return lines.flatMap((line, at) => {
    within = FUNCTION.exec(line)?.[1] ?? within;
    return mutationsOf(line, lines[at + 1] ?? '').map(([name, ...replacement]) => ({
      name: `${within}: ${name}`,
      source: lines.toSpliced(at, 2, ...replacement).join('\n'),
    }));
  });
}
