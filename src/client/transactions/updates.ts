/** `Registry.update`: a loop of swaps, with one queue for each key. */
import { HoldfastError, jitteredBackoffMs, KIB, supports, type Backoff } from '../../base/index.ts';
import type { ByteString, KeyTtl } from '../../registry/schema/index.ts';
import { CallGate } from '../calls/call-gate.ts';
import type { Key, Value } from '../api/common.ts';
import type { RegistryRecord, UpdateOptions } from '../api/keys.ts';
import type { Comparison, Operation } from '../api/transactions.ts';
import { endAt, extend, partOf, type CallDeadline } from '../time/call-deadline.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { getLatest } from '../keys/key-reads.ts';
import { registryClosed } from '../link/errors.ts';
import { abortError, pause, sharedController, WaitEnd } from '../time/waiting.ts';
import { checkChange } from '../values/arguments.ts';
import { encodeKey, textOf } from '../values/records.ts';
import { ttlOf } from '../values/settings.ts';
import { compare } from './compares.ts';
import { holderOperation, putOperation, replaceOperation, rereadOperation } from './operations.ts';
import { transaction, type Commit } from './transaction.ts';
import { UpdateBacklog } from './update-backlog.ts';
import { UpdateTurns, type Holder, type TakeLock } from './update-turns.ts';

type Found = RegistryRecord | undefined;
type Next = Value | object | undefined;
export type Change = (record: Found) => Next | Promise<Next>;

const KEEP_TTL: KeyTtl = { ttlMs: 0, keepTtl: true };
/** For conflicts with writers that take no turns, such as `put`. */
const BACKOFF: Backoff = { firstMs: 2, maxMs: 125 };
const LEVEL_RETRY_MS = 60_000;
/** The share of its time that a read must leave for the swap. */
const SWAP_SHARE = 0.3;
/** With so much time left, one slow read is no reason to give up: it may have met a pause. */
const SWAP_MS = 500;
const ONE_AT_A_TIME = { min: 1, max: 1, isErratic: true };
/** A swap does not send a longer value back, since both values must fit into one command. */
const MAX_COMPARED_BYTES = 64 * KIB;

/** What an update can wait for at its deadline. Reads and swaps have their own errors. */
const DELAYS = {
  queue: "the key is overloaded with this client's earlier updates",
  read: 'its read was slow, so the cluster is overloaded or was unavailable',
  change: 'its function had not returned. That function must not wait for an update of its key',
  backoff: 'other writers kept changing the key',
} as const;

interface Update {
  readonly key: Key;
  readonly name: ByteString;
  readonly change: Change;
  readonly options: UpdateOptions;
  readonly deadline: CallDeadline;
  readonly end: WaitEnd;
  waitsFor: keyof typeof DELAYS;
}

/** The result of an update, or the record that another writer has stored first. */
interface Attempt {
  readonly isFinal: boolean;
  readonly record: Found;
}

export class Updates {
  readonly #calls: RegistryCalls;
  readonly #commit: Commit;
  readonly #gates = new Map<ByteString, CallGate>();
  readonly #backlog: UpdateBacklog;
  readonly #turns: UpdateTurns;
  readonly #closed = sharedController();
  #lacksLevelUntilMs = -Infinity;
  /** When the first of the latest slow reads in a row has ended. */
  #slowAtMs = Infinity;

  constructor(calls: RegistryCalls, commit: Commit, takeLock: TakeLock) {
    this.#turns = new UpdateTurns(calls.environment, takeLock);
    this.#backlog = new UpdateBacklog(calls, this.#gates);
    this.#calls = calls;
    this.#commit = commit;
  }

