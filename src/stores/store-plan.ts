/** Decides which store a process of a service uses. These functions are pure. */
import { HoldfastError } from '../base/index.ts';
import type { DurableKind } from '../log-store/data-directory.ts';
import type { StoreLocation } from '../log-store/store-location.ts';
import {
  currentStore,
  describeStore,
  isSameStore,
  locationIn,
  type DirectoryView,
} from './directory-view.ts';
import { recordFile, type KnownStore } from './store-record.ts';

const MANUAL = 'docs/developers/how-to/swap-the-store.md';

export interface BuiltInPlan {
  /** With `move`, the directory's data get to `location` first. */
  readonly type: 'open' | 'move';
  readonly location: StoreLocation;
  readonly warning?: string | undefined;
}

/**
 * Plans for a process that names a built-in store, or none. Of two processes that name different
 * ones, the newer decides. So a reload moves the data once, and not at each takeover.
 *
 * @throws HoldfastError `configuration-mismatch` unless it is clear where the data are
 */
export function planBuiltIn(
  view: DirectoryView,
  named: DurableKind | undefined,
  startedAt: number,
): BuiltInPlan {
  const { data, record, inside, remembered } = view;
  const current = builtInStore(view);
  if (view.traces && named !== undefined) throw unknownStore(data, view.traces);
  if (view.hadOtherStore || current === undefined) {
    const location = current ?? locationIn(data, named ?? 'file');
    const hadData = view.hadOtherStore || record.kind !== undefined;
    return { type: 'open', location, warning: hadData ? lossWarning(view, location) : undefined };
  }
  const isOverruled = startedAt < (record.chosenAt ?? 0);
  const wanted = isOverruled ? undefined : named;
  const kind = wanted ?? current.kind;
  const isInPlace = remembered
    ? wanted === undefined
    : inside.length === 1 && kind === current.kind;
  if (!isInPlace) {
    checkTarget(view, kind);
    return { type: 'move', location: locationIn(data, kind) };
  }
  if (named === undefined || named === kind) return { type: 'open', location: current };
  const fact = `this process names the ${named} store, but uses ${describeStore(current)}`;
  const warning = `${fact}, which a newer process chose: give all the same \`store\``;
  return { type: 'open', location: current, warning };
}

/**
 * Returns the store that has the directory's data, for a process without an instance or function.
 * @throws HoldfastError `configuration-mismatch` if such a process cannot open it
 */
export function builtInStore(view: DirectoryView): StoreLocation | undefined {
  const current = currentStore(view);
  if (current === undefined || (current.path !== undefined && !view.isMissing)) return current;
  const fact = `the data of ${view.data} are in ${describeStore(current)}`;
  throw mismatch(
    view.isMissing
      ? `${fact}, which is missing: mount or restore it. To go on without those data, delete ` +
          recordFile(view.data)
      : `${fact}, which this process cannot open: give it the same option \`store\`. To leave ` +
          `that store, copy the data as in ${MANUAL}`,
  );
}

/** @throws HoldfastError `configuration-mismatch` if the name may mean either of two stores */
export function checkTarget({ data, inside, remembered }: DirectoryView, to: DurableKind): void {
  const other = inside.find(({ kind }) => kind === to);
  if (remembered === undefined || other === undefined) return;
  throw mismatch(
    `this service last used ${describeStore(remembered)}, and ${other.path} has earlier data. ` +
      `To go back to those, delete ${recordFile(data)}. Otherwise move ${other.path}* away`,
  );
}

/**
 * Returns the store to which the data of this instance were moved, if they were.
 * @param hasLeft whether a move has left its link at the instance's path
 */
export function successorOf(
  view: DirectoryView,
  given: KnownStore,
  hasLeft: boolean,
): StoreLocation | undefined {
  const { movedFrom } = view.record;
  if (movedFrom === undefined || view.remembered !== undefined) return undefined;
  if (view.inside.length === 1 && isSameStore(view.inside[0]!, given)) return undefined;
  return hasLeft || isSameStore(movedFrom, given) || hasWandered(movedFrom, given)
    ? view.inside[0]
    : undefined;
}

