import { HoldfastError, isPromise } from '../base/index.ts';
import { unawaited } from '../system/index.ts';
import type { RawMachineCommand } from '../client/index.ts';
import { encodeCommand } from './messages.ts';
import type { StateMachineOptions } from './options.ts';
import { checkedBy } from './schema.ts';

/**
 * Validates a command with its schema, and encodes the schema's output. It works synchronously
 * unless the schema is asynchronous, since the caller may modify the command as soon as this
 * returns.
 */
export function requestOf<S extends object, I, C, R, Q, A, E, V>(
  { command: schema, codec, needs, version = 1 }: StateMachineOptions<S, I, C, R, Q, A, E, V>,
  command: I,
): RawMachineCommand | Promise<RawMachineCommand> {
  const encoded = (value: C): RawMachineCommand => {
    const body = encodeCommand(value, codec);
    return { body, needs: checkMinVersion(unawaited('`needs`', needs?.(value)) ?? 1, version) };
  };
  // Without a schema, a command is proposed unchanged.
  const checked = schema === undefined ? (command as unknown as C) : checkedBy(schema, command);
  return isPromise(checked) ? checked.then(encoded) : encoded(checked);
}

function checkMinVersion(needs: number, version: number): number {
  if (Number.isSafeInteger(needs) && needs >= 1 && needs <= version) return needs;
  const rule = `it must be a whole number from 1 to the definition's version, which is ${version}`;
  const text = `the state machine's function \`needs\` returned ${String(needs)}: ${rule}`;
  throw new HoldfastError('invalid-argument', text);
}
