/**
 * Holds the current view, and redraws it: at most once a frame, and only the parts that changed.
 */
import { addressOf, readAddress } from './address.ts';
import { drawCursor } from './draw-cursor.ts';
import type { DrawnMessage } from './draw-messages.ts';
import { findAs } from './element.ts';
import { Inspector } from './inspector.ts';
import { GUTTER, layOut, type Layout } from './layout.ts';
import { fitCanvas, paint } from './paint.ts';
import type { Run } from './run.ts';
import { plotWidth, type Filter, type Scene } from './scene.ts';
import { readTheme, type Theme } from './theme.ts';
import { View } from './view.ts';

/** At least this much time around a violation is shown. */
const LEAST_AROUND_MS = 30;
const ADDRESS_DELAY_MS = 300;
/** The width of the picture on paper, for a page in portrait format. */
const PRINT_PX = 690;

export class Stage {
  readonly run: Run;
  readonly view: View;
  readonly overlay: HTMLCanvasElement = findAs(HTMLCanvasElement, 'overlay');
  filter: Filter;
  selected = -1;
  cursorMs: number;
  isPinned = false;
  hovered = -1;
  messages: readonly DrawnMessage[] = [];
  readonly #picture = findAs(HTMLCanvasElement, 'picture');
  readonly #inspector: Inspector;
  readonly #paper = matchMedia('print');
  #theme: Theme = readTheme();
  #layout: Layout;
  #isStale = { picture: false, overlay: false };
  #addressTimer = 0;

  constructor(run: Run) {
    this.run = run;
    this.view = new View(run.durationMs, () => this.redraw());
    this.#layout = layOut(run, this.#width());
    this.#inspector = new Inspector(run, (operation) => this.select(operation, true));
    const position = readAddress(location.hash);
    this.filter = position.filter;
    this.cursorMs = position.atMs ?? run.violationMs ?? run.durationMs;
    this.isPinned = position.atMs !== undefined;
    this.selected =
      run.record.history[position.operation ?? -1] === undefined ? -1 : position.operation!;
    this.view.show(position.fromMs ?? 0, position.toMs ?? run.durationMs);
    new ResizeObserver(() => this.#resized()).observe(this.#picture.parentElement!);
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => {
      this.#theme = readTheme();
      this.redraw();
    });
    this.#paper.addEventListener('change', () => this.#changeMedium());
  }

  get layout(): Layout {
    return this.#layout;
  }

