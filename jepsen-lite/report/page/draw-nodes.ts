/** Draws a lane for each node: role, term, commit and applied index, disk, up or down. */
import type { Changes, NodeTimeline } from '../../simulation/run-record.ts';
import { rateText, skewedClocks } from '../clock-rates.ts';
import { GUTTER, NODE_HEIGHT } from './layout.ts';
import { clipped, fitted, heading, plotWidth, xOf, type Scene } from './scene.ts';
import { indexAt, valueAt } from './search.ts';

const ROLE_TOP = 5;
const ROLE_HEIGHT = 15;
const CHART_TOP = 24;
const CHART_HEIGHT = 18;
const DISK_TOP = 44;
const DISK_HEIGHT = 3;

export function drawNodes(scene: Scene): void {
  const { run, layout, context, theme, filter } = scene;
  if (run.record.nodes.length === 0) return;
  heading(scene, 'Nodes', layout.nodes.top - 7);
  const range = indexRange(scene);
  const rates = skewedClocks(run.record);
  run.record.nodes.forEach((timeline, i) => {
    const top = layout.nodes.top + i * NODE_HEIGHT;
    context.globalAlpha = filter.node !== undefined && filter.node !== timeline.node ? 0.25 : 1;
    context.fillStyle = theme.line;
    context.fillRect(0, top + NODE_HEIGHT - 1, layout.width, 1);
    context.font = `600 13px ${theme.text}`;
    context.fillStyle = theme.ink;
    context.textBaseline = 'alphabetic';
    context.textAlign = 'left';
    context.fillText(fitted(context, timeline.node, GUTTER - 12), 0, top + 18);
    const rate = rates.get(timeline.node);
    if (rate !== undefined) {
      context.font = `10.5px ${theme.text}`;
      context.fillStyle = theme.families.clock;
      context.textAlign = 'right';
      context.fillText(`clock ${rateText(rate)}`, GUTTER - 8, top + 18);
      context.textAlign = 'left';
    }
    clipped(scene, () => {
      if (timeline.commit.length > 0) drawProgress(scene, timeline, top, range);
      drawRoles(scene, timeline, top);
      drawDisk(scene, timeline, top);
      drawLife(scene, timeline, top);
    });
    context.globalAlpha = 1;
  });
}

/**
 * Calls `draw` for each visible interval between two changes, with its value and its left and right
 * x.
 */
function eachStretch<T>(
  scene: Scene,
  changes: Changes<T>,
  draw: (value: T, left: number, right: number, position: number) => void,
): void {
  const first = Math.max(0, indexAt(changes, scene.fromMs));
  for (let i = first; i < changes.length && changes[i]![0] <= scene.toMs; i++) {
    const next = changes[i + 1];
    const left = xOf(scene, changes[i]![0]);
    draw(changes[i]![1], left, xOf(scene, next === undefined ? scene.run.durationMs : next[0]), i);
  }
}

function drawRoles(scene: Scene, timeline: NodeTimeline, top: number): void {
  const { context, theme, layout } = scene;
  const y = top + ROLE_TOP;
  context.font = `600 10.5px ${theme.text}`;
  context.textBaseline = 'middle';
  eachStretch(scene, timeline.role, (role, left, right, position) => {
    if (role === 'outside') return;
    context.fillStyle = theme.roles[role];
    const width = Math.max(1.5, right - left);
    if (role === 'follower' || role === 'learner') {
      context.fillRect(left, y + ROLE_HEIGHT / 2 - 1.5, width, 3);
      return;
    }
    const isCandidate = role !== 'leader';
    const inset = isCandidate ? 3 : 0;
    context.beginPath();
    const corner = Math.min(3, width / 2);
    context.roundRect(left, y + inset, width, ROLE_HEIGHT - 2 * inset, corner);
    context.fill();
    if (isCandidate) return;
    const term = valueAt(timeline.term, timeline.role[position]![0] + 1e-6) ?? 0;
    const from = Math.max(left, GUTTER) + 6;
    const end = xOf(scene, upUntil(timeline, Math.max(timeline.role[position]![0], scene.fromMs)));
    const space = Math.min(right, layout.width, end) - from - 4;
    context.fillStyle = theme.onAccent;
    const whole = `leader, term ${term}`;
    const text = context.measureText(whole).width <= space ? whole : String(term);
    if (context.measureText(text).width <= space) context.fillText(text, from, y + 8);
  });
}

/** The time when the node next goes down or pauses; its lane is faded from there on. */
function upUntil({ life }: NodeTimeline, fromMs: number): number {
  const next = life.slice(Math.max(0, indexAt(life, fromMs))).find(([, value]) => value !== 'up');
  return next?.[0] ?? Infinity;
}

