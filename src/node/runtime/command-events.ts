/**
 * Publishes a command's progress on this node to `node:diagnostics_channel`. Without a subscriber
 * each of these functions costs one comparison.
 */
import { channel } from 'node:diagnostics_channel';
import { publishGuarded } from '../../system/index.ts';
import type { Entry } from '../../raft/index.ts';
import type { Runtime } from './runtime.ts';

/**
 * What the channels `holdfast:command:received`, `:appended` and `:committed` publish. A caller's
 * command is received at one node, appended by the leader, and committed on each node.
 */
export interface CommandEvent {
  /** The id of the node. */
  readonly node: string;
  /** The command as it was proposed: the same bytes in all events, also on other nodes. */
  readonly command: Uint8Array;
  /** The command's log index, which batched commands share; absent before it is appended. */
  readonly index?: number;
  readonly term?: number;
}

const received = channel('holdfast:command:received');
const appended = channel('holdfast:command:appended');
const committed = channel('holdfast:command:committed');

type Publisher = Pick<Runtime, 'id' | 'joinedIn' | 'sentAs'>;

/** The commands in one log entry. */
function partsOf({ joinedIn, sentAs }: Publisher, command: Uint8Array): readonly Uint8Array[] {
  return joinedIn?.(command) ?? [sentAs?.(command) ?? command];
}

export function commandReceived(node: Publisher, whole: Uint8Array): void {
  if (!received.hasSubscribers) return;
  for (const command of partsOf(node, whole)) {
    publishGuarded(received, { node: node.id, command } satisfies CommandEvent);
  }
}

/** The first `count` of these commands were appended, from `firstIndex` on. */
export function commandsAppended(
  node: Publisher,
  commands: readonly Uint8Array[],
  { firstIndex, term, count }: { firstIndex: number; term: number; count: number },
): void {
  if (!appended.hasSubscribers) return;
  for (let i = 0; i < count; i++) {
    for (const command of partsOf(node, commands[i]!)) {
      const event: CommandEvent = { node: node.id, command, index: firstIndex + i, term };
      publishGuarded(appended, event);
    }
  }
}

export function entriesCommitted(node: Publisher, entries: readonly Entry[]): void {
  if (!committed.hasSubscribers) return;
  for (const { type, data, index, term } of entries) {
    if (type !== 'command') continue;
    for (const command of partsOf(node, data)) {
      publishGuarded(committed, { node: node.id, command, index, term } satisfies CommandEvent);
    }
  }
}
