/** Builds images of a store's disk after crashes, and opens each with the real store. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { messageOf } from '../../../src/base/index.ts';
import { crashScript, type Script } from '../../../src/log-store/conformance/crash-script.ts';
import { assertModel } from '../../../src/log-store/conformance/model.ts';
import type { LogStore } from '../../../src/log-store/index.ts';
import { RandomSource, randomFor } from '../../simulation/random.ts';
import { isStoreModule, loadStoreModule, tryStore, type StoreModule } from '../store-module.ts';
import { imageAt, type CrashImage } from './image.ts';
import { LOSSES, type Loss } from './loss.ts';
import { record, type Recording } from './record.ts';
import { findRecorder, type Recorder, type RecorderKind } from './recorder.ts';
import { checkRecording } from './recording-check.ts';
import { loadStores, type StoreKind, type StoreSafety } from './stores.ts';

/** Enough operations for SQLite to checkpoint its log, and for LevelDB to switch to a new one. */
const OPERATIONS = 150;
const IMAGES_PER_RECORDING = 125;
/**
 * The number of images opened concurrently. Opening can be slow: a store waits two seconds for
 * another owner if the crash tore its owner file.
 */
const AT_ONCE = 16;
/** The directory in which the store is tried out first. */
const TRIAL = 'trial';

export interface CrashImagesOptions {
  readonly store: StoreKind | StoreModule;
  readonly images: number;
  readonly seed?: number;
  /**
   * `unsafe` tests the check itself: writes are acknowledged before they are synced, so some images
   * must fail.
   */
  readonly safety?: StoreSafety;
  /** By default the first that works: strace, then the library. */
  readonly recorder?: RecorderKind;
  /** Stop at the first image that does not recover. */
  readonly untilFailure?: boolean;
  readonly onProgress?: (images: number) => void;
  readonly signal?: AbortSignal;
}

export interface CrashFailure {
  readonly seed: number;
  /** The number of recorded file operations before the crash. */
  readonly step: number;
  readonly loss: Loss;
  readonly message: string;
}

export interface CrashImagesResult {
  readonly store: StoreKind | StoreModule;
  readonly recorder: RecorderKind;
  readonly images: number;
  /** The number of images, by what happened to unsynced changes. */
  readonly losses: Readonly<Record<Loss, number>>;
  readonly failures: readonly CrashFailure[];
}

/**
 * Checks that every image opens and holds everything that was acknowledged.
 *
 * @throws Error where no recorder works
 */