  scene(canvas: HTMLCanvasElement = this.overlay): Scene {
    const { fromMs, toMs } = this.view;
    return {
      context: canvas.getContext('2d')!,
      run: this.run,
      layout: this.#layout,
      theme: this.#theme,
      filter: this.filter,
      selected: this.selected,
      fromMs,
      toMs,
      pxPerMs: plotWidth(this.#layout) / (toMs - fromMs),
    };
  }

  /** The time at `x` of the canvas. */
  timeAt(x: number): number {
    const { fromMs, spanMs, durationMs } = this.view;
    const ms = fromMs + ((x - GUTTER) / plotWidth(this.#layout)) * spanMs;
    return Math.min(durationMs, Math.max(0, ms));
  }

  moveCursor(atMs: number): void {
    this.cursorMs = Math.min(this.run.durationMs, Math.max(0, atMs));
    this.redrawOverlay();
  }

  pin(atMs: number | undefined): void {
    this.isPinned = atMs !== undefined;
    if (atMs !== undefined) this.moveCursor(atMs);
    this.redrawOverlay();
  }

  /** Selects an operation, -1 for none; with `goes`, also moves the view there. */
  select(operation: number, goes = false): void {
    this.selected = operation;
    if (operation >= 0 && goes) {
      const { callMs, endMs } = this.run;
      const middleMs = (callMs[operation]! + endMs[operation]!) / 2;
      this.pin(middleMs);
      const isShown = middleMs > this.view.fromMs && middleMs < this.view.toMs;
      if (!isShown) {
        const half = this.view.spanMs / 2;
        this.view.glideTo(middleMs - half, middleMs + half);
      }
    }
    this.redraw();
  }

  setFilter(filter: Filter): void {
    this.filter = filter;
    this.redraw();
  }

  /** Shows the contradicting operations and the moment of the violation. */
  goToViolation(): void {
    const { run } = this;
    const accused = [...run.accused];
    const atMs = run.violationMs;
    if (atMs === undefined) return;
    const fromMs = Math.min(atMs, ...accused.map((i) => run.callMs[i]!));
    const toMs = Math.max(atMs, ...accused.map((i) => Math.min(run.endMs[i]!, atMs + 200)));
    const aroundMs = Math.max(LEAST_AROUND_MS, (toMs - fromMs) * 0.35);
    const stuck = run.paths.find(({ order }) => run.accused.has(order.stuck))?.order.stuck;
    this.selected = stuck ?? accused.at(-1) ?? -1;
    this.pin(atMs);
    this.view.glideTo(fromMs - aroundMs, toMs + aroundMs);
  }

  /** Moves to the next fault after the cursor, or with -1 to the previous one. */
  goToFault(direction: 1 | -1): void {
    const { faults } = this.run.record;
    const next =
      direction === 1
        ? faults.find(({ fromMs }) => fromMs > this.cursorMs + 1e-6)
        : faults.findLast(({ fromMs }) => fromMs < this.cursorMs - 1e-6);
    if (next !== undefined) this.goToSpan(next.fromMs, next.toMs);
  }

  goToSpan(fromMs: number, toMs: number): void {
    const aroundMs = Math.max(LEAST_AROUND_MS * 4, (toMs - fromMs) * 0.6);
    this.selected = -1;
    this.pin(fromMs);
    this.view.glideTo(fromMs - aroundMs, toMs + aroundMs);
  }

  /** Moves along the order that contains the selected operation. */
  step(direction: 1 | -1): void {
    const path = this.run.pathOf[this.selected] ?? -1;
    const order = this.run.paths[path]?.order;
    if (order === undefined) return;
    const { operations } = order;
    const at = this.run.positionInPath[this.selected]!;
    // An operation that could not be placed in the order counts as following its end.
    const position = at < 0 ? operations.length : at;
    const next = operations[position + direction];
    if (next !== undefined) this.select(next, true);
  }

  redraw(): void {
    this.#schedule('picture');
    this.#rememberAddress();
  }

  redrawOverlay(): void {
    this.#schedule('overlay');
    this.#rememberAddress();
  }

  #schedule(what: 'picture' | 'overlay'): void {
    const isScheduled = this.#isStale.picture || this.#isStale.overlay;
    this.#isStale[what] = true;
    if (!isScheduled) requestAnimationFrame(() => this.#draw());
  }

  #draw(): void {
    const { picture } = this.#isStale;
    this.#isStale = { picture: false, overlay: false };
    const { width, height } = this.#layout;
    if (picture) {
      fitCanvas(this.#picture, width, height);
      this.messages = paint(this.scene(this.#picture));
    }
    fitCanvas(this.overlay, width, height);
    const scene = this.scene();
    scene.context.clearRect(0, 0, width, height);
    const { isPinned, hovered: operation } = this;
    const atMs = isPinned ? this.cursorMs : this.view.nearest(this.cursorMs);
    drawCursor(scene, { atMs, isPinned, operation });
    this.#inspector.show(atMs, this.selected);
  }

  /** Redraws at once, since printing does not wait for a frame. */
  #changeMedium(): void {
    this.#theme = readTheme();
    this.#layout = layOut(this.run, this.#width());
    this.#isStale = { picture: true, overlay: true };
    this.#draw();
  }

  #width(): number {
    if (this.#paper.matches) return PRINT_PX;
    return Math.max(320, this.#picture.parentElement!.clientWidth);
  }

  #resized(): void {
    this.#layout = layOut(this.run, this.#width());
    this.redraw();
  }

  /**
   * Writes the view to the URL. Debounced, because browsers reject a URL that changes with every
   * frame.
   */
  #rememberAddress(): void {
    clearTimeout(this.#addressTimer);
    this.#addressTimer = setTimeout(() => {
      const { fromMs, toMs, durationMs } = this.view;
      const isWhole = fromMs === 0 && toMs === durationMs;
      const address = addressOf({
        fromMs: isWhole ? undefined : fromMs,
        toMs: isWhole ? undefined : toMs,
        atMs: this.isPinned ? this.cursorMs : undefined,
        operation: this.selected < 0 ? undefined : this.selected,
        filter: this.filter,
      });
      history.replaceState(null, '', address);
    }, ADDRESS_DELAY_MS);
  }
}
