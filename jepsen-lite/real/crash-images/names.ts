/** The file names in a recorded run, and which of their changes survive a crash. */
import { dirname } from 'node:path';
import type { RandomSource } from '../../simulation/random.ts';
import type { Loss } from './loss.ts';

/** A path that now refers to `file`, or that was removed if `file` is undefined. */
interface NameChange<File> {
  readonly path: string;
  readonly file: File | undefined;
}

/** One atomic change of a directory: one name, or both names of a renamed file. */
interface NameStep<File> {
  readonly changes: readonly NameChange<File>[];
  isSynced: boolean;
}

/**
 * A new, renamed or removed name is durable once its directory was synced. Syncing the file itself
 * is not enough: POSIX promises nothing for its name. File systems keep the order of such changes
 * within a directory, so a crash loses the last ones.
 */
export class FileNames<File> {
  readonly #files = new Map<string, File>();
  readonly #steps = new Map<string, NameStep<File>[]>();

  at(path: string): File | undefined {
    return this.#files.get(path);
  }

  create(path: string, file: File): void {
    this.#change([{ path, file }]);
  }

  remove(path: string): void {
    this.#change([{ path, file: undefined }]);
  }

  rename(from: string, to: string): void {
    const file = this.#files.get(from);
    if (file === undefined) return;
    this.#change([
      { path: from, file: undefined },
      { path: to, file },
    ]);
  }

  #change(changes: readonly NameChange<File>[]): void {
    for (const change of changes) set(this.#files, change);
    const directory = dirname(changes.at(-1)!.path);
    const steps = this.#steps.get(directory) ?? [];
    this.#steps.set(directory, steps);
    steps.push({ changes, isSynced: false });
  }

  sync(directory: string): void {
    for (const step of this.#steps.get(directory) ?? []) step.isSynced = true;
  }

  afterCrash(loss: Loss, dice: RandomSource): ReadonlyMap<string, File> {
    const left = new Map<string, File>();
    for (const steps of this.#steps.values()) {
      const synced = steps.filter(({ isSynced }) => isSynced).length;
      const open = steps.length - synced;
      const kept = { kept: open, dropped: 0 }[loss as string] ?? dice.below(open + 1);
      for (const { changes } of steps.slice(0, synced + kept)) {
        for (const change of changes) set(left, change);
      }
    }
    return left;
  }
}

function set<File>(files: Map<string, File>, { path, file }: NameChange<File>): void {
  if (file === undefined) files.delete(path);
  else files.set(path, file);
}
