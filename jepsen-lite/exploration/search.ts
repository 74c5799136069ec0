/**
 * Visits all states that a cluster can reach, those with the fewest surprises first. The expected
 * order is: writes complete at once, the oldest message comes next, and all else happens while
 * nothing is in flight. Each deviation is one surprise. So deep bugs are found early, and a search
 * that is aborted has still covered all orders with few surprises.
 */
import { getHeapStatistics } from 'node:v8';
import { isFinding, type Cluster, type ClusterState } from './cluster.ts';
import type { Finding } from './finding.ts';
import { isQuiet, Liveness } from './liveness.ts';

export interface Limits {
  readonly ms: number;
  readonly bytes: number;
  /** The most surprises on one path; unlimited if absent. */
  readonly surprises?: number;
}

export interface SearchResult {
  /**
   * Why the search ended: `all` orders were tried, a violation was found, a limit was reached, or
   * it was interrupted.
   */
  readonly ended: 'all' | 'violation' | 'time' | 'memory' | 'surprises' | 'interrupted';
  /**
   * All orders with up to this many surprises were tried; -1 if even the orders without surprises
   * were not finished.
   */
  readonly surprises: number;
  readonly states: number;
  readonly steps: number;
  readonly finding?: Finding;
  /**
   * The steps that lead to the violation, each as its index among the steps possible at that point.
   */
  readonly path?: readonly number[];
}

export interface Progress {
  readonly states: number;
  readonly surprises: number;
}

interface Waiting {
  readonly state: ClusterState;
  readonly number: number;
}

type Broken = Required<Pick<SearchResult, 'finding' | 'path'>>;

/** Time and memory are checked once in this many states. */
const CHECK_EVERY = 256;
/** The maximum size of a `Map`. */
const MAX_STATES = 2 ** 24 - 1;

export class Search {
  readonly #cluster: Cluster;
  readonly #limits: Limits;
  readonly #runningOn: Liveness;
  readonly #begunAt = performance.now();
  readonly #numbers = new Map<string, number>();
  /**
   * Three arrays by state number: the fewest surprises that lead to the state, its predecessor, and
   * the step from that predecessor.
   */
  readonly #surprises: number[] = [];
  readonly #before: number[] = [];
  readonly #stepTo: number[] = [];
  /** By number of surprises, the states that are still to be expanded. */
  readonly #waiting: Waiting[][] = [];
  #steps = 0;

  constructor(cluster: Cluster, limits: Limits) {
    this.#cluster = cluster;
    this.#limits = limits;
    this.#runningOn = new Liveness(cluster);
  }

  /**
   * @param mayContinue receives the progress, and returns false to interrupt the search. The search
   * blocks the event loop between two calls.
   */
  async run(
    start: ClusterState,
    mayContinue: (progress: Progress) => Promise<boolean>,
  ): Promise<SearchResult> {
    this.#reach(start, 0, -1, 0);
    for (let surprises = 0; surprises < this.#waiting.length; surprises++) {
      if (surprises > (this.#limits.surprises ?? Infinity))
        return this.#result('surprises', surprises - 1);
      const waiting = this.#waiting[surprises] ?? [];
      for (let at = 0; at < waiting.length; at++) {
        const { state, number } = waiting[at]!;
        waiting[at] = undefined as never;
        if (this.#surprises[number]! < surprises) continue;
        const broken = this.#stuck(state, number) ?? this.#expand(state, number, surprises);
        if (broken !== undefined) return { ...this.#result('violation', surprises - 1), ...broken };
        if (at % CHECK_EVERY !== 0) continue;
        const shouldContinue = await mayContinue({ states: this.#numbers.size, surprises });
        const limit = shouldContinue ? this.#reachedLimit() : 'interrupted';
        if (limit !== undefined) return this.#result(limit, surprises - 1);
      }
      this.#waiting[surprises] = [];
    }
    return this.#result('all', this.#waiting.length - 1);
  }

  #result(ended: SearchResult['ended'], surprises: number): SearchResult {
    return { ended, surprises, states: this.#numbers.size, steps: this.#steps };
  }

  #reachedLimit(): 'time' | 'memory' | undefined {
    if (performance.now() - this.#begunAt > this.#limits.ms) return 'time';
    if (this.#numbers.size > MAX_STATES - CHECK_EVERY * CHECK_EVERY) return 'memory';
    return getHeapStatistics().used_heap_size > this.#limits.bytes ? 'memory' : undefined;
  }

  /** Checks that a leader emerges from this state. */
  #stuck(state: ClusterState, number: number): Broken | undefined {
    if (!isQuiet(this.#cluster, state)) return undefined;
    const finding = this.#runningOn.faultOf(state);
    return finding && { finding, path: this.#pathTo(number) };
  }

  /** Takes each possible step. Returns the violation if one breaks a rule. */
  #expand(state: ClusterState, number: number, surprises: number): Broken | undefined {
    let step = 0;
    let broken: Broken | undefined;
    this.#cluster.eachStep(state, (_, next, isSurprise) => {
      if (!isFinding(next)) this.#reach(next, surprises + (isSurprise ? 1 : 0), number, step);
      else broken ??= { finding: next, path: [...this.#pathTo(number), step] };
      step++;
    });
    this.#steps += step;
    return broken;
  }

  #reach(state: ClusterState, surprises: number, before: number, step: number): void {
    const key = this.#cluster.keyOf(state);
    let number = this.#numbers.get(key);
    if (number === undefined) {
      number = this.#numbers.size;
      this.#numbers.set(key, number);
    } else if (this.#surprises[number]! <= surprises) return;
    this.#surprises[number] = surprises;
    this.#before[number] = before;
    this.#stepTo[number] = step;
    (this.#waiting[surprises] ??= []).push({ state, number });
  }

  #pathTo(number: number): number[] {
    const path: number[] = [];
    for (let at = number; this.#before[at]! >= 0; at = this.#before[at]!) {
      path.push(this.#stepTo[at]!);
    }
    return path.toReversed();
  }
}
