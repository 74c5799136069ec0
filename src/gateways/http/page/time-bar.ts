/** The slider over the retained history, and the field for jumping to a time. */
import type { Model } from './model.ts';
import { parseTime } from './parse-time.ts';
import { plot } from './plot.ts';
import { agoText, clockText, pointInTimeText } from './text.ts';
import { draw, find, findAs } from './tree.ts';

const STEP_MS = 1000;
/** A slider position this close to the right end selects the live view. */
const PRESENT_MS = 1500;

export class TimeBar {
  readonly #model: Model;
  readonly #slider = findAs(HTMLInputElement, 'slider');
  readonly #field = findAs(HTMLInputElement, 'moment');
  readonly #hint = find('moment-hint');

  constructor(model: Model) {
    this.#model = model;
    this.#slider.addEventListener('input', () => {
      const at = Number(this.#slider.value);
      const isPresent = at > Number(this.#slider.max) - PRESENT_MS;
      this.#go(isPresent ? undefined : at);
    });
    find('time').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#read();
    });
    find('live').addEventListener('click', () => this.#go(undefined));
    model.onRoute((before) => {
      if (before.at !== model.route.at) this.#show();
    });
    this.#show();
  }

  /**
   * Moves the shown time by `byMs`. If the page shows the present, it moves from the current time.
   */
  step(byMs: number): void {
    const { route, now, timeline } = this.#model;
    const at = Math.max((route.at ?? now) + byMs, timeline?.oldest.at ?? 0);
    this.#go(at > now - PRESENT_MS ? undefined : at);
  }

  focus(): void {
    this.#field.select();
  }

  #go(at: number | undefined): void {
    this.#showMessage('');
    this.#model.go(
      { at: at === undefined ? undefined : Math.floor(at / STEP_MS) * STEP_MS },
      'slide',
    );
  }

  #read(): void {
    const { now, timeline } = this.#model;
    const at = parseTime(this.#field.value, now);
    if (at === undefined) {
      this.#showMessage('Type a time such as 03:12, 03:12:07 or 5 min ago.');
    } else if (at === 'live' || at > now - PRESENT_MS) {
      this.#go(undefined);
    } else if (timeline !== undefined && at < timeline.oldest.at) {
      const oldest = pointInTimeText(timeline.oldest.at, now);
      this.#showMessage(`History only goes back to ${oldest}.`);
    } else this.#go(at);
  }

  #showMessage(text: string): void {
    this.#hint.textContent = text;
    this.#field.setAttribute('aria-invalid', String(text !== ''));
  }

  #show(): void {
    const { at } = this.#model.route;
    document.body.classList.toggle('past', at !== undefined);
    this.#field.value = at === undefined ? '' : pointInTimeText(at, this.#model.now);
    this.draw();
  }

  /** Redraws the slider and its plot of writes, whose time range grows as time passes. */
  draw(): void {
    const { timeline, route, now, points } = this.#model;
    const oldest = Math.min(timeline?.oldest.at ?? now - STEP_MS, now - STEP_MS);
    // `oldest` is at least `STEP_MS` before now, since with an empty range the slider would sit at
    // its left end.
    this.#slider.min = String(Math.floor(oldest / STEP_MS) * STEP_MS);
    this.#slider.max = String(Math.floor(now / STEP_MS) * STEP_MS);
    this.#slider.value = String(route.at ?? now);
    const text =
      route.at === undefined ? 'now' : `${clockText(route.at)}, ${agoText(route.at, now)}`;
    this.#slider.setAttribute('aria-valuetext', text);
    find('oldest').textContent = pointInTimeText(oldest, now);
    const writes = points
      .filter(({ at }) => at >= oldest)
      .map(({ at, writes: value }) => [at, value] as const);
    const series = { className: 'accent', values: writes, isArea: true };
    draw(find('writes'), plot([series], oldest, now));
  }
}
