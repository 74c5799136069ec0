/** Gives a node the store of its data directory, as `start-rule.ts` decides. */
import { randomUUID } from 'node:crypto';
import { HoldfastError, messageOf, type LogLevel } from '../base/index.ts';
import { checkNoCutOffRecovery, DRIVERS, type DurableKind } from '../log-store/data-directory.ts';
import { replaceFile } from '../log-store/directory.ts';
import { whileOpen } from '../log-store/fill/fill-store.ts';
import { isBlank, makeDirectory, type LogStore } from '../log-store/index.ts';
import type { StillLocked } from '../log-store/lock/data-lock.ts';
import { isMovedLink, removeMovedLink } from '../log-store/moved-link.ts';
import { locationOf, realPathOf, type StoreLocation } from '../log-store/store-location.ts';
import { dateNow } from '../system/index.ts';
import { loadKind, storeAt } from './built-in.ts';
import {
  currentStore,
  customFolder,
  describeStore,
  hasFiles,
  isSameStore,
  locationIn,
  viewDirectory,
  type DirectoryView,
} from './directory-view.ts';
import { cleanUpAfterMove, moveStore, withDirectoryLock } from './move-store.ts';
import { admit, type Start } from './start-rule.ts';
import {
  builtInStore,
  firstUseNotice,
  otherDataWarning,
  planNamed,
  successorOf,
  wayBack,
  type StorePlan,
} from './store-plan.ts';
import { writeRecord, type KnownStore, type StoreRecord } from './store-record.ts';

export type StoreOption = DurableKind | ((directory: string) => LogStore) | LogStore | undefined;

const PROGRESS_EVERY_MS = 2_000;
/** The store of a function, before that is called. */
const OF_FUNCTION = { kind: 'custom', isFromFunction: true, isEmpty: false };

export class DirectoryStore {
  readonly #data: string;
  readonly #option: StoreOption;
  readonly #start: Start;
  readonly #log: (level: LogLevel, line: string) => void;
  readonly #startedAt = dateNow();
  /** The directory's lock, during `startOn`. */
  #held: StillLocked | undefined;

  constructor(
    data: string,
    option: StoreOption,
    start: Start,
    log: (level: LogLevel, line: string) => void,
  ) {
    this.#data = data;
    this.#option = option;
    this.#start = { ...start, startedAt: this.#startedAt };
    this.#log = log;
  }

  /**
   * Throws what `prepare` would, as far as that is known while another process uses the store.
   * A wrong deploy then fails at its start, and not when the last old process has ended.
   * @param hasStopped see `viewDirectory`
   */
  async check(hasStopped?: boolean): Promise<void> {
    const option = this.#option;
    const view = this.#view(hasStopped);
    if (typeof option === 'function') return void this.#admit(view, OF_FUNCTION);
    if (typeof option === 'object') {
      const given = knownAs(option);
      if (given.path === undefined || movedTo(view, given) !== undefined) return;
      return void this.#admit(view, { ...given, isEmpty: !hasFiles(given) });
    }
    const { location } = this.#admit(view, option);
    await checkReadable(view);
    await loadKind(location!.kind);
  }

