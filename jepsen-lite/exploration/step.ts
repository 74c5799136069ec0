/** A step of a cluster, and its description. */
import type { Message } from '../../src/raft/index.ts';
import { nameOf } from './names.ts';
import type { NodeView } from './node-view.ts';

export interface Step {
  readonly type:
    | 'message'
    | 'timeout'
    | 'command'
    | 'read'
    | 'transfer'
    | 'demote'
    | 'remove'
    | 'snapshot'
    | 'tick'
    | 'written'
    | 'crash'
    | 'lost'
    | 'cut'
    | 'joined';
  readonly node: number;
  /** The number of the message that is delivered. */
  readonly message?: number;
  readonly isRepeated?: boolean;
  /** The number of the node that a transfer, demotion or removal targets. */
  readonly to?: number;
  /**
   * Whether the writes of this step are slow, or lost in a crash. If absent, they complete at once.
   */
  readonly disk?: 'slow' | 'crash';
  /** At a crash, how many writes were pending, and how many of them completed. */
  readonly writes?: number;
  readonly kept?: number;
}

/** @param views the nodes before the step */
export function stepText(
  step: Step,
  messageOf: (message: number) => Message,
  views: readonly NodeView[],
): string {
  const name = nameOf(step.node);
  const disk = {
    slow: '; its disk is slow',
    crash: '; it crashes before this is written, and starts again',
  };
  const end = step.disk === undefined ? '' : disk[step.disk];
  const isLeader = views[step.node]!.role === 'leader';
  return `${actionText(step, name, isLeader, messageOf)}${end}`;
}

function actionText(
  step: Step,
  name: string,
  isLeader: boolean,
  messageOf: (message: number) => Message,
): string {
  const message = step.message === undefined ? '' : messageText(messageOf(step.message));
  const other = nameOf(step.to ?? 0);
  const again = step.isRepeated === true ? ', which will come again' : '';
  const texts: Readonly<Record<Step['type'], string>> = {
    message: `${name} receives ${message}${again}`,
    lost: `lost on the way to ${name}: ${message}`,
    timeout: isLeader ? `${name} sends heartbeats` : `${name} hears no leader, and campaigns`,
    command: `${name} takes a command`,
    read: `${name} is asked for a read`,
    transfer: `${name} is asked to hand over to ${other}`,
    demote: `${name} is asked to make ${other} a learner until it has caught up`,
    remove: `${name} is asked to remove ${other}`,
    snapshot: `${name} saves a snapshot, and drops the log before it`,
    tick: 'time passes for all nodes',
    written: `${name} has finished its oldest write`,
    crash: `${name} crashes, and starts again${keptText(step)}`,
    cut: `${name} is cut off from all others`,
    joined: `${name} is connected again`,
  };
  return texts[step.type];
}

function keptText({ writes = 0, kept = 0 }: Step): string {
  return writes === 0 ? '' : ` with ${kept} of ${writes} writes that were under way`;
}

/** Such as `appendRequest of term 2 from a (entries 3 to 4 after term 1, commit 2)`. */
function messageText(message: Message): string {
  const details = detailsOf(message);
  const text = `${message.type} of term ${message.term} from ${message.from}`;
  return details === '' ? text : `${text} (${details})`;
}

function detailsOf(message: Message): string {
  if ('granted' in message) return message.granted ? 'granted' : 'refused';
  if (message.type === 'preVoteRequest' || message.type === 'voteRequest') {
    return `its log ends with entry ${message.lastIndex} of term ${message.lastTerm}`;
  }
  if (message.type === 'appendRequest') {
    const terms = message.entries.map(({ term }) => term);
    const entries = terms.length === 0 ? 'no entries' : `entries of terms ${terms.join(', ')}`;
    return `${entries} after entry ${message.prevIndex}; committed: ${message.commit}`;
  }
  if (message.type === 'heartbeatRequest') return `committed: ${message.commit}`;
  if (message.type !== 'appendResponse') return '';
  const { result } = message;
  return result.type === 'accepted'
    ? `holds the log through entry ${result.matchIndex}`
    : `rejected; may agree at entry ${result.hintIndex}`;
}
