/** `Registry.update`: a loop of swaps, with one queue for each key. */
import { HoldfastError, jitteredBackoffMs, KIB, supports, type Backoff } from '../../base/index.ts';
import type { ByteString, KeyTtl } from '../../registry/schema/index.ts';
import type { Key, Value } from '../api/common.ts';
import type { RegistryRecord, UpdateOptions } from '../api/keys.ts';
import type { Comparison, Operation } from '../api/transactions.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { getLatest } from '../keys/key-reads.ts';
import { asUnknown, registryClosed } from '../link/errors.ts';
import { abortError, pause, sharedController, WaitEnd } from '../time/waiting.ts';
import { checkChange } from '../values/arguments.ts';
import { encodeKey, textOf } from '../values/records.ts';
import { ttlOf } from '../values/settings.ts';
import { compare } from './compares.ts';
import { holderOperation, putOperation, replaceOperation, rereadOperation } from './operations.ts';
import { transaction, type Commit } from './transaction.ts';
import { UpdateBacklog } from './update-backlog.ts';
import { applied, recordOf, UpdateQueue } from './update-queue.ts';
import type { Attempt, Change, Found, QueuedUpdate } from './update-queue.ts';
import { UpdateTurns, type Holder, type TakeLock } from './update-turns.ts';

const KEEP_TTL: KeyTtl = { ttlMs: 0, keepTtl: true };
/** For conflicts with writers that take no turns, such as `put`. */
const BACKOFF: Backoff = { firstMs: 2, maxMs: 125 };
const NO_ABORT = new WaitEnd().signal;
const LEVEL_RETRY_MS = 60_000;
/** The share of its time that a read must leave for the swap. */
const SWAP_SHARE = 0.3;
/** With so much time left, one slow read is no reason to give up: it may have met a pause. */
const SWAP_MS = 500;
/** A swap does not send a longer value back, since both values must fit into one command. */
const MAX_COMPARED_BYTES = 64 * KIB;

/** What an update can wait for at its deadline. Reads and swaps have their own errors. */
const DELAYS = {
  queue: "the key is overloaded with this client's earlier updates",
  read: 'its read was slow, so the cluster is overloaded or was unavailable',
  change: 'its function had not returned. That function must not wait for an update of its key',
  backoff: 'other writers kept changing the key',
} as const;

interface Update extends QueuedUpdate {
  readonly key: Key;
  readonly name: ByteString;
  readonly end: WaitEnd;
  waitsFor: keyof typeof DELAYS;
}

/** What an update has read, and how its swap checks that. */
interface Read {
  readonly before: RegistryRecord;
  readonly conditions: readonly Comparison[];
  readonly readAtMs: number;
}

export class Updates {
  readonly #calls: RegistryCalls;
  readonly #commit: Commit;
  readonly #queues = new Map<ByteString, UpdateQueue>();
  readonly #backlog: UpdateBacklog;
  readonly #turns: UpdateTurns;
  readonly #closed = sharedController();
  #lacksLevelUntilMs = -Infinity;
  /** When the first of the latest slow reads in a row has ended. */
  #slowAtMs = Infinity;

  constructor(calls: RegistryCalls, commit: Commit, takeLock: TakeLock) {
    this.#turns = new UpdateTurns(calls.environment, takeLock);
    this.#backlog = new UpdateBacklog(calls, this.#queues);
    this.#calls = calls;
    this.#commit = commit;
  }

  /** This method is not `async`, which would make rejections costly: see `RegistryCalls`. */
  update(key: Key, change: Change, options: UpdateOptions): Promise<Found> {
    try {
      const name = encodeKey(key);
      checkChange(change);
      const deadline = this.#calls.deadline(options, 'update');
      // Rejects an invalid TTL also while the key exists.
      ttlOf(options);
      const rejection = this.#backlog.enter(this.#queues.get(name)?.gate.load ?? 0, deadline);
      if (rejection !== undefined) return rejection;
      const update: Update = {
        key: typeof key === 'string' ? key : Uint8Array.from(key),
        name,
        change,
        options: { ...options },
        deadline,
        end: new WaitEnd(),
        waitsFor: 'queue',
        phase: 'alone',
      };
      const work = this.#enqueue(update);
      return options.signal === undefined ? work : untilAbort(update, work);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async #enqueue(update: Update): Promise<Found> {
    const { name, deadline } = update;
    const queue = this.#queueOf(name);
    const { gate } = queue;
    let sentAtMs: number | undefined;
    try {
      // Even a free gate is awaited, so that the writes of this tick are sent before the read.
      sentAtMs = await (gate.tryEnter() ? undefined : queue.wait(update));
    } catch (error) {
      this.#backlog.abandon(deadline);
      return recordOf(typeof update.phase === 'object' ? update.phase : { error });
    }
    try {
      return typeof update.phase === 'object' ? recordOf(update.phase) : await this.#run(update);
    } finally {
      gate.leave(deadline, sentAtMs);
      if (gate.isIdle) this.#queues.delete(name);
      this.#backlog.leave(deadline);
    }
  }

  #queueOf(name: ByteString): UpdateQueue {
    const create = () => new UpdateQueue(this.#calls.environment, () => timedOut(name, 'queue'));
    return this.#queues.getOrInsertComputed(name, create);
  }

  /** Ends the updates that wait. */
  close(): void {
    this.#closed.abort();
  }

  #limit(update: Update): void {
    const { name, options, deadline } = update;
    const { signal } = options;
    update.end
      .onAbortOf(signal, () => abortError(signal!, `the update of '${textOf(name)}'`))
      .onAbortOf(this.#closed.signal, registryClosed);
    deadline.limit(update.end, () => timedOut(name, update.waitsFor));
  }

  async #run(update: Update): Promise<Found> {
    try {
      this.#limit(update);
      return await this.#untilFinal(update);
    } finally {
      update.end.dispose();
      this.#turns.end(update.name);
    }
  }