  /** This method is not `async`, which would make rejections costly: see `RegistryCalls`. */
  update(key: Key, change: Change, options: UpdateOptions): Promise<Found> {
    try {
      const name = encodeKey(key);
      checkChange(change);
      const requested = this.#calls.deadline(options, 'update');
      // Rejects an invalid TTL also while the key exists.
      ttlOf(options);
      const rejection = this.#backlog.enter(this.#gates.get(name)?.load ?? 0, requested);
      return rejection ?? this.#enqueue(key, name, change, options, requested);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async #enqueue(
    key: Key,
    name: ByteString,
    change: Change,
    options: UpdateOptions,
    requested: CallDeadline,
  ): Promise<Found> {
    const ownKey = typeof key === 'string' ? key : Uint8Array.from(key);
    const ownOptions = { ...options };
    const gate = this.#gateOf(name);
    // Even a free gate is awaited, so that the writes of this tick are sent before the read.
    const deadline = await (gate.tryEnter()
      ? requested
      : gate.wait(requested, options.timeout === undefined).catch((error: unknown) => {
          this.#backlog.abandon(requested);
          throw error;
        }));
    const update: Update = {
      key: ownKey,
      name,
      change,
      options: ownOptions,
      deadline,
      end: new WaitEnd(),
      waitsFor: 'queue',
    };
    try {
      this.#limit(update);
      return await this.#run(update);
    } finally {
      update.end.dispose();
      this.#turns.end(name);
      gate.leave(deadline);
      if (gate.isIdle) this.#gates.delete(name);
      this.#backlog.leave(deadline);
    }
  }

  #gateOf(name: ByteString): CallGate {
    let gate = this.#gates.get(name);
    if (gate === undefined) {
      gate = new CallGate(this.#calls.environment, ONE_AT_A_TIME, () => timedOut(name, 'queue'));
      this.#gates.set(name, gate);
    }
    return gate;
  }

  /** Ends the updates that wait. */
  close(): void {
    this.#closed.abort();
  }

  #limit(update: Update): void {
    const { environment } = this.#calls;
    const { name, options, deadline } = update;
    const { signal } = options;
    update.end
      .onAbortOf(signal, () => abortError(signal!, `the update of '${textOf(name)}'`))
      .onAbortOf(this.#closed.signal, registryClosed);
    endAt(deadline, update.end, environment, () => timedOut(name, update.waitsFor));
  }

  async #run(update: Update): Promise<Found> {
    const { environment } = this.#calls;
    const { name, end, deadline } = update;
    const leftMs = (): number => deadline.deadlineMs - environment.now();
    let record: Found;
    for (let losses = 0; ; losses++) {
      end.throwIfEnded();
      const takesTurn = this.#turns.begin(name);
      if (takesTurn) {
        update.waitsFor = 'backoff';
        const turn = this.#turns.take(name, leftMs(), () => end.error === undefined);
        await this.#backlog.pausedFor(end.race(turn));
      } else if (losses > 1) {
        const delayMs = jitteredBackoffMs(BACKOFF, losses - 2, environment.random());
        await pause(delayMs, environment, end.signal);
      }
      // A failed swap returns the new record, which is still fresh unless the update has waited.
      if (takesTurn || losses !== 1) record = await this.#read(update);
      const attempt = await this.#attempt(update, record);
      ({ record } = attempt);
      if (attempt.isFinal) return record;
      this.#turns.noteLoss(name, losses + 1, 1 - leftMs() / deadline.timeoutMs!);
    }
  }

