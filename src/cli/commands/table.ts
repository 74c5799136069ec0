/**
 * The command table: manages table entries, their edges (links to sessions), and the notices that
 * sessions get when an edge ends.
 */
import type { Command } from 'commander';
import type { Connection, EdgeType, Registry, Table, TableDetails } from '../../client/index.ts';
import {
  numberOption,
  type SessionFlag,
  sessionFlag,
  withClient,
  limitOption,
  type HoldfastCommand,
} from '../context.ts';
import { rejected, usageError } from '../exit.ts';
import {
  type Format,
  printJson,
  printLine,
  printRecord,
  printResult,
  recordJson,
  valueForPeople,
  writeValue,
} from '../output.ts';
import { printList, RECORDS, type ListLayout } from '../streams/print-list.ts';
import { readStdin } from '../streams/stdin.ts';
import { printNotice } from './table-notices.ts';
import { printEvents } from '../streams/print-events.ts';

const TYPES = 'link, forward_link, backward_link or monitor';

/** Returns an existing table. It never creates one, so a mistyped name is an error. */
function opened(registry: Registry, name: string): Promise<Table> {
  return registry.table(name, { create: false });
}

function printConnection(format: Format, connection: Connection): void {
  const { keyBytes: _bytes, ...shown } = connection;
  printResult(format, shown, String(connection.id));
}

const TABLES: ListLayout<TableDetails> = {
  json: (one) => ({ ...one, session: one.session ?? null }),
  lines: ({ name, session, createRevision }) => {
    const linked = session === undefined ? [] : [`session=${session}`];
    return [[name, `revision=${createRevision}`, ...linked]];
  },
  columns: ['name', 'session', 'revision'],
  rows: ({ name, session, createRevision }) => [[name, session, createRevision]],
};

function addList(table: HoldfastCommand): void {
  table
    .command('list')
    .alias('ls')
    .description('list open tables: name, linked session, and the revision that opened it')
    .examples('holdfast table list -w table')
    .clientAction(async ({ client, format }) => {
      await printList(format, await client.registry.tables(), TABLES);
    });
}

function addOpenAndDrop(table: HoldfastCommand): void {
  table
    .command('open <table>')
    .description('open a table, unless it is open already')
    .option('--session <id>', 'act as this session')
    .option('--link', 'drop the table when the session given by --session ends')
    .examples('holdfast table open workers')
    .action(async (name: string, flags: SessionFlag & { link?: true }, command: Command) => {
      const link = flags.link === true;
      if (link && flags.session === undefined) {
        throw usageError('--link needs --session: it drops the table when that session ends');
      }
      await withClient(command, async ({ client, format }) => {
        const { existed } = await client.registry.table(name, { ...sessionFlag(flags), link });
        printResult(format, { table: name, existed }, existed ? 'OK (it was open)' : 'OK');
      });
    });

  table
    .command('drop <table>')
    .description('drop a table with all its entries')
    .option('--session <id>', 'act as this session')
    .examples('holdfast table drop workers')
    .clientAction(async ({ client, format }, name: string, flags: SessionFlag) => {
      const handle = await opened(client.registry, name);
      await handle.drop(sessionFlag(flags));
      printResult(format, { table: name, dropped: true }, 'OK');
    });
}

interface StoreFlags extends SessionFlag {
  readonly connect?: string;
  readonly peer?: string;
}

function connectFlag({ connect, peer }: StoreFlags): {
  connect?: { type: EdgeType; peer: number };
} {
  if (connect === undefined && peer === undefined) return {};
  if (connect === undefined || peer === undefined) {
    throw usageError(
      '--connect and --peer must be given together: how, and to which session, to tie the entry',
    );
  }
  // The cast is safe: the client library validates the edge type.
  return { connect: { type: connect as EdgeType, peer: numberOption('--peer', peer) } };
}

function addStore(table: HoldfastCommand): void {
  table
    .command('store <table> <key> <value>')
    .description('add an entry; if the table has the key already, print that entry and exit 1')
    .option('--connect <type>', `connect the entry in the same step: ${TYPES}`)
    .option('--peer <id>', 'the session to connect the entry to')
    .option('--session <id>', 'act as this session')
    .notes(`
A value of "-" is read from stdin. Prints OK and the revision of the new entry, and with
--connect also the id of the connection.`)
    .examples('holdfast table store workers 7 10.0.0.7:80 --connect link --peer 12')
    .action(
      async (name: string, key: string, value: string, flags: StoreFlags, command: Command) => {
        const edge = connectFlag(flags);
        const bytes = value === '-' ? await readStdin() : value;
        await withClient(command, async ({ client, format }) => {
          const handle = await opened(client.registry, name);
          const outcome = await handle.store(key, bytes, { ...sessionFlag(flags), ...edge });
          if (!outcome.stored) {
            printRecord(format, outcome.current, valueForPeople(outcome.current.value));
            throw rejected(
              'exists',
              `table '${name}' has an entry '${key}' already: use another key`,
            );
          }
          const { record, connection } = outcome;
          if (format !== 'json') {
            const id = connection === undefined ? '' : ` connection=${connection.id}`;
            printRecord(format, record, `OK ${record.modRevision}${id}`);
          } else printJson({ ...recordJson(record), connection: connection?.id ?? null });
        });
      },
    );
}