/**
 * Draws the commit index as a line and the applied index as an area. All nodes share one scale, so
 * a lagging node appears lower.
 */
function drawProgress(scene: Scene, timeline: NodeTimeline, top: number, range: Range): void {
  const { context, theme, layout } = scene;
  const base = top + CHART_TOP + CHART_HEIGHT;
  const scale = CHART_HEIGHT / Math.max(1, range.high - range.low);
  const yOf = (index: number): number => base - Math.max(0, index - range.low) * scale;
  const right = Math.min(GUTTER + plotWidth(layout), xOf(scene, scene.run.durationMs));
  context.beginPath();
  context.moveTo(GUTTER, base);
  traceSteps(scene, timeline.applied, yOf, right);
  context.lineTo(right, base);
  context.fillStyle = theme.accent;
  const alpha = context.globalAlpha;
  context.globalAlpha = alpha * 0.13;
  context.fill();
  context.globalAlpha = alpha * 0.75;
  context.beginPath();
  traceSteps(scene, timeline.commit, yOf, right);
  context.strokeStyle = theme.accent;
  context.lineWidth = 1;
  context.stroke();
  context.globalAlpha = alpha;
}

function traceSteps(
  scene: Scene,
  changes: Changes<number>,
  yOf: (index: number) => number,
  right: number,
): void {
  const { context } = scene;
  let y = yOf(valueAt(changes, scene.fromMs) ?? 0);
  let drawnX = GUTTER;
  context.lineTo(GUTTER, y);
  for (let i = indexAt(changes, scene.fromMs) + 1; i < changes.length; i++) {
    const [atMs, value] = changes[i]!;
    if (atMs > scene.toMs) break;
    const x = xOf(scene, atMs);
    // Draws steps within one pixel as one.
    if (x - drawnX > 0.6) {
      context.lineTo(x, y);
      drawnX = x;
      context.lineTo(x, yOf(value));
    }
    y = yOf(value);
  }
  context.lineTo(right, y);
}

interface Range {
  readonly low: number;
  readonly high: number;
}

function indexRange({ run, fromMs, toMs }: Scene): Range {
  let low = Infinity;
  let high = 0;
  for (const { commit, applied } of run.record.nodes) {
    low = Math.min(low, valueAt(commit, fromMs) ?? 0, valueAt(applied, fromMs) ?? 0);
    high = Math.max(high, valueAt(commit, toMs) ?? 0);
  }
  return { low: low === Infinity ? 0 : low, high };
}

function drawDisk(scene: Scene, timeline: NodeTimeline, top: number): void {
  const { context, theme } = scene;
  eachStretch(scene, timeline.disk, (disk, left, right) => {
    if (disk === 'ok') return;
    context.fillStyle = theme.disks[disk];
    context.fillRect(left, top + DISK_TOP, Math.max(2, right - left), DISK_HEIGHT);
    context.font = `10px ${theme.text}`;
    context.textBaseline = 'alphabetic';
    const text = `disk ${disk}`;
    const from = Math.max(left, GUTTER) + 3;
    if (right - from < context.measureText(text).width + 6) return;
    context.fillText(text, from, top + DISK_TOP - 3);
  });
}

/** Fades a node's lane while it is paused, and almost hides it while it is down. */
function drawLife(scene: Scene, timeline: NodeTimeline, top: number): void {
  const { context, theme, layout } = scene;
  eachStretch(scene, timeline.life, (life, left, right) => {
    if (life === 'up') return;
    const from = Math.max(left, GUTTER - 1);
    const width = Math.max(2, Math.min(right, layout.width) - from);
    const alpha = context.globalAlpha;
    context.fillStyle = theme.panel;
    context.globalAlpha = alpha * (life === 'down' ? 0.94 : 0.72);
    context.fillRect(from, top + 1, width, NODE_HEIGHT - 3);
    context.globalAlpha = alpha * 0.22;
    context.fillStyle = life === 'down' ? theme.families.process : theme.muted;
    context.fillRect(from, top + 1, width, NODE_HEIGHT - 3);
    context.globalAlpha = alpha;
    if (left >= GUTTER) context.fillRect(left, top + 1, 1.5, NODE_HEIGHT - 3);
    context.font = `600 10.5px ${theme.text}`;
    context.textBaseline = 'middle';
    if (width > context.measureText(life).width + 12) {
      context.fillText(life, from + 7, top + CHART_TOP + CHART_HEIGHT / 2);
    }
  });
}
