/**
 * The commands locks, which lists held locks, and lock-break, with which an operator releases one.
 */
import type { Command } from 'commander';
import { HoldfastError } from '../../base/index.ts';
import type { LockDetails, LockQueueEntry, Registry, SessionDetails } from '../../client/index.ts';
import { numberOption, withClient, limitOption, type HoldfastCommand } from '../context.ts';
import { AT, findPointInTime, noteUnknown } from '../point-in-time.ts';
import { printResult, type Row, valueAsText, bytesJson } from '../output.ts';
import { printList, type ListLayout } from '../streams/print-list.ts';
import { clientJson, clientText } from '../locks/session-text.ts';
import { withUsers, type OfUser } from '../locks/session-users.ts';

/** The number of locks requested for each page of the list. The node may return fewer. */
const PAGE = 500;

/** A lock, with the details of its sessions where they are available. */
interface ShownLock extends LockDetails {
  /** All queue entries, including waiters, if the lock was selected by its name. */
  readonly queue: readonly LockQueueEntry[] | undefined;
  readonly sessions: Sessions;
  /** For how many ms the holders have had the lock, by token, as far as that is known. */
  readonly heldMs: ReadonlyMap<number, number>;
}

type Sessions = ReadonlyMap<number, SessionDetails & OfUser>;

/**
 * Returns the ms from a session's entry into a lock's queue until now, or until the time of `--at`.
 */
type AgeOf = (queueEntry: LockQueueEntry) => number;

function queueEntryJson(
  queueEntry: LockQueueEntry,
  { sessions, heldMs }: ShownLock,
  ageOf: AgeOf,
): Record<string, unknown> {
  const { session, token, mode, permits, held, delayed, remainingMs, metadata } = queueEntry;
  return {
    session,
    token,
    mode,
    permits,
    held,
    delayed,
    ageMs: ageOf(queueEntry),
    heldMs: heldMs.get(token) ?? null,
    remainingMs: remainingMs ?? null,
    ...bytesJson('metadata', metadata),
    ...clientJson(sessions.get(session)),
  };
}

function lockJson(lock: ShownLock, ageOf: AgeOf): Record<string, unknown> {
  const { name, mode, limit, permits, held, waiting, holders, queue } = lock;
  const queueEntries = (some: readonly LockQueueEntry[]) =>
    some.map((queueEntry) => queueEntryJson(queueEntry, lock, ageOf));
  return {
    name,
    mode,
    limit,
    permits,
    held,
    waiting,
    holders: queueEntries(holders),
    ...(queue === undefined ? {} : { queue: queueEntries(queue) }),
  };
}

function modeOf({ mode, permits, limit }: LockDetails): string {
  return mode === 'semaphore' ? `${permits} of ${limit}` : mode;
}

function seconds(ms: number | undefined): string | undefined {
  return ms === undefined ? undefined : `${(ms / 1000).toFixed(1)} s`;
}

/** Formats how long a session has held the lock, has waited for it, or has been expired. */
function timeOf(queueEntry: LockQueueEntry, lock: ShownLock, ageOf: AgeOf): string | undefined {
  const ageMs = ageOf(queueEntry);
  if (stateOf(queueEntry) !== 'holds') return seconds(ageMs);
  const heldMs = lock.heldMs.get(queueEntry.token);
  return heldMs === undefined ? `<${seconds(ageMs)}` : seconds(heldMs);
}

function stateOf({ held, delayed }: LockQueueEntry): string {
  if (delayed) return 'expired';
  return held ? 'holds' : 'waits';
}

function linesOf(lock: ShownLock, ageOf: AgeOf): Row[] {
  const [first] = lock.holders;
  const more = lock.held > 1 ? `+${lock.held - 1}` : '';
  const holder = [`session=${first?.session}${more}`, `token=${first?.token}`];
  const queueEntries = (lock.queue ?? []).map((queueEntry) => {
    const { session, token } = queueEntry;
    const client = clientText(lock.sessions.get(session)) ?? 'unknown client';
    const since = timeOf(queueEntry, lock, ageOf);
    return ['', stateOf(queueEntry), `session=${session}`, `token=${token}`, since, client];
  });
  return [[lock.name, modeOf(lock), ...holder, `waiting=${lock.waiting}`], ...queueEntries];
}

function rowsOf(lock: ShownLock, ageOf: AgeOf): Row[] {
  return (lock.queue ?? lock.holders).map((queueEntry) => [
    lock.name,
    queueEntry.held ? modeOf(lock) : 'waits',
    queueEntry.delayed ? `${queueEntry.session} (expired)` : queueEntry.session,
    queueEntry.token,
    lock.waiting,
    timeOf(queueEntry, lock, ageOf),
    seconds(queueEntry.remainingMs),
    valueAsText(queueEntry.metadata),
    clientText(lock.sessions.get(queueEntry.session)),
  ]);
}

function locksAt(ageOf: AgeOf): ListLayout<ShownLock> {
  return {
    json: (lock) => lockJson(lock, ageOf),
    lines: (lock) => linesOf(lock, ageOf),
    columns: ['name', 'mode', 'session', 'token', 'waiting', 'age', 'left', 'metadata', 'client'],
    rows: (lock) => rowsOf(lock, ageOf),
  };
}

interface Wanted {
  readonly prefix: string | undefined;
  readonly limit: number;
  readonly revision: number;
  /** The time of `--at`. */
  readonly at: Date | undefined;
  /** Loads the details of all sessions. It is called only when a lock needs them. */
  readonly sessions: () => Promise<Sessions>;
  /**
   * Whether session details are shown for every lock, and not only for one selected by its name.
   */
  readonly namesSessions: boolean;
}