  /** Throws after a slow read that leaves too little time, since the swap would be as slow. */
  async #read(update: Update): Promise<Found> {
    const { environment } = this.#calls;
    const sinceMs = environment.now();
    const record = await getLatest(
      this.#calls,
      update.name,
      'linearizable',
      this.#nextDeadline(update),
    );
    extend(update.deadline, environment);
    const leftMs = update.deadline.deadlineMs - environment.now();
    const isSlow = leftMs < SWAP_SHARE * (update.deadline.deadlineMs - sinceMs);
    const wasSlowBefore = sinceMs >= this.#slowAtMs;
    this.#slowAtMs = isSlow ? Math.min(this.#slowAtMs, environment.now()) : Infinity;
    if (isSlow && (wasSlowBefore || leftMs < SWAP_MS))
      throw timedOut(update.name, update.waitsFor === 'queue' ? 'read' : 'backoff');
    return record;
  }

  async #attempt(update: Update, before: Found): Promise<Attempt> {
    const { key, options, end } = update;
    const { link, environment } = this.#calls;
    const keepsTtl = before?.expiresAt !== undefined;
    // These copy the value, which the function may alter.
    const conditions = keepsTtl ? sameContent(key, before) : sameRevision(key, before);
    const readAtMs = environment.now();
    end.throwIfEnded();
    update.waitsFor = 'change';
    const changed = Promise.resolve(before).then(update.change);
    const value = await this.#backlog.pausedFor(end.race(changed));
    if (value === undefined || value === before) return { isFinal: true, record: before };
    update.waitsFor = 'backoff';
    if (before === undefined) {
      return await this.#swap(update, conditions, putOperation(key, value, options));
    }
    const mayLackLevel = keepsTtl && !supports(link.level ?? 0, 'keepTtl');
    if (!mayLackLevel || environment.now() >= this.#lacksLevelUntilMs) {
      try {
        const ttl = keepsTtl ? KEEP_TTL : { ttlMs: 0 };
        return await this.#swap(update, conditions, replaceOperation(before, value, ttl));
      } catch (error) {
        if (!mayLackLevel || !isRejected(error, 'invalid-command', 'overloaded')) throw error;
        this.#lacksLevelUntilMs = environment.now() + LEVEL_RETRY_MS;
      }
    }
    const put = replaceOperation(before, value, ttlLeft(before, environment.now() - readAtMs));
    return await this.#swap(update, sameRevision(key, before), put);
  }

  async #swap(
    update: Update,
    conditions: readonly Comparison[],
    put: Operation<RegistryRecord>,
  ): Promise<Attempt> {
    const { session } = update.options;
    const send: Commit = (encode, needsSession, options) =>
      this.#commit(encode, needsSession, options, this.#nextDeadline(update));
    const commit = async (...reads: Operation<Holder>[]): Promise<Attempt> => {
      const { succeeded, results } = await transaction(send)
        .if(...conditions)
        .then(put, ...reads)
        .else(rereadOperation(update.key), ...reads)
        .commit(session === undefined ? {} : { session });
      if (reads.length > 0) this.#turns.noteHolder(update.name, results[1]);
      return { isFinal: succeeded, record: results[0] };
    };
    const lock = this.#turns.lockToRead(update.name);
    if (lock === undefined) return await commit();
    try {
      return await commit(holderOperation(lock));
    } catch (error) {
      if (!isRejected(error, 'denied', 'too-large')) throw error;
      const result = await commit();
      this.#turns.disable();
      return result;
    }
  }

  /** Returns the deadline of an update's next request. Throws if the update has ended. */
  #nextDeadline({ end, deadline }: Update): CallDeadline {
    end.throwIfEnded();
    return partOf(deadline, this.#calls.environment.now());
  }
}

function timedOut(name: ByteString, waitsFor: keyof typeof DELAYS): HoldfastError {
  const remedy = 'Pass a longer timeout, or use increment or several keys for busy data';
  const text = `the update of '${textOf(name)}' ran out of time: ${DELAYS[waitsFor]}. ${remedy}`;
  return new HoldfastError('timeout', text);
}

function isRejected(error: unknown, ...codes: readonly string[]): boolean {
  if (!(error instanceof HoldfastError)) return false;
  return error.outcome === 'not-applied' && codes.includes(error.code);
}

/**
 * Stands in for `keepTtl` while the cluster cannot rise to its level. The key then expires later by
 * about a round trip.
 */
function ttlLeft({ ttlMs = 0 }: RegistryRecord, passedMs: number): KeyTtl {
  return { ttlMs: Math.max(1, Math.floor(ttlMs - passedMs)) };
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
