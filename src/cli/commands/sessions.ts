/** The commands session list, show, open and close. */
import type { Command } from 'commander';
import { HoldfastError } from '../../base/index.ts';
import type { Registry, SessionDetails, SessionWithKeys, Timeline } from '../../client/index.ts';
import { numberOption, ttlOption, withClient, type HoldfastCommand } from '../context.ts';
import { rejected, usageError } from '../exit.ts';
import { AT, dateText, findPointInTime, noteUnknown, type PointInTime } from '../point-in-time.ts';
import { printJson, printResult, type Row, bytesJson } from '../output.ts';
import { layoutOf, printList, type ListLayout } from '../streams/print-list.ts';
import { withUsers, type OfUser } from '../locks/session-users.ts';

type Shown = SessionDetails & OfUser;

function sessionJson(shown: Shown): Record<string, unknown> {
  const { metadata, sinceClusterTime: openedAt, untilClusterTime: endedAt, ...rest } = shown;
  const session = { ...rest, openedAt, endedAt };
  return metadata.length === 0 ? session : { ...session, ...bytesJson('metadata', metadata) };
}

/** Name, host and pid of the client that opened the session. etcd clients send no pid. */
function programOf({ client }: SessionDetails): readonly [string, string, string] {
  if (client === undefined) return ['-', '-', '-'];
  return [client.name, client.host, client.pid === 0 ? '-' : String(client.pid)];
}

/**
 * Returns the layout of `session list`. `timeline` converts the time at which a session was opened
 * to a date, which only the table format shows.
 */
function sessionsAt(
  pointInTime: PointInTime | undefined,
  timeline: Timeline | undefined,
): ListLayout<Shown> {
  return {
    json: sessionJson,
    lines: (session) => {
      const { id, ttlMs, label } = session;
      return [[id, `${ttlMs}ms`, label, ...programOf(session)]];
    },
    columns: ['id', 'ttl ms', 'user', 'client', 'host', 'pid', 'label', 'opened', 'keys'],
    rows: (session) => {
      const { id, ttlMs, label, sinceClusterTime, keys } = session;
      const opened = timeline && dateText(timeline.dateOf(sinceClusterTime));
      // Hide the key count with `--at`: the node returns the current count even for a past time.
      const owned = pointInTime === undefined ? keys : undefined;
      return [[id, ttlMs, session.user, ...programOf(session), label, opened, owned]];
    },
  };
}

/** Fetches the timeline; undefined on failure, since the list is useful without dates. */
function timelineOf(registry: Registry): Promise<Timeline | undefined> {
  return registry.timeline().catch(() => undefined);
}

interface ClientFilter {
  readonly client?: string;
  readonly host?: string;
}

/** Ends every session whose client matches the given name and host. */
async function closeAll({ client: name, host }: ClientFilter, command: Command): Promise<void> {
  if (name === undefined && host === undefined) {
    throw usageError('session close takes an id, --client or --host');
  }
  await withClient(command, async ({ client: { registry }, format }) => {
    const found: number[] = [];
    for (const { id, client } of await registry.sessions()) {
      const fits =
        (name ?? client?.name) === client?.name && (host ?? client?.host) === client?.host;
      if (client !== undefined && fits) found.push(id);
    }
    if (found.length === 0)
      throw rejected(
        'not-found',
        'no open session matches that client or host: see `holdfast session list`',
      );
    await Promise.all(found.map((id) => registry.closeSession(id).catch(ignoreExpired)));
    printResult(format, { closed: found }, `closed ${found.length}: ${found.join(' ')}`);
  });
}

/** Ignores `session-expired`, since a session may end between being listed and being closed. */
function ignoreExpired(error: unknown): void {
  if (!(error instanceof HoldfastError) || error.code !== 'session-expired') throw error;
}

interface OpenFlags {
  readonly ttl: string;
  readonly label?: string;
  readonly trapExits?: boolean;
}

