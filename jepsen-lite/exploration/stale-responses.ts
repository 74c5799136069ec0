/**
 * Responses to a candidacy or leadership that is over. They must have no effect, whenever they
 * arrive. So each is delivered as soon as it becomes stale, rather than in every possible order,
 * which eliminates most states.
 */
import type { Message, Role } from '../../src/raft/index.ts';
import { hold, RuleBroken } from './finding.ts';
import type { NodeView } from './node-view.ts';
import type { Nodes } from './nodes.ts';

/**
 * For each type of response, the only role that awaits it. A node has that role at most once per
 * term.
 */
const WAITING: Partial<Record<Message['type'], Role>> = {
  voteResponse: 'candidate',
  appendResponse: 'leader',
  heartbeatResponse: 'leader',
};

function isOver(message: Message, { term, role }: NodeView): boolean {
  if (message.type === 'preVoteResponse') return message.granted && message.term <= term;
  const waiting = WAITING[message.type];
  if (waiting === undefined) return false;
  return message.term < term || (message.term === term && role !== waiting);
}

/**
 * Whether the message is a stale response that can be dropped. Throws `RuleBroken` if delivering it
 * would have any effect on the receiver.
 */
export function isStaleResponse(nodes: Nodes, message: number, receiver: number): boolean {
  const view = nodes.view(receiver);
  const response = nodes.message(message);
  if (!isOver(response, view)) return false;
  const { node, sent, finding } = nodes.after(receiver, 'message', message);
  if (finding !== undefined) throw new RuleBroken(finding.check, finding.message);
  hold(node === receiver && sent.length === 0, 'late-answer', () => {
    const late = `a late ${response.type} of term ${response.term} from ${response.from}`;
    return `${late} has changed ${view.id} in term ${view.term}`;
  });
  return true;
}
