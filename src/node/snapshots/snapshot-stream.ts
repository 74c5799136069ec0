/** Takes a snapshot of the state machine, and streams its chunks at a throttled rate. */
import { HoldfastError, isBytes } from '../../base/index.ts';
import { kindOf } from '../apply/apply-failure.ts';
import type { Environment } from '../runtime/contract.ts';
import { nextIteration, pause } from '../runtime/runtime.ts';
import type { SnapshotContext, StateMachine } from '../runtime/state-machine.ts';

/**
 * The maximum size of a chunk. Larger ones are split, since a store writes each without yielding.
 */
export const MAX_CHUNK_BYTES: number = 1024 * 1024;
/**
 * The node pauses this many times as long as it spends on making chunks, so that saving takes at
 * most a quarter of the time. Time spent on other work counts as a pause.
 */
const PAUSE_PER_WORK = 3;
/** If a pause lasts longer than required, later pauses are shortened by up to this much. */
const MAX_CREDIT_MS = 10;
/** Yield to the event loop after this many bytes, however quickly they were made. */
const BYTES_PER_ITERATION = 256 * 1024;
/** The shortest pause that a timer can make. Shorter pauses are accumulated until they reach it. */
const MIN_PAUSE_MS = 2;

/** The cost of a snapshot so far. */
export interface SaveEffort {
  readonly bytes: number;
  /** The time in which the state machine made chunks. */
  readonly workMs: number;
  /** All time since the start, except for the throttle's pauses. */
  readonly durationMs: number;
}

export interface SnapshotStream {
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly pace: SnapshotThrottle;
  /** Lets the state machine free what it kept for the snapshot. */
  end(): Promise<void>;
}

export interface StreamHooks {
  readonly isStopped: () => boolean;
  /**
   * Whether the consumer may retain chunks. If so each is copied, since the state machine may reuse
   * its buffer.
   */
  readonly mayKeep: boolean;
  /** Called once the first chunk is requested. */
  readonly onBegin?: ((firstChunk: Promise<unknown>) => void) | undefined;
  /** Called when a chunk had more than `MAX_CHUNK_BYTES`. */
  readonly divided?: (bytes: number) => void;
}

/**
 * Takes the snapshot and requests its first chunk at once, because a generator starts only at its
 * first `next`. If that were left to a slow store, the snapshot would show the state of a later
 * entry, which a restart would then apply again.
 */
export function takeSnapshot(
  machine: StateMachine,
  context: SnapshotContext,
  environment: Environment,
  hooks: StreamHooks,
): SnapshotStream {
  const stream = beginSnapshot(machine, context);
  const first = stream.next();
  // Avoid an unhandled rejection: the consumer of the chunks gets the error later.
  first.catch(() => {});
  hooks.onBegin?.(first);
  const pace = new SnapshotThrottle(environment);
  return {
    chunks: paced(first, stream, pace, hooks),
    pace,
    end: async () => {
      await stream.return?.();
    },
  };
}

/** Starts a snapshot. Throws with the remedy if the state machine returns no async iterable. */
export function beginSnapshot(
  machine: StateMachine,
  context: SnapshotContext,
): AsyncIterator<Uint8Array> {
  const snapshot: Partial<AsyncIterable<Uint8Array>> | undefined = machine.snapshot(context);
  const begin = snapshot?.[Symbol.asyncIterator];
  if (typeof begin === 'function') return begin.call(snapshot);
  const text =
    '`snapshot` returned no asynchronous iterable: ' +
    'declare it as `async *snapshot()`, and yield the state in chunks';
  throw new HoldfastError('internal', text);
}

/**
 * Passes on a few chunks, then yields to the event loop and pauses.
 * - Without yielding, a synchronous store would take all chunks in one event loop turn and block
 *   everything else.
 * - Without pausing, the event loop would receive messages in smaller and smaller batches, which
 *   cost several times as much.
 * - With only one small chunk per turn, a snapshot would take minutes on a busy node, whose turns
 *   last longer than the pause that is due.
 */
