/** Possible contents of a disk after a crash in the middle of a recorded run. */
import { unreachable } from '../../../src/base/index.ts';
import type { RandomSource } from '../../simulation/random.ts';
import { FileContents } from './file-contents.ts';
import type { Loss } from './loss.ts';
import { FileNames } from './names.ts';
import type { FileChange, Step } from './trace.ts';

const SECTORS = [512, 4_096];

/** A file's changes, with the numbers of their steps. */
interface FileHistory {
  readonly changes: { readonly step: number; readonly change: FileChange; isSynced: boolean }[];
}

export interface CrashImage {
  /** Contents by path. */
  readonly files: ReadonlyMap<string, Buffer>;
  readonly begun: number;
  /** The number of acknowledged operations, all of which must survive the crash. */
  readonly done: number;
}

/** The image of a crash after `count` steps. Everything that was synced is there. */
export function imageAt(
  steps: readonly Step[],
  count: number,
  loss: Loss,
  dice: RandomSource,
): CrashImage {
  const files = new FileNames<FileHistory>();
  let begun = 0;
  let done = 0;
  for (const [number, step] of steps.slice(0, count).entries()) {
    switch (step.type) {
      case 'create':
        files.create(step.path, { changes: [] });
        break;
      case 'change':
        files.at(step.path)?.changes.push({ step: number, change: step.change, isSynced: false });
        break;
      case 'sync': {
        const { from = 0, before } = step;
        files.sync(step.path);
        for (const one of files.at(step.path)?.changes ?? []) {
          one.isSynced ||= one.step >= from && one.step < before;
        }
        break;
      }
      case 'rename':
        files.rename(step.from, step.to);
        break;
      case 'remove':
        files.remove(step.path);
        break;
      case 'progress':
        ({ begun, done } = step);
        break;
      default:
        unreachable(step);
    }
  }
  const contents = new Map(
    [...files.afterCrash(loss, dice)].map(([path, file]) => [
      path,
      contentsAfterCrash(file, loss, dice),
    ]),
  );
  return { files: contents, begun, done };
}

function contentsAfterCrash({ changes }: FileHistory, loss: Loss, dice: RandomSource): Buffer {
  const contents = new FileContents(dice.pick(SECTORS));
  const open = changes.filter(({ isSynced }) => !isSynced).length;
  const reached = newestOf(loss, open, dice);
  let number = 0;
  for (const { change, isSynced } of changes) {
    if (isSynced) {
      contents.apply(change);
    } else {
      const own = number++;
      contents.apply(change, (sector) => own < reached(sector));
    }
  }
  return contents.bytes();
}

/**
 * Returns a function that gives how many of the unsynced changes reached a sector. `undefined`
 * stands for the file's length.
 */
function newestOf(
  loss: Loss,
  open: number,
  dice: RandomSource,
): (sector: number | undefined) => number {
  switch (loss) {
    case 'kept':
      return () => open;
    case 'dropped':
      return () => 0;
    case 'torn': {
      const last = dice.below(open + 1);
      return memoized(() => (dice.chance(0.5) ? last : Math.max(0, last - 1)));
    }
    case 'reordered':
      return memoized(() => dice.below(open + 1));
    default:
      return unreachable(loss);
  }
}

/** Draws one number per sector, and returns the same number on later calls. */
function memoized(draw: () => number): (sector: number | undefined) => number {
  const drawn = new Map<number | undefined, number>();
  return (sector) => {
    const known = drawn.get(sector) ?? draw();
    drawn.set(sector, known);
    return known;
  };
}