  async #untilFinal(update: Update): Promise<Found> {
    const { environment } = this.#calls;
    const { name, end, deadline } = update;
    let record: Found;
    for (let losses = 0; ; losses++) {
      end.throwIfEnded();
      const takesTurn = this.#turns.begin(name);
      if (takesTurn) {
        update.waitsFor = 'backoff';
        const turn = this.#turns.take(name, deadline.leftMs(), () => end.error === undefined);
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
      this.#turns.noteLoss(name, losses + 1, 1 - deadline.leftMs() / deadline.timeoutMs);
    }
  }

  /** Throws after a slow read that leaves too little time, since the swap would be as slow. */
  async #read(update: Update): Promise<Found> {
    const { environment } = this.#calls;
    const sinceMs = environment.now();
    const record = await getLatest(this.#calls, update.name, 'linearizable', nextDeadline(update));
    const { deadline } = update;
    const leftMs = deadline.hasTimeLeft() ? deadline.deadlineMs - environment.now() : 0;
    const isSlow = leftMs === 0 || leftMs < SWAP_SHARE * (deadline.deadlineMs - sinceMs);
    const wasSlowBefore = sinceMs >= this.#slowAtMs;
    this.#slowAtMs = isSlow ? Math.min(this.#slowAtMs, environment.now()) : Infinity;
    if (isSlow && (wasSlowBefore || leftMs < SWAP_MS))
      throw timedOut(update.name, update.waitsFor === 'queue' ? 'read' : 'backoff');
    return record;
  }

  async #attempt(update: Update, before: Found): Promise<Attempt> {
    const { key, name, options, end } = update;
    // These copy the value, which the function may alter.
    const conditions = hasTtl(before) ? sameContent(key, before!) : sameRevision(key, before);
    const readAtMs = this.#calls.environment.now();
    end.throwIfEnded();
    update.waitsFor = 'change';
    const value = await this.#backlog.pausedFor(end.race(applied(update, before)));
    if (value === undefined) return { isFinal: true, record: before };
    update.waitsFor = 'backoff';
    if (before === undefined) {
      return await this.#swap(update, conditions, putOperation(key, value, options));
    }
    const store = (last: Value | object): Promise<Attempt> =>
      this.#replace(update, { before, conditions, readAtMs }, last);
    return await this.#queues.get(name)!.swap(update, before, value, store);
  }

  async #replace(update: Update, read: Read, value: Value | object): Promise<Attempt> {
    const { before, conditions, readAtMs } = read;
    const { link, environment } = this.#calls;
    const keepsTtl = hasTtl(before);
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
    return await this.#swap(update, sameRevision(update.key, before), put);
  }

  async #swap(
    update: Update,
    conditions: readonly Comparison[],
    put: Operation<RegistryRecord>,
  ): Promise<Attempt> {
    const { session } = update.options;
    const send: Commit = (encode, needsSession, options) =>
      this.#commit(encode, needsSession, options, nextDeadline(update));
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
}

/** Returns the deadline of an update's next request. Throws if the update has ended. */
function nextDeadline({ end, deadline, phase }: Update): CallDeadline {
  end.throwIfEnded();
  return deadline.part(1, phase === 'joined' && deadline.signal ? NO_ABORT : deadline.signal);
}

/** A shared swap goes on for the other updates when the signal of its sender aborts. */
function untilAbort(update: Update, work: Promise<Found>): Promise<Found> {
  return new Promise((resolve, reject) => {
    update.end.signal.addEventListener('abort', () => {
      const isAborted = update.options.signal!.aborted;
      if (isAborted && update.phase === 'joined') reject(asUnknown(update.end.error));
    });
    work.then(resolve, reject);
  });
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

function hasTtl(record: Found): boolean {
  return record?.untilClusterTime !== undefined;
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
