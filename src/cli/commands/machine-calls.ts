/** The commands that call one state machine: query, propose, watch, retry, discard and accept. */
import type { Command } from 'commander';
import { messageOf, printable } from '../../base/index.ts';
import type { MachineInspector } from '../../client/machines/inspector.ts';
import { numberOption, limitOption, type HoldfastCommand } from '../context.ts';
import { rejected, usageError } from '../exit.ts';
import { itemsOf, jsonText, withConsistency, withMachine } from '../machines/machine-context.ts';
import { printJson, printLine, printResult, printText, table, type Format } from '../output.ts';
import { readStdin } from '../streams/stdin.ts';
import { printEvents } from '../streams/print-events.ts';
import type { MachineEvent } from '../../client/index.ts';

/** Reads the JSON of an argument, or of stdin for `-`. */
async function jsonArgument(what: string, argument: string): Promise<unknown> {
  // `TextDecoder` drops a byte order mark, which is not valid JSON.
  const text = argument === '-' ? new TextDecoder().decode(await readStdin()) : argument;
  try {
    return JSON.parse(text, (_, value: unknown) => {
      if (value === Infinity || value === -Infinity) throw new RangeError('a number is too large');
      return value;
    });
  } catch (error) {
    const example = 'quote it for the shell, such as \'{"seat":"12A"}\' or \'"text"\'';
    const remedy = error instanceof SyntaxError ? example : 'use a smaller value, or a string';
    throw usageError(`the ${what} is not valid JSON (${messageOf(error)}): ${remedy}`);
  }
}

/**
 * Prints what a state machine returned. The simple format prints only `result`, for use in pipes,
 * or the argument `none` if there is no result.
 */
function printReturned(
  format: Format,
  returned: { readonly result: unknown; readonly revision: number },
  none: string,
): void {
  const { result, revision } = returned;
  if (format === 'table') printText(table(['result', 'revision'], [[jsonText(result), revision]]));
  else printResult(format, { ...returned, result: result ?? null }, jsonText(result) ?? none);
}

function addQuery(machine: HoldfastCommand): void {
  withConsistency(machine.command('query <machine> [json]'))
    .description("print what the machine's `query` returns; - reads the request from stdin")
    .examples('holdfast machine query seats', `holdfast machine query orders '{"id":7}'`)
    .action(async (name: string, json: string | undefined, _flags: object, command: Command) => {
      const request = json === undefined ? undefined : await jsonArgument('query', json);
      await withMachine(command, name, async (inspector, format) => {
        printReturned(format, await inspector.query(request), 'null');
      });
    });
}

function addPropose(machine: HoldfastCommand): void {
  machine
    .command('propose <machine> <json>')
    .description('apply one command and print its result; - reads the command from stdin')
    .notes(`
A node checks the command with the machine's schema, and encodes it with its codec.`)
    .examples(`holdfast machine propose seats '{"seat":"12A","name":"Ann"}'`)
    .action(async (name: string, json: string, _flags: object, command: Command) => {
      const given = await jsonArgument('command', json);
      const propose = async (inspector: MachineInspector, format: Format): Promise<void> =>
        printReturned(format, await inspector.propose(given), 'OK');
      await withMachine(command, name, propose, { exactlyOnce: true });
    });
}

interface WatchFlags {
  readonly topic?: string;
  readonly from?: string;
  readonly count?: string;
}

function addWatch(machine: HoldfastCommand): void {
  machine
    .command('watch <machine>')
    .description('print the events that a machine emits, until Ctrl-C')
    .option('--topic <topic>', 'only the events under this topic')
    .option('--from <revision>', 'start at this revision instead of the next one')
    .option('--count <events>', 'stop after this many events')
    .examples('holdfast machine watch orders --topic trades -w json')
    .action(async (name: string, flags: WatchFlags, command: Command) => {
      const count = limitOption('--count', flags.count);
      const options = {
        ...(flags.topic !== undefined && { topic: flags.topic }),
        ...(flags.from !== undefined && { from: numberOption('--from', flags.from) }),
      };
      await withMachine(command, name, async ({ raw }, format) => {
        const print = ({ revision, topic, event }: MachineEvent): void => {
          if (format === 'json') printJson({ revision, topic, event });
          else printLine(`${revision}\t${printable(topic) || '-'}\t${jsonText(event)}`);
        };
        await printEvents((signal) => raw.watch({ ...options, signal }), print, count);
      });
    });
}

