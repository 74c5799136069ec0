/** Batches the writes that a program makes in one tick into one request. */
import { supports, type HoldfastError } from '../../base/index.ts';
import {
  encodeBatch,
  levelForCommand,
  MAX_PART_BYTES,
  splitResults,
} from '../../registry/schema/index.ts';
import { onAbort, queueMicrotask } from '../../system/index.ts';
import { endsAlike } from '../time/call-deadline.ts';
import { abortedBy, copyOf, isShed, TRANSIENT_CODES, readResponse } from './errors.ts';
import type { CallOutcome, LinkResult, LinkCall, LinkRequest } from './link.ts';

/**
 * Maximum size of a batch. It stays below the link's `LONG_COMMAND_BYTES`, so that a batch without
 * a response can still be retried on another node before its full timeout.
 */
const MAX_REQUEST_BYTES = 60 * 1024;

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
    const { signal } = call.deadline;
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
  constructor(send: Send) {
    this.#send = send;
  }

  /** Number of calls in progress that the link must add to its own count for `maxInFlight`. */
  get size(): number {
    return this.#uncounted;
  }

  add(call: BatchableCall, outcome: CallOutcome): void {
    const first = this.#waiting[0]?.call;
    const bytes = this.#waitingBytes + call.request.command.length;
    const fits =
      first === undefined ||
      (bytes <= MAX_REQUEST_BYTES && endsAlike(call.deadline, first.deadline));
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
    let { deadline } = batch[0]!.call;
    for (const { call } of batch) {
      if (call.deadline.deadlineMs > deadline.deadlineMs) ({ deadline } = call);
    }
    const isOrdered = batch.every(({ call }) => call.isOrdered === true);
    const uncounted = batch.length - 1;
    this.#uncounted += uncounted;
    const done = (): void => void (this.#uncounted -= uncounted);
    const call = this.#send(
      { request, renewed, repeatable: true, isOrdered, deadline, isBatch: true },
      {
        onResponse: (result) => {
          done();
          this.#settleEach(sent, result);
        },
        failed: (error) => {
          done();
          this.#failEach(batch, error);
        },
      },
    );
    for (const one of batch) one.sentWith = call;
  }

  /**
   * Fails a batch. If the error may concern only one of its writes, each is retried individually.
   */
  #failEach(batch: readonly Part[], error: HoldfastError): void {
    if (isShed(error)) {
      // The writes come back to their queue. A copy for each would cost more than their service.
      for (const outcome of leaveAll(batch)) outcome?.failed(error);
      return;
    }
    const mayDiffer = error.outcome === 'not-applied' && !TRANSIENT_CODES.has(error.code);
    leaveAll(batch).forEach((outcome, i) => {
      if (outcome === undefined) return;
      if (mayDiffer) this.#send(batch[i]!.call, outcome);
      // Copy the error, because each caller adds its own frames to its stack.
      else outcome.failed(copyOf(error));
    });
  }

  #settleEach(batch: readonly Part[], result: LinkResult): void {
    const { response, sentAtMs, wasInDoubt } = result;
    let results: readonly Uint8Array[];
    try {
      const split = (payload: Uint8Array): readonly Uint8Array[] =>
        splitResults(payload, batch.length);
      // A response other than `ok` is treated as an empty payload, which has no results.
      const payload = response.type === 'ok' ? response.payload : new Uint8Array(0);
      results = readResponse(split, payload, 'unknown');
    } catch (error) {
      this.#failEach(batch, error as HoldfastError);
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
      this.#send(batch[i]!.call, afterAttempt(outcome));
    });
  }
}

function requestFor(batch: readonly Part[]): LinkRequest {
  const commands = batch.map(({ call }) => call.request.command);
  return { type: 'propose', command: encodeBatch(commands) };
}

/** Wraps the outcome of a write that was sent before, and so may already have been applied. */
function afterAttempt(outcome: CallOutcome): CallOutcome {
  return {
    onResponse: (result) => outcome.onResponse({ ...result, wasInDoubt: true }),
    failed: (error) => outcome.failed(copyOf(error, 'unknown')),
  };
}
