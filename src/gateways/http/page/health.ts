/** The state of the cluster in a few words: the headline of the page, and what needs attention. */
import type { ClusterView, NodeView, SessionUse } from './data.ts';
import { countText, lineText, plural } from './text.ts';

export type Severity = 'good' | 'warn' | 'bad';

export interface Headline {
  readonly severity: Severity;
  readonly title: string;
  readonly sentence: string;
}

/** From this share of its memory on, a node's state counts as nearly full. */
const NEARLY_FULL = 0.85;
/**
 * A node is reported when it lags more than this many log entries. A busy follower lags a few
 * hundred.
 */
const FAR_BEHIND = 10_000;

export function headlineOf(view: ClusterView): Headline {
  const headline = withBackups(presentHeadline(view), view);
  const recovery = view.replicas?.recovery;
  if (recovery === undefined) return headline;
  const sentence = `${headline.sentence} Note: ${lineText(recovery)}.`;
  if (headline.severity !== 'good') return { ...headline, sentence };
  return { severity: 'warn', title: 'The cluster was recovered', sentence };
}

function withBackups(headline: Headline, { backups }: ClusterView): Headline {
  if (backups === undefined) return headline;
  const { state, last } = backups;
  const why = state === 'working' ? 'Backups are on' : "The leader's log says why backups fail";
  const sentence = `${headline.sentence} ${why}; ${last}.`;
  if (state === 'taken') return { severity: 'bad', title: 'Two clusters', sentence };
  if (state === 'working' || headline.severity !== 'good') return { ...headline, sentence };
  return { severity: 'warn', title: 'Backups fail', sentence };
}

function presentHeadline(view: ClusterView): Headline {
  const { replicas } = view;
  if (replicas === undefined) return nodesHeadline(view);
  const { all, wantedVoters, waitsFor, otherCluster } = replicas;
  const node = lineText(view.node);
  if (otherCluster !== '') {
    const harm =
      'The two share neither data nor locks. If that address belongs to another service, correct ' +
      'discovery. Otherwise choose the cluster whose data you keep, and stop all replicas of the ' +
      'other.';
    return {
      severity: 'bad',
      title: 'Two clusters',
      sentence: `${lineText(otherCluster)}. ${harm}`,
    };
  }
  if (waitsFor !== '') {
    return {
      severity: 'warn',
      title: `${node} is not ready`,
      sentence: `Reason: ${lineText(waitsFor)}.`,
    };
  }
  if (view.isSpare === true) {
    const spare = 'It holds no data, and waits in reserve until the cluster needs another member.';
    if (view.leader !== undefined) {
      const sentence = `${spare} Open the page of a voter for keys, locks and sessions.`;
      return { severity: 'good', title: `${node} is a spare`, sentence };
    }
    const sentence = `${spare} Check that the voters run, and that this replica can reach them.`;
    return { severity: 'bad', title: `${node} is a spare, and knows no leader`, sentence };
  }
  const headline = nodesHeadline(view);
  const voters = all.filter(({ role }) => role === 'voter').length;
  if (headline.severity !== 'good' || voters >= wantedVoters) return headline;
  const title = `Only ${voters} of ${wantedVoters} voters`;
  return { severity: 'warn', title, sentence: `${headline.sentence} Start more replicas.` };
}

