/** The common part of the commands that name one state machine. */
import { Option, type Command } from 'commander';
import type { Consistency } from '../../client/index.ts';
import type { Page, PageRequest } from '../../client/machines/inspection.ts';
import type { MachineInspector } from '../../client/machines/inspector.ts';
import { withClient, type ClientSetup, type HoldfastCommand } from '../context.ts';
import type { Format } from '../output.ts';

const PAGE_ITEMS = 500;

export function withConsistency(command: HoldfastCommand): HoldfastCommand {
  const help = 'local reads the state of one node in --endpoints';
  const option = new Option('--consistency <level>', help).choices(['linearizable', 'local']);
  return command.addOption(option.default('linearizable'));
}

/** Connects, and runs `body` with an inspector for the state machine `name`. */
export async function withMachine(
  command: Command,
  name: string,
  body: (inspector: MachineInspector, format: Format) => Promise<void>,
  setup?: ClientSetup,
): Promise<void> {
  const { inspectorOf } = await import('../../client/machines/inspector.ts');
  const { consistency = 'linearizable' } = command.opts<{ consistency?: Consistency }>();
  const definition = inspectorOf(name, { consistency });
  await withClient(
    command,
    ({ client, format }) => body(client.machine(definition), format),
    setup,
  );
}

/** Fetches pages lazily, as the items are consumed. */
export async function* itemsOf<Item>(
  read: (page: PageRequest) => Promise<Page<Item>>,
  limit: number = Infinity,
): AsyncGenerator<Item, undefined> {
  let after: string | undefined;
  let left = limit;
  do {
    const { items, next } = await read({ after, limit: Math.min(left, PAGE_ITEMS) });
    yield* items;
    left -= items.length;
    after = next;
  } while (after !== undefined && left > 0);
}

export function jsonText(value: unknown): string | undefined {
  return JSON.stringify(value);
}