async function* paced(
  first: Promise<IteratorResult<Uint8Array>>,
  stream: AsyncIterator<Uint8Array>,
  pace: SnapshotThrottle,
  { isStopped, mayKeep, divided }: StreamHooks,
): AsyncGenerator<Uint8Array> {
  pace.resume();
  for (let result = await first; result.done !== true; result = await stream.next()) {
    const chunk: unknown = result.value;
    if (!isBytes(chunk)) throw notBytes(chunk);
    if (chunk.length > MAX_CHUNK_BYTES) divided?.(chunk.length);
    for (let at = 0; at === 0 || at < chunk.length; at += MAX_CHUNK_BYTES) {
      if (isStopped()) throw new Error('the node stopped');
      const part =
        chunk.length > MAX_CHUNK_BYTES ? chunk.subarray(at, at + MAX_CHUNK_BYTES) : chunk;
      pace.worked(part.length);
      if (part.length > 0) yield mayKeep ? new Uint8Array(part) : part;
      await pace.pause();
    }
  }
  // Throw instead of ending: a store commits a snapshot whose chunks end without an error.
  if (isStopped()) throw new Error('the node stopped');
}

/** Throttles long work by pausing between its chunks. */
export class SnapshotThrottle {
  readonly #environment: Environment;
  /** When the current work or pause began. */
  #since: number;
  /** The bytes passed on since the last yield to the event loop, and the time spent on them. */
  #iterationBytes = 0;
  #iterationMs = 0;
  /** How long the node still has to pause; negative if it has paused longer than required. */
  #pauseDebtMs = 0;
  #pausePerWork = PAUSE_PER_WORK;
  readonly #begunAt: number;
  readonly #total = { bytes: 0, workMs: 0, pausedMs: 0 };

  constructor(environment: Environment) {
    this.#environment = environment;
    this.#begunAt = environment.now();
    this.#since = this.#begunAt;
  }

  get effort(): SaveEffort {
    const { bytes, workMs, pausedMs } = this.#total;
    return { bytes, workMs, durationMs: this.#environment.now() - this.#begunAt - pausedMs };
  }

  /** Restarts the measurement, so that the time up to now does not count as work on chunks. */
  resume(): void {
    this.#elapsed();
  }

  /** Stops pausing. It still yields to the event loop between chunks. */
  unthrottle(): void {
    this.#pausePerWork = 0;
  }

  #elapsed(): number {
    const before = this.#since;
    this.#since = this.#environment.now();
    return this.#since - before;
  }

  /** Call after a chunk of `bytes` bytes was made. */
  worked(bytes: number): void {
    const tookMs = this.#elapsed();
    this.#iterationBytes += bytes;
    this.#iterationMs += tookMs;
    this.#pauseDebtMs += this.#pausePerWork * tookMs;
    this.#total.bytes += bytes;
    this.#total.workMs += tookMs;
  }

  /**
   * Yields to the event loop and pauses, if either is due. Call it when the store asks for the next
   * chunk.
   */
  async pause(): Promise<void> {
    this.#paused();
    const isShort = this.#iterationBytes < BYTES_PER_ITERATION && this.#pauseDebtMs < MIN_PAUSE_MS;
    // Skip the yield only if time has passed. A simulation's clock stands still within an event
    // loop turn, so there every chunk yields.
    if (isShort && this.#iterationMs > 0) return;
    // A timer alone could fire in the same event loop turn, before any message is read.
    await nextIteration(this.#environment);
    this.#paused();
    if (this.#pauseDebtMs >= MIN_PAUSE_MS) {
      this.#total.pausedMs += this.#pauseDebtMs;
      await pause(this.#environment, this.#pauseDebtMs);
    }
    this.#paused();
    this.#iterationBytes = 0;
    this.#iterationMs = 0;
  }

  #paused(): void {
    this.#pauseDebtMs = Math.max(this.#pauseDebtMs - this.#elapsed(), -MAX_CREDIT_MS);
  }
}

function notBytes(chunk: unknown): HoldfastError {
  const text = `snapshot yielded ${kindOf(chunk)}: it has to yield Uint8Arrays`;
  return new HoldfastError('internal', text);
}
