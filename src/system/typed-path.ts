/**
 * Detects shell syntax in a path, such as quotes, `~` or variables. Env files, YAML and programs
 * have no shell, and a node that took such a path literally would bootstrap a new, empty cluster.
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { invalid, printable, type HoldfastError } from '../base/index.ts';

/** A path that was probably not meant literally. */
interface SuspectPath {
  /** What is suspect, as text for a message, such as `'~/data' begins with ~`. */
  readonly description: string;
  /** The path as a shell would have expanded it; undefined if that is unknown. */
  readonly meant: string | undefined;
  /** Whether the path exists as written, at least through its last component with shell syntax. */
  readonly isLiteral: boolean;
}

interface Rule {
  readonly cause: string;
  /** Matches the suspicious text. Must have the flag `g`, which `replaceAll` requires. */
  readonly pattern: RegExp;
  /**
   * Returns the text that was probably meant instead of `match`, or undefined if that is unknown.
   */
  readonly replace: (match: string) => string | undefined;
}

const VARIABLE = /\$\{[^}]*\}|\$\(\w+\)|\$[A-Za-z_]\w*|%[A-Z_][A-Z_\d]{2,}%/g;
const QUOTES = /(?<=^|[/\\])(?:"[^"]*"|'[^']*'|“[^”]*”|‘[^’]*’)(?=$|[/\\])/g;
const unknown = (): undefined => undefined;

/** The kinds of suspicious syntax in a path, in the order in which they are replaced. */
const RULES: readonly Rule[] = [
  { cause: 'has a line end', pattern: /[\r\n]+/g, replace: () => '' },
  { cause: 'has a comment', pattern: /\s#\s.*/g, replace: () => '' },
  { cause: 'has white space around it', pattern: /^\s+|(?<!\s)\s+$/g, replace: () => '' },
  { cause: 'has quotes', pattern: QUOTES, replace: (quoted) => quoted.slice(1, -1) },
  { cause: 'has a quote that is not closed', pattern: /^["']|"$/g, replace: unknown },
  { cause: 'is a URL', pattern: /^[a-z]{2,}:\/\//g, replace: unknown },
  { cause: 'is not valid UTF-8', pattern: /\ufffd/g, replace: unknown },
  { cause: 'begins with ~', pattern: /^~(?=$|[/\\])/g, replace: () => homedir() },
  { cause: 'begins with ~', pattern: /^~[\w.-]+(?=\/)/g, replace: unknown },
  { cause: 'has a variable', pattern: VARIABLE, replace: valueOf },
];

/** Returns the value of a variable reference such as `$HOME`; undefined if it is unset or empty. */
function valueOf(reference: string): string | undefined {
  const name = reference.replace(/^\$[{(]?|[})]$|%/g, '');
  return process.env[name] === '' ? undefined : process.env[name];
}

/**
 * Describes the shell syntax in a path, and the path probably meant. Returns undefined for an
 * ordinary path.
 */
function findShellSyntax(path: string): SuspectPath | undefined {
  const causes = new Set<string>();
  let isKnown = true;
  let meant = path;
  for (const { cause, pattern, replace } of RULES) {
    meant = meant.replaceAll(pattern, (match) => {
      const replacement = replace(match);
      causes.add(cause);
      isKnown &&= replacement !== undefined;
      return replacement ?? match;
    });
  }
  if (causes.size === 0) return undefined;
  return {
    description: `'${printable(path)}' ${[...causes].join(' and ')}`,
    meant: isKnown && meant !== '' ? meant : undefined,
    isLiteral: existsSync(suspectPrefixOf(path)),
  };
}

/**
 * Returns `path` expanded as a shell would have done it, or as it is if only that exists.
 * @param origin where the path comes from, such as `--data` or `node.yaml:7`
 * @throws HoldfastError `invalid-argument` if it cannot be expanded, or may mean two places
 */
export function expandPath(origin: string, path: string): string {
  const suspect = findShellSyntax(path);
  if (suspect === undefined) return path;
  const { description, meant, isLiteral } = suspect;
  const subject = `${origin}: ${description}`;
  if (!isLiteral) {
    if (meant !== undefined) return meant;
    const remedy = 'write the plain path (such a name is taken literally only if it exists)';
    throw invalid(`${subject}, which cannot be resolved here: ${remedy}`);
  }
  if (meant === undefined || (existsSync(path) && !existsSync(meant))) return path;
  throw ambiguous(subject, path, meant);
}

/** The path up to the end of its last part that a rule matches. */
function suspectPrefixOf(path: string): string {
  const matches = RULES.flatMap(({ pattern }) => [...path.matchAll(pattern)]);
  const end = Math.max(...matches.map((match) => match.index + match[0].length));
  const rest = path.slice(end).search(/[/\\]/);
  return rest === -1 ? path : path.slice(0, end + rest);
}

/**
 * Checks a path option of the library, which takes paths literally, as `node:fs` does.
 * @throws HoldfastError `invalid-argument` if the part with shell syntax does not exist as written,
 * or the expanded path exists too
 */
export function checkPath(option: string, path: unknown): void {
  if (typeof path !== 'string') return;
  const suspect = findShellSyntax(path);
  if (suspect === undefined) return;
  const { description, meant, isLiteral } = suspect;
  const subject = `${option}: ${description}`;
  const isMeantThere = meant !== undefined && existsSync(meant);
  if (isLiteral) {
    if (isMeantThere) throw ambiguous(subject, path, meant);
    return;
  }
  const remedy = isMeantThere
    ? `did you mean '${printable(meant)}', which exists?`
    : `pass the plain path, or first create '${printable(suspectPrefixOf(path))}' if you mean it`;
  throw invalid(`${subject}, and paths are taken literally; ${remedy}`);
}

function ambiguous(subject: string, path: string, meant: string): HoldfastError {
  const literal = printable(suspectPrefixOf(path));
  const cause = `and may mean '${printable(meant)}', but '${literal}' exists under that very name`;
  const remedy = `write the plain path, after renaming '${literal}' if you mean that`;
  return invalid(`${subject}, ${cause}: ${remedy}`);
}