  #admit(folder: DirectoryView, store: Start['store']): StorePlan {
    return admit({ ...this.#start, store }, { folder });
  }

  hasPendingMove(): boolean {
    const option = this.#option;
    if (typeof option !== 'string') return false;
    return planNamed(this.#view(), option, this.#startedAt).type === 'move';
  }

  /** Reports a move that has to wait, since another process uses the store. */
  reportPendingMove(): void {
    const option = this.#option;
    if (typeof option !== 'string' || !this.hasPendingMove()) return;
    this.#log('info', `the data move to the ${option} store once the older processes have ended`);
  }

  /**
   * Starts a node that has the directory to itself. The directory is locked until the store holds
   * its own lock, so that `change-store` or `recover` cannot begin in between.
   */
  async startOn<Node>(start: (store: LogStore) => Promise<Node>): Promise<Node> {
    checkNoCutOffRecovery(this.#data);
    makeDirectory(this.#data);
    return await withDirectoryLock(this.#data, undefined, async (held) => {
      this.#held = held;
      return await start(await this.prepare());
    });
  }

  /**
   * Resolves to the closed store to run a node on, after moving the data if necessary.
   * @param mayMove false while a process runs that might be unable to open the named store
   */
  async prepare(hasStopped?: boolean, mayMove = true): Promise<LogStore> {
    const option = this.#option;
    await cleanUpAfterMove(this.#data, this.#held);
    const view = this.#view(hasStopped);
    if (typeof option === 'function') {
      this.#admit(view, OF_FUNCTION);
      const store = storeOf(option, customFolder(this.#data));
      return await this.#adopt(view, store, { ...knownAs(store), isFromFunction: true });
    }
    if (typeof option !== 'object') {
      const waits = !mayMove && this.#admit(view, option).type === 'move';
      return await this.#builtIn(view, waits ? undefined : option);
    }
    const given = knownAs(option);
    const successor = movedTo(view, given);
    if (successor === undefined) return await this.#adopt(view, option, given);
    const fact = `the data have moved from ${given.path} to ${describeStore(successor)}`;
    this.#log('warn', `${fact}, which this process uses: write \`store: '${successor.kind}'\``);
    return await this.#builtIn(view, undefined);
  }

  async #builtIn(view: DirectoryView, named: DurableKind | undefined): Promise<LogStore> {
    const { type, warning, ...plan } = this.#admit(view, named);
    const location = plan.location!;
    await checkReadable(view);
    const store = await storeAt(location);
    if (warning !== undefined) this.#log('warn', warning);
    const notice = named && firstUseNotice(view, location);
    if (notice !== undefined) this.#log('info', notice);
    const { kind, path } = currentStore(view) ?? location;
    const isSettled = view.remembered === undefined && view.inside.length <= 1;
    // Release 0.6.0 rejects other files in a directory that is a store itself, once it is emptied.
    if (isSettled && path !== view.data && view.record.kind !== kind)
      this.#remember({ kind, ...(view.traces && { hadTraces: true }) });
    if (type !== 'move') {
      removeMovedLink(location.path);
      return store;
    }
    try {
      await this.#move(location.kind);
      return store;
    } catch (error) {
      return await this.#afterFailedMove(location.kind, error);
    }
  }

  async #move(to: DurableKind): Promise<void> {
    const beganAt = dateNow();
    let reportedAt = beganAt;
    const onProgress = (line: string): void => {
      if (dateNow() - reportedAt < PROGRESS_EVERY_MS) return;
      reportedAt = dateNow();
      this.#log('info', `moving the data to the ${to} store: ${line}`);
    };
    const warn = (line: string): void => this.#log('warn', line);
    const from = await moveStore(
      { data: realPathOf(this.#data), to, onProgress, warn },
      this.#held,
    );
    if (from === undefined) return;
    if (to === this.#option) this.#remember({ kind: to, chosenAt: this.#startedAt });
    const stores = `from ${describeStore(from)} to ${describeStore(currentStore(this.#view())!)}`;
    const advice =
      to === 'file' ? '' : `. They need ${DRIVERS[to].name} now. ${wayBack(this.#data)}`;
    const tookMs = Math.round(dateNow() - beganAt);
    this.#log('info', `moved the data ${stores} in ${tookMs} ms${advice}`);
  }

  /** Goes on with the store that has the data. After a reload, no other process is left to. */
  async #afterFailedMove(to: DurableKind, error: unknown): Promise<LogStore> {
    const { type, location } = planNamed(this.#view(), undefined, this.#startedAt);
    if (type === 'move' || Object(error).code === 'data-in-use') throw error;
    const fact = `the move to the ${to} store failed: ${messageOf(error)}`;
    this.#log('error', `${fact}. This process uses ${describeStore(location)}`);
    return await storeAt(location);
  }

  /** Makes a store of the program the directory's own. */
  async #adopt(view: DirectoryView, store: LogStore, given: KnownStore): Promise<LogStore> {
    const isEmpty = given.path === undefined ? await opensBlank(store) : !hasFiles(given);
    this.#admit(view, { ...given, isEmpty });
    const warning = otherDataWarning(view, given);
    if (warning !== undefined) this.#log('warn', warning);

    if (given.path !== undefined) removeMovedLink(given.path);
    if (isSameOption(currentStore(view), given)) return store;
    // A store that does not open must not replace the remembered one.
    if (given.path !== undefined) await opensBlank(store);
    const [first, second] = this.#view().inside;
    const isShown = first !== undefined && second === undefined && isSameStore(first, given);
    if (!isShown || view.record.store)
      this.#remember({
        store: isShown ? undefined : given,
        movedFrom: undefined,
        chosenAt: this.#startedAt,
      });
    const isCustom = given.isFromFunction === true && given.path === undefined;
    if (isCustom && first === undefined) excludeFileStore(view.data);
    return store;
  }

  /** A failure is only logged: the data are safe, and a full disk must not prevent the start. */
  #remember(change: StoreRecord): void {
    try {
      writeRecord(this.#data, { ...this.#view().record, ...change });
    } catch (error) {
      this.#log('warn', `the data directory cannot remember its store: ${messageOf(error)}`);
    }
  }

  #view(hasStopped?: boolean): DirectoryView {
    const view = viewDirectory(realPathOf(this.#data), hasStopped);
    // A choice from before the clock was set back would overrule every later one.
    const isAhead = (view.record.chosenAt ?? 0) > dateNow();
    return isAhead ? { ...view, record: { ...view.record, chosenAt: 0 } } : view;
  }
}

function movedTo(view: DirectoryView, given: KnownStore): StoreLocation | undefined {
  return successorOf(view, given, given.path !== undefined && isMovedLink(given.path));
}

/** Says why a program that names another store, or none, needs a driver. */
async function checkReadable(view: DirectoryView): Promise<void> {
  const store = builtInStore(view);
  if (store === undefined) return;
  await loadKind(store.kind).catch((cause: unknown) => {
    const text = `the data are in ${store.path}, and ${messageOf(cause)}. ${wayBack(view.data)}`;
    throw new HoldfastError('wrong-driver', text, { cause });
  });
}

/** Release 0.6.0 reads no record. A file in place of its store keeps it from starting empty. */
function excludeFileStore(data: string): void {
  replaceFile(locationIn(data, 'file').path, 'The data of this service are in custom-store.\n');
}

function isSameOption(known: KnownStore | undefined, given: KnownStore): boolean {
  if (known === undefined || !isSameStore(known, given)) return false;
  return known.relativePath === given.relativePath && known.isFromFunction === given.isFromFunction;
}

function knownAs(store: LogStore): KnownStore {
  const location = locationOf(store);
  return location ? { ...location, path: realPathOf(location.path) } : { kind: store.kind };
}

function opensBlank(store: LogStore): Promise<boolean> {
  return whileOpen(store, { newStoreId: randomUUID() }, async (found) => isBlank(found));
}

function storeOf(create: (directory: string) => LogStore, folder: string): LogStore {
  makeDirectory(folder);
  let store: LogStore;
  try {
    store = create(folder);
  } catch (cause) {
    const text = `the function \`store\` threw: ${messageOf(cause)}`;
    throw new HoldfastError('invalid-argument', text, { cause });
  }
  if (typeof store?.open === 'function' && store.kind !== 'memory') return store;
  const rule = 'must return a durable LogStore, and no promise';
  const example = '(directory) => new MyStore(directory)';
  throw new HoldfastError('invalid-argument', `the function \`store\` ${rule}: ${example}`);
}
