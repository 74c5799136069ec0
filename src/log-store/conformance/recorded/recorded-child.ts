/** Runs in a child process with the preloaded library: calls a store, and reports its progress. */
import { existsSync, mkdirSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { serialize } from 'node:v8';
import { messageOf } from '../../../base/index.ts';
import type { LogStore } from '../../contract.ts';
import { wrapDriver } from '../../driver-access.ts';
import type { Fault } from '../disk/trace.ts';
import { CheckedDriver } from '../driver/checked-driver.ts';
import { DriverModel } from '../driver/driver-model.ts';
import { Findings } from '../driver/findings.ts';
import { contentOf, difference, type Model } from '../model.ts';
import type { CreateStore } from '../options.ts';
import { codeOf, entries } from '../rig.ts';
import { History, type Begun, type Mark, type TracedMark } from './history.ts';
import { changesFile } from './recording.ts';
import { FAULT_TARGETS, rarePaths, scripts, type Line } from './scripts.ts';
import { continueAfterCrash, STORE_ID, type Step } from './steps.ts';

const FAULTS: readonly Fault[] = ['short', 'torn', 'error'];

/** One new store in a subdirectory, whose calls are recorded. */
class Run {
  readonly store: LogStore;
  readonly #history: History;
  readonly #model = new DriverModel();
  readonly #findings = new Findings();
  readonly #changesFile: string;
  readonly #traceFile = process.env['HOLDFAST_SHIM_TRACE']!;
  readonly #control = openSync(this.#traceFile, 'a');

  constructor(create: CreateStore, home: string, number: number) {
    const directory = join(home, String(number));
    mkdirSync(directory);
    writeSync(this.#control, `watch ${directory}`);
    this.store = create(directory);
    wrapDriver(this.store, (medium) => new CheckedDriver(medium, this.#model, this.#findings));
    this.#history = new History(number);
    this.#changesFile = changesFile(home, number);
  }

  mark(mark: Mark): void {
    const traced: TracedMark = { ...mark, durable: this.#model.durable };
    writeSync(this.#control, JSON.stringify(traced));
    this.#history.follow(mark);
  }

  /**
   * Opens the store, runs `work`, and closes the store. If any of this throws, records a violation
   * and returns false.
   */
  async perform(work: () => Promise<void>): Promise<boolean> {
    try {
      await this.store.open({ newStoreId: STORE_ID });
      this.mark({ type: 'opened' });
      await work();
      await this.store.close();
      return true;
    } catch (error) {
      const message = messageOf(this.#findings.explained(error)).slice(0, 500);
      this.mark({ type: 'violation', message });
      return false;
    } finally {
      writeFileSync(this.#changesFile, JSON.stringify(this.#model.changes));
    }
  }

  /** Sends a command to the preloaded library: see `disk/shim-source.ts`. */
  control(command: `fault ${Fault} ${string}` | 'heal'): void {
    writeSync(this.#control, command);
  }

  #begin(step: Step): Begun {
    this.mark({ type: 'begun', step });
    return this.#history.calls.at(-1)!;
  }

  async #finish(call: Begun, midway?: () => Promise<void>): Promise<void> {
    await call.run(this.store, midway);
    this.mark({ type: 'resolved', number: call.number });
  }

  async play(line: Line): Promise<void> {
    if (typeof line === 'string') return this.#finish(this.#begin(line));
    if ('duringSnapshot' in line) {
      const inner = this.#begin(line.duringSnapshot);
      return this.#finish(this.#begin('largeSnapshot'), () => this.#finish(inner));
    }
    const calls: Promise<void>[] = [];
    for (const step of line.overlapping) {
      calls.push(this.play(step));
      // Avoid an unhandled rejection until `Promise.all` below throws the error.
      calls.at(-1)!.catch(() => {});
      if (line.pauseMs > 0) await setTimeout(line.pauseMs);
    }
    await Promise.all(calls);
  }

  /** Runs a step, and returns the code of its error, or `none` if it succeeds. */
  async #attempt(step: Step): Promise<string> {
    const code = await codeOf(this.play(step));
    if (code !== 'none') this.mark({ type: 'rejected' });
    return code;
  }

  /**
   * Runs a step with an injected fault, then a write without a fault. Then reopens the store and
   * checks its content. Returns false if no fault was injected: for each `label`, the shim fails
   * only the first three system calls of each kind, once each.
   */
  async playWithFault(step: Step, fault: Fault, label: string): Promise<boolean> {
    this.control(`fault ${fault} ${label}`);
    const code = await this.#attempt(step);
    this.control('heal');
    const isHit = existsSync(`${this.#traceFile}.hit`);
    if (!isHit && code === 'none') return false;
    rmSync(`${this.#traceFile}.hit`, { force: true });
    const isPoisoned = code !== 'none' && !/snapshot/i.test(step);
    if (isPoisoned && !code.startsWith('disk-')) {
      const rule = 'the error must be a HoldfastError with the code disk-full or disk-failed';
      throw new Error(`${rule}, but its code is '${code}'`);
    }
    if ((await this.#attempt(isPoisoned ? 'writeVote' : 'writeEntry')) === 'none' && isPoisoned) {
      throw new Error('the write failed, but the store accepted another before it was reopened');
    }
    await this.store.close().catch(() => {});
    this.mark({ type: 'closed' });
    await this.store.open({ newStoreId: 'again' });
    const content = await contentOf(this.store);
    const differences = this.#history.allowed().map((model) => difference(content, model));
    const position = differences.indexOf(undefined);
    if (position === -1) throw new Error(`after it was opened again, ${differences[0]}`);
    this.mark({ type: 'holds', position });
    return true;
  }
}

export async function playScripts(create: CreateStore, home: string, long: boolean): Promise<void> {
  for (const [number, { lines }] of scripts(long).entries()) {
    const run = new Run(create, home, number);
    const isSound = await run.perform(async () => {
      for (const line of lines) await run.play(line);
    });
    if (!isSound) return;
  }
}

/**
 * Injects each fault of `FAULTS` into the system calls of the steps in `FAULT_TARGETS` and
 * `rarePaths`, one call at a time. Only the first three system calls of each kind get a fault.
 */
export async function playFaults(create: CreateStore, home: string, long: boolean): Promise<void> {
  const maxCalls = long ? 100 : 12;
  for (const [number, fault] of FAULTS.entries()) {
    const run = new Run(create, home, number);
    const isSound = await run.perform(async () => {
      for (const steps of FAULT_TARGETS) {
        const target = steps.at(-1)!;
        for (let call = 1; call <= maxCalls; call++) {
          for (const step of steps.slice(0, -1)) await run.play(step);
          if (!(await run.playWithFault(target, fault, target))) break;
        }
      }
      for (const step of rarePaths(long)) await run.playWithFault(step, fault, 'append');
    });
    if (!isSound) return;
  }
}

/**
 * A report that a restarted process writes into its trace. `file` is the path of a serialized
 * `Model`: the content that the store must keep from now on.
 */
export type RestartMark =
  | { readonly type: 'holds'; readonly after: string; readonly file: string }
  | { readonly type: 'violation'; readonly message: string };

/** Opens the store in each numbered subdirectory, and writes to it. */
export async function restart(create: CreateStore, home: string): Promise<void> {
  const control = openSync(process.env['HOLDFAST_SHIM_TRACE']!, 'a');
  const mark = (one: RestartMark): void => void writeSync(control, JSON.stringify(one));
  for (let number = 0; existsSync(join(home, String(number))); number++) {
    const directory = join(home, String(number));
    const holds = async (after: string, content: () => Promise<Model>): Promise<Model> => {
      const file = `${directory} ${after}`;
      // Write the report into the trace before reading the store. Otherwise a sync that ends during
      // the read would seem to have ended before the call resolved.
      mark({ type: 'holds', after, file });
      const model = await content();
      writeFileSync(file, serialize(model));
      return model;
    };
    writeSync(control, `watch ${directory}`);
    writeSync(control, 'the files are recorded');
    try {
      const store = create(directory);
      await store.open({ newStoreId: STORE_ID });
      const written = await continueAfterCrash(
        store,
        await holds('open()', () => contentOf(store)),
        ['vote'],
      );
      await holds('a later storeMetadata()', async () => written);
      await store.close();
    } catch (error) {
      return mark({ type: 'violation', message: messageOf(error).slice(0, 500) });
    }
  }
}

export interface FullDiskReport {
  readonly failed: readonly string[];
  /** The message of the first error. */
  readonly message: string;
  readonly poisoned: readonly string[];
  readonly lastIndex: number;
}

/**
 * Writes to a store while the disk is full, and again after space is freed. Returns the error
 * codes. The store is in the subdirectory `0`.
 */
export async function fillDisk(create: CreateStore, home: string): Promise<FullDiskReport> {
  const run = new Run(create, home, 0);
  const { store } = run;
  await store.open({ newStoreId: STORE_ID });
  await store.storeEntries(entries(1, 3));
  // Writing to the trace makes the preloaded library scan for writes that it has not intercepted.
  run.mark({ type: 'opened' });
  run.control('fault full all');
  const full = store.storeEntries(entries(4, 5));
  const queued = codeOf(store.storeEntries(entries(6, 6)));
  const failed = [await codeOf(full), await queued];
  const message = await full.then(() => '', messageOf);
  run.control('heal');
  const poisoned = [
    await codeOf(store.storeEntries(entries(4, 4))),
    await codeOf(store.storeMetadata(store.getMetadata())),
  ];
  await store.close();
  const { lastIndex } = await store.open({ newStoreId: 'again' });
  await store.storeEntries(entries(lastIndex + 1, lastIndex + 1));
  await store.close();
  return { failed, message, poisoned, lastIndex };
}