/** @throws HoldfastError `configuration-mismatch` if a function's store would hide the data */
export function checkFunction(view: DirectoryView): void {
  const current = currentStore(view);
  if (current === undefined || current.isFromFunction === true || view.isMissing) return;
  // Nothing shows whether a custom instance was destroyed after its copy.
  const isCopied = current.path === undefined && view.hasCustomFiles;
  if (!isCopied) throw needsCopy(view, current);
}

/**
 * Checks a store that a program gives. Returns a warning if it replaces another.
 * @throws HoldfastError `configuration-mismatch` if the program can hardly mean to start empty
 */
export function checkGiven(
  view: DirectoryView,
  given: KnownStore,
  isEmpty: boolean,
): string | undefined {
  const { remembered: recorded } = view;
  if (isEmpty && recorded !== undefined && hasWandered(recorded, given)) {
    throw mismatch(
      `the store's path '${given.relativePath}' now leads to ${given.path}, which is empty, but ` +
        `the data were in ${recorded.path}. Write \`store: '${given.kind}'\`, which moves them ` +
        `into ${view.data}, or give their full path. To start empty, delete ` +
        recordFile(view.data),
    );
  }
  if (view.isMissing) return isEmpty ? lossWarning(view, given) : undefined;
  const current = currentStore(view);
  if (current === undefined || isSameStore(current, given)) return undefined;
  if (given.isFromFunction === true) {
    if (isEmpty && view.record.store !== undefined) throw needsCopy(view, current);
    return undefined;
  }
  const fact = `this service now uses ${describeStore(given)}${isEmpty ? ', which is empty' : ''}`;
  return `${fact}. Other data remain in ${describeStore(current)}: see ${MANUAL}`;
}

/** Returns the warning for a store that is empty, although the directory has had data. */
export function lossWarning({ data, remembered: store }: DirectoryView, used: KnownStore): string {
  const former = store ? describeStore(store) : `the last store of ${data}`;
  const next = store && isSameStore(store, used) ? 'it' : describeStore(used);
  const fact = `${former} is missing or empty, so this service uses ${next} without those data`;
  return `${fact}. If they are elsewhere, stop it, and see ${MANUAL}`;
}

export function datesWarning({ data, inside }: DirectoryView): string {
  const fact = `the dates of the files in ${data} suggest that it was copied, or had another store`;
  const used = `This service has the data of ${describeStore(inside[0]!)}`;
  return `${fact}. ${used}. If \`store\` was an instance with other data before, see ${MANUAL}`;
}

/**
 * Says with which data a name begins in a directory without a record. An instance may have left no
 * trace there, so only a person knows whether these are the right ones.
 */
export function firstUseNotice(view: DirectoryView, location: StoreLocation): string | undefined {
  const { data, record, remembered, inside } = view;
  if (record.kind !== undefined || remembered || location.path === data) return undefined;
  const fact = inside[0]
    ? `this service begins with only the data in ${describeStore(inside[0])}`
    : `${describeStore(location)} begins empty`;
  return `${fact}. If \`store\` was an instance with other data before, see ${MANUAL}`;
}

/** Says how a build without the driver of the directory's store gets the data. */
export function wayBack(data: string): string {
  return (
    "To roll back to a build without the driver, first start one that has it with `store: 'file'`" +
    `, or stop the service and run \`npx holdfast change-store --data ${data} --to file\` there`
  );
}

/** Whether the same relative path leads elsewhere, as after a deploy into a new folder. */
function hasWandered(before: KnownStore, now: KnownStore): boolean {
  const isSameOption = now.kind === before.kind && now.relativePath === before.relativePath;
  return isSameOption && now.relativePath !== undefined && now.path !== before.path;
}

function unknownStore(data: string, traces: readonly string[]): HoldfastError {
  return mismatch(
    `${data} does not show which store this service last used. Start it once with its former ` +
      'instance as `store`, with the full path of its data, and then name the new store. To go ' +
      `on without those data, stop it, and move these out of that directory: ${traces.join(', ')}`,
  );
}

function needsCopy({ data, remembered }: DirectoryView, current: KnownStore): HoldfastError {
  const remedy = remembered ? `delete ${recordFile(data)}` : 'move that store away';
  return mismatch(
    `the data are in ${describeStore(current)}, and not in the store of the function \`store\`: ` +
      `copy them as in ${MANUAL}. To go on without that copy, ${remedy}`,
  );
}

function mismatch(message: string): HoldfastError {
  return new HoldfastError('configuration-mismatch', message);
}
