/** Batches the writes that a program makes in one tick into one request. */
import { supports, type HoldfastError } from '../../base/index.ts';
import {
  encodeBatch,
  levelForCommand,
  MAX_PART_BYTES,
  splitResults,
} from '../../registry/schema/index.ts';
import { onAbort, queueMicrotask } from '../../system/index.ts';
import { abortedBy, copyOf, TRANSIENT_CODES, readResponse } from './errors.ts';
import type { CallOutcome, LinkResult, LinkCall, LinkRequest } from './link.ts';

/**
 * Maximum size of a batch. It stays below the link's `LONG_COMMAND_BYTES`, so that a batch without
 * a response can still be retried on another node before its full timeout.
 */
const MAX_REQUEST_BYTES = 60 * 1024;
/** A write joins a batch only if its timeout differs from the first write's by less than this. */
const SAME_TIMEOUT_MS = 10;

/** A write that may be batched. */
export interface BatchableCall extends LinkCall {
  readonly request: Extract<LinkCall['request'], { type: 'propose' }>;
}

interface SentCall {
  /** Whether an attempt may have been applied, or may be applied later. */
  readonly inDoubt: boolean;
}

type Send = (call: LinkCall, outcome: CallOutcome) => SentCall | undefined;

/** One write in a batch. Its signal aborts only this write's wait, not the batch. */
class Part {
  readonly call: BatchableCall;
  readonly #outcome: CallOutcome;
  readonly #ignoreAbort: (() => void) | undefined;
  /** The batched call that contains this write, once it was sent. */
  sentWith: SentCall | undefined;
  isOver = false;

  constructor(call: BatchableCall, outcome: CallOutcome) {
    this.call = call;
    this.#outcome = outcome;
    const { signal } = call;
    if (signal === undefined) return;
    this.#ignoreAbort = onAbort(signal, () => {
      const isInDoubt = this.sentWith?.inDoubt === true;
      this.leave()?.failed(abortedBy(signal, isInDoubt ? 'unknown' : 'not-applied'));
    });
  }

  /**
   * Marks the write as finished, and returns the callbacks for its outcome. Returns undefined if
   * the write had already finished.
   */
  leave(): CallOutcome | undefined {
    if (this.isOver) return undefined;
    this.isOver = true;
    this.#ignoreAbort?.();
    return this.#outcome;
  }
}

/**
 * Marks all writes of a batch as finished, and returns their callbacks. This must precede the first
 * callback, which might abort the signal of a later write whose result is already known.
 */
function leaveAll(batch: readonly Part[]): (CallOutcome | undefined)[] {
  return batch.map((one) => one.leave());
}

/** Whether a call may be batched when the cluster is at this level. */
export function mayBeBatched(call: LinkCall, level: number): call is BatchableCall {
  const { request, joins } = call;
  return (
    joins === true &&
    supports(level, 'batches') &&
    request.type === 'propose' &&
    request.command.length <= MAX_PART_BYTES &&
    // A node of an older release would reject the whole batch.
    levelForCommand(request.command) <= level
  );
}

/**
 * Buffers writes until a microtask sends them as one batch. The cluster then handles one request,
 * one log entry and one response, and each write still has its own result.
 */
export class WriteBatcher {
  readonly #now: () => number;
  readonly #send: Send;
  #waiting: Part[] = [];
  #waitingBytes = 0;
  #isDue = false;
  /**
   * Calls that the link's own count misses: buffered writes, and all but one write of each batch in
   * flight, since the link counts a batch as one call.
   */
  #uncounted = 0;

  /** @param send sends a call immediately; returns undefined if the call has already failed */
  constructor(now: () => number, send: Send) {
    this.#now = now;
    this.#send = send;
  }

  /** Number of calls in progress that the link must add to its own count for `maxInFlight`. */
  get size(): number {
    return this.#uncounted;
  }

  add(call: BatchableCall, outcome: CallOutcome): void {
    const first = this.#waiting[0]?.call;
    const bytes = this.#waitingBytes + call.request.command.length;
    const fits = first === undefined || (bytes <= MAX_REQUEST_BYTES && endsAlike(call, first));
    if (!fits) this.flush();
    this.#waiting.push(new Part(call, outcome));
    this.#waitingBytes += call.request.command.length;
    this.#uncounted++;
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(this.#flushDue);
  }

  readonly #flushDue = (): void => {
    this.#isDue = false;
    this.flush();
  };

