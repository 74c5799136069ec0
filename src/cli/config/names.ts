/** The errors for names of settings that do not exist. */
import { nearestName } from '../../base/index.ts';
import { REMOVED_SETTINGS, removedError } from '../../settings/removed.ts';
import { usageError, type ExitError } from '../exit.ts';

/** The error for an unknown setting, which suggests the most similar name. */
export function unknownSetting(
  location: string,
  name: string,
  names: readonly string[],
): ExitError {
  const removed = REMOVED_SETTINGS.find((one) => one.name === name);
  if (removed !== undefined)
    return usageError(removedError(`${location}: ${name}`, removed).message);
  const meant = nearestName(name, names);
  const remedy =
    meant === undefined ? '`holdfast config` lists all of them' : `did you mean '${meant}'?`;
  return usageError(`${location}: there is no setting '${name}'; ${remedy}`);
}
