/** `Registry.update`: a loop of swaps, with one queue for each key. */
import {
  HoldfastError,
  jitteredBackoffMs,
  KIB,
  supports,
  Turns,
  type Backoff,
} from '../../base/index.ts';
import type { KeyTtl } from '../../registry/schema/index.ts';
import type { CallOptions, Key, Value } from '../api/common.ts';
import type { RegistryRecord, UpdateOptions } from '../api/keys.ts';
import type { Comparison } from '../api/transactions.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { getKey } from '../keys/key-reads.ts';
import { registryClosed } from '../link/errors.ts';
import { abortError, pause, sharedController, WaitEnd } from '../time/waiting.ts';
import { checkChange } from '../values/arguments.ts';
import { encodeKey, textOf } from '../values/records.ts';
import { ttlOf } from '../values/settings.ts';
import { compare } from './compares.ts';
import { putOperation, replaceOperation, rereadOperation } from './operations.ts';
import { transaction, type Commit } from './transaction.ts';

type Found = RegistryRecord | undefined;
type Next = Value | object | undefined;
export type Change = (record: Found) => Next | Promise<Next>;

const KEEP_TTL: KeyTtl = { ttlMs: 0, keepTtl: true };
const BACKOFF: Backoff = { firstMs: 4, maxMs: 250 };
/**
 * A failed swap returns the new record, so a second one follows without a pause or a read. It thus
 * overtakes the next update of the client that won, whose queue would otherwise starve all others.
 */
const SWAPS_PER_READ = 2;
/** A swap does not send a longer value back, since both values must fit into one command. */
const MAX_COMPARED_BYTES = 64 * KIB;

/** What an update can wait for at its deadline. Reads and swaps have their own errors. */
const DELAYS = {
  queue: "it waited for this client's earlier updates of the key",
  change: 'its function had not returned. That function must not wait for an update of its key',
  backoff: 'other writers kept changing the key',
} as const;

interface Update {
  readonly key: Key;
  readonly change: Change;
  readonly options: UpdateOptions;
  readonly deadlineMs: number;
  readonly end: WaitEnd;
  waitsFor: keyof typeof DELAYS;
}

export class Updates {
  readonly #calls: RegistryCalls;
  readonly #commit: Commit;
  readonly #turns = new Turns();
  readonly #closed = sharedController();

  constructor(calls: RegistryCalls, commit: Commit) {
    this.#calls = calls;
    this.#commit = commit;
  }

  async update(key: Key, change: Change, options: UpdateOptions): Promise<Found> {
    const name = encodeKey(key);
    checkChange(change);
    const { deadlineMs } = this.#calls.deadline(options, 'update');
    // Rejects an invalid TTL also while the key exists.
    ttlOf(options);
    const update: Update = {
      key: typeof key === 'string' ? key : Uint8Array.from(key),
      change,
      options: { ...options },
      deadlineMs,
      end: new WaitEnd(),
      waitsFor: 'queue',
    };
    this.#limit(update, `the update of '${textOf(name)}'`);
    try {
      return await this.#turns.run(
        name,
        () => this.#run(update),
        (turn) => update.end.race(turn),
      );
    } finally {
      update.end.dispose();
    }
  }

  /** Ends the updates that wait. */
  close(): void {
    this.#closed.abort();
  }

  #limit(update: Update, what: string): void {
    const { environment } = this.#calls;
    const { signal } = update.options;
    update.end
      .onAbortOf(signal, () => abortError(signal!, what))
      .onAbortOf(this.#closed.signal, registryClosed)
      .after(update.deadlineMs - environment.now(), environment, () => {
        const remedy = 'Pass a longer timeout, or use increment or several keys for busy data';
        const text = `${what} timed out: ${DELAYS[update.waitsFor]}. ${remedy}`;
        return new HoldfastError('timeout', text, { outcome: 'not-applied' });
      });
  }

  async #run(update: Update): Promise<Found> {
    const { environment } = this.#calls;
    for (let failures = 0; ; failures++) {
      let record = await getKey(this.#calls, update.key, this.#callOptions(update));
      for (let swaps = 0; swaps < SWAPS_PER_READ; swaps++) {
        const attempt = await this.#attempt(update, record);
        if (attempt.isFinal) return attempt.record;
        ({ record } = attempt);
      }
      const delayMs = jitteredBackoffMs(BACKOFF, failures, environment.random());
      await pause(delayMs, environment, update.end.signal);
    }
  }

  async #attempt(update: Update, before: Found): Promise<{ isFinal: boolean; record: Found }> {
    const { key, options, end } = update;
    const { link, environment } = this.#calls;
    const keepsTtl = before?.expiresAt !== undefined && supports(link.level ?? 0, 'keepTtl');
    // These copy the value, which the function may alter.
    const conditions = keepsTtl ? sameContent(key, before) : sameRevision(key, before);
    const readAtMs = environment.now();
    end.throwIfEnded();
    update.waitsFor = 'change';
    const value = await end.race(Promise.resolve(before).then(update.change));
    if (value === undefined || value === before) return { isFinal: true, record: before };
    update.waitsFor = 'backoff';
    const ttl = keepsTtl ? KEEP_TTL : ttlLeft(before, environment.now() - readAtMs);
    const { session } = options;
    const { succeeded, results } = await transaction(this.#commit)
      .if(...conditions)
      .then(before ? replaceOperation(before, value, ttl) : putOperation(key, value, options))
      .else(rereadOperation(key))
      .commit({ ...this.#callOptions(update), ...(session !== undefined && { session }) });
    return { isFinal: succeeded, record: results[0] };
  }

  /** Returns the options for an update's next request. Throws if the update has ended. */
  #callOptions({ end, deadlineMs, options: { signal } }: Update): CallOptions {
    end.throwIfEnded();
    const timeout = Math.max(1, Math.ceil(deadlineMs - this.#calls.environment.now()));
    return signal === undefined ? { timeout } : { timeout, signal };
  }
}

/** Stands in for `keepTtl` below its level. The key then expires later by about a round trip. */
function ttlLeft(before: Found, passedMs: number): KeyTtl {
  const ttlMs = before?.ttlMs;
  return { ttlMs: ttlMs === undefined ? 0 : Math.max(1, Math.floor(ttlMs - passedMs)) };
}

function sameRevision(key: Key, before: Found): readonly Comparison[] {
  return [compare.modRevision(key).equals(before?.modRevision ?? 0)];
}

/** For a key with a TTL, whose updates would otherwise starve beside frequent calls of `expire`. */
function sameContent(key: Key, before: RegistryRecord): readonly Comparison[] {
  if (before.value.length > MAX_COMPARED_BYTES) return sameRevision(key, before);
  return [
    compare.createRevision(key).equals(before.createRevision),
    compare.session(key).equals(before.session ?? 0),
    compare.value(key).equals(before.value),
  ];
}
