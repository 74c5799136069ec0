/** Measures the cost of a snapshot, and its effect on puts at the same time. */
import { RegistryStateMachine } from '../../src/registry/index.ts';
import { percentiles, type Percentiles } from '../measure/statistics.ts';
import { BATCH, batchOf, keyOf, LoadedRegistry, putOf, timeOf } from './loaded-registry.ts';

export interface SnapshotFigures {
  /** Latency of puts in us. Each waits for its iteration's snapshot step, and for earlier puts. */
  readonly quiet: Percentiles;
  readonly during: Percentiles;
  /** Durations of the writer's steps, in ms. */
  readonly steps: Percentiles;
  readonly bytes: number;
  /** The sum of all steps. */
  readonly writeMs: number;
  readonly restoreMs: number;
}

/** In one iteration, a node's event loop applies this many puts, and creates one snapshot chunk. */
const PUTS_PER_TURN = 64;
const WARM_UP_PUTS = 150_000;
const QUIET_TURNS = 1500;

class Turns {
  readonly #registry: LoadedRegistry;
  readonly #keys: number;
  #puts = 0;

  constructor(registry: LoadedRegistry, keys: number) {
    this.#registry = registry;
    this.#keys = keys;
  }

  /** Runs `step` first and returns its result, as if it were in progress when the puts arrive. */
  run(latencies: number[], step: () => boolean): boolean {
    const batch = Array.from({ length: PUTS_PER_TURN }, (_, i) =>
      putOf(keyOf(this.#puts + i, this.#keys, 'random')),
    );
    this.#puts += PUTS_PER_TURN;
    const began = performance.now();
    const goesOn = step();
    for (const command of batch) {
      this.#registry.apply(command);
      latencies.push((performance.now() - began) * 1000);
    }
    this.#registry.machine.feed.takeEvents();
    return goesOn;
  }
}

function noStep(): boolean {
  return true;
}

export function snapshotFigures(keys: number): SnapshotFigures {
  const registry = new LoadedRegistry(keys);
  for (let from = 0; from < WARM_UP_PUTS; from += BATCH) {
    registry.applyBatch(batchOf(from, keys, 'random'));
  }
  const turns = new Turns(registry, keys);
  const quiet: number[] = [];
  for (let i = 0; i < QUIET_TURNS; i++) turns.run(quiet, noStep);
  const source = registry.machine.snapshotChunks();
  const [during, steps]: [number[], number[]] = [[], []];
  const chunks: Uint8Array[] = [];
  /** Returns true if there was another chunk to create. */
  const step = (): boolean => {
    const began = performance.now();
    const next = source.next();
    steps.push(performance.now() - began);
    if (next.done !== true) chunks.push(next.value);
    return next.done !== true;
  };
  while (turns.run(during, step));
  const restoreMs = timeOf(() => {
    const restorer = new RegistryStateMachine().restorer();
    for (const chunk of chunks) restorer.push(chunk);
    restorer.finish();
  });
  return {
    quiet: percentiles(quiet),
    during: percentiles(during),
    steps: percentiles(steps),
    bytes: chunks.reduce((sum, chunk) => sum + chunk.length, 0),
    writeMs: steps.reduce((sum, ms) => sum + ms, 0),
    restoreMs,
  };
}
