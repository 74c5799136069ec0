/** The ways in which a crash loses writes. */

/**
 * What a crash does to unsynced changes. A disk writes whole sectors, so a persisted sector also
 * contains all earlier writes to it.
 * - `kept`: all changes reached the disk;
 * - `dropped`: none did;
 * - `torn`: the first ones did, and the last of those in part;
 * - `reordered`: every sector, and the file's length, is from a different point in time.
 *
 * Unsynced changes of file names are kept or lost as well: see `names.ts`.
 */
export type Loss = 'kept' | 'dropped' | 'torn' | 'reordered';

export const LOSSES: readonly Loss[] = ['kept', 'dropped', 'torn', 'reordered'];
