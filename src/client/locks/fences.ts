/**
 * Keeps a former holder from changing the key of its lock. A write in the holder's session carries
 * the token, which the cluster checks. A client that knows of the loss rejects the write itself.
 */
import { HoldfastError, supports } from '../../base/index.ts';
import {
  ANY_TOKEN,
  queueKey,
  type ByteString,
  type FencingToken,
  type KeyRange,
  type QueueEntryRef,
  type SessionId,
  type TxnCommand,
  type TxnCompare,
} from '../../registry/schema/index.ts';
import type { SessionRef } from '../api/sessions.ts';
import type { ActingSession } from '../calls/acting-session.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { KeyCommand } from '../keys/key-writes.ts';
import { ClientSession } from '../sessions/client-session.ts';
import { pause, without } from '../time/waiting.ts';
import { sessionIdOf } from '../values/arguments.ts';
import { textOf } from '../values/records.ts';
import { NameTable } from './name-table.ts';

/** The most lost locks that stay fenced although their callers never end their holds. */
const MAX_LOST = 65_536;
/** The least number of new fences between two sweeps. */
const SWEEP_STEP = 64;
const NONE: readonly Fence[] = [];
const NO_HANDLES: readonly object[] = [];

/** One grant of a lock, as long as a caller of this client acts as its holder. */
export class Fence implements QueueEntryRef {
  readonly name: ByteString;
  readonly session: SessionId;
  readonly token: FencingToken;
  /** Whether the cluster checked fences when it granted the lock. */
  readonly isChecked: boolean;
  /** The holds with a handle that their callers have not ended. */
  handles: readonly object[] = NO_HANDLES;
  /** The running functions of `withLock`. Only their return ends their part in the fence. */
  functions = 0;
  hasPut = false;
  /** Whether a put with `lock` was called under this grant, whatever its outcome. */
  wasPut = false;
  /** Whether the session was opened for this grant, as `acquire` does. */
  ownsSession = false;
  /** Set once the queue entry is known to be gone. */
  removal: HoldfastError | undefined = undefined;
  /** For the fence of a put in doubt: the largest token that its session has got since. */
  latestToken = 0;
  /** Whether the program has received the rejection of a write, which reports the loss. */
  wasReported = false;
  readonly #opened: ClientSession | undefined;

  constructor({ name, session, token }: QueueEntryRef, acting: ActingSession, isChecked: boolean) {
    this.name = name;
    this.session = session;
    this.token = token;
    this.isChecked = isChecked;
    this.#opened = acting instanceof ClientSession ? acting : undefined;
  }

  addHandle(handle: object): void {
    this.handles = this.handles.length === 0 ? [handle] : [...this.handles, handle];
  }

  addPut(): void {
    this.hasPut = true;
    this.wasPut = true;
  }

  /** Whether the lock was taken in the registry's own session, which may be replaced by now. */
  get isOwn(): boolean {
    return this.#opened?.isOwn === true;
  }

  /**
   * Whether the fence outlasts a later grant in its session. Such a grant comes from a nested call
   * or another caller, while the former holder goes on with what it read before.
   */
  get isBinding(): boolean {
    return this.functions > 0 || (this.ownsSession && this.handles.length > 0);
  }

  get hasSessionEnded(): boolean {
    return this.#opened?.signal.aborted === true;
  }

  get seemsHeld(): boolean {
    return this.loss === undefined && !this.wasReported;
  }

  /** Why the lock is lost; undefined while it may be held. */
  get loss(): HoldfastError | undefined {
    return this.hasSessionEnded ? (this.#opened!.signal.reason as HoldfastError) : this.removal;
  }
}

/** The fences of one client. */
export class Fences {
  readonly #calls: RegistryCalls;
  readonly #byName = new NameTable<readonly Fence[]>();
  #count = 0;
  #sweepAt = SWEEP_STEP;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
  }

