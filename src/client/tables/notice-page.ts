/** Reads a session's notices from the cluster in pages, and acknowledges them. */
import { HoldfastError, prefixEnd } from '../../base/index.ts';
import {
  type ByteString,
  type ConnectionId,
  decodeNotice,
  noticeKey,
  noticePrefix,
  type RangeSelection,
  type Revision,
  type SessionId,
  type TableNotice,
} from '../../registry/schema/index.ts';
import { readResponse } from '../link/errors.ts';
import { resultOf } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';

export interface PendingNotice {
  readonly notice: TableNotice;
  /** The revision in which the edge ended. */
  readonly revision: number;
}

/**
 * The read position: all notices up to `revision` were read. If `after` is set, the notices of
 * `revision` itself were only read up to the edge with that id.
 */
export interface NoticeCursor {
  readonly revision: number;
  readonly after: ConnectionId | undefined;
}

export const FIRST_NOTICE: NoticeCursor = { revision: 0, after: undefined };

export interface NoticePage {
  readonly pending: readonly PendingNotice[];
  readonly next: NoticeCursor;
  /**
   * Whether there may be more notices. False when the page reached the latest revision,
   * `next.revision`.
   */
  readonly more: boolean;
}

/**
 * Reads the notices after the cursor, oldest first. Those of one revision are in the order of their
 * edges' ids. The read is linearizable, so it returns every notice that existed before the call.
 */
export async function readNotices(
  calls: RegistryCalls,
  session: SessionId,
  { revision, after }: NoticeCursor,
  limit: number,
  deadline: CallDeadline,
): Promise<NoticePage> {
  const [start, end] = noticeRange(session);
  const from =
    after === undefined
      ? { start, end, select: selectOf(revision + 1, 0) }
      : { start: `${noticeKey(session, after)}\0`, end, select: selectOf(revision, revision) };
  const fixed = { type: 'range', keysOnly: false, revision: LATEST, limit } as const;
  const query = await calls.query({ ...fixed, ...from }, 'linearizable', deadline);
  const result = resultOf(query, 'range');
  const records = result.views.map(({ record }) => record).filter((one) => one !== undefined);
  const pending = records.map(({ value, createRevision }) => {
    return { notice: readResponse(decodeNotice, value), revision: createRevision };
  });
  const last = pending.at(-1);
  if (result.more && last !== undefined) {
    const next = { revision: last.revision, after: last.notice.connection };
    return { pending, next, more: true };
  }
  const through = after === undefined ? result.revision : revision;
  return { pending, next: { revision: through, after: undefined }, more: after !== undefined };
}

/** Returns the range of keys that contains the session's notices. */
export function noticeRange(session: SessionId): readonly [start: ByteString, end: ByteString] {
  const start = noticePrefix(session);
  return [start, prefixEnd(start) ?? start];
}

const LATEST = 0 as Revision;

function selectOf(first: number, last: number): RangeSelection {
  return {
    countOnly: false,
    sortBy: 'createRevision',
    descending: false,
    minModRevision: LATEST,
    maxModRevision: LATEST,
    minCreateRevision: first as Revision,
    maxCreateRevision: last as Revision,
  };
}

/** @throws HoldfastError `session-expired` when the session does not exist */
export async function checkSession(
  calls: RegistryCalls,
  session: SessionId,
  deadline: CallDeadline,
): Promise<void> {
  const query = { type: 'sessions', after: session - 1, limit: 1 } as const;
  const result = await calls.query(query, 'linearizable', deadline);
  const { sessions } = resultOf(result, 'sessions');
  if (!sessions.some(({ id }) => id === session)) throw sessionEnded(session, undefined);
}

export function sessionEnded(session: SessionId, why: unknown): HoldfastError {
  const text = why instanceof Error ? `: ${why.message}` : ', or never existed';
  return new HoldfastError('session-expired', `session ${session} has ended${text}`);
}

/**
 * Acknowledges notices in the background, one command at a time. Each command batches the notices
 * that were added while the previous one was in flight.
 */
export class NoticeAcknowledger {
  readonly #send: (connections: readonly ConnectionId[]) => Promise<void>;
  readonly #failed: (error: unknown) => void;
  #gathered: ConnectionId[] = [];
  /** The edge ids in the acknowledgement that is in flight, or in the last one if it failed. */
  #batch: readonly ConnectionId[] = [];
  #working: Promise<void> | undefined = undefined;

  /**
   * @param send sends a command, and retries until it succeeds or can no longer succeed
   * @param failed called with the error when `send` fails
   */
  constructor(
    send: (connections: readonly ConnectionId[]) => Promise<void>,
    failed: (error: unknown) => void,
  ) {
    this.#send = send;
    this.#failed = failed;
  }

  add(connections: readonly ConnectionId[]): void {
    if (connections.length === 0) return;
    this.#gathered.push(...connections);
    this.#working ??= this.#work();
  }

  /** Resolves when all notices are acknowledged, or when the acknowledger has given up. */
  settled(): Promise<void> {
    return this.#working ?? Promise.resolve();
  }

  /** Returns the notices that are not known to be acknowledged. */
  unsettled(): readonly ConnectionId[] {
    return [...this.#batch, ...this.#gathered];
  }

  async #work(): Promise<void> {
    try {
      while (this.#gathered.length > 0) {
        this.#batch = this.#gathered;
        this.#gathered = [];
        await this.#send(this.#batch);
        this.#batch = [];
      }
    } catch (error) {
      this.#failed(error);
    } finally {
      this.#working = undefined;
    }
  }
}