  /**
   * Sends the buffered writes. Call this before sending any other write, to preserve their order.
   */
  flush(): void {
    const batch = this.#waiting.filter(({ isOver }) => !isOver);
    this.#uncounted -= this.#waiting.length;
    this.#waiting = [];
    this.#waitingBytes = 0;
    if (batch.length > 1) this.#sendBatch(batch);
    else for (const one of batch) this.#send(one.call, one.leave()!);
  }

  #sendBatch(batch: readonly Part[]): void {
    let sent = batch;
    const request = requestFor(batch);
    // A retry omits aborted writes. Otherwise an aborted write could overwrite a newer one that its
    // caller has made since.
    const renewed = (): LinkRequest => {
      const left = sent.filter(({ isOver }) => !isOver);
      if (left.length === batch.length) return request;
      sent = left;
      return requestFor(left);
    };
    const timeoutMs = Math.max(...batch.map(({ call }) => call.timeoutMs));
    const isOrdered = batch.every(({ call }) => call.isOrdered === true);
    const sentAtMs = this.#now();
    const uncounted = batch.length - 1;
    this.#uncounted += uncounted;
    const done = (): void => void (this.#uncounted -= uncounted);
    const call = this.#send(
      {
        request,
        renewed,
        repeatable: true,
        isOrdered,
        timeoutMs,
        deadline: batch[0]!.call.deadline,
      },
      {
        onResponse: (result) => {
          done();
          this.#settleEach(sent, result, this.#now() - sentAtMs);
        },
        failed: (error) => {
          done();
          this.#failEach(batch, error, this.#now() - sentAtMs);
        },
      },
    );
    for (const one of batch) one.sentWith = call;
  }

  /**
   * Fails a batch. If the error may concern only one of its writes, each is retried individually.
   */
  #failEach(batch: readonly Part[], error: HoldfastError, tookMs: number): void {
    const mayDiffer = error.outcome === 'not-applied' && !TRANSIENT_CODES.has(error.code);
    leaveAll(batch).forEach((outcome, i) => {
      if (outcome === undefined) return;
      if (mayDiffer) this.#send(shortened(batch[i]!.call, tookMs), outcome);
      // Copy the error, because each caller adds its own frames to its stack.
      else outcome.failed(copyOf(error));
    });
  }

  #settleEach(batch: readonly Part[], result: LinkResult, tookMs: number): void {
    const { response, sentAtMs, wasInDoubt } = result;
    let results: readonly Uint8Array[];
    try {
      const split = (payload: Uint8Array): readonly Uint8Array[] =>
        splitResults(payload, batch.length);
      // A response other than `ok` is treated as an empty payload, which has no results.
      const payload = response.type === 'ok' ? response.payload : new Uint8Array(0);
      results = readResponse(split, payload, 'unknown');
    } catch (error) {
      this.#failEach(batch, error as HoldfastError, tookMs);
      return;
    }
    leaveAll(batch).forEach((outcome, i) => {
      if (outcome === undefined) return;
      const payload = results[i]!;
      if (payload.length > 0) {
        const own = { type: 'ok', id: response.id, payload } as const;
        outcome.onResponse({ response: own, sentAtMs, wasInDoubt });
        return;
      }
      // The node left this write's result out of the response. Resend the write alone: the registry
      // deduplicates it, and returns the cached result.
      this.#send(shortened(batch[i]!.call, tookMs), afterAttempt(outcome));
    });
  }
}

/** A batch has one deadline, so its writes need one timeout, which grows for all or none. */
function endsAlike(one: LinkCall, other: LinkCall): boolean {
  const isFixed = one.deadline?.maxTimeoutMs === undefined;
  const isOtherFixed = other.deadline?.maxTimeoutMs === undefined;
  const gapMs = Math.abs(one.timeoutMs - other.timeoutMs);
  return gapMs < SAME_TIMEOUT_MS && isFixed === isOtherFixed;
}

function requestFor(batch: readonly Part[]): LinkRequest {
  const commands = batch.map(({ call }) => call.request.command);
  return { type: 'propose', command: encodeBatch(commands) };
}

function shortened(call: LinkCall, byMs: number): LinkCall {
  return { ...call, timeoutMs: Math.max(1, call.timeoutMs - byMs) };
}

/** Wraps the outcome of a write that was sent before, and so may already have been applied. */
function afterAttempt(outcome: CallOutcome): CallOutcome {
  return {
    onResponse: (result) => outcome.onResponse({ ...result, wasInDoubt: true }),
    failed: (error) => outcome.failed(copyOf(error, 'unknown')),
  };
}
