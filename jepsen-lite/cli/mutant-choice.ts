/** Chooses planted bugs by their ids, from the known ones or from a file. */
import { usageError } from '../../src/cli/exit.ts';
import { mutants as known } from '../mutants/index.ts';
import { hasOwnRunner, type Mutant } from '../mutants/mutant.ts';
import { plant, PlantingError } from '../mutants/planting.ts';
import { oneOf, readText } from './options.ts';

/** @param only ids separated by commas; if absent, all are chosen */
export async function chosenMutants(
  file: string | undefined,
  only: string | undefined,
  option = '--only',
): Promise<readonly Mutant[]> {
  const mutants = await mutantsOf(file);
  if (only === undefined) return mutants;
  const byId = Object.fromEntries(mutants.map((mutant) => [mutant.id, mutant]));
  return only.split(',').map((text) => {
    const id = text.trim();
    const mutant = Object.hasOwn(byId, id) ? byId[id] : undefined;
    // There are too many ids to list them all in the message.
    const list = 'jepsen-lite mutants --list has all';
    if (mutant === undefined) throw usageError(`${option}: there is no '${id}'; ${list}`);
    return mutant;
  });
}

async function mutantsOf(file: string | undefined): Promise<readonly Mutant[]> {
  if (file === undefined) return known;
  const text = await readText(file);
  // Imported lazily: only a mutant file needs these modules, and the workloads load most of
  // Holdfast.
  const { MutantFileError, parseMutants } = await import('../mutants/mutant-file.ts');
  const { simulatedWorkloads } = await import('../workloads/index.ts');
  try {
    const mutants = parseMutants(text);
    for (const { workload } of mutants) {
      if (workload !== undefined && !hasOwnRunner(workload))
        oneOf(`${file}: workload`, workload, simulatedWorkloads);
    }
    return mutants;
  } catch (error) {
    if (error instanceof MutantFileError) throw usageError(`${file}: ${error.message}`);
    throw error;
  }
}

/**
 * Throws a usage error if a bug's edits do not apply to the build, so that no time is spent on runs
 * first.
 */
export async function checkPlanting(mutants: readonly Mutant[]): Promise<void> {
  try {
    for (const mutant of mutants) await plant(mutant);
  } catch (error) {
    if (error instanceof PlantingError) throw usageError(error.message);
    throw error;
  }
}
