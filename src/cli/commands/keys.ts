/** The commands put, get, delete, list, increment, expire and persist. */
import type { Command } from 'commander';
import type { LockRef, op, Operation, Registry, RegistryRecord } from '../../client/index.ts';
import {
  globalFormat,
  ttlOption,
  numberOption,
  type SessionFlag,
  sessionFlag,
  withClient,
  type HoldfastCommand,
} from '../context.ts';
import { rejected, usageError, type ExitError } from '../exit.ts';
import { AT, findPointInTime } from '../point-in-time.ts';
import { printRecord, printResult, writeRaw, writeValue } from '../output.ts';
import { printList, RECORDS, type ListLayout } from '../streams/print-list.ts';
import { readStdin } from '../streams/stdin.ts';
import { choiceOption } from '../option-values.ts';

/**
 * Returns the error for a missing key. It goes to stderr only, so `$(holdfast get key)` is empty.
 */
function notFound(key: string): ExitError {
  return rejected('not-found', `there is no key '${key}'`);
}

const CONSISTENCIES = ['linearizable', 'lease', 'local'] as const;

const TOKEN = [
  '--token <number>',
  "fail unless --session still holds the key's lock with this token",
] as const;

interface HolderFlags extends SessionFlag {
  readonly token?: string;
}

/** Converts `--session` and `--token` to the holder of a lock; undefined without `--token`. */
function holderIn(flags: HolderFlags): LockRef | undefined {
  if (flags.token === undefined) return undefined;
  const { session } = sessionFlag(flags);
  if (session === undefined)
    throw usageError('--token needs --session: `holdfast lock` prints both');
  return { session, token: numberOption('--token', flags.token) };
}

/** Changes a key, unless the holder has lost the lock of the same name. */
async function asHolder<Result>(
  registry: Registry,
  name: string,
  holder: LockRef,
  change: (ops: typeof op) => Operation<Result>,
): Promise<Result> {
  const client = await import('../../client/index.ts');
  const outcome = await registry
    .txn()
    .if(client.compare.held({ name, ...holder }))
    .then(change(client.op))
    .commit({ session: holder.session });
  if (outcome.succeeded) return outcome.results[0];
  const text = `lock '${name}' is not held with the fencing token ${holder.token}`;
  throw rejected('not-held', `${text}: acquire the lock again, and then read the key again`);
}

interface TtlFlag {
  readonly ttl?: string;
}

function ttlFlag({ ttl }: TtlFlag): TtlFlag {
  return ttl === undefined ? {} : { ttl: `${ttlOption(ttl)}ms` };
}

function addPut(program: HoldfastCommand): void {
  program
    .command('put <key> <value>')
    .description('store a value ("-" reads it from stdin), and print OK and the new revision')
    .option('--ttl <duration>', 'expire the key after this time, for example 10s or 5m')
    .option('--keep-ttl', 'keep the TTL of an existing key; --ttl is then only for a new one')
    .option('--session <id>', 'act as this session, for example as the holder of the lock')
    .option(...TOKEN)
    .option('--ephemeral', 'delete the key when the session given by --session ends')
    .examples('holdfast put config/rate 100 --ttl 10m', 'holdfast put config/tls - < tls.json')
    .action(async (key: string, value: string, options, command: Command) => {
      if (options.ephemeral === true && options.session === undefined) {
        throw usageError('--ephemeral needs --session: the key ends with that session');
      }
      const ttl = ttlFlag(options);
      const holder = holderIn(options);
      const bytes = value === '-' ? await readStdin() : value;
      await withClient(command, async ({ client, format }) => {
        const keepTtl = options.keepTtl === true;
        const terms = { ...ttl, keepTtl, ephemeral: options.ephemeral === true };
        const record =
          holder === undefined
            ? await client.registry.put(key, bytes, { ...terms, ...sessionFlag(options) })
            : await asHolder(client.registry, key, holder, (ops) => ops.put(key, bytes, terms));
        printRecord(format, record, `OK ${record.modRevision}`);
      });
    });
}

function addGet(program: HoldfastCommand): void {
  program
    .command('get <key>')
    .description('print only the value; exit 1 when there is no such key')
    .option('--raw', 'print the exact bytes of the value, without a trailing newline')
    .option('--revision <number>', 'read the value as of this revision')
    .option(...AT)
    .option('--consistency <level>', CONSISTENCIES.join(', '), 'linearizable')
    .notes(`
linearizable returns everything acknowledged before the read began. lease does so too as long as
clocks run at about the same rate, and contacts fewer nodes. local returns the state of the
connected node, which may be stale.`)
    .examples(
      'rate=$(holdfast get config/rate)',
      'holdfast get config/rate -w json',
      'holdfast get config/rate --at 5m',
      'holdfast get logo.png --raw > logo.png',
    )
    .action(async (key: string, options, command: Command) => {
      const consistency = choiceOption('--consistency', CONSISTENCIES, options.consistency);
      if (options.raw === true && globalFormat(command) !== 'simple') {
        throw usageError('--raw prints the value alone: give it without -w');
      }
      if (options.revision !== undefined && options.at !== undefined) {
        throw usageError('get takes --revision or --at, not both');
      }
      const given =
        options.revision === undefined ? 0 : numberOption('--revision', options.revision);
      await withClient(command, async ({ client, format }) => {
        const { revision = given } = (await findPointInTime(client.registry, options.at)) ?? {};
        const record = await client.registry.get(key, { consistency, revision });
        if (record === undefined) throw notFound(key);
        if (options.raw === true) await writeRaw(record.value);
        else if (format === 'simple') await writeValue(record.value);
        else printRecord(format, record, '');
      });
    });
}

