/** The updates of one key. Those that wait join the swap of the one whose turn it is. */
import { HoldfastError } from '../../base/index.ts';
import { bindContext } from '../../system/index.ts';
import type { Value } from '../api/common.ts';
import type { RegistryRecord, UpdateOptions } from '../api/keys.ts';
import { CallGate } from '../calls/call-gate.ts';
import { noticingCalls } from '../calls/call-notice.ts';
import { asUnknown, copyOf } from '../link/errors.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { withValue } from '../values/records.ts';
import { guarded } from './guarded-record.ts';

export type Found = RegistryRecord | undefined;
export type Next = Value | object | undefined;
export type Change = (record: Found) => Next | Promise<Next>;

/** The result of an update, or the record that another writer has stored first. */
export interface Attempt {
  readonly isFinal: boolean;
  readonly record: Found;
}

type Result = { readonly record: Found } | { readonly error: unknown };

export interface QueuedUpdate {
  readonly options: UpdateOptions;
  readonly deadline: CallDeadline;
  readonly change: Change;
  /** `joined` while a shared swap may store its change; then the result, if it has waited. */
  phase: 'alone' | 'joined' | Result;
  /** A call of its function that was too slow for the swap of another update. */
  early?: EarlyCall | undefined;
}

/** Runs a function in the async context of an update's caller. */
type InContext = (run: () => Promise<Next>) => Promise<Next>;

/** A call of a function on a value that is not stored yet. */
class EarlyCall {
  readonly seen: Uint8Array;
  readonly next: Promise<Next>;
  /**
   * That value has no revision, and no read shows it. So the result is void if the function has
   * asked for the revision, or has called the registry.
   */
  isVoid = false;

  constructor(change: Change, inContext: InContext, record: RegistryRecord) {
    this.seen = record.value.slice();
    const makeVoid = (): void => void (this.isVoid = true);
    const shown = guarded(withValue(record, record.value), makeVoid);
    this.next = inContext(() => noticingCalls(makeVoid, () => resultOf(change, shown)));
    this.next.catch(() => undefined);
  }
}

const ONE_AT_A_TIME = { min: 1, max: 1, isErratic: true };
const MAX_JOINED = 1_024;
/** How long a swap waits for the functions of later updates. */
const JOIN_MS = 10;
const TOO_SLOW = Symbol('too slow');

export class UpdateQueue {
  readonly gate: CallGate;
  readonly #environment: ClientEnvironment;
  readonly #waiting = new Map<QueuedUpdate, InContext>();
  /** Begins again at 0 after a rejected swap, so that a locked key does not run all functions. */
  #maxJoined = MAX_JOINED;

  constructor(environment: ClientEnvironment, error: () => HoldfastError) {
    this.gate = new CallGate(environment, ONE_AT_A_TIME, error);
    this.#environment = environment;
  }

  /** Like `CallGate.wait`. */
  async wait(update: QueuedUpdate): Promise<number> {
    const { load } = this.gate;
    const turn = this.gate.wait(update.deadline, true);
    // The gate delays its rejections.
    if (this.gate.load > load) this.#waiting.set(update, bindContext(runNow));
    try {
      return await turn;
    } catch (error) {
      throw update.phase === 'joined' ? asUnknown(error) : error;
    } finally {
      this.#waiting.delete(update);
    }
  }

  /** Stores `value` as the waiting updates change it further. Returns the attempt of `first`. */
  async swap(
    first: QueuedUpdate,
    before: RegistryRecord,
    value: Value | object,
    store: (value: Value | object) => Promise<Attempt>,
  ): Promise<Attempt> {
    if (this.#waiting.size === 0) return await store(value);
    const own = withValue(before, value);
    const joined = new Map<QueuedUpdate, Result>();
    const last = await this.#join(first, own, joined);
    let attempt: Attempt | undefined;
    if (joined.size > 0) first.phase = 'joined';
    try {
      attempt = await store(last.value);
    } catch (error) {
      if (error instanceof HoldfastError && error.outcome === 'unknown') {
        for (const update of joined.keys()) update.phase = { error: copyOf(error) };
        throw error;
      }
      this.#maxJoined = 0;
      if (last === own) throw error;
    } finally {
      first.phase = 'alone';
      for (const update of joined.keys()) if (update.phase === 'joined') update.phase = 'alone';
    }
    // The rejection may concern the value of another update.
    if (attempt === undefined) return await store(own.value);
    if (!attempt.isFinal) return attempt;
    this.#maxJoined = Math.min(MAX_JOINED, 2 * this.#maxJoined + 1);
    const stored = { record: attempt.record };
    for (const [update, result] of joined) {
      update.phase = 'record' in result && result.record === last ? stored : result;
    }
    return own === last ? attempt : { isFinal: true, record: own };
  }

  /** Runs the waiting functions, each on the result of the one before. Returns the last record. */
  async #join(
    first: QueuedUpdate,
    own: RegistryRecord,
    joined: Map<QueuedUpdate, Result>,
  ): Promise<RegistryRecord> {
    const untilMs = this.#environment.now() + JOIN_MS;
    const tooSlow = Promise.withResolvers<typeof TOO_SLOW>();
    const cancel = this.#environment.setTimer(JOIN_MS, () => tooSlow.resolve(TOO_SLOW));
    let record = own;
    for (const [update, inContext] of this.#waiting) {
      if (joined.size >= this.#maxJoined || this.#environment.now() > untilMs) break;
      if (update.early !== undefined || !areAlike(first, update)) break;
      const call = new EarlyCall(update.change, inContext, record);
      if (call.isVoid) break;
      let result: Result;
      try {
        const value = await Promise.race([call.next, tooSlow.promise]);
        if (value === TOO_SLOW) {
          update.early = call;
          break;
        }
        result = { record: value === undefined ? record : withValue(own, value) };
      } catch (error) {
        result = { error };
      }
      if (call.isVoid) break;
      if (!this.#waiting.has(update)) continue;
      if ('record' in result) record = result.record!;
      update.phase = 'joined';
      joined.set(update, result);
    }
    cancel();
    return record;
  }
}

const runNow: InContext = (run) => run();

export function recordOf(result: Result): Found {
  if ('error' in result) throw result.error;
  return result.record;
}

/** Whether the request of `first` can serve both. Its timeout would end the other one too. */
function areAlike(first: QueuedUpdate, { options, deadline }: QueuedUpdate): boolean {
  if (options.session !== first.options.session) return false;
  if (options.timeout !== first.options.timeout) return false;
  return deadline.leftMs() <= 2 * first.deadline.leftMs();
}

/** Calls an update's function. Resolves to undefined if that changes nothing. */
export async function applied(update: QueuedUpdate, before: Found): Promise<Next> {
  const { early } = update;
  update.early = undefined;
  if (early?.isVoid === false && before && Buffer.compare(early.seen, before.value) === 0) {
    await Promise.allSettled([early.next]);
    if (!early.isVoid) return await early.next;
  }
  return await resultOf(update.change, before && guarded(before));
}

async function resultOf(change: Change, shown: Found): Promise<Next> {
  const value = await change(shown);
  return value === shown ? undefined : value;
}