function nodesHeadline(view: ClusterView): Headline {
  const voters = view.nodes.filter(({ role }) => role !== 'learner');
  const lost = view.nodes.filter(({ reachable }) => !reachable);
  const responding = voters.filter(({ reachable }) => reachable).length;
  const majority = Math.floor(voters.length / 2) + 1;
  const leader = view.nodes.find(({ id }) => id === view.leader);
  if (view.removed === true) {
    const sentence = 'Its cluster continues without it. Open the page of another node.';
    return {
      severity: 'warn',
      title: `${lineText(view.node)} was removed from the cluster`,
      sentence,
    };
  }
  if (leader === undefined) {
    const why =
      responding < majority
        ? `${responding} of ${voters.length} voters can be reached; a quorum needs ${majority}. ` +
          'Start the others, or check the network.'
        : 'An election is under way.';
    return { severity: 'bad', title: 'No leader', sentence: `No writes are possible. ${why}` };
  }
  const leads = `${lineText(leader.id)} is the leader in term ${countText(leader.term)}.`;
  if (lost.length > 0) {
    const title = `${namesOf(lost)} ${lost.length === 1 ? 'does' : 'do'} not respond`;
    const spare = responding - majority;
    const rest =
      spare > 0
        ? `${plural(spare, 'more node')} may fail.`
        : 'If one more node fails, no writes are possible.';
    return {
      severity: 'warn',
      title,
      sentence: `${leads} The cluster is still available. ${rest}`,
    };
  }
  const ill = view.nodes.filter((node) => problemOf(node, view.nodes) !== '');
  if (ill.length > 0) {
    const title = `${namesOf(ill)} ${ill.length === 1 ? 'needs' : 'need'} attention`;
    return { severity: 'warn', title, sentence: leads };
  }
  if (view.sessionUse !== undefined) return sessionsHeadline(view.sessionUse);
  const { nearLimits = [] } = view;
  if (nearLimits.length > 0) {
    const sentence =
      `${nearLimits.map(lineText).join(', ')}. Requests beyond a limit are rejected. Raise that ` +
      'of a user with "holdfast user limit", and that of a prefix with "holdfast quota set". ' +
      'Work off a queue, or discard its dead letters. A full heap needs more memory.';
    return { severity: 'warn', title: 'Some limits are nearly reached', sentence };
  }
  const title =
    view.nodes.length === 1 ? 'The node is healthy' : `All ${view.nodes.length} nodes are healthy`;
  return { severity: 'good', title, sentence: leads };
}

function sessionsHeadline({ open, limit, most }: SessionUse): Headline {
  const isFull = open >= limit;
  const owner =
    most === undefined
      ? ''
      : `, ${countText(most.sessions)} of them by ${lineText(most.name)} on ${lineText(most.host)}`;
  const next = isFull
    ? 'No client can acquire a lock.'
    : 'At the limit, no client can acquire a lock.';
  return {
    severity: isFull ? 'bad' : 'warn',
    title: isFull ? 'All sessions are in use' : 'Sessions are nearly used up',
    sentence:
      `${countText(open)} of ${countText(limit)} sessions are open${owner}. ${next} ` +
      'Look for a program that never closes its sessions, or raise maxSessions.',
  };
}

function namesOf(nodes: readonly NodeView[]): string {
  return nodes.map(({ id }) => lineText(id)).join(', ');
}

/** Returns how many of the cluster's committed log entries the node has not applied yet. */
export function entriesBehind(node: NodeView, nodes: readonly NodeView[]): number {
  const committed = Math.max(0, ...nodes.map(({ commitIndex }) => commitIndex));
  return Math.max(0, committed - node.appliedIndex);
}

/** What is wrong with a node; '' if nothing is. */
export function problemOf(node: NodeView, nodes: readonly NodeView[]): string {
  if (!node.reachable) return node.problem ?? 'does not respond';
  if (node.unhealthy !== undefined && node.unhealthy !== '') return node.unhealthy;
  const behind = entriesBehind(node, nodes);
  if (behind > FAR_BEHIND) return `is ${plural(behind, 'entry', 'entries')} behind`;
  const { stateBytes = 0, stateLimitBytes } = node;
  if (stateLimitBytes !== undefined && stateBytes > stateLimitBytes * NEARLY_FULL) {
    const share = Math.round((stateBytes / stateLimitBytes) * 100);
    return `uses ${share} % of its memory limit for the state: delete keys, or add memory`;
  }
  return node.certificate ?? '';
}
