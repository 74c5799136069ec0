/** Sends the writes that a program makes in one tick as one request. */
import type { HoldfastError } from '../../base/index.ts';
import {
  encodeBatch,
  BATCHING_LEVEL,
  MAX_PART_BYTES,
  splitResults,
} from '../../registry/schema/index.ts';
import { addAbortListener, queueMicrotask, removeAbortListener } from '../../system/index.ts';
import { abortedBy, copyOf, PASSING, readResponse } from './errors.ts';
import type { CallOutcome, LinkResult, LinkCall, LinkRequest } from './link.ts';

/** A request up to this size is sent like any other; see `LONG_COMMAND_BYTES` of the link. */
const MAX_REQUEST_BYTES = 60 * 1024;
/** Calls that end together may differ by this much, since they end when the last of them does. */
const SAME_TIMEOUT_MS = 10;

/** A write that may share a request with others. */
export interface BatchableCall extends LinkCall {
  readonly request: Extract<LinkCall['request'], { type: 'propose' }>;
}

interface SentCall {
  /** Whether an attempt may have been applied, or may be applied later. */
  readonly inDoubt: boolean;
}

type Send = (call: LinkCall, outcome: CallOutcome) => SentCall | undefined;

/** One write among others. Its signal ends its own waiting only. */
class Part {
  readonly call: BatchableCall;
  readonly #outcome: CallOutcome;
  readonly #abort: (() => void) | undefined;
  /** The call that it shares with others, once that was sent. */
  sentWith: SentCall | undefined;
  isOver = false;

  constructor(call: BatchableCall, outcome: CallOutcome) {
    this.call = call;
    this.#outcome = outcome;
    const { signal } = call;
    if (signal === undefined) return;
    this.#abort = () => {
      const isInDoubt = this.sentWith?.inDoubt === true;
      this.leave()?.failed(abortedBy(signal, isInDoubt ? 'unknown' : 'not-applied'));
    };
    addAbortListener(signal, this.#abort);
  }

  /** Ignores the signal from now on. Returns undefined if the write has ended already. */
  leave(): CallOutcome | undefined {
    if (this.isOver) return undefined;
    this.isOver = true;
    if (this.#abort !== undefined) removeAbortListener(this.call.signal, this.#abort);
    return this.#outcome;
  }
}

/**
 * Lets all parts leave before the first gets its result. That result may abort the signal of a
 * later part, whose own result is known already.
 */
function leaveAll(batch: readonly Part[]): (CallOutcome | undefined)[] {
  return batch.map((one) => one.leave());
}

/** Whether a call may be sent with others, to a cluster of this level. */
export function mayBeBatched(call: LinkCall, level: number): call is BatchableCall {
  const { request, joins } = call;
  return (
    joins === true &&
    level >= BATCHING_LEVEL &&
    request.type === 'propose' &&
    request.command.length <= MAX_PART_BYTES
  );
}

/**
 * Holds writes back until the present tick ends, and then sends them together. The cluster then has
 * one request, one log entry and one answer to work on, and each write still has its own result.
 */
export class WriteBatcher {
  readonly #now: () => number;
  readonly #send: Send;
  #waiting: Part[] = [];
  #waitingBytes = 0;
  #isDue = false;
  /** Calls that wait here, and those in flight beyond one for each request. */
  #beyond = 0;

  /** `send` sends a call at once; it returns undefined if the call has failed already. */
  constructor(now: () => number, send: Send) {
    this.#now = now;
    this.#send = send;
  }

  /** Calls in progress that the link does not know of. */
  get size(): number {
    return this.#beyond;
  }

  add(call: BatchableCall, outcome: CallOutcome): void {
    const first = this.#waiting[0]?.call;
    const bytes = this.#waitingBytes + call.request.command.length;
    const fits =
      first === undefined ||
      (bytes <= MAX_REQUEST_BYTES && Math.abs(call.timeoutMs - first.timeoutMs) < SAME_TIMEOUT_MS);
    if (!fits) this.flush();
    this.#waiting.push(new Part(call, outcome));
    this.#waitingBytes += call.request.command.length;
    this.#beyond++;
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(this.#flushDue);
  }

  readonly #flushDue = (): void => {
    this.#isDue = false;
    this.flush();
  };

  /** Sends what waits. To be called before another write is sent, so that the order stays. */
  flush(): void {
    const batch = this.#waiting.filter(({ isOver }) => !isOver);
    this.#beyond -= this.#waiting.length;
    this.#waiting = [];
    this.#waitingBytes = 0;
    if (batch.length > 1) this.#sendTogether(batch);
    else for (const one of batch) this.#send(one.call, one.leave()!);
  }

  #sendTogether(batch: readonly Part[]): void {
    let sent = batch;
    const request = requestFor(batch);
    // A write that was given up must not come after later ones, which may have replaced it.
    const renewed = (): LinkRequest => {
      const left = sent.filter(({ isOver }) => !isOver);
      if (left.length === batch.length) return request;
      sent = left;
      return requestFor(left);
    };
    const timeoutMs = Math.max(...batch.map(({ call }) => call.timeoutMs));
    const sentAtMs = this.#now();
    const beyond = batch.length - 1;
    this.#beyond += beyond;
    const done = (): void => void (this.#beyond -= beyond);
    const call = this.#send(
      { request, renewed, repeatable: true, timeoutMs },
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

  /** A refusal may be meant for one of them: each of them asks by itself then. */
  #failEach(batch: readonly Part[], error: HoldfastError, tookMs: number): void {
    const mayDiffer = error.outcome === 'not-applied' && !PASSING.has(error.code);
    leaveAll(batch).forEach((outcome, i) => {
      if (outcome === undefined) return;
      if (mayDiffer) this.#send(shortened(batch[i]!.call, tookMs), outcome);
      // Each caller adds its own lines to the stack of its error.
      else outcome.failed(copyOf(error));
    });
  }

  #settleEach(batch: readonly Part[], result: LinkResult, tookMs: number): void {
    const { response } = result;
    let results: readonly Uint8Array[];
    try {
      const split = (payload: Uint8Array): readonly Uint8Array[] =>
        splitResults(payload, batch.length);
      // Any other response counts as one without results.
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
        outcome.onResponse({ ...result, response: { type: 'ok', id: response.id, payload } });
        return;
      }
      // The result was left out. The registry has kept it for a repetition.
      this.#send(shortened(batch[i]!.call, tookMs), afterAttempt(outcome));
    });
  }
}

function requestFor(batch: readonly Part[]): LinkRequest {
  const commands = batch.map(({ call }) => call.request.command);
  return { type: 'propose', command: encodeBatch(commands) };
}

function shortened(call: LinkCall, byMs: number): LinkCall {
  return { ...call, timeoutMs: Math.max(1, call.timeoutMs - byMs) };
}

/** The outcome of a write that was sent before, and may have been applied then. */
function afterAttempt(outcome: CallOutcome): CallOutcome {
  return {
    onResponse: (result) => outcome.onResponse({ ...result, doubted: true }),
    failed: (error) => outcome.failed(copyOf(error, 'unknown')),
  };
}
