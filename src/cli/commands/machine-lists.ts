/** The commands that list what a machine holds: its state, timers, effects, dead letters. */
import type { Command } from 'commander';
import type { DeadLetter, MachineTimer } from '../../client/machines/backlog.ts';
import type {
  EffectItem,
  Page,
  PageRequest,
  StateItem,
  StateProperty,
} from '../../client/machines/inspection.ts';
import type { MachineInspector } from '../../client/machines/inspector.ts';
import { limitOption, type HoldfastCommand } from '../context.ts';
import { itemsOf, jsonText, withConsistency, withMachine } from '../machines/machine-context.ts';
import { layoutOf, printList, type ListLayout } from '../streams/print-list.ts';

export interface ListFlags {
  readonly limit?: string;
}

/** Formats a time in ISO 8601, or as a number if a timer was set beyond the range of `Date`. */
export function isoText(ms: number | undefined): string | undefined {
  return ms === undefined ? undefined : (new Date(ms).toJSON() ?? String(ms));
}

const PROPERTIES = layoutOf<StateProperty>(['property', 'type', 'content'], (property) => {
  const { name, type, bytes, entries, value } = property;
  if (entries !== undefined) return [name, type, `entries=${entries} bytes=${bytes}`];
  return [name, type, jsonText(value) ?? `bytes=${bytes}`];
});

const ENTRIES: ListLayout<StateItem> = {
  ...layoutOf(['key', 'value'], ({ key, value }) => [jsonText(key), jsonText(value)]),
  lines: ({ key, value }) => [(key === undefined ? [value] : [key, value]).map(jsonText)],
};

const TIMERS = layoutOf<MachineTimer<unknown>>(
  ['id', 'next', 'rule', 'command', 'attempts', 'error'],
  ({ id, next, cron, timeZone, command, attempts, error }) => {
    const rule = cron === undefined ? undefined : `${cron} ${timeZone}`;
    return [id, isoText(next), rule, jsonText(command), attempts, error];
  },
);

const EFFECTS = layoutOf<EffectItem>(
  ['id', 'since', 'effect', 'attempts', 'error'],
  ({ id, date, effect, attempts = 0, error }) => {
    return [id, isoText(date), jsonText(effect), attempts, error];
  },
);

const DEAD_LETTERS = layoutOf<DeadLetter<unknown, unknown>>(
  ['id', 'type', 'failed at', 'content', 'attempts', 'error'],
  (letter) => {
    const { id, type, failedAt, attempts, error } = letter;
    const content = letter.type === 'effect' ? letter.effect : letter.command;
    return [id, type, isoText(failedAt), jsonText(content), attempts, error];
  },
);

export function listCommand(
  parent: HoldfastCommand,
  usage: string,
  description: string,
): HoldfastCommand {
  const command = parent.command(usage).description(description);
  return withConsistency(command.option('--limit <count>', 'print at most this many'));
}

function addShow(machine: HoldfastCommand): void {
  listCommand(
    machine,
    'show <machine> [property]',
    "list the properties of a machine's state, or print one",
  )
    .notes(`
A map is read in pages, so entries that change meanwhile may be missed or repeated. The command
requires read permission on the machine, and the permission \`operate\`.`)
    .examples('holdfast machine show seats', 'holdfast machine show seats taken --limit 20')
    .action(
      async (name: string, property: string | undefined, flags: ListFlags, command: Command) => {
        const limit = limitOption('--limit', flags.limit);
        await withMachine(command, name, async (inspector, format) => {
          if (property === undefined) {
            await printList(format, (await inspector.properties()).slice(0, limit), PROPERTIES);
          } else {
            await printList(
              format,
              itemsOf((page) => inspector.entries(property, page), limit),
              ENTRIES,
            );
          }
        });
      },
    );
}

function addList<Item>(
  machine: HoldfastCommand,
  [list, description]: readonly [string, string],
  read: (inspector: MachineInspector, page: PageRequest) => Promise<Page<Item>>,
  layout: ListLayout<Item>,
): void {
  listCommand(machine, `${list} <machine>`, description)
    .examples(`holdfast machine ${list} nightly -w table`)
    .action(async (name: string, flags: ListFlags, command: Command) => {
      const limit = limitOption('--limit', flags.limit);
      await withMachine(command, name, (inspector, format) =>
        printList(
          format,
          itemsOf((page) => read(inspector, page), limit),
          layout,
        ),
      );
    });
}

export function addMachineLists(machine: HoldfastCommand): void {
  addShow(machine);
  const timers = ['timers', 'list the pending timers and schedules'] as const;
  addList(machine, timers, (one, page) => one.timers(page), TIMERS);
  const effects = ['effects', 'list the pending effects, oldest first'] as const;
  addList(machine, effects, (one, page) => one.effects(page), EFFECTS);
  const letters = ['dead-letters', 'list the timers and effects that failed permanently'] as const;
  addList(machine, letters, (one, page) => one.deadLetters(page), DEAD_LETTERS);
}
