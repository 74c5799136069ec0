/**
 * Draws a row for each lock and holder: a bar for each hold, a line for its session, a cross where
 * the lock was lost, and a tint for each fault that hit the holder.
 */
import type { LockHold } from '../../simulation/run-record.ts';
import { FAULT_FAMILIES } from '../fault-text.ts';
import { END_TEXTS, holdDetail, isLost } from '../hold-text.ts';
import type { HoldRow } from './hold-rows.ts';
import { GUTTER, HOLD_ROW } from './layout.ts';
import { clipped, fitted, heading, plotWidth, xOf, type Scene } from './scene.ts';

const BAR_TOP = 2;
const BAR_HEIGHT = 13;
const SESSION_TOP = 16;
const CROSS_PX = 4;
/** The part of the gutter that the name of a lock may take. */
const LOCK_PX = 68;
const LEGEND = 'bar: a hold · line: its session · tint: a fault of the holder · cross: lock lost';

export function drawHolds(scene: Scene): void {
  const { context, layout, theme } = scene;
  const { shown, count } = scene.run.holdRows;
  if (count === 0) return;
  const title = count > shown.length ? `Locks (${shown.length} of ${count} rows)` : 'Locks';
  heading(scene, title, layout.holds.top - 7);
  context.font = `10.5px ${theme.text}`;
  context.fillText(fitted(context, LEGEND, plotWidth(layout)), GUTTER + 4, layout.holds.top - 7);
  context.textBaseline = 'middle';
  shown.forEach((row, i) => {
    const top = layout.holds.top + i * HOLD_ROW;
    const y = top + BAR_TOP + BAR_HEIGHT / 2;
    if (shown[i - 1]?.lock !== row.lock) {
      context.fillStyle = theme.line;
      context.fillRect(0, top - 1, layout.width, 1);
      context.font = `600 11px ${theme.text}`;
      context.fillStyle = theme.ink;
      context.fillText(fitted(context, row.lock, LOCK_PX - 4), 0, y);
    }
    context.font = `10.5px ${theme.text}`;
    context.fillStyle = theme.muted;
    context.fillText(fitted(context, row.holder, GUTTER - LOCK_PX - 4), LOCK_PX, y);
    clipped(scene, () => drawRow(scene, row, top));
  });
}

function drawRow(scene: Scene, { holder, holds }: HoldRow, top: number): void {
  const { context, theme, run } = scene;
  context.globalAlpha = 0.18;
  for (const { fault, targets, fromMs, toMs } of run.record.faults) {
    if (!targets.includes(holder)) continue;
    context.fillStyle = theme.families[FAULT_FAMILIES[fault.type]];
    fillSpan(scene, fromMs, toMs, top, HOLD_ROW - 1);
  }
  context.globalAlpha = 1;
  context.fillStyle = theme.faint;
  for (const { session } of holds) {
    if (session !== undefined) fillSpan(scene, session.fromMs, session.toMs, top + SESSION_TOP, 1);
  }
  for (const hold of holds) drawBar(scene, hold, top + BAR_TOP);
  holds.forEach((hold, i) => {
    if (isLost(hold)) drawLoss(scene, hold, holds[i + 1]?.fromMs ?? scene.toMs, top + BAR_TOP);
  });
}

function fillSpan(scene: Scene, fromMs: number, toMs: number, top: number, height: number): void {
  if (toMs < scene.fromMs || fromMs > scene.toMs) return;
  const left = xOf(scene, Math.max(fromMs, scene.fromMs));
  const width = xOf(scene, Math.min(toMs, scene.toMs)) - left;
  scene.context.fillRect(left, top, Math.max(1, width - 0.5), height);
}

function drawBar(scene: Scene, hold: LockHold, top: number): void {
  const { context, theme } = scene;
  context.fillStyle = isLost(hold) ? theme.warn : theme.accent;
  fillSpan(scene, hold.fromMs, hold.toMs, top, BAR_HEIGHT);
  context.fillStyle = theme.onAccent;
  drawLabel(scene, holdDetail(hold), hold.fromMs, hold.toMs, top);
}

/** A cross, and a red stretch for as long as the holder is known to have acted without the lock. */
function drawLoss(scene: Scene, hold: LockHold, nextMs: number, top: number): void {
  const { context, theme } = scene;
  context.fillStyle = theme.fail;
  if (hold.actedUntilMs !== undefined) {
    context.globalAlpha = 0.25;
    fillSpan(scene, hold.toMs, hold.actedUntilMs, top, BAR_HEIGHT);
    context.globalAlpha = 1;
  }
  const [x, y] = [xOf(scene, hold.toMs), top + BAR_HEIGHT / 2];
  context.strokeStyle = theme.fail;
  context.lineWidth = 2;
  context.beginPath();
  for (const side of [-CROSS_PX, CROSS_PX]) {
    context.moveTo(x - CROSS_PX, y - side);
    context.lineTo(x + CROSS_PX, y + side);
  }
  context.stroke();
  if (hold.toMs >= scene.fromMs) drawLabel(scene, END_TEXTS[hold.end], hold.toMs, nextMs, top);
}

function drawLabel(scene: Scene, text: string, fromMs: number, toMs: number, top: number): void {
  const left = xOf(scene, Math.max(fromMs, scene.fromMs)) + CROSS_PX + 3;
  const space = xOf(scene, Math.min(toMs, scene.toMs)) - left - CROSS_PX;
  const label = fitted(scene.context, text, space);
  if (label !== '') scene.context.fillText(label, left, top + BAR_HEIGHT / 2 + 0.5);
}

/** The hold whose bar is at a point of the canvas. */
export function holdAt(scene: Scene, x: number, y: number): LockHold | undefined {
  const row = scene.run.holdRows.shown[Math.floor((y - scene.layout.holds.top) / HOLD_ROW)];
  const at = (marginPx: number): LockHold | undefined =>
    row?.holds.find(({ fromMs, toMs, actedUntilMs = toMs }) => {
      return x >= xOf(scene, fromMs) - marginPx && x <= xOf(scene, actedUntilMs) + marginPx;
    });
  return at(0) ?? at(CROSS_PX);
}
