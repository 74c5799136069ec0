/** The ways in which a crash loses writes. */

/**
 * What happened to changes that were not synced. A disk writes whole sectors, each in its state at
 * some moment, so a sector also contains earlier writes to it.
 * - `kept`: all changes reached the disk;
 * - `dropped`: none did;
 * - `torn`: the first ones did, and the last of those in part;
 * - `reordered`: every sector, and the file's length, is from a moment of its own.
 * Changes of names that were not synced are kept or lost as well: see `names.ts`.
 */
export type Loss = 'kept' | 'dropped' | 'torn' | 'reordered';

export const LOSSES: readonly Loss[] = ['kept', 'dropped', 'torn', 'reordered'];
