/** The command changes: prints earlier changes of keys and locks, with time and client. */
import { setTimeout } from 'node:timers/promises';
import type { Command } from 'commander';
import type {
  ChangesOptions,
  Registry,
  RegistryChange,
  RevisionChanges,
} from '../../client/index.ts';
import { numberOption, withClient, type HoldfastCommand } from '../context.ts';
import { usageError } from '../exit.ts';
import { dateText, findPointInTime } from '../point-in-time.ts';
import { recordJson, valueAsText, type Row } from '../output.ts';
import { printList, type ListLayout } from '../streams/print-list.ts';
import { clientJson, clientText } from '../locks/session-text.ts';
import { changesWithUsers, type OfUser } from '../locks/session-users.ts';
import { printEvents } from '../streams/print-events.ts';

/** The default of `--limit`, in revisions. */
const DEFAULT_LIMIT = 20;
/** The most revisions read in one request. */
const PAGE = 500;
const FOLLOW_EVERY_MS = 500;

interface Flags {
  readonly at?: string;
  readonly limit: string;
  readonly follow?: boolean;
}

function changeJson(change: RegistryChange): Record<string, unknown> {
  const { type, cause, key, record, session, token, reason } = change;
  const { map, table, eventsOf, timerOf, droppedMachine, skippedEntry } = change;
  const owners = { map, table, eventsOf, timerOf, droppedMachine, skippedEntry };
  return {
    type,
    cause,
    key,
    ...owners,
    ...(record === undefined ? {} : { record: recordJson(record) }),
    session: session?.id ?? null,
    ...clientJson(session),
    ...(token === 0 ? {} : { token }),
    ...(reason === '' ? {} : { reason }),
  };
}

type AuthoredChanges = RevisionChanges & OfUser;

function revisionJson(one: AuthoredChanges): Record<string, unknown> {
  const { revision, date, node, session, user, changes, omitted } = one;
  const by = { session: session?.id ?? null, ...(user && { user }), ...clientJson(session) };
  return { revision, date, node, ...by, changes: changes.map(changeJson), omitted };
}

/**
 * Returns a row for each change: revision, time, type, key, session, client, node, and the value or
 * reason.
 */
function rowsOf(one: AuthoredChanges): Row[] {
  const { revision, node, changes, omitted } = one;
  const date = dateText(one.date);
  const rows: Row[] = changes.map((change) => {
    const { type, cause, record, reason, token } = change;
    // Show the session that holds the lock or owns the key, or else the session that made the
    // write.
    const session = change.session ?? one.session;
    const how = cause === 'sessionEnded' ? 'session ended' : cause;
    const why = reason === '' ? (cause === 'request' ? '' : how) : `${how}: ${reason}`;
    const what = record === undefined ? (token === 0 ? '' : `token ${token}`) : undefined;
    const detail = [what ?? valueAsText(record!.value), why === '' ? '' : `(${why})`];
    return [
      revision,
      date,
      type,
      nameOf(change),
      session?.id,
      clientText(session) ?? one.user,
      node === '' ? undefined : node,
      detail.filter((part) => part !== '').join(' '),
    ];
  });
  if (omitted > 0) rows.push([revision, date, `${omitted} more changes`]);
  return rows;
}

function nameOf({ key, map, table: inTable, eventsOf, timerOf }: RegistryChange): string {
  if (map !== undefined) return `map ${map}: ${key}`;
  if (eventsOf !== undefined) return `events of ${eventsOf}: ${key}`;
  if (timerOf !== undefined) return `timer of ${timerOf}: ${key}`;
  return inTable === undefined ? key : `table ${inTable}: ${key}`;
}

const REVISIONS: ListLayout<AuthoredChanges> = {
  json: revisionJson,
  lines: rowsOf,
  columns: ['revision', 'time', 'change', 'key', 'session', 'client', 'node', 'value'],
  rows: rowsOf,
};

/** Reads up to `limit` revisions, newest first, a page at a time. */
async function* newestFirst(
  registry: Registry,
  options: ChangesOptions,
  limit: number,
): AsyncGenerator<AuthoredChanges> {
  let { before = 0 } = options;
  for (let left = limit; left > 0;) {
    const page = await registry.changes({ ...options, before, limit: Math.min(PAGE, left) });
    yield* await changesWithUsers(registry, page.revisions);
    if (page.next === undefined) return;
    before = page.next;
    left -= page.revisions.length;
  }
}

/** Yields the last `limit` revisions and then the new ones, oldest first, until `signal` aborts. */
async function* follow(
  registry: Registry,
  options: ChangesOptions,
  limit: number,
  signal: AbortSignal,
): AsyncGenerator<readonly AuthoredChanges[]> {
  let wanted: ChangesOptions = { limit };
  while (!signal.aborted) {
    const { revisions, revision } = await registry.changes({ ...options, ...wanted });
    wanted = { after: revision };
    if (revisions.length > 0) yield await changesWithUsers(registry, revisions.toReversed());
    await setTimeout(FOLLOW_EVERY_MS, undefined, { signal });
  }
}

export function addChangesCommand(program: HoldfastCommand): void {
  program
    .command('changes [prefix]')
    .description('print past changes to keys and locks, newest first, with time and client')
    .option(
      '--at <time>',
      'print the last changes up to this time: 03:12, 2026-12-20T03:12:00Z, or 5m ago',
    )
    .option('--limit <count>', 'print at most this many revisions', String(DEFAULT_LIMIT))
    .option('--follow', 'print oldest first, then keep printing new changes; Ctrl-C stops')
    .notes(`
A line has the revision, the time, the change, the key or the name of the lock, the session, its
client, the node that received the command, and the value, token or reason. For a lock, the change
is locked, unlocked, waits, left (the queue) or delayed (the session expired, but the lock stays
unavailable for its delay). "--at 03:12" includes the whole minute.`)
    .examples(
      'holdfast changes jobs/',
      'holdfast changes --at 03:12 -w table',
      'holdfast changes config/ --follow',
    )
    .action(async (prefix: string | undefined, flags: Flags, command: Command) => {
      const limit = numberOption('--limit', flags.limit);
      if (flags.at !== undefined && flags.follow === true) {
        throw usageError('--at and --follow exclude each other: --follow prints new changes');
      }
      await withClient(command, async ({ client, format }) => {
        const { registry } = client;
        const options = prefix === undefined ? {} : { prefix };
        const pointInTime = await findPointInTime(registry, flags.at);
        const before = pointInTime === undefined ? 0 : pointInTime.revision + 1;
        if (flags.follow !== true) {
          await printList(format, newestFirst(registry, { ...options, before }, limit), REVISIONS);
          return;
        }
        await printEvents(
          (signal) => follow(registry, options, limit, signal),
          (revisions) => printList(format, revisions, REVISIONS),
        );
      });
    });
}
