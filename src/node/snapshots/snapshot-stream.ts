/** Takes a snapshot of the state machine, and gives its chunks at a bearable pace. */
import { HoldfastError, isBytes } from '../../base/index.ts';
import { kindOf } from '../disk/apply-failure.ts';
import type { Environment } from '../runtime/contract.ts';
import { nextTurn, pause } from '../runtime/runtime.ts';
import type { SnapshotContext, StateMachine } from '../runtime/state-machine.ts';

/** Larger chunks are divided, since a store writes each at once. */
export const MAX_CHUNK_BYTES: number = 1024 * 1024;
/**
 * The node rests this many times as long as it makes chunks, so that saving takes a quarter of the
 * time at most. Time for other work counts as rest.
 */
const REST_PER_WORK = 3;
/** What was rested longer than was due counts as rest for the next chunks, up to this. */
const MAX_CREDIT_MS = 10;
/** After so many bytes the event loop goes on, whatever they took. */
const TURN_BYTES = 256 * 1024;
/** Shorter rests are added up, because timers cannot be shorter. */
const SHORTEST_REST_MS = 2;

/** What a snapshot has taken so far. */
export interface SaveEffort {
  readonly bytes: number;
  /** The time in which the state machine made chunks. */
  readonly workMs: number;
  /** All time since it was begun, except for the pauses that limit its pace. */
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
  /** The reader may keep chunks, so each gets memory of its own. */
  readonly mayKeep: boolean;
  /** A chunk had more than `MAX_CHUNK_BYTES`. */
  readonly divided?: (bytes: number) => void;
}

/**
 * Takes the snapshot and requests its first chunk at once. A generator runs only when asked: if the
 * store were slow to ask, the snapshot would show the state of a later entry, which a restart would
 * then apply again.
 */
export function takeSnapshot(
  machine: StateMachine,
  context: SnapshotContext,
  environment: Environment,
  hooks: StreamHooks,
): SnapshotStream {
  const stream = beginSnapshot(machine, context);
  const first = stream.next();
  // The consumer of the chunks gets this error.
  first.catch(() => {});
  const pace = new SnapshotThrottle(environment);
  return {
    chunks: paced(first, stream, pace, hooks),
    pace,
    end: async () => {
      await stream.return?.();
    },
  };
}

/** Begins a snapshot, and says what is wrong if the state machine returns something else. */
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
 * Passes on a few chunks, then lets the event loop go on and rests. A store that finishes at once
 * would otherwise take all chunks in one turn and block everything else. And an event loop that
 * never sleeps receives messages in smaller and smaller batches, which cost several times as much.
 * On a busy node a turn lasts longer than the rest that is due, so one small chunk a turn would
 * take minutes.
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
      await pace.rest();
    }
  }
  // A store makes a snapshot current when its chunks end without an error.
  if (isStopped()) throw new Error('the node stopped');
}

/** Lets long work go on in pieces, with rests. */
export class SnapshotThrottle {
  readonly #environment: Environment;
  /** When the present work or rest began. */
  #since: number;
  /** Passed on since the event loop last went on, and the work for it. */
  #turnBytes = 0;
  #turnMs = 0;
  /** The rest that is due; below 0 when the node rested longer. */
  #owedMs = 0;
  #restPerWork = REST_PER_WORK;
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

  /** The time up to now was no work. */
  resume(): void {
    this.#elapsed();
  }

  /** Makes no more pauses. The event loop still goes on between chunks. */
  hurry(): void {
    this.#restPerWork = 0;
  }

  #elapsed(): number {
    const before = this.#since;
    this.#since = this.#environment.now();
    return this.#since - before;
  }

  /** To be called when a chunk of so many bytes was made. */
  worked(bytes: number): void {
    const tookMs = this.#elapsed();
    this.#turnBytes += bytes;
    this.#turnMs += tookMs;
    this.#owedMs += this.#restPerWork * tookMs;
    this.#total.bytes += bytes;
    this.#total.workMs += tookMs;
  }

  /** To be called when the store asks for the next chunk. */
  async rest(): Promise<void> {
    this.#rested();
    const isShort = this.#turnBytes < TURN_BYTES && this.#owedMs < SHORTEST_REST_MS;
    // In a simulation the clock stands still within a turn, so each chunk gets a turn of its own.
    if (isShort && this.#turnMs > 0) return;
    // A timer alone could go off in the same turn, before any message is read.
    await nextTurn(this.#environment);
    this.#rested();
    if (this.#owedMs >= SHORTEST_REST_MS) {
      this.#total.pausedMs += this.#owedMs;
      await pause(this.#environment, this.#owedMs);
    }
    this.#rested();
    this.#turnBytes = 0;
    this.#turnMs = 0;
  }

  #rested(): void {
    this.#owedMs = Math.max(this.#owedMs - this.#elapsed(), -MAX_CREDIT_MS);
  }
}

function notBytes(chunk: unknown): HoldfastError {
  const text = `snapshot yielded ${kindOf(chunk)}: it has to yield Uint8Arrays`;
  return new HoldfastError('internal', text);
}
