/** Decides which commands a node accepts from its clients. */
import { HoldfastError, supports, needsLevel } from '../../base/index.ts';
import {
  defaultLimits,
  levelForCommand,
  MAX_BATCH_BYTES,
  MAX_PART_BYTES,
  rightsChangeIn,
  ROOT,
} from '../../registry/index.ts';
import type { RegistryLimits, useOfCommand } from '../../registry/index.ts';
import { fitInCommand } from './command-size.ts';
import type { HandlerContext } from './handler-context.ts';
import { readCommand } from './read-command.ts';
import { errorOfRejection, tooLarge } from './request-rules.ts';

/**
 * Returns an error for a command that is too large, is not for clients, or sets unusable limits.
 * `use` is the result of `useOfCommand`.
 */
export function checkCommand(
  bytes: Uint8Array,
  use: ReturnType<typeof useOfCommand>,
  maxCommandBytes: number,
): HoldfastError | undefined {
  return (
    tooLarge('command', bytes, maxCommandBytes) ??
    (use === 'refused' ? notForClients() : undefined) ??
    (use === 'logged' ? unusableLimits(bytes, maxCommandBytes) : undefined)
  );
}

export function notForClients(): HoldfastError {
  const batch = `a batch over ${MAX_BATCH_BYTES} bytes in all or ${MAX_PART_BYTES} in one command`;
  const why = `it is malformed, or reserved for the leader, or ${batch}`;
  const remedy = "Holdfast's own client sends none of these: check the client's encoder";
  return new HoldfastError(
    'invalid-command',
    `clients cannot send this command: ${why}. ${remedy}`,
  );
}

/** Rejects new limits that allow values too long for any command. */
function unusableLimits(bytes: Uint8Array, maxCommandBytes: number): HoldfastError | undefined {
  const limits = changedLimits(bytes);
  if (limits?.maxValueBytes === undefined) return undefined;
  if (fitInCommand({ ...defaultLimits, ...limits }, maxCommandBytes)) return undefined;
  const rule = `a command has at most ${maxCommandBytes} bytes`;
  const remedy = 'restart the nodes with a larger setting maxCommandBytes first';
  return new HoldfastError('invalid-argument', `maxValueBytes is too large: ${rule}; ${remedy}`);
}

function changedLimits(bytes: Uint8Array): Partial<RegistryLimits> | undefined {
  if (!supports(levelForCommand(bytes), 'changeLimits')) return undefined;
  const command = readCommand(bytes)?.command;
  return command?.type === 'changeLimits' ? command.limits : undefined;
}

/**
 * Checks a command against the cluster's level and limits before it enters the log. The number of
 * list items is checked here only for long commands: short ones are cheap to decode, so `apply`
 * checks them. `reachable` is the level to which the leader would raise the cluster for it.
 */
export function checkForLog(
  { registry, stateMachine, checkNoWayIn }: HandlerContext,
  bytes: Uint8Array,
  reachable = 0,
): HoldfastError | undefined {
  const isClosing = registry.rights.isOpen && enablesAuthentication(bytes);
  const wayIn = isClosing ? checkNoWayIn?.() : undefined;
  if (wayIn !== undefined) return wayIn;
  const needed = levelForCommand(bytes);
  if (needed > registry.level && needed > reachable)
    return new HoldfastError('invalid-command', needsLevel(needed, registry.level));
  const rejection = bytes.length <= MAX_PART_BYTES ? undefined : registry.checkItems(bytes);
  return rejection === undefined
    ? stateMachine.leaderSide.reject(bytes, false)
    : errorOfRejection(rejection);
}

function enablesAuthentication(bytes: Uint8Array): boolean {
  if (rightsChangeIn(bytes) !== 'guests') return false;
  const command = readCommand(bytes)?.command;
  return command?.type === 'setGuest' && !command.roles.includes(ROOT.id);
}
