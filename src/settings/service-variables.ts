/** Reads the variables of a service by the rules of `serve`, and warns of those that it ignores. */
import { HoldfastError, oneLine } from '../base/index.ts';
import { SKIP_TOKEN } from '../node/index.ts';
import { expandPath } from '../system/typed-path.ts';
import { ruleOf } from './schema.ts';
import { GROUPS } from './setting-tables.ts';
import { FLAG_NAMES, FLAGS, OTHER_VARIABLES, PATH_NAMES } from './table.ts';
import type { FlagName, FlagValues, Reader } from './table.ts';
import { ownVariables, unknownVariable, variableOf, type Variables } from './variable-names.ts';

type Warn = (text: string) => void;

interface KnownVariable {
  readonly readBy: readonly Reader[];
  /** The option of a service that has the same effect. */
  readonly option?: string | undefined;
}

/** Returns every variable that Holdfast reads, by its name. */
export function knownVariables(): Map<string, KnownVariable> {
  const known = new Map<string, KnownVariable>();
  for (const name of FLAG_NAMES) {
    const { option, alsoReadBy = [] } = FLAGS[name];
    known.set(variableOf(name), { readBy: ['serve', ...alsoReadBy], option });
  }
  for (const [group, names] of Object.entries(GROUPS)) {
    for (const name of names) {
      known.set(variableOf(name), { readBy: ['serve'], option: `${group}: { ${name} }` });
    }
  }
  for (const [variable, readBy] of Object.entries(OTHER_VARIABLES)) known.set(variable, { readBy });
  return known;
}

/**
 * Returns the values of those settings whose variables are set.
 * @throws HoldfastError `invalid-argument`
 */
export function readVariables(
  names: readonly FlagName[],
  variables: Variables,
): Partial<FlagValues> {
  const values: Record<string, unknown> = {};
  for (const name of names) {
    const variable = variableOf(name);
    const text = variables[variable]?.trim();
    if (!text) continue;
    const expanded = PATH_NAMES.includes(name) ? expandPath(variable, text) : undefined;
    const { data, error } = ruleOf(FLAGS[name]).safeParse(expanded ?? text);
    const problem = error?.issues[0]!.message ?? skipTokenProblem(name, text);
    if (problem !== undefined) {
      throw new HoldfastError('invalid-argument', `${variable}: ${oneLine(problem)}`);
    }
    values[name] = data;
  }
  return values;
}

function skipTokenProblem(name: FlagName, text: string): string | undefined {
  if (name !== 'skip-entry') return undefined;
  if (text.split(',').every((token) => SKIP_TOKEN.test(token.trim()))) return undefined;
  return 'it must have tokens such as 1207-0-9f3a61c4, from the error that stopped the node';
}

/**
 * Warns of each variable that is unknown, or that only `serve` reads. Commands and the service's
 * other processes share its environment, so their variables are expected.
 */
export function warnOfIgnoredVariables(variables: Variables, warn: Warn): void {
  const known = knownVariables();
  for (const variable of ownVariables(variables).keys()) {
    const entry = known.get(variable);
    if (entry === undefined) {
      warn(unknownVariable(variable));
    } else if (entry.readBy.every((reader) => reader === 'serve')) {
      const remedy = entry.option
        ? `give Holdfast.service the option \`${entry.option}\``
        : 'unset it, and see docs/reference/services.md';
      warn(`${variable} has no effect, since only \`holdfast serve\` reads it: ${remedy}`);
    }
  }
}
