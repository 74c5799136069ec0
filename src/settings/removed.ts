/** The settings of replicas that are gone. Each fails the start, and says what to do instead. */
import { HoldfastError } from '../base/index.ts';
import { variableOf, type Variables } from './variable-names.ts';

interface Removed {
  /** The name of the flag, and in the configuration file. */
  readonly name: string;
  readonly option: string;
  readonly instead: string;
}

const BY_PERSON = 'a lost majority always waits for `holdfast recover`';

export const REMOVED_SETTINGS: readonly Removed[] = [
  {
    name: 'create',
    option: 'create',
    instead: 'replicas begin their cluster once, at the first deploy, with `holdfast init`',
  },
  {
    name: 'ephemeral',
    option: 'ephemeral',
    instead: `${BY_PERSON}, so give each replica a disk that outlasts it`,
  },
  { name: 'manual-recovery', option: 'manualRecovery', instead: BY_PERSON },
];

/** @param place where the setting was given, such as its flag or variable */
export function removedError(place: string, { instead }: Removed): HoldfastError {
  return new HoldfastError('invalid-argument', `${place} no longer exists: ${instead}. Remove it`);
}

export function checkNoRemovedOptions(what: string, options: unknown): void {
  const found = REMOVED_SETTINGS.find(({ option }) => option in Object(options));
  if (found !== undefined) throw removedError(`${what}: the option ${found.option}`, found);
}

export function checkNoRemovedVariables(variables: Variables): void {
  const found = REMOVED_SETTINGS.find(({ name }) => variables[variableOf(name)]);
  if (found !== undefined) throw removedError(variableOf(found.name), found);
}
