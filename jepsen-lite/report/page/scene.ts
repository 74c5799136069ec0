/** The data that every drawing function receives: the run, its visible part, and the layout. */
import { GUTTER, RIGHT_MARGIN, type Layout } from './layout.ts';
import type { Run } from './run.ts';
import type { Theme } from './theme.ts';

/** The operations to highlight; all others are drawn faintly. */
export interface Filter {
  readonly key: string | undefined;
  readonly process: number | undefined;
  readonly node: string | undefined;
}

export const NO_FILTER: Filter = { key: undefined, process: undefined, node: undefined };

export interface Scene {
  readonly context: CanvasRenderingContext2D;
  readonly run: Run;
  readonly layout: Layout;
  readonly theme: Theme;
  readonly filter: Filter;
  /** The position of the selected operation in the history; -1: none. */
  readonly selected: number;
  readonly fromMs: number;
  readonly toMs: number;
  readonly pxPerMs: number;
}

export function plotWidth(layout: Layout): number {
  return Math.max(1, layout.width - GUTTER - RIGHT_MARGIN);
}

export function xOf({ fromMs, pxPerMs }: Scene, ms: number): number {
  return GUTTER + (ms - fromMs) * pxPerMs;
}

/** Whether the operation matches the filter. */
export function passes({ run, filter }: Scene, operation: number): boolean {
  const { key, process, node } = filter;
  if (key === undefined && process === undefined && node === undefined) return true;
  const one = run.record.history[operation]!;
  return (
    (key === undefined || one.key === key) &&
    (process === undefined || one.process === process) &&
    (node === undefined || one.node === node)
  );
}

/** Whether the operation is highlighted. If one is selected, only those in the same order are. */
export function isHighlighted(scene: Scene, operation: number): boolean {
  const { run, selected } = scene;
  const path = run.pathOf[selected] ?? -1;
  if (path >= 0 && run.pathOf[operation] !== path && !run.accused.has(operation)) return false;
  return passes(scene, operation);
}

/** Draws inside the plot only, so that nothing overlaps the gutter. */
export function clipped(scene: Scene, draw: () => void): void {
  const { context, layout } = scene;
  context.save();
  context.beginPath();
  context.rect(GUTTER, 0, plotWidth(layout), layout.height);
  context.clip();
  draw();
  context.restore();
}

/** A heading in the gutter. */
export function heading({ context, theme }: Scene, text: string, top: number): void {
  context.font = `600 10.5px ${theme.text}`;
  context.fillStyle = theme.muted;
  context.textAlign = 'left';
  context.textBaseline = 'alphabetic';
  context.fillText(text, 0, top);
}

/** Text truncated to the available width; '' if hardly a letter fits. */
export function fitted(context: CanvasRenderingContext2D, text: string, width: number): string {
  if (width < 14) return '';
  const whole = context.measureText(text).width;
  if (whole <= width) return text;
  const length = Math.floor((text.length * width) / whole) - 1;
  return length < 2 ? '' : `${text.slice(0, length)}…`;
}
