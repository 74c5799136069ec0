/** The names of settings in each source, and the errors for names that do not exist. */
import { nearestName } from '../../base/index.ts';
import { usageError, type ExitError } from '../exit.ts';

export const PREFIX = 'HOLDFAST_';

/** The variable for a setting: `electionTimeoutMs` is HOLDFAST_ELECTION_TIMEOUT_MS. */
export function variableOf(name: string): string {
  const words = name.replaceAll(/([a-z])([A-Z])/g, '$1_$2').replaceAll('-', '_');
  return `${PREFIX}${words.toUpperCase()}`;
}

/** The error for an unknown setting, which suggests the most similar name. */
export function unknownSetting(
  location: string,
  name: string,
  names: readonly string[],
): ExitError {
  const meant = nearestName(name, names);
  const remedy =
    meant === undefined ? '`holdfast config` lists all of them' : `did you mean '${meant}'?`;
  return usageError(`${location}: there is no setting '${name}'; ${remedy}`);
}
