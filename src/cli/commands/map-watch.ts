/** The command map watch: prints a map's changes as they are committed, until interrupted. */
import type { Command } from 'commander';
import { printable } from '../../base/index.ts';
import type { MapEvent } from '../../client/index.ts';
import { numberOption, withClient, limitOption, type HoldfastCommand } from '../context.ts';
import { usageError } from '../exit.ts';
import { printJson, printLine, valueForPeople, type Format, bytesJson } from '../output.ts';
import { printEvents } from '../streams/print-events.ts';

interface WatchFlags {
  readonly initial?: true;
  readonly from?: string;
  readonly count?: string;
}

function printEvent(format: Format, event: MapEvent<Uint8Array>): void {
  const { type, key, revision } = event;
  if (format === 'json') {
    printJson({
      type,
      revision,
      key,
      ...(event.type === 'put' && bytesJson('value', event.value)),
    });
    return;
  }
  const value = event.type === 'put' ? `\t${valueForPeople(event.value)}` : '';
  printLine(`${revision}\t${type.toUpperCase()}\t${printable(key)}${value}`);
}

function whereToBegin(flags: WatchFlags): { from?: number; initial?: true } {
  if (flags.from === undefined) return flags.initial === true ? { initial: true } : {};
  if (flags.initial === true) {
    throw usageError(
      '--initial and --from exclude each other: --initial starts with the current entries',
    );
  }
  return { from: numberOption('--from', flags.from) };
}

export function addMapWatch(map: HoldfastCommand): void {
  map
    .command('watch <map>')
    .description('print changes of a map as they are committed, until the map is dropped or Ctrl-C')
    .option('--initial', 'first print the existing entries, as of one revision')
    .option('--from <revision>', 'start at this revision instead of the next one')
    .option('--count <events>', 'stop after this many events')
    .examples('holdfast map watch flags --initial', 'holdfast map watch flags --from 120 -w json')
    .action(async (name: string, flags: WatchFlags, command: Command) => {
      const begin = whereToBegin(flags);
      const count = limitOption('--count', flags.count);
      await withClient(command, async ({ client, format }) => {
        const entries = client.registry.rawMap(name);
        await printEvents(
          (signal) => entries.subscribe({ ...begin, signal }),
          (event) => printEvent(format, event),
          count,
        );
      });
    });
}
