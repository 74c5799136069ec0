/**
 * Runs many seeds, on one thread or several. The seed alone decides a run, and reports come in the
 * order of the seeds, so the number of threads changes only the duration.
 */
import { Worker } from 'node:worker_threads';
import type { SeedRange } from '../simulation/seeds.ts';
import { reportOfSeed, type SeedOrder, type SeedReport } from './seed-report.ts';

/** How many seeds per thread may run ahead of the seed whose report is awaited. */
const AHEAD = 20;
/**
 * The young generation size of each thread. Nearly all objects of a run die young, so a large one
 * makes garbage collection rarer and cheaper.
 */
const YOUNG_GENERATION_MB = 96;

/** Yields the reports in the order of the seeds. Ending the iteration ends the runs in progress. */
export async function* seedRuns(
  { from, to }: SeedRange,
  jobs: number,
  order: SeedOrder,
): AsyncGenerator<SeedReport> {
  const threads = Math.min(jobs, to - from + 1);
  const pool = threads > 1 ? new SeedThreads({ from, to }, threads, order) : undefined;
  try {
    for (let seed = from; seed <= to; seed++) {
      yield await (pool === undefined ? reportOfSeed(seed, order) : pool.reportOf(seed));
    }
  } finally {
    await pool?.end();
  }
}

/** A thread pool that runs seeds ahead of the one whose report is awaited. */
class SeedThreads {
  readonly #to: number;
  readonly #threads: readonly Worker[];
  readonly #idle: Worker[] = [];
  readonly #done = new Map<number, SeedReport>();
  /** The next seed to run, and the seed whose report is awaited. */
  #next: number;
  #asked: number;
  #failure: Error | undefined;
  /** Settles the pending `reportOf` if its report has arrived or a thread has failed. */
  #check: () => void = () => {};

  constructor({ from, to }: SeedRange, threads: number, order: SeedOrder) {
    this.#to = to;
    this.#next = from;
    this.#asked = from;
    this.#threads = Array.from({ length: threads }, () => this.#createThread(order));
    this.#idle.push(...this.#threads);
  }

  #createThread(order: SeedOrder): Worker {
    const thread = new Worker(new URL('seed-thread.js', import.meta.url), {
      workerData: order,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
    });
    thread.on('message', (report: SeedReport) => {
      this.#done.set(report.seed, report);
      this.#idle.push(thread);
      this.#giveOut();
      this.#check();
    });
    thread.on('error', (error: unknown) => {
      this.#fail(error instanceof Error ? error : new Error(String(error)));
    });
    thread.on('exit', (code) => this.#fail(new Error(`a thread with runs ended with ${code}`)));
    return thread;
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#check();
  }

  #giveOut(): void {
    const last = Math.min(this.#to, this.#asked + AHEAD * this.#threads.length);
    while (this.#next <= last && this.#idle.length > 0) {
      this.#idle.shift()!.postMessage(this.#next++, []);
    }
  }

  /** Resolves with the seed's report. Must be called in the order of the seeds. */
  reportOf(seed: number): Promise<SeedReport> {
    this.#asked = seed;
    this.#giveOut();
    return new Promise((resolve, reject) => {
      this.#check = () => {
        const report = this.#done.get(seed);
        if (report !== undefined) {
          this.#done.delete(seed);
          resolve(report);
        } else if (this.#failure !== undefined) {
          reject(this.#failure);
        }
      };
      this.#check();
    });
  }

  async end(): Promise<void> {
    this.#check = () => {};
    await Promise.all(this.#threads.map((thread) => thread.terminate()));
  }
}
