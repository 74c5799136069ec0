/** The top of the page: headline, what needs attention, nodes, and figures of the last minutes. */
import { addressOf, addressOfEntry } from './address.ts';
import type { LockView, MachineView, NodeView, PulsePoint, ReplicaView } from './data.ts';
import { entriesBehind, headlineOf, problemOf, type Headline } from './health.ts';
import type { Model } from './model.ts';
import { plot, type Series } from './plot.ts';
import { isLate, queueEntryText, renewalText } from './reasons.ts';
import {
  bytesText,
  clockText,
  countText,
  latencyText,
  lineText,
  nameText,
  plural,
  positionText,
} from './text.ts';
import { draw, find, h, type Child, type Tree } from './tree.ts';

const SPAN_MS = 10 * 60_000;
const MAX_NOTES = 4;
const ROLES: Readonly<Record<NodeView['role'], string>> = {
  leader: 'leader',
  follower: 'follower',
  candidate: 'candidate',
  preCandidate: 'candidate',
  learner: 'learner',
  joining: 'joining',
  stopped: 'stopped',
};

export function drawOverview(model: Model): void {
  const { cluster } = model;
  const { severity, title, sentence } = currentHeadline(model);
  document.title = `${title}${cluster === undefined ? '' : ` · ${lineText(cluster.clusterName)}`}`;
  find('lamp').className = `lamp ${severity}`;
  draw(find('title'), title);
  draw(find('sentence'), sentence, ...otherPages(model));
  document.body.classList.toggle('cut', model.isUnreachable);
  document.body.classList.toggle('denied', model.rejection !== '');
  if (cluster === undefined) return;
  draw(
    find('eyebrow'),
    `Holdfast · ${lineText(cluster.clusterName)} · seen from node ${lineText(cluster.node)}`,
  );
  draw(find('notes'), ...notesOf(model));
  draw(find('nodes'), ...cluster.nodes.map((node) => nodeRow(model, node)));
  const { machines = [], replicas } = cluster;
  find('replicas').hidden = replicas === undefined;
  draw(find('replica-rows'), ...(replicas?.all ?? []).map((one) => replicaRow(model, one)));
  find('machines').hidden = machines.length === 0;
  draw(find('machine-rows'), ...machines.map(machineRow));
  drawFigures(model);
}

function currentHeadline(model: Model): Headline {
  const { cluster, isUnreachable, rejection, respondedAt } = model;
  if (isUnreachable) {
    const node = cluster === undefined ? 'The node' : `Node ${lineText(cluster.node)}`;
    const stale =
      respondedAt === undefined ? '' : ` The data shown is from ${clockText(respondedAt)}.`;
    const sentence = `This page tries again every few seconds.${stale}`;
    return { severity: 'bad', title: `${node} does not respond`, sentence };
  }
  if (model.needsLogin) return { severity: 'warn', title: 'Log in', sentence: rejection };
  if (rejection !== '') {
    return { severity: 'bad', title: 'Access denied', sentence: rejection };
  }
  if (cluster === undefined) return { severity: 'warn', title: 'Connecting …', sentence: '' };
  return headlineOf(cluster);
}

/**
 * Renders links to the same view on other nodes, for when the node that served the page does not
 * respond.
 */
