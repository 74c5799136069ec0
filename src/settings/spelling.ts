/** Rejects the variables that a service or a command would miss, since they are misspelt. */
import { HoldfastError } from '../base/index.ts';
import { OTHER_VARIABLES } from './table.ts';
import { nearestVariable, ownVariables, variableOf, type Variables } from './variable-names.ts';

/** What people add to the name of a setting that takes a place. */
const PLACE = /_(DIR|DIRECTORY|FOLDER|PATH|FILE|URL|URI|ADDRESS|BUCKET)$/;

function resembled(variable: string, known: readonly string[]): string | undefined {
  const stem = variable.replace(PLACE, '');
  return known.find((one) => [stem, `${stem}S`].includes(one)) ?? nearestVariable(variable, known);
}

/**
 * A variable that resembles no setting may belong to a script, and passes.
 * @throws HoldfastError `invalid-argument`
 */
export function checkSpelling(variables: Variables, settings: readonly string[]): void {
  const known = [...settings.map(variableOf), ...Object.keys(OTHER_VARIABLES)];
  for (const variable of ownVariables(variables).keys()) {
    const meant = known.includes(variable) ? undefined : resembled(variable, known);
    if (meant === undefined) continue;
    const rule = 'Rename the variable if it is not for Holdfast';
    const text = `there is no setting ${variable}; did you mean ${meant}? ${rule}`;
    throw new HoldfastError('invalid-argument', text);
  }
}