async function* readLocks(registry: Registry, wanted: Wanted): AsyncGenerator<ShownLock> {
  const { prefix, revision, namesSessions } = wanted;
  let after: Uint8Array | undefined;
  for (let left = wanted.limit; left > 0;) {
    const { locks, more } = await registry.locks({
      revision,
      limit: Math.min(PAGE, left),
      ...(prefix === undefined ? {} : { prefix }),
      ...(after === undefined ? {} : { after }),
    });
    const page: Omit<ShownLock, 'heldMs'>[] = [];
    for (const lock of locks) {
      const isAsked = lock.name === prefix;
      const queue = isAsked ? await registry.lockQueue(lock.name, { revision }) : undefined;
      const sessions = isAsked || namesSessions ? await wanted.sessions() : new Map();
      page.push({ ...lock, queue, sessions });
    }
    yield* await withHeldTimes(registry, page, wanted.at);
    if (!more) return;
    after = locks.at(-1)?.nameBytes;
    left -= locks.length;
  }
}

async function withHeldTimes(
  registry: Registry,
  locks: readonly Omit<ShownLock, 'heldMs'>[],
  at: Date | undefined,
): Promise<ShownLock[]> {
  const holders = locks.map(({ nameBytes: name, queue, holders: first }) =>
    (queue ?? first)
      .filter(({ held }) => held)
      .map(({ session, token }) => ({ name, session, token })),
  );
  const dates = (await registry.grantDates(holders.flat())).values();
  const now = at ?? (await registry.timeline()).now;
  return locks.map((lock, i) => {
    const heldMs = new Map<number, number>();
    for (const { token } of holders[i]!) {
      const date = dates.next().value;
      if (date !== undefined) heldMs.set(token, Math.max(0, now.getTime() - date.getTime()));
    }
    return { ...lock, heldMs };
  });
}

/**
 * Reads all sessions at `revision`, by id. The result is empty if the user may not list sessions.
 */
async function readSessions(registry: Registry, revision: number): Promise<Sessions> {
  const found = await registry.sessions({ revision }).catch(ignoreDenied);
  const sessions = await withUsers(registry, found);
  return new Map(sessions.map((session) => [session.id, session]));
}

function ignoreDenied(error: unknown): readonly SessionDetails[] {
  if (error instanceof HoldfastError && error.code === 'denied') return [];
  throw error;
}

function addLocks(program: HoldfastCommand): void {
  program
    .command('locks [prefix]')
    .description('list held locks: mode, holders, number of waiting sessions, age and time left')
    .option('--limit <count>', 'print at most this many')
    .option(...AT)
    .notes(`
Given the full name of a lock, it also lists the waiting sessions in queue order, and the client of
each session. A time like "15.2 s" is how long the session has held the lock or waited for it.
"<15.2 s" includes the wait, since the node does not know when the session got the lock. The
column LEFT of -w table is the time until the session expires unless its client renews it.`)
    .examples(
      'holdfast locks jobs/ -w table',
      'holdfast locks jobs/nightly',
      'holdfast locks jobs/nightly --at 03:12',
      'holdfast locks --limit 20',
    )
    .action(
      async (
        prefix: string | undefined,
        flags: { limit?: string; at?: string },
        command: Command,
      ) => {
        const limit = limitOption('--limit', flags.limit);
        await withClient(
          command,
          async ({ client, format }) => {
            const { registry } = client;
            const pointInTime = await findPointInTime(registry, flags.at);
            const revision = pointInTime?.revision ?? 0;
            const ageOf = ({ sinceClusterTime: since, ageMs }: LockQueueEntry): number =>
              pointInTime === undefined
                ? ageMs
                : Math.max(
                    0,
                    pointInTime.to.getTime() - pointInTime.timeline.dateOf(since).getTime(),
                  );
            let sessions: Promise<Sessions> | undefined;
            const locks = readLocks(registry, {
              prefix,
              limit,
              revision,
              at: pointInTime?.to,
              sessions: () => (sessions ??= readSessions(registry, revision)),
              // The simple format shows a session's client only for a lock that was selected by its
              // name.
              namesSessions: format !== 'simple',
            });
            await printList(format, locks, locksAt(ageOf));
            if (format !== 'simple' || sessions !== undefined) noteUnknown(pointInTime);
          },
          { leader: flags.at === undefined },
        );
      },
    );
}

function addLockBreak(program: HoldfastCommand): void {
  program
    .command('lock-break <name>')
    .description('for operators: release a lock by force; the history records this')
    .requiredOption('--token <token>', "the holder's fencing token, as `holdfast locks` shows it")
    .requiredOption('--reason <text>', 'the reason, which watchers of the lock receive')
    .notes(`
The holder is notified, but may still be working: only resources that check fencing tokens are
safe.`)
    .examples("holdfast lock-break jobs/nightly --token 42 --reason 'host-7 hangs'")
    .action(async (name: string, flags: { token: string; reason: string }, command: Command) => {
      const token = numberOption('--token', flags.token);
      await withClient(command, async ({ client, format }) => {
        await client.registry.breakLock(name, token, flags.reason);
        printResult(format, { name, token, broken: true }, 'OK');
      });
    });
}

export function addLockListCommands(program: HoldfastCommand): void {
  addLocks(program);
  addLockBreak(program);
}