interface DeleteOptions extends HolderFlags {
  readonly prefix?: boolean;
}

function addDelete(program: HoldfastCommand): void {
  program
    .command('delete <key>')
    .alias('del')
    .description('remove a key; exit 1 when there is no such key')
    .option('--session <id>', 'act as this session, for example as the holder of the lock')
    .option(...TOKEN)
    .option(
      '--prefix',
      'remove every key with this prefix in one revision, and print how many were removed',
    )
    .examples('holdfast delete config/rate', 'holdfast delete config/ --prefix')
    .action(async (key: string, options: DeleteOptions, command: Command) => {
      const holder = holderIn(options);
      if (holder !== undefined && options.prefix === true) {
        throw usageError('--token is for the key of one lock: give it without --prefix');
      }
      await withClient(command, async ({ client, format }) => {
        if (options.prefix === true) {
          const deleted = await client.registry.deletePrefix(key, sessionFlag(options));
          printResult(format, { deleted }, String(deleted));
          return;
        }
        const record =
          holder === undefined
            ? await client.registry.delete(key, sessionFlag(options))
            : await asHolder(client.registry, key, holder, (ops) => ops.delete(key));
        if (record === undefined) throw notFound(key);
        printRecord(format, record, 'OK');
      });
    });
}

function addIncrement(program: HoldfastCommand): void {
  program
    .command('increment <key> [by]')
    .description('add to a whole number, 1 by default, and print the sum; no key counts as 0')
    .option('--ttl <duration>', 'if this creates the key, expire it after this time')
    .option('--session <id>', 'act as this session, for example as the holder of the lock')
    .examples('holdfast increment tries/ada --ttl 1m', 'holdfast increment stock/7 -2')
    .action(async (key: string, by = '1', flags: SessionFlag & TtlFlag, command: Command) => {
      if (!/^-?\d+$/.test(by)) throw usageError(`increment takes a whole number, not '${by}'`);
      const terms = { ...ttlFlag(flags), ...sessionFlag(flags) };
      await withClient(command, async ({ client, format }) => {
        const sum = await client.registry.increment(key, Number(by), terms);
        printResult(format, { sum }, String(sum));
      });
    });
}

function addExpire(program: HoldfastCommand): void {
  program
    .command('expire <key> <ttl>')
    .description('give a key a new TTL; exit 1 when there is no such key')
    .option('--session <id>', 'act as this session, for example as the holder of the lock')
    .examples('holdfast expire logins/7 30m')
    .action(async (key: string, ttl: string, flags: SessionFlag, command: Command) => {
      const ttlMs = ttlOption(ttl, 'expire');
      await withClient(command, async ({ client, format }) => {
        const exists = await client.registry.expire(key, `${ttlMs}ms`, sessionFlag(flags));
        if (!exists) throw notFound(key);
        printResult(format, { key, ttlMs }, 'OK');
      });
    });
}

function addPersist(program: HoldfastCommand): void {
  program
    .command('persist <key>')
    .description("remove a key's TTL; exit 1 when there is no such key")
    .option('--session <id>', 'act as this session, for example as the holder of the lock')
    .examples('holdfast persist config/rate')
    .clientAction(async ({ client, format }, key: string, options: SessionFlag) => {
      const record = await client.registry.persist(key, sessionFlag(options));
      if (record === undefined) throw notFound(key);
      printRecord(format, record, 'OK');
    });
}

function addList(program: HoldfastCommand): void {
  program
    .command('list [prefix]')
    .alias('ls')
    .description('print keys and values under a prefix, in key order, as of one revision')
    .option('--limit <count>', 'print at most this many')
    .option('--end <key>', 'only keys below this one')
    .option('--descending', 'print the last key first')
    .option('--keys-only', 'print keys without values')
    .option('--count', 'print only the number of keys')
    .option('--consistency <level>', CONSISTENCIES.join(', '), 'linearizable')
    .examples('holdfast list config/ -w table', 'holdfast list users/ --keys-only --limit 10')
    .action(async (prefix: string | undefined, options, command: Command) => {
      const limit =
        options.limit === undefined ? {} : { limit: numberOption('--limit', options.limit) };
      const descending = options.descending === true;
      const consistency = choiceOption('--consistency', CONSISTENCIES, options.consistency);
      const keysOnly = options.keysOnly === true;
      await withClient(command, async ({ client, format }) => {
        const wanted = {
          prefix: prefix ?? '',
          ...(options.end === undefined ? {} : { end: options.end }),
        };
        if (options.count === true) {
          const count = await client.registry.count({ ...wanted, consistency });
          printResult(format, { count }, String(count));
          return;
        }
        const records = client.registry.records({
          ...wanted,
          ...limit,
          consistency,
          keysOnly,
          descending,
        });
        await printList(format, records, keysOnly ? KEYS : LISTED);
      });
    });
}

/** The layout of `list`. In JSON too, each record has its own line. */
const LISTED: ListLayout<RegistryRecord> = { ...RECORDS, separator: ',\n ' };
const KEYS: ListLayout<RegistryRecord> = { ...LISTED, lines: ({ key }) => [[key]] };

export function addKeyCommands(program: HoldfastCommand): void {
  addPut(program);
  addGet(program);
  addDelete(program);
  addList(program);
  addIncrement(program);
  addExpire(program);
  addPersist(program);
}