  /**
   * Returns the fence of a grant, in which the caller must count its hold. The grant ends the
   * earlier fences of its session, unless they are binding or belong to a put in doubt.
   */
  granted(entry: QueueEntryRef, acting: ActingSession): Fence {
    if (this.#count >= this.#sweepAt) this.#sweep();
    const others = this.#byName.get(entry.name) ?? NONE;
    const same = others.find((one) => one.token === entry.token && one.session === entry.session);
    if (same !== undefined) {
      same.removal = undefined;
      same.wasReported = false;
      return same;
    }
    const fence = new Fence(entry, acting, this.#isChecked);
    this.#byName.set(entry.name, others.length === 0 ? [fence] : [...others, fence]);
    this.#count++;
    for (const other of others) {
      const isReplaced = other.session === fence.session || (other.isOwn && fence.isOwn);
      if (!isReplaced || other.token > fence.token) continue;
      if (other.token === ANY_TOKEN && other.session === fence.session) {
        other.latestToken = Math.max(other.latestToken, fence.token);
        fence.wasPut = true;
        continue;
      }
      other.removal ??= new HoldfastError(
        'not-held',
        `this client got it again, as token ${fence.token}`,
      );
      if (!other.isBinding) this.#endHolds(other);
    }
    return fence;
  }

  /** Ends a hold with a handle, unless it has ended before. */
  leave(fence: Fence, handle: object): void {
    fence.handles = without(fence.handles, handle);
    this.#removeIfUnused(fence);
  }

  functionEnded(fence: Fence): void {
    fence.functions--;
    this.#removeIfUnused(fence);
  }

  /**
   * Follows `Registry.unlock` with a token, and returns the fence of that grant. The call ends the
   * hold of the puts. If no put has shared the grant, it ends the handles that are not binding.
   */
  unlocked({ name, session, token }: QueueEntryRef, isOfPut: boolean): Fence | undefined {
    const fence = this.#withToken(name, token, session);
    const inDoubt = this.#withToken(name, ANY_TOKEN, session);
    if (inDoubt !== undefined) {
      // With any other token, only the put's result shows whether this ends its hold.
      const isCurrent = fence?.seemsHeld === true && token >= inDoubt.latestToken;
      if (isCurrent || (inDoubt.hasSessionEnded && fence === undefined)) this.#endHolds(inDoubt);
    }
    if (fence === undefined) return undefined;
    fence.hasPut = false;
    fence.wasPut ||= isOfPut;
    if (!fence.wasPut && !fence.ownsSession) fence.handles = NO_HANDLES;
    this.#removeIfUnused(fence);
    return fence;
  }

  /**
   * Adds the fence to a write of one key in the session `ref`. Returns the write's rejection
   * instead if the key's lock is known to be lost.
   */
  ofKey<Command extends KeyCommand>(
    command: Command,
    ref: SessionRef | undefined,
  ): Command | Promise<never> {
    const fence = this.#count === 0 ? undefined : this.#find(command.key, ref);
    if (fence === undefined) return command;
    // A put with `lock` is the way in which the caller of an earlier one locks the key again. A put
    // has no signal, so a rejection must have reported the loss first.
    const mayLockAgain = fence.wasReported && fence.handles.length + fence.functions === 0;
    const locks = command.type === 'put' && command.lock;
    fence.wasPut ||= locks;
    if (locks && (mayLockAgain || fence.token === ANY_TOKEN)) return command;
    const { loss } = fence;
    if (loss !== undefined) return this.#report(fence, fencedError(fence, loss));
    return this.#isCarried(fence) ? { ...command, fence: fence.token } : command;
  }

  /** Rejects with the error of a write, which may report the loss of the write's lock. */
  rejected(command: KeyCommand | TxnCommand, error: unknown): Promise<never> {
    const code = error instanceof HoldfastError ? error.code : undefined;
    const carried =
      command.type === 'txn'
        ? [...(command.fences ?? [])]
        : [[command.key, command.fence] as const];
    const reports = carried.flatMap(([name, token]) => {
      const fence = this.#withToken(name, token);
      // A transaction's error may be about another of its locks, or about the owner of a key.
      const isLost =
        code === 'not-held'
          ? carried.length === 1
          : code === 'session-expired' && fence?.hasSessionEnded === true;
      return isLost && fence !== undefined ? [this.#report(fence, error)] : [];
    });
    if (reports.length === 0) return Promise.reject(error);
    return Promise.allSettled(reports).then(() => Promise.reject(error));
  }

  /**
   * Rejects a write in a later turn of the event loop, in which only the program's handlers of that
   * rejection run. So a put that was called without knowledge of the loss still meets the fence.
   */
  async #report(fence: Fence, error: unknown): Promise<never> {
    const { loss } = fence;
    await pause(0, this.#calls.environment, undefined);
    // The same grant may have been confirmed meanwhile.
    if (loss === undefined || fence.loss !== undefined) fence.wasReported = true;
    throw error;
  }

  /** Like `ofKey`, for all keys that a branch of the transaction may change. */
  ofTxn(txn: TxnCommand, ref: SessionRef | undefined): TxnCommand | Promise<never> {
    if (this.#count === 0) return txn;
    const fences = new Map<ByteString, FencingToken>();
    for (const fence of this.#within(txn, ref)) {
      const { loss } = fence;
      if (loss !== undefined) return this.#report(fence, fencedError(fence, loss));
      if (this.#isCarried(fence)) fences.set(fence.name, fence.token);
    }
    return fences.size === 0 ? txn : { ...txn, fences };
  }

  /** Yields the fences of a transaction's writes, unless `compare.held` guards those already. */
  *#within(txn: TxnCommand, ref: SessionRef | undefined): Generator<Fence> {
    for (const [ops, guards] of [
      [txn.success, txn.compares],
      [txn.failure, []],
    ] as const) {
      for (const op of ops) {
        let found: Iterable<Fence | undefined> = NONE;
        if (op.type === 'txn') found = this.#within(op, ref);
        else if (op.type === 'deleteRange') found = this.#inRange(op, ref);
        else if ('key' in op && op.type !== 'get') found = [this.#find(op.key, ref)];
        for (const fence of found) {
          if (fence !== undefined && !guards.some((one) => provesHeld(one, fence))) yield fence;
        }
      }
    }
  }

  *#inRange({ start, end }: KeyRange, ref: SessionRef | undefined): Generator<Fence | undefined> {
    for (const [name] of this.#byName) {
      if (name >= start && (end === undefined || name < end)) yield this.#find(name, ref);
    }
  }

  /**
   * Returns the oldest fence in the session of a write. A write in another session is not the
   * holder's: it fails with `locked` while the lock is held, and needs no fence afterwards. A fence
   * with a token is stricter than that of a put in doubt, so it comes first.
   */
  #find(key: ByteString, ref: SessionRef | undefined): Fence | undefined {
    let inDoubt: Fence | undefined;
    for (const fence of this.#byName.get(key) ?? NONE) {
      const isOfSession = ref === undefined ? fence.isOwn : fence.session === sessionIdOf(ref);
      if (isOfSession && fence.token !== ANY_TOKEN) return fence;
      if (isOfSession) inDoubt ??= fence;
    }
    return inDoubt;
  }

  #withToken(name: ByteString, token?: FencingToken, session?: SessionId): Fence | undefined {
    const fences = this.#byName.get(name);
    return fences?.find((one) => one.token === token && one.session === (session ?? one.session));
  }

  /** Whether a write can carry the fence to the cluster. */
  #isCarried(fence: Fence): boolean {
    return fence.isChecked || this.#isChecked;
  }

  get #isChecked(): boolean {
    return supports(this.#calls.link.level ?? 0, 'fences');
  }

  #endHolds(fence: Fence): void {
    fence.handles = NO_HANDLES;
    fence.hasPut = false;
    this.#removeIfUnused(fence);
  }