export async function crashImages(options: CrashImagesOptions): Promise<CrashImagesResult> {
  const home = await mkdtemp(join(tmpdir(), 'holdfast-crash-'));
  try {
    await tryStore(options.store, join(home, TRIAL));
    const recorder = findRecorder(home, options.recorder);
    return await new CrashImages(options, home, recorder).run();
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

/** One crash image, written to a directory, and the store that will open it. */
interface Crash {
  readonly seed: number;
  readonly loss: Loss;
  readonly step: number;
  readonly image: CrashImage;
  readonly directory: string;
  readonly store: LogStore;
}

class CrashImages {
  readonly #options: CrashImagesOptions;
  readonly #home: string;
  readonly #recorder: Recorder;
  readonly #failures: CrashFailure[] = [];
  readonly #losses = { kept: 0, dropped: 0, torn: 0, reordered: 0 };
  #images = 0;

  constructor(options: CrashImagesOptions, home: string, recorder: Recorder) {
    this.#options = options;
    this.#home = home;
    this.#recorder = recorder;
  }

  async run(): Promise<CrashImagesResult> {
    const { store, images: wanted, seed = 1, untilFailure = false } = this.#options;
    for (let round = 0; this.#images < wanted && !this.#isOver(); round++) {
      await this.#recording(seed + round);
    }
    const recorder = this.#recorder.kind;
    const images = this.#images;
    // Several images of one concurrent batch may have failed; `untilFailure` reports only the
    // first.
    const failures = untilFailure ? this.#failures.slice(0, 1) : this.#failures;
    return { store, recorder, images, losses: this.#losses, failures };
  }

  #isOver(): boolean {
    const { signal, untilFailure = false } = this.#options;
    return signal?.aborted === true || (untilFailure && this.#failures.length > 0);
  }

  async #recording(seed: number): Promise<void> {
    const { store: kind, safety = 'safe', images } = this.#options;
    const home = join(this.#home, String(seed));
    const recorder = this.#recorder;
    const work = { recorder, kind, safety, seed, operations: OPERATIONS, home };
    const recording = await record(work);
    if (isStoreModule(kind)) checkRecording(recording);
    const create = await (isStoreModule(kind) ? loadStoreModule(kind) : loadStores(kind));
    const folders = isStoreModule(kind) ? foldersIn(join(this.#home, TRIAL)) : [];
    const dice = new RandomSource(randomFor(seed, 'crashes'));
    for (let i = 0; i < IMAGES_PER_RECORDING && !this.#isOver(); i += AT_ONCE) {
      const count = Math.min(AT_ONCE, IMAGES_PER_RECORDING - i, images - this.#images);
      const crashes = Array.from({ length: Math.max(0, count) }, (_, at): Crash => {
        const loss = LOSSES[(i + at) % LOSSES.length]!;
        const step = crashPoint(recording, dice);
        const image = imageAt(recording.steps, step, loss, dice);
        const directory = join(home, `image-${i + at}`);
        lay(image, recording.directory, directory);
        for (const folder of folders) mkdirSync(join(directory, folder), { recursive: true });
        return { seed, loss, step, image, directory, store: create(directory, 'safe') };
      });
      await Promise.all(crashes.map((crash) => this.#check(crash)));
    }
    await rm(home, { recursive: true, force: true });
  }

  async #check({ seed, step, loss, image, directory, store }: Crash): Promise<void> {
    const message = await complaintOf(store, image, crashScript(seed, OPERATIONS));
    if (message !== undefined) this.#failures.push({ seed, step, loss, message });
    this.#images += 1;
    this.#losses[loss] += 1;
    this.#options.onProgress?.(this.#images);
    await rm(directory, { recursive: true, force: true });
  }
}

/**
 * Picks the step at which to crash. Half of all crashes come right after an acknowledgement, when
 * the write must already be durable.
 */
function crashPoint({ steps }: Recording, dice: RandomSource): number {
  const at = 1 + dice.below(steps.length);
  if (dice.chance(0.5)) return at;
  const next = steps.findIndex((step, i) => {
    return i >= at && step.type === 'progress' && step.done === step.begun;
  });
  return next < 0 ? steps.length : next + 1;
}

/**
 * Returns the subdirectories of a new store. A recording has only files, so an image would lack
 * those that are still empty.
 */
function foldersIn(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => relative(directory, join(entry.parentPath, entry.name)));
}

function lay(image: CrashImage, from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const [path, contents] of image.files) {
    const location = join(to, relative(from, path));
    mkdirSync(dirname(location), { recursive: true });
    writeFileSync(location, contents);
  }
}

/** Opens the store on a crash image, and returns what is wrong; undefined if it recovered. */
async function complaintOf(
  store: LogStore,
  { begun, done }: CrashImage,
  script: Script,
): Promise<string | undefined> {
  try {
    await store.open({ newStoreId: 'image' });
  } catch (error) {
    return `${done} operations acknowledged, but it does not open: ${messageOf(error)}`;
  }
  try {
    for (let held = begun; held >= done; held--) {
      if (await holds(store, script, held)) return undefined;
    }
    const last = store.lastIndex();
    const known = `${done} operations acknowledged, ${begun} begun`;
    return `${known}, but its contents match none of these states; its last index is ${last}`;
  } catch (error) {
    return `${done} operations acknowledged, but it cannot be read: ${messageOf(error)}`;
  } finally {
    await store.close();
  }
}

async function holds(store: LogStore, script: Script, operations: number): Promise<boolean> {
  try {
    await assertModel(store, script.states[operations]!);
    return true;
  } catch (error) {
    if (error instanceof Error && error.name === 'AssertionError') return false;
    throw error;
  }
}
