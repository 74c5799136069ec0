/**
 * Stands between a store and its driver, and compares the result of each call with a model. So the
 * driver is checked with exactly the calls that a node makes. Results and errors pass unchanged.
 */
import { inspect, types } from 'node:util';
import { isPromise, messageOf, unlessThrows } from '../../../base/index.ts';
import type { BlockChange, BlockMedium, RecordName } from '../../block-medium.ts';
import { decodeStoredSnapshot } from '../../record-codec.ts';
import { blockKey, chunkKey, digestOf, recordKey } from './driver-model.ts';
import type { Change, DriverModel } from './driver-model.ts';
import type { Findings } from './findings.ts';

type Visit = (first: number, bytes: Uint8Array) => void;

function shown(value: unknown): string {
  if (isPromise(value)) return 'a promise';
  if (types.isAnyArrayBuffer(value)) return 'an ArrayBuffer';
  return inspect(value, { depth: 0, maxArrayLength: 8, maxStringLength: 20, breakLength: 200 });
}

function commitText({ records, removed, added }: BlockChange): string {
  const parts = [
    ...records.map(({ name }) => `record ${name}`),
    ...removed.map(({ from, through }) => `remove ${from} through ${through}`),
    ...added.slice(0, 3).map(({ first }) => `add block ${first}`),
  ];
  return `\`commit\` (${parts.join(', ')}${added.length > 3 ? ', ...' : ''})`;
}

/** Returns the id of the snapshot that the record `snapshot` names, unless it is damaged. */
export function snapshotIdIn(record: Uint8Array | undefined): number | undefined {
  return record && unlessThrows(() => decodeStoredSnapshot(record).id);
}

/** The optional members of a driver, which are passed on as they are. */
const PROPERTIES = [
  'detectsLostTail',
  'markPath',
  'copiesChunks',
  'syncsAtOpen',
  'mostCleared',
] as const;

export class CheckedDriver implements BlockMedium {
  readonly kind: string;
  readonly #driver: BlockMedium;
  readonly #model: DriverModel | undefined;
  readonly #findings: Findings;
  /** The id of the current snapshot. */
  #current: number | undefined;
  #isOpen = false;
  /** The last result of `readBlock`, which must not change. */
  #lastRead: { readonly bytes: Uint8Array; readonly first: number } | undefined;

  /** Without a `model`, as for another process's files, only the form of results is checked. */
  constructor(driver: BlockMedium, model: DriverModel | undefined, findings: Findings) {
    this.kind = driver.kind;
    this.#driver = driver;
    this.#model = model;
    this.#findings = findings;
    for (const name of PROPERTIES) Object.defineProperty(this, name, { get: () => driver[name] });
  }

  /** Without a model the files may be damaged on purpose, which excuses any result. */
  #report(text: string): void {
    if (this.#model === undefined) this.#findings.suspicion ??= text;
    else this.#findings.violation ??= text;
  }

