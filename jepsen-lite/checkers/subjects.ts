/**
 * Which operations a model may leave out without weakening its verdict. A run records all that its
 * clients do in one history, such as locks and the keys that they guard, and each model checks its
 * own subject.
 */
import { modelsWith } from './shapes.ts';

const OF_DATA = [
  'register',
  'set',
  'append',
  'bank',
  'transactions',
  'watch',
  'map',
  'exactly-once',
];

/** The models that describe the same things. Any other model has a subject of its own. */
const SUBJECTS: readonly (readonly string[])[] = [
  OF_DATA,
  ['lock', 'read-write-lock', 'semaphore', 'mutex'],
];

/** The observations of watches and maps, which change no data. */
const NOTES: ReadonlySet<string> = new Set([
  'watch',
  'watch-started',
  'event',
  'progress',
  'watch-ended',
  'expires',
  'view',
  'wrote',
]);

/** Calls that the kit's workloads record, and that no model needs. */
const OF_NO_MODEL: ReadonlySet<string> = new Set([
  'late-unlock',
  'grant',
  'give-back',
  'open-map',
  'open-table',
  'revision',
]);

/** Whether operations of this name are known to change nothing that `model` checks. */
export function isOfOtherSubject(model: string, f: string): boolean {
  if (NOTES.has(f) || OF_NO_MODEL.has(f)) return true;
  // No model has it, but it deletes a key.
  if (f === 'erase') return !OF_DATA.includes(model);
  const owners = modelsWith(f);
  const related = SUBJECTS.find((models) => models.includes(model)) ?? [model];
  return owners.length > 0 && !owners.some((owner) => related.includes(owner));
}