const SETTLEMENTS = {
  retry: { done: 'retried', help: 'run dead letters again, with the same ids and attempts reset' },
  discard: { done: 'discarded', help: 'delete dead letters' },
} as const;

/** With `--all`, the number of dead letter ids in each request. */
const BATCH = 500;

/**
 * Retries or discards all dead letters, and returns their number. The list is paged by id, so a
 * dead letter that fails again meanwhile is not processed twice.
 */
async function settleAll(
  inspector: MachineInspector,
  action: keyof typeof SETTLEMENTS,
): Promise<number> {
  let count = 0;
  const ids: string[] = [];
  for await (const { id } of itemsOf((page) => inspector.deadLetters(page))) {
    if (ids.push(id) === BATCH) count += await inspector.backlog[action](ids.splice(0));
  }
  return count + (await inspector.backlog[action](ids));
}

function addSettlement(machine: HoldfastCommand, action: keyof typeof SETTLEMENTS): void {
  const { done, help } = SETTLEMENTS[action];
  machine
    .command(`${action} <machine> [ids...]`)
    .description(help)
    .option('--all', 'every dead letter of the machine')
    .notes(`
Exit code: 1 if an id is not that of a dead letter; the others are ${done} all the same.`)
    .examples(`holdfast machine ${action} jobs 1207/1`, `holdfast machine ${action} jobs --all`)
    .action(async (name: string, given: string[], { all }: { all?: true }, command: Command) => {
      const ids = [...new Set(given)];
      const list = `\`holdfast machine dead-letters ${name}\``;
      if ((all === true) === ids.length > 0)
        throw usageError(`give either ids from ${list}, or --all`);
      const settle = async (inspector: MachineInspector, format: Format): Promise<void> => {
        const count = await (all ? settleAll(inspector, action) : inspector.backlog[action](ids));
        printResult(format, { machine: name, [done]: count }, `${count} ${done}`);
        if (count >= ids.length) return;
        const missing = `no dead letter for ${ids.length - count} of ${ids.length} ids`;
        throw rejected('not-found', `${missing}: see ${list}`);
      };
      await withMachine(command, name, settle, { exactlyOnce: true });
    });
}

function addAccept(machine: HoldfastCommand): void {
  machine
    .command('accept <machine>')
    .description('make nodes that have diverged serve the machine again, with their current state')
    .option('--revision <number>', 'first raise the revision, and so all later tokens, to this')
    .notes(`
This repairs nothing: each node keeps its current state. First inspect the state with
\`holdfast machine show\`, and compare the nodes with \`holdfast verify\`. If they reject keys,
revisions and fencing tokens continue from the date, and history is compacted. Below cluster level 6
tokens may repeat instead, unless --revision is just above the highest that resources have seen.`)
    .examples('holdfast machine accept seats')
    .action(async (name: string, flags: { readonly revision?: string }, command: Command) => {
      const revision =
        flags.revision === undefined ? 0 : numberOption('--revision', flags.revision);
      await withMachine(command, name, async ({ raw }, format) => {
        await raw.accept({}, revision);
        printResult(format, { machine: name, accepted: true }, 'OK');
      });
    });
}

export function addMachineCalls(machine: HoldfastCommand): void {
  addQuery(machine);
  addPropose(machine);
  addWatch(machine);
  addSettlement(machine, 'retry');
  addSettlement(machine, 'discard');
  addAccept(machine);
}