function addList(session: HoldfastCommand): void {
  session
    .command('list')
    .description('list open sessions: id, TTL, client, host, pid, label')
    .option(...AT)
    .notes(`
KEYS in -w table is the number of keys that are deleted when the session ends. Each lock that the
session holds or waits for counts as one.`)
    .examples('holdfast session list -w table', 'holdfast session list --at 03:12')
    .clientAction(async ({ client, format }, flags: { at?: string }) => {
      const pointInTime = await findPointInTime(client.registry, flags.at);
      const { revision = 0 } = pointInTime ?? {};
      const found = await client.registry.sessions({ revision });
      const sessions = await withUsers(client.registry, found);
      noteUnknown(pointInTime);
      const isTable = format === 'table';
      const timeline =
        pointInTime?.timeline ?? (isTable ? await timelineOf(client.registry) : undefined);
      await printList(format, sessions, sessionsAt(pointInTime, timeline));
    });
}

const FIELDS = layoutOf(['field', 'value'], (row: Row) => row);

/** The fields of a session, and then its keys. */
function rowsOf(session: SessionWithKeys): Row[] {
  const [client, host, pid] = programOf(session);
  const { id, label, ttlMs, remainingMs, keyNames } = session;
  return [
    ['id', id],
    ['label', label],
    ['client', client],
    ['host', host],
    ['pid', pid],
    ['ttl', `${ttlMs}ms`],
    ['left', remainingMs === undefined ? undefined : `${remainingMs}ms`],
    ...keyNames.map((name) => ['key', name]),
  ];
}

function addShow(session: HoldfastCommand): void {
  session
    .command('show <id>')
    .description(
      'show an open session: its remaining TTL, and the keys that are deleted when it ends',
    )
    .examples('holdfast session show 7', 'holdfast session show 7 -w json')
    .action(async (id: string, _flags: unknown, command: Command) => {
      const wanted = numberOption('session id', id);
      await withClient(command, async ({ client, format }) => {
        const found = await client.registry.session(wanted);
        const ended = `session ${id} is not open: see \`holdfast session list\``;
        if (found === undefined) throw rejected('session-expired', ended);
        if (format === 'json') return printJson(sessionJson(found));
        await printList(format, rowsOf(found), FIELDS);
      });
    });
}

function addOpen(session: HoldfastCommand): void {
  session
    .command('open')
    .description('open a session that expires after its TTL, and print its id')
    .option('--ttl <duration>', 'time until the session expires; it is not renewed', '1m')
    .option('--label <text>', 'shown by `holdfast session list`')
    .option('--trap-exits', 'when a linked entry ends, notify the session instead of closing it')
    .examples('id=$(holdfast session open --ttl 10m --trap-exits)')
    .action(async (flags: OpenFlags, command: Command) => {
      const { label, trapExits = false } = flags;
      const ttl = ttlOption(flags.ttl);
      await withClient(command, async ({ client, format }) => {
        const named = label === undefined ? {} : { label };
        const options = { ttl: `${ttl}ms`, trapExits, keepAlive: false, ...named };
        const { id, ttlMs } = await client.registry.openSession(options);
        printResult(format, { id, ttlMs }, String(id));
      });
    });
}

function addClose(session: HoldfastCommand): void {
  session
    .command('close [id]')
    .description('end sessions: their locks are released and their ephemeral keys removed')
    .option('--client <name>', 'close all sessions of this client, named as in `session list`')
    .option('--host <name>', 'close all sessions of clients on this host')
    .examples('holdfast session close 7', 'holdfast session close --client worker.js --host web-3')
    .action(async (id: string | undefined, filter: ClientFilter, command: Command) => {
      if (id === undefined) return await closeAll(filter, command);
      if (filter.client !== undefined || filter.host !== undefined) {
        throw usageError('session close takes an id, or --client and --host, not both');
      }
      const wanted = numberOption('session id', id);
      await withClient(command, async ({ client, format }) => {
        await client.registry.closeSession(wanted);
        printResult(format, { id: wanted, closed: true }, 'OK');
      });
    });
}

export function addSessionCommands(program: HoldfastCommand): void {
  const session = program.command('session').description('list, show, open or close sessions');
  addList(session);
  addShow(session);
  addOpen(session);
  addClose(session);
}