  #removeIfUnused(fence: Fence): void {
    if (fence.handles.length > 0 || fence.functions > 0 || fence.hasPut) return;
    const fences = this.#byName.get(fence.name) ?? NONE;
    if (!fences.includes(fence)) return;
    this.#count--;
    if (fences.length === 1) this.#byName.delete(fence.name);
    else this.#byName.set(fence.name, without(fences, fence));
  }

  /**
   * Frees the fences of lost locks that their callers never unlocked: those of sessions in which
   * the cluster rejects every write, and the oldest beyond `MAX_LOST`.
   */
  #sweep(): void {
    const { sessions } = this.#calls;
    const lost: Fence[] = [];
    for (const fence of [...this.#byName].flatMap(([, fences]) => fences)) {
      if (fence.loss === undefined) continue;
      const isNeeded = fence.isOwn || !fence.hasSessionEnded || sessions.isGivenUp(fence.session);
      if (isNeeded) lost.push(fence);
      else this.#endHolds(fence);
    }
    for (const fence of lost.slice(0, -MAX_LOST)) this.#endHolds(fence);
    this.#sweepAt = this.#count + Math.max(SWEEP_STEP, this.#count >> 1);
  }
}

function fencedError({ name }: Fence, loss: HoldfastError): HoldfastError {
  const text = `lock '${textOf(name)}' is lost, so its former holder cannot change its key`;
  const remedy = 'unlock it or return from withLock, take it again, and read the key again';
  const code = loss.code === 'session-expired' ? loss.code : 'not-held';
  return new HoldfastError(code, `${text}: ${remedy} (${loss.message})`, { cause: loss });
}

/** Whether `compare.held` built this comparison, for the grant or a later one in its session. */
function provesHeld(compare: TxnCompare, { name, session, token }: Fence): boolean {
  const { target, operator, operand, start, end } = compare;
  if (target !== 'createRevision' || operator !== 'equal' || operand < token) return false;
  return start === queueKey(name, session) && end === `${start}\0`;
}