function addReads(table: HoldfastCommand): void {
  table
    .command('find <table> <key>')
    .description('print only the value of an entry; exit 1 when there is none')
    .examples('address=$(holdfast table find workers 7)')
    .clientAction(async ({ client, format }, name: string, key: string) => {
      const handle = await opened(client.registry, name);
      const record = await handle.find(key);
      if (record === undefined) {
        throw rejected('not-found', `table '${name}' has no entry '${key}'`);
      }
      if (format !== 'simple') return printRecord(format, record, '');
      await writeValue(record.value);
    });

  table
    .command('entries <table> [prefix]')
    .description('print the entries in key order, as of one revision')
    .examples('holdfast table entries workers -w table')
    .clientAction(async ({ client, format }, name: string, prefix: string | undefined) => {
      const handle = await opened(client.registry, name);
      const records = handle.entries(prefix === undefined ? {} : { prefix });
      await printList(format, records, RECORDS);
    });
}

function addErase(table: HoldfastCommand): void {
  table
    .command('erase <table> <key>')
    .description('remove an entry, if there is one; sessions connected to it are notified')
    .option('--session <id>', 'act as this session, which the notices then name')
    .examples('holdfast table erase workers 7')
    .clientAction(async ({ client, format }, name: string, key: string, flags: SessionFlag) => {
      const handle = await opened(client.registry, name);
      await handle.erase(key, sessionFlag(flags));
      printResult(format, { table: name, key, erased: true }, 'OK');
    });
}

function addEdges(table: HoldfastCommand): void {
  table
    .command('connect <table> <type> <peer> <key>')
    .description(
      "connect a session to an entry by a link or monitor (an edge), and print the edge's id",
    )
    .notes(`
link: when the session ends, the entry is removed; when the entry ends, the session is closed, or
notified if it traps exits. backward_link: only the first of these rules. forward_link: only the
second. monitor: the session is notified when the entry ends. See \`holdfast table notices\`.`)
    .examples('holdfast table connect workers monitor 12 7')
    .action(
      async (name: string, type: string, peer: string, key: string, _f: object, c: Command) => {
        const session = numberOption('peer', peer);
        await withClient(c, async ({ client, format }) => {
          const handle = await opened(client.registry, name);
          printConnection(format, await handle.connect(type as EdgeType, session, key));
        });
      },
    );

  table
    .command('disconnect <table> <peer> <key> [connection]')
    .description('remove one edge between a session and an entry, or all of them, and print them')
    .examples(
      'holdfast table disconnect workers 12 7 345',
      'holdfast table disconnect workers 12 7',
    )
    .action(
      async (
        name: string,
        peer: string,
        key: string,
        connection: string | undefined,
        _flags: object,
        command: Command,
      ) => {
        const session = numberOption('peer', peer);
        const one = connection === undefined ? undefined : numberOption('connection', connection);
        await withClient(command, async ({ client, format }) => {
          const handle = await opened(client.registry, name);
          if (one !== undefined) await handle.disconnect({ id: one, peer: session, key });
          const ids = one === undefined ? await handle.disconnectAll(session, key) : [one];
          if (format === 'json') printJson({ disconnected: ids });
          else for (const id of ids) printLine(String(id));
        });
      },
    );
}

function addNotices(table: HoldfastCommand): void {
  table
    .command('notices')
    .description(
      'print the notices that a session receives when an entry that it is connected to ends; ' +
        'Ctrl-C stops',
    )
    .requiredOption('--session <id>', 'the session whose notices to print')
    .option('--count <notices>', 'stop after this many notices')
    .notes(`
Printed notices are acknowledged, and the cluster deletes them. A line has the table, the key, exit
or down, the reason, and the edge's id.`)
    .examples('holdfast table notices --session 12', 'holdfast table notices --session 12 -w json')
    .action(async (flags: { session: string; count?: string }, command: Command) => {
      const session = numberOption('--session', flags.session);
      const count = limitOption('--count', flags.count);
      await withClient(command, async ({ client, format }) => {
        await printEvents(
          (signal) => client.registry.notices({ session, signal }),
          (notice) => printNotice(format, notice),
          count,
        );
      });
    });
}

export function addTableCommands(program: HoldfastCommand): void {
  const table = program
    .command('table')
    .description('manage tables, whose entries are tied to sessions');
  addList(table);
  addOpenAndDrop(table);
  addStore(table);
  addReads(table);
  addErase(table);
  addEdges(table);
  addNotices(table);
}