  /** Makes a call, notes its error, and runs `finish` once it has finished. */
  #call<T>(
    call: string,
    run: () => T | Promise<T>,
    finish = (result: T) => result,
  ): T | Promise<T> {
    const fail = (error: unknown): never => {
      this.#findings.thrown.set(error, call);
      throw error;
    };
    let result: T | Promise<T>;
    try {
      result = run();
    } catch (error) {
      return fail(error);
    }
    if (!isPromise(result)) return finish(result);
    return this.#findings.inTime(call, result).then(finish, fail);
  }

  /** Makes a call whose result tells the store whether it has finished. */
  #write(call: string, run: () => void | Promise<void>, finish?: () => void): void | Promise<void> {
    const checked = (): void | Promise<void> => {
      const result: unknown = run();
      if (result !== undefined && !isPromise(result)) {
        this.#report(`${call} returned ${shown(result)}, not undefined or a promise`);
      }
      return result as void | Promise<void>;
    };
    return this.#call(call, checked, () => finish?.());
  }

  #read(call: string, key: string, run: () => Uint8Array | undefined): Uint8Array | undefined {
    try {
      const bytes = run();
      this.#compare(call, key, bytes);
      return bytes;
    } catch (error) {
      // The store reports this as damage, without the error as its cause.
      this.#findings.suspicion ??= `${call} threw: ${messageOf(error)}`;
      throw error;
    }
  }

  #compare(call: string, key: string, bytes: unknown): void {
    if (bytes !== undefined && !types.isUint8Array(bytes)) {
      return this.#report(`${call} gave ${shown(bytes)}, not a Uint8Array or undefined`);
    }
    const model = this.#model;
    if (model?.isUncertain === true) return;
    const difference = model?.difference(key, bytes);
    if (difference !== undefined) this.#report(`${call} ${difference}`);
  }

  open(identity: Uint8Array): readonly string[] | Promise<readonly string[]> {
    const model = this.#model;
    const key = recordKey('identity');
    const opened = (repaired: readonly string[]): readonly string[] => {
      if (typeof repaired?.[Symbol.iterator] !== 'function') {
        this.#report(`\`open\` returned ${shown(repaired)}, not the list of its repairs`);
      }
      if (model?.has(key) === false) {
        model.apply([[key, digestOf(identity)]], '');
        model.durable = model.changes.length;
      }
      this.#isOpen = true;
      return repaired;
    };
    this.#lastRead = undefined;
    return this.#call('`open`', () => this.#driver.open(identity), opened);
  }

  commit(change: BlockChange): void | Promise<void> {
    const model = this.#model;
    model?.commit(change);
    const count = model?.changes.length ?? 0;
    const failed = (error: unknown): never => {
      if (model !== undefined) model.isUncertain = true;
      throw error;
    };
    const committed = (): void => {
      if (model !== undefined) model.durable = count;
      const record = change.records.find(({ name }) => name === 'snapshot');
      if (record !== undefined) this.#current = snapshotIdIn(record.bytes);
    };
    try {
      const run = (): void | Promise<void> => this.#driver.commit(change);
      const pending = this.#write(commitText(change), run, committed);
      return isPromise(pending) ? Promise.resolve(pending).catch(failed) : undefined;
    } catch (error) {
      return failed(error);
    }
  }

  getRecord(name: RecordName): Uint8Array | undefined {
    const key = recordKey(name);
    const bytes = this.#read(`\`getRecord('${name}')\``, key, () => this.#driver.getRecord(name));
    if (name === 'snapshot') this.#current = snapshotIdIn(bytes);
    if (this.#model?.isUncertain === true) {
      this.#model.apply([[key, types.isUint8Array(bytes) ? digestOf(bytes) : null]], 'was lost');
    }
    return bytes;
  }

  readBlock(first: number): Uint8Array | undefined {
    const last = this.#lastRead;
    const call = `\`readBlock(${first})\``;
    const bytes = this.#read(call, blockKey(first), () => this.#driver.readBlock(first));
    this.#lastRead = types.isUint8Array(bytes) ? { bytes, first } : undefined;
    const isSameMemory =
      last?.bytes.buffer === bytes?.buffer && last?.bytes.byteOffset === bytes?.byteOffset;
    if (last !== undefined && last.first !== first && isSameMemory) {
      this.#findings.suspicion ??= `${call} overwrote the bytes of \`readBlock(${last.first})\``;
    }
    return bytes;
  }

  async scanBlocks(visit: Visit): Promise<void> {
    let isRejected = false;
    const watched: Visit = (first, bytes) => {
      try {
        visit(first, bytes);
      } catch (error) {
        isRejected = true;
        throw error;
      }
    };
    try {
      await this.#scan(watched);
      if (isRejected) this.#findings.suspicion ??= '`scanBlocks` hid the error that `visit` threw';
    } catch (error) {
      // The store gives up at the first gap. Only the later keys show whether a block is misplaced.
      if (isRejected) await this.#scan(() => {}).catch(() => {});
      else this.#findings.thrown.set(error, '`scanBlocks`');
      throw error;
    }
  }

  async #scan(visit: Visit): Promise<void> {
    const call = '`scanBlocks`';
    const seen = new Map<string, string>();
    let previous = -Infinity;
    const scanning = this.#driver.scanBlocks((first, bytes) => {
      if (!Number.isSafeInteger(first)) {
        this.#report(`${call} gave the key ${shown(first)}, not a number`);
      } else if (first <= previous) {
        this.#report(
          `${call} gave ${previous} ${first === previous ? 'twice' : `before ${first}`}`,
        );
      }
      previous = first;
      this.#compare(call, blockKey(first), bytes);
      seen.set(blockKey(first), this.#model?.isUncertain === true ? digestOf(bytes) : '');
      visit(first, bytes);
    });
    await this.#findings.inTime(call, scanning);
    this.#checkScan(seen);
  }

  /** Checks that a scan left out no block. After a failed commit the model adopts its result. */
  #checkScan(seen: ReadonlyMap<string, string>): void {
    const model = this.#model;
    if (model === undefined) return;
    const missing = model.blockKeys.filter((key) => !seen.has(key));
    if (!model.isUncertain) {
      if (missing.length > 0) this.#compare('`scanBlocks`', missing[0]!, undefined);
      return;
    }
    const change: Change = [...missing.map((key) => [key, null] as const), ...seen];
    model.apply(change, 'was lost');
    model.isUncertain = false;
  }

  putChunk(id: number, position: number, bytes: Uint8Array): void | Promise<void> {
    this.#model?.putChunk(id, position, bytes);
    const call = `\`putChunk(${id}, ${position})\``;
    return this.#write(call, () => this.#driver.putChunk(id, position, bytes));
  }

  readChunk(id: number, position: number): Uint8Array | undefined {
    const hint =
      this.#driver.copiesChunks === true
        ? ' (with `copiesChunks`, `putChunk` must copy its bytes)'
        : '';
    const call = `\`readChunk(${id}, ${position})\`${hint}`;
    return this.#read(call, chunkKey(id, position), () => this.#driver.readChunk(id, position));
  }

  snapshotIds(): readonly number[] | Promise<readonly number[]> {
    const call = '`snapshotIds`';
    const listed = (result: readonly number[]): readonly number[] => {
      const ids = typeof result?.[Symbol.iterator] === 'function' ? [...result] : undefined;
      if (ids === undefined || !ids.every(Number.isSafeInteger)) {
        this.#report(`${call} gave ${shown(ids ?? result)}, not a list of numbers`);
        return ids ?? result;
      }
      const stored = this.#model?.chunkCounts;
      const unknown = ids.find((id) => stored?.has(id) === false);
      if (unknown !== undefined) {
        const why = 'which was never stored, or which `destroy` should have deleted';
        this.#report(`${call} gave snapshot ${unknown}, ${why}`);
      }
      const current = this.#current;
      if (current !== undefined && stored?.has(current) === true && !ids.includes(current)) {
        this.#report(`${call} gave ${shown(ids)}, without the current snapshot ${current}`);
      }
      return ids;
    };
    return this.#call(call, () => this.#driver.snapshotIds(), listed);
  }

  deleteChunks(id: number): void | Promise<void> {
    const call = `\`deleteChunks(${id})\``;
    this.#model?.deleteChunks(id);
    const current = this.#current;
    const hadCurrent = current !== undefined && current !== id && this.#hasChunk(current, 0);
    const deleted = (): void => {
      if (hadCurrent && current === this.#current && !this.#hasChunk(current, 0)) {
        this.#report(`${call} also deleted the current snapshot ${current}`);
      }
    };
    return this.#call(call, () => this.#driver.deleteChunks(id), deleted);
  }

  /** A store never asks for a missing chunk, so a driver may as well throw for one. */
  #hasChunk(id: number, position: number): boolean {
    return types.isUint8Array(unlessThrows(() => this.#driver.readChunk(id, position)));
  }

  /**
   * Describes a stored snapshot other than the current one, if there is any. Call it when no
   * snapshot is being saved or read.
   */
  async leftover(): Promise<string | undefined> {
    const model = this.#model;
    const listed = await this.snapshotIds();
    for (const [id, length] of model?.chunkCounts ?? []) {
      if (id === this.#current) continue;
      const left = Array.from({ length }, (_, at) => at).find((at) => this.#hasChunk(id, at));
      if (left === undefined && !listed.includes(id)) continue;
      if (model?.has(chunkKey(id, 0)) === true) {
        return `\`snapshotIds\` left out the unfinished snapshot ${id}, so it is never deleted`;
      }
      const evidence =
        left === undefined
          ? '`snapshotIds` still gives it'
          : `\`readChunk(${id}, ${left})\` still gives a chunk`;
      return `\`deleteChunks(${id})\` did not delete the snapshot: ${evidence}`;
    }
    return undefined;
  }

  ownershipLost(): Error | undefined {
    return this.#driver.ownershipLost?.();
  }

  async close(): Promise<void> {
    const wasOpen = this.#isOpen;
    [this.#current, this.#isOpen] = [undefined, false];
    try {
      await this.#call('`close`', () => this.#driver.close());
    } catch (error) {
      const text = `\`close\` threw after a failed \`open\`: ${messageOf(error)}`;
      if (!wasOpen) this.#findings.violation ??= text;
      throw error;
    }
  }

  destroy(): void | Promise<void> {
    return this.#call(
      '`destroy`',
      () => this.#driver.destroy(),
      () => this.#model?.destroy(),
    );
  }
}
