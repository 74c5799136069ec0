/** The part of `start-rule.ts` that is about the stores of a data directory. It is pure. */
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

export const MANUAL = 'docs/developers/how-to/swap-the-store.md';

/** An instance of a store. One that cannot be looked at now does not count as empty. */
export type GivenStore = KnownStore & { readonly isEmpty: boolean };

export interface StorePlan {
  /** With `move`, the directory's data get to `location` first. */
  readonly type: 'open' | 'move' | 'begin';
  /** Set for a directory's built-in store. */
  readonly location?: StoreLocation;
  readonly warning?: string | undefined;
}

/**
 * Plans for a process that names a built-in store, or none. Of two processes that name different
 * ones, the newer decides. So a reload moves the data once, and not at each takeover.
 */
export function planNamed(
  view: DirectoryView,
  named: DurableKind | undefined,
  startedAt: number,
): StorePlan & { readonly location: StoreLocation } {
  const { data, record, inside, remembered } = view;
  const current = currentStore(view);
  if (current?.path === undefined) {
    return { type: 'begin', location: locationIn(data, named ?? 'file') };
  }
  const isOverruled = startedAt < (record.chosenAt ?? 0);
  const wanted = isOverruled ? undefined : named;
  const kind = wanted ?? current.kind;
  const isInPlace = remembered
    ? wanted === undefined
    : inside.length === 1 && kind === current.kind;
  if (!isInPlace) return { type: 'move', location: locationIn(data, kind) };
  if (named === undefined || named === kind) {
    return { type: view.isEmpty ? 'begin' : 'open', location: current };
  }
  const fact = `this process names the ${named} store, but uses ${describeStore(current)}`;
  const warning = `${fact}, which a newer process chose: give all the same \`store\``;
  return { type: 'open', location: current, warning };
}

/** @param isOnlyCopy whether neither replicas nor backups would fill an empty store */
export function obstacleToNamed(
  view: DirectoryView,
  named: DurableKind | undefined,
  startedAt: number,
  isOnlyCopy: boolean,
): string | undefined {
  const unreadable = outOfReach(view);
  if (unreadable !== undefined) return unreadable;
  if (view.traces && (named !== undefined || (view.hadOtherStore && isOnlyCopy))) {
    return unknownStore(view.data, view.traces);
  }
  if (view.isEmpty && view.hasServed && isOnlyCopy) return lostStore(view);
  const { type, location } = planNamed(view, named, startedAt);
  return type === 'move' ? ambiguity(view, location.kind) : undefined;
}

/** See `obstacleToNamed`. */
export function obstacleToGiven(
  view: DirectoryView,
  given: GivenStore,
  isOnlyCopy: boolean,
): string | undefined {
  const current = view.isMissing ? undefined : currentStore(view);
  const { remembered } = view;
  if (given.isFromFunction === true && current !== undefined && current.isFromFunction !== true) {
    // Nothing shows whether a custom instance was destroyed after its copy.
    const isCopied = current.path === undefined && view.hasCustomFiles;
    if (!isCopied) return needsCopy(view, current);
  }
  if (!given.isEmpty) return undefined;
  if (remembered !== undefined && hasWandered(remembered, given)) {
    return (
      `the store's path '${given.relativePath}' now leads to ${given.path}, which is empty, but ` +
      `the data were in ${remembered.path}. Write \`store: '${given.kind}'\`, which moves them ` +
      `into ${view.data}, or give their full path. To start empty, ${toForget(view)}`
    );
  }
  if (current !== undefined && !isSameStore(current, given) && !view.isEmpty) {
    if (given.isFromFunction !== true) return hiddenStore(view, current, given);
    if (view.record.store !== undefined) return needsCopy(view, current);
  }
  const hadData = view.hasServed || view.isMissing;
  return hadData && isOnlyCopy ? lostStore(view, given) : undefined;
}

/**
 * Returns the store that has the directory's data, for a process without an instance or function.
 * @throws HoldfastError `configuration-mismatch` if such a process cannot open it
 */
export function builtInStore(view: DirectoryView): StoreLocation | undefined {
  throwIf(outOfReach(view));
  return currentStore(view) as StoreLocation | undefined;
}

/** @throws HoldfastError `configuration-mismatch` if the name may mean either of two stores */
export function checkTarget(view: DirectoryView, to: DurableKind): void {
  throwIf(ambiguity(view, to));
}

function throwIf(obstacle: string | undefined): void {
  if (obstacle !== undefined) throw new HoldfastError('configuration-mismatch', obstacle);
}

function outOfReach(view: DirectoryView): string | undefined {
  const current = currentStore(view);
  if (current === undefined || (current.path !== undefined && !view.isMissing)) return undefined;
  const fact = `the data of ${view.data} are in ${describeStore(current)}`;
  return view.isMissing
    ? `${fact}, which is missing: mount or restore it. To go on without those data, ` +
        toForget(view)
    : `${fact}, which this process cannot open: give it the same option \`store\`. To leave ` +
        `that store, copy the data as in ${MANUAL}`;
}

function ambiguity(
  { data, inside, remembered }: DirectoryView,
  to: DurableKind,
): string | undefined {
  const other = inside.find(({ kind }) => kind === to);
  if (remembered === undefined || other === undefined) return undefined;
  return (
    `this service last used ${describeStore(remembered)}, and ${other.path} has earlier data. ` +
    `To go back to those, delete ${recordFile(data)}. Otherwise move ${other.path}* away`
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

/** Returns a warning if a program gives a store with data, beside another that has data too. */
export function otherDataWarning(view: DirectoryView, given: KnownStore): string | undefined {
  const current = view.isEmpty ? undefined : currentStore(view);
  if (current === undefined || isSameStore(current, given) || given.isFromFunction)
    return undefined;
  const fact = `this service now uses ${describeStore(given)}`;
  return `${fact}. Other data remain in ${describeStore(current)}: see ${MANUAL}`;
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

function unknownStore(data: string, traces: readonly string[]): string {
  return (
    `${data} does not show which store this service last used. Start it once with its former ` +
    'instance as `store`, with the full path of its data, and then name the new store. To go ' +
    `on without those data, stop it, and move these out of that directory: ${traces.join(', ')}`
  );
}

function lostStore(view: DirectoryView, given?: KnownStore): string {
  const former = currentStore(view) ?? given;
  const store = former === undefined ? 'its store' : describeStore(former);
  return (
    `a node has run on ${view.data}, but ${store} is missing or empty. Put it back, or restore a ` +
    `backup into a new folder. To begin without those data, empty the folder ${view.data}`
  );
}

function hiddenStore(view: DirectoryView, current: KnownStore, given: KnownStore): string {
  const move =
    given.path && current.path ? `Write \`store: '${given.kind}'\` to move them, or copy` : 'Copy';
  return (
    `${describeStore(given)} is empty, and the data are in ${describeStore(current)}. ${move} ` +
    `them as in ${MANUAL}. To begin without them, ${toForget(view)}`
  );
}

function needsCopy(view: DirectoryView, current: KnownStore): string {
  return (
    `the data are in ${describeStore(current)}, and not in the store of the function \`store\`: ` +
    `copy them as in ${MANUAL}. To go on without that copy, ${toForget(view)}`
  );
}

/** Says how to drop the current store. An earlier one inside the directory then counts again. */
function toForget({ data, inside, remembered }: DirectoryView): string {
  const hasEarlier = remembered !== undefined && inside.length > 0;
  return hasEarlier ? `delete ${recordFile(data)}` : `empty the folder ${data}`;
}