function otherPages({ cluster, isUnreachable, route }: Model): Child[] {
  if (!isUnreachable || cluster === undefined) return [];
  return (cluster.replicas?.all ?? cluster.nodes)
    .filter(({ id, pageUrl }) => id !== cluster.node && /^https?:\/\//.test(pageUrl ?? ''))
    .flatMap(({ id, pageUrl }, i) => [
      i === 0 ? ' The same view from ' : ', ',
      h('a', { href: `${pageUrl}${addressOf(route)}` }, `node ${lineText(id)}`),
    ]);
}

/** The warnings that an on-call operator should see. */
function notesOf({ cluster, queues }: Model): Tree[] {
  const nodes = cluster?.nodes ?? [];
  const ill = nodes.flatMap((node) => {
    const problem = problemOf(node, nodes);
    if (problem === '') return [];
    // Some messages already begin with the node's id.
    const subject = problem.startsWith(`${node.id} `) ? '' : `${node.id}: `;
    return [h('li', {}, lineText(`${subject}${problem}`))];
  });
  const blocked = queues.filter(({ holders }) => holders.some(isLate));
  const shown = blocked.slice(0, MAX_NOTES).map((lock) => {
    const address = addressOfEntry('locks', lock.name, undefined);
    return h('li', {}, h('a', { href: address }, nameText(lock.name)), `: ${blockedText(lock)}`);
  });
  const rest = blocked.length - shown.length;
  const more = rest > 0 ? [h('li', { class: 'more' }, `and ${plural(rest, 'more lock')}`)] : [];
  return [...ill, ...shown, ...more];
}

function blockedText(lock: LockView): string {
  const waiting = plural(lock.waitingCount, 'session waits', 'sessions wait');
  const late = lock.holders.find(isLate)!;
  return `${waiting} for ${queueEntryText(late)}: ${renewalText(late)}`;
}

function nodeRow(model: Model, node: NodeView): Tree {
  const { nodes, node: responding } = model.cluster!;
  const behind = entriesBehind(node, nodes);
  const state = node.stateBytes === undefined ? '–' : bytesText(node.stateBytes);
  const limit = node.stateLimitBytes === undefined ? '' : ` of ${bytesText(node.stateLimitBytes)}`;
  const problem = problemOf(node, nodes);
  const role = node.reachable ? ROLES[node.role] : 'no response';
  const tone = node.reachable ? node.role : 'lost';
  // Level 0 marks a member whose status the serving node has never received.
  const isUnknown = node.level === 0;
  return h(
    'tr',
    { class: problem === '' ? '' : 'ill' },
    h(
      'th',
      { scope: 'row' },
      h('b', {}, lineText(node.id)),
      h('span', { class: 'more' }, node.address),
    ),
    h(
      'td',
      { class: `role ${tone}` },
      role,
      h('span', { class: 'more' }, node.id === responding ? 'this page' : ''),
    ),
    h('td', { class: 'number wide' }, isUnknown ? '–' : positionText(node.term)),
    h('td', { class: 'number' }, isUnknown ? '–' : positionText(node.appliedIndex)),
    h('td', { class: 'number behind' }, node.reachable ? countText(behind) : '–'),
    h('td', { class: 'number wide' }, state, h('span', { class: 'more' }, limit)),
    h(
      'td',
      { class: 'wide' },
      isUnknown ? '–' : node.store,
      h('span', { class: 'more' }, isUnknown ? '' : `${node.release}, level ${node.level}`),
    ),
  );
}

/** Renders a replica's row. The name of another member links to the same view on that member. */
function replicaRow({ cluster, route }: Model, replica: ReplicaView): Tree {
  const { id, address, role, zone, state, pageUrl = '' } = replica;
  const isOwn = id === cluster?.node;
  const name = h('b', {}, lineText(id));
  const isLinked = !isOwn && role !== 'spare' && /^https?:\/\//.test(pageUrl);
  const title = isLinked ? h('a', { href: `${pageUrl}${addressOf(route)}` }, name) : name;
  return h(
    'tr',
    { class: state === 'unreachable' ? 'ill' : '' },
    h('th', { scope: 'row' }, title, h('span', { class: 'more' }, lineText(address))),
    h('td', { class: 'role' }, role, h('span', { class: 'more' }, isOwn ? 'this page' : '')),
    h('td', {}, zone === '' ? '–' : lineText(zone)),
    h('td', {}, state),
  );
}

function machineRow({ name, version, bytes, timers, waitsFor = '' }: MachineView): Tree {
  return h(
    'tr',
    {},
    h('th', { scope: 'row' }, h('b', {}, name), h('span', { class: 'more' }, lineText(waitsFor))),
    h('td', { class: 'number' }, version === 0 ? 'not in use' : countText(version)),
    h('td', { class: 'number' }, bytesText(bytes)),
    h('td', { class: 'number' }, countText(timers)),
  );
}

interface Figure {
  readonly name: string;
  readonly value: string;
  readonly more: string;
  readonly series: readonly Series[];
  readonly least?: number;
}

type Value = (point: PulsePoint) => number | null;

function drawFigures(model: Model): void {
  const { points, now, route } = model;
  const from = now - SPAN_MS;
  const last = points.at(-1);
  if (last === undefined) return;
  const figures = figuresOf(
    last,
    model.cluster?.hasOwnMachine === true,
    (className, value, isArea = false) => ({
      className,
      isArea,
      values: points.map((point) => [point.at, value(point)]),
    }),
  );
  const items = figures.map(({ name, value, more, series, least }) =>
    h(
      'div',
      {},
      h('dt', {}, name),
      h('dd', {}, value),
      h('dd', { class: 'more' }, more),
      h('dd', { class: 'plot' }, plot(series, from, now, route.at, least)),
    ),
  );
  draw(find('figures'), ...items);
}

function figuresOf(
  last: PulsePoint,
  hasOwnMachine: boolean,
  series: (className: string, value: Value, isArea?: boolean) => Series,
): Figure[] {
  return [
    {
      name: hasOwnMachine ? 'Log entries/s' : 'Revisions/s',
      value: countText(last.writes),
      more: `${plural(Math.round(last.reads), 'read')}/s`,
      series: [series('accent', ({ writes }) => writes, true)],
    },
    {
      name: 'Write latency',
      value: latencyText(last.writeMs50),
      more: `99 %: ${latencyText(last.writeMs99)}`,
      series: [
        series('warn', ({ writeMs99 }) => writeMs99),
        series('ink', ({ writeMs50 }) => writeMs50),
      ],
    },
    {
      name: 'Read latency',
      value: latencyText(last.readMs50),
      more: `99 %: ${latencyText(last.readMs99)}`,
      series: [
        series('warn', ({ readMs99 }) => readMs99),
        series('ink', ({ readMs50 }) => readMs50),
      ],
    },
    {
      name: 'This disk: sync, 99 %',
      value: latencyText(last.syncMs99),
      more: `event loop: ${latencyText(last.lagMs)}`,
      series: [series('warn', ({ syncMs99 }) => syncMs99)],
    },
    {
      name: 'Locks held',
      value: countText(last.locksHeld),
      more: `${countText(last.locksWaiting)} waiting`,
      series: [
        series('accent', ({ locksHeld }) => locksHeld, true),
        series('warn', ({ locksWaiting }) => locksWaiting),
      ],
    },
    {
      name: 'Sessions',
      value: countText(last.sessions),
      more: plural(last.connections, 'connection'),
      series: [series('accent', ({ sessions }) => sessions, true)],
    },
  ];
}
