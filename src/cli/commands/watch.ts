/**
 * The command watch: prints changes as they are committed, across changes of leader, until
 * interrupted.
 */
import type { Command } from 'commander';
import { printable } from '../../base/index.ts';
import type { Watch, WatchEvent, WatchOptions, WatchProgress } from '../../client/index.ts';
import { numberOption, withClient, limitOption, type HoldfastCommand } from '../context.ts';
import { usageError } from '../exit.ts';
import { printJson, printLine, recordJson, valueForPeople } from '../output.ts';
import { printEvents } from '../streams/print-events.ts';
import { choiceOption } from '../option-values.ts';

type Item = WatchEvent | WatchProgress;

interface Flags {
  readonly from?: string;
  readonly range?: readonly string[];
  readonly events?: string;
  readonly previous?: boolean;
  readonly progress?: boolean;
  readonly count?: string;
}

function jsonOf(item: Item): Record<string, unknown> {
  if (item.type === 'progress') return { type: item.type, revision: item.revision };
  const { type, revision, cause, key, record, previous } = item;
  return {
    type,
    revision,
    cause,
    key,
    record: type === 'put' ? recordJson(record) : null,
    previous: previous === undefined ? null : recordJson(previous),
  };
}

function lineOf(item: Item): string {
  if (item.type === 'progress') return `${item.revision}\tPROGRESS`;
  const { type, revision, cause, key, record, previous } = item;
  const value = type === 'put' ? `\t${valueForPeople(record.value)}` : '';
  const was = previous === undefined ? '' : `\twas ${valueForPeople(previous.value)}`;
  const why = cause === 'request' ? '' : `\t(${cause})`;
  return `${revision}\t${type.toUpperCase()}\t${printable(key)}${value}${was}${why}`;
}

function watchOptions(prefix: string | undefined, flags: Flags): WatchOptions {
  const { range, events } = flags;
  if (prefix !== undefined && range !== undefined) {
    throw usageError('watch takes a prefix or --range, not both');
  }
  if (range !== undefined && range.length > 2) {
    throw usageError('--range takes a first key and an optional exclusive end key');
  }
  const [start, end] = range ?? [];
  return {
    ...(prefix === undefined ? {} : { prefix }),
    ...(start === undefined ? {} : { start }),
    ...(end === undefined ? {} : { end }),
    ...(events === undefined
      ? {}
      : { events: choiceOption('--events', ['put', 'delete'], events) }),
    ...(flags.from === undefined ? {} : { from: numberOption('--from', flags.from) }),
    previous: flags.previous === true,
  };
}

/** Yields the revision at which the watch has started, and then its items. */
async function* withStart(watch: Watch<Item>): AsyncGenerator<Item> {
  await using open = watch;
  yield { type: 'progress', ...(await open.started) };
  yield* open;
}

export function addWatchCommand(program: HoldfastCommand): void {
  program
    .command('watch [prefix]')
    .description('print changes under a prefix as they are committed; Ctrl-C stops')
    .option('--from <revision>', 'start at this revision instead of the next one')
    .option(
      '--range <keys...>',
      'watch from the first key up to, but not including, the second (if given)',
    )
    .option('--events <type>', 'print only events of this type: put or delete')
    .option('--previous', 'also print the previous values')
    .option('--progress', 'also print the revision up to which all events were printed')
    .option('--count <lines>', 'stop after this many events and progress lines')
    .notes(`
A line has the revision, PUT or DELETE, the key, and the new value. To resume a watch, set --from to
the revision after the last one printed; by default the history covers 10 minutes. With --progress a
watch prints its starting revision, and its position after every 10,000 revisions without an
event.`)
    .examples(
      'holdfast watch config/',
      'holdfast watch config/ --from 120 --progress -w json',
      'holdfast watch --range users/a users/n --events delete --previous',
    )
    .action(async (prefix: string | undefined, flags: Flags, command: Command) => {
      const options = watchOptions(prefix, flags);
      const count = limitOption('--count', flags.count);
      // With --from, past events follow at once, so the initial progress line does not count toward
      // --count.
      const uncounted = flags.progress === true && flags.from !== undefined ? 1 : 0;
      await withClient(command, async ({ client: { registry }, format }) => {
        const open = (signal: AbortSignal): AsyncIterable<Item> =>
          flags.progress === true
            ? withStart(registry.watch({ ...options, signal, progress: true }))
            : registry.watch({ ...options, signal, progress: false });
        const print = (item: Item): void =>
          format === 'json' ? printJson(jsonOf(item)) : printLine(lineOf(item));
        await printEvents(open, print, count + uncounted);
      });
    });
}
