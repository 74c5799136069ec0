/** Describes why replicas differ, and how to fix it. */
import { unreachable } from '../../src/base/index.ts';
import type { AppliedCommand } from '../../src/node/index.ts';
import type { Explanation } from '../simulation/run-record.ts';
import { commandText } from './contents.ts';
import { differenceText } from './differences.ts';
import { isFromTimer, isMigration } from './hosted-replica.ts';
import { restoreRemedy } from './restore-remedy.ts';
import type { Cause, Circumstance } from './replica-pairs.ts';

const MAX_COMMAND = 200;
const EXAMPLE =
  'an example, found by repeating the commands on single nodes: ' +
  'other entries can differ for the same reason';
const NO_EXAMPLE =
  'other values changed nothing in this run, but nodes can get any; ' +
  'if the value never reaches the state or a result, name it in the option harmless';

/**
 * @param haveOwnModules whether each replica had its own copy of module-level variables
 * @param machine the state machine's name, if the registry hosts it
 */
export function causeText(cause: Cause, haveOwnModules: boolean, machine?: string): Explanation {
  const { circumstance, command, differences, uses } = cause;
  const whose = ownersOf(circumstance);
  const example = differences.length === 0 ? [NO_EXAMPLE] : command === undefined ? [] : [EXAMPLE];
  return {
    text: `Cause: ${machine === undefined ? '' : `in ${machine}, `}${whatOf(cause)}.`,
    details: [
      ...differences.map((difference) => differenceText(difference, whose)),
      ...example,
      ...uses.map(({ text }) => text),
      remedyOf(cause, haveOwnModules),
    ],
  };
}

function whatOf({ circumstance, command }: Cause): string {
  if (command !== undefined) return `${entryName(command)} ${effectOf(circumstance)}`;
  if (circumstance.type === 'restore') return 'a restored state is not the one that was saved';
  return `the state machine ${effectOf(circumstance)}`;
}

function entryName({ command, context }: AppliedCommand): string {
  const text = commandText(command);
  if (isMigration(context)) return text;
  const shown = text.length > MAX_COMMAND ? `${text.slice(0, MAX_COMMAND)}...` : text;
  return `entry ${context.index}, ${shown}${isFromTimer(context) ? ' from a timer' : ''},`;
}

function effectOf(circumstance: Circumstance): string {
  switch (circumstance.type) {
    case 'none':
      return 'has different effects on two replicas that got the same commands';
    case 'clock':
      return "depends on the clock of the node's machine";
    case 'chance':
      return 'depends on random numbers';
    case 'environment':
      return "depends on the environment of the node's process";
    case 'locale':
      return "depends on the locale or the time zone of the node's process";
    case 'version':
      return (
        'has another effect in the newer code, ' +
        `though version ${circumstance.earlier} is active`
      );
    case 'restore':
      return 'has another effect on a node that was restored from a snapshot';
    default:
      return unreachable(circumstance);
  }
}

/** The labels that follow each of the two differing values. */
function ownersOf(circumstance: Circumstance): readonly [string, string] {
  switch (circumstance.type) {
    case 'none':
      return ['on one', 'on the other'];
    case 'clock':
      return ['with one time', 'with another'];
    case 'chance':
      return ['with some numbers', 'with others'];
    case 'environment':
    case 'locale':
      return ['with one value', 'with another'];
    case 'version':
      return ['by the newer code', 'by the earlier'];
    case 'restore':
      return [
        'on a node that applied all commands',
        circumstance.after === undefined
          ? 'on one restored before this one'
          : `on one restored after entry ${circumstance.after}`,
      ];
    default:
      return unreachable(circumstance);
  }
}

function remedyOf(cause: Cause, haveOwnModules: boolean): string {
  const { circumstance } = cause;
  switch (circumstance.type) {
    case 'none':
      return haveOwnModules
        ? 'apply uses something else than the state, the command and the context, ' +
            'such as a file'
        : 'apply uses a variable outside of the state, which replicas of one process share: ' +
            'move it into the state';
    case 'clock':
      return 'use context.time, or beside the registry context.date: all nodes have the same';
    case 'chance':
      return 'draw before you propose, and put the number into the command';
    case 'environment':
      return 'read the value before you propose, and put it into the command';
    case 'locale':
      return (
        "use the UTC methods of dates, and name locale and time zone: ('en', { timeZone }); " +
        'if the result is the same on all nodes, name the use in the option harmless'
      );
    case 'version':
      return `let the new rule begin with: if (context.version >= ${circumstance.earlier + 1})`;
    case 'restore':
      // `after` is set for a restore in a new process, which is tried only if restores within one
      // process showed no difference.
      return restoreRemedy(cause, haveOwnModules && circumstance.after !== undefined);
    default:
      return unreachable(circumstance);
  }
}
