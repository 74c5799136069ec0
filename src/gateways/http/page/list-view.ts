/**
 * The virtualized list in the middle of the page. However long it is, only the visible rows are in
 * the document. They are placed by their position in the whole list.
 */
import { isSame, type Route } from './address.ts';
import { LISTS, refreshFound, type Entry, type List } from './lists.ts';
import type { Model } from './model.ts';
import { itemsIn, Pages } from './pages.ts';
import { DENIED_MS, NoResponse, Rejection } from './server.ts';
import { countText, pointInTimeText } from './text.ts';
import { draw, find, h, type Tree } from './tree.ts';

const SPARE_ROWS = 8;
/** Further pages are loaded when fewer rows than this are left below the view. */
const ROWS_AHEAD = 100;
/** The minimum interval between automatic repeats of a key search. */
const SEARCH_MS = 20_000;

/** The loaded pages of a list, for one point in time and one search. */
interface Shown {
  readonly route: Route;
  readonly pages: Pages<Entry>;
  /** A sequence number: a list that was requested later has a higher one. */
  readonly order: number;
}

export class ListView {
  readonly #model: Model;
  readonly #grid = find('grid');
  readonly #rows = find('rows');
  readonly #head = find('columns');
  #shown: Shown;
  /**
   * The list that is being loaded after the time or search has changed. `#shown` stays on screen
   * until this list has loaded.
   */
  #coming: Shown | undefined;
  #message = 'Loading …';
  #isLoading = false;
  /** True if the user lacks the permission to see the list. */
  #isDenied = false;
  #loadedAt = 0;
  /** True if the page has written something since the last load began. */
  #isOutdated = false;
  /** The index of the first item that is rendered. */
  #first = 0;
  /** The row with the keyboard focus. */
  #active = 0;

  constructor(model: Model) {
    this.#model = model;
    this.#shown = opened(model.route, 0);
    this.#grid.addEventListener('keydown', (event) => this.#onKey(event));
    this.#rows.addEventListener('click', (event) => this.#onClick(event));
    addEventListener('scroll', () => this.#onScroll(), { passive: true });
    addEventListener('resize', () => this.draw());
    model.onWritten(() => {
      this.#isOutdated = true;
    });
    model.onRoute((before) => {
      if (isSameList(before, model.route)) {
        this.draw();
        return;
      }
      this.#coming = opened(model.route, (this.#coming ?? this.#shown).order + 1);
      if (isSameFolder(before, model.route)) return;
      this.#shown = this.#coming;
      this.#isDenied = false;
      this.#active = 0;
      this.#message = 'Loading …';
      this.draw();
    });
  }

  get #list(): List {
    return LISTS[this.#model.route.tab];
  }

  /** Reloads the visible rows, and loads more if the view is near the end. */
  async refresh(): Promise<void> {
    const shown = this.#coming ?? this.#shown;
    const { route } = shown;
    const { from, to } = shown === this.#shown ? this.#inView(0) : { from: 0, to: 0 };
    if (this.#list.isFeed && from > 0) return;
    // A key search scans many keys, so it is repeated less often. In between, only the visible
    // results are read again.
    const isSearch = route.tab === 'keys' && route.search !== '';
    const pauseMs = isSearch ? SEARCH_MS : this.#isDenied ? DENIED_MS : 0;
    if (shown === this.#shown && !this.#isOutdated && Date.now() < this.#loadedAt + pauseMs) {
      const found = isSearch && !this.#isDenied ? shown.pages.items.slice(from, to) : [];
      if (found.length > 0) await this.#load(shown, () => refreshFound(shown.pages, found, route));
      return;
    }
    this.#isOutdated = false;
    if (await this.#load(shown, async () => await shown.pages.refresh(from, to))) {
      void this.#fill();
    }
    this.#loadedAt = Date.now();
  }

  /**
   * Runs `work`, which loads pages, and displays the list. Returns false if it failed or is stale.
   */
  async #load(shown: Shown, work: () => Promise<void>): Promise<boolean> {
    let message = '';
    let isDenied = false;
    try {
      await work();
    } catch (error) {
      if (error instanceof NoResponse) return false;
      if (!(error instanceof Rejection)) throw error;
      ({ message, isDenied } = error);
    }
    // While the time slider moves, responses may arrive out of order. Never replace the list with
    // one that was requested earlier.
    const isLate = shown.order < this.#shown.order;
    if (isLate || !isSameFolder(shown.route, this.#model.route)) return false;
    if (shown !== this.#shown) this.#active = 0;
    if (shown === this.#coming) this.#coming = undefined;
    this.#shown = shown;
    this.#message = message;
    this.#isDenied = isDenied;
    this.draw();
    return message === '';
  }

  #onScroll(): void {
    this.draw();
    void this.#fill();
  }

  /**
   * Loads further pages until there are enough rows below the view. A page of a search may be empty
   * although others follow it.
   */
  async #fill(): Promise<void> {
    let isLoaded = true;
    while (isLoaded && !this.#isLoading) {
      const shown = this.#shown;
      const { pages } = shown;
      const { to } = this.#inView(ROWS_AHEAD);
      if (!pages.hasMore || to < pages.items.length) return;
      this.#isLoading = true;
      // After a failure, wait for the next refresh instead of retrying a struggling node at once.
      isLoaded = await this.#load(shown, async () => await pages.more());
      this.#isLoading = false;
      isLoaded ||= shown !== this.#shown;
    }
  }

  get #rowHeight(): number {
    return Number.parseFloat(getComputedStyle(this.#grid).getPropertyValue('--row')) || 36;
  }

  #inView(spare: number): { readonly from: number; readonly to: number } {
    const { top } = this.#rows.getBoundingClientRect();
    return itemsIn(-top, innerHeight - top, this.#rowHeight, this.#shown.pages.items.length, spare);
  }

  draw(): void {
    const { now } = this.#model;
    const { route, pages } = this.#shown;
    const { items, count } = pages;
    const height = this.#rowHeight;
    const { from, to } = this.#inView(SPARE_ROWS);
    this.#active = Math.min(this.#active, Math.max(0, items.length - 1));
    this.#grid.className = `grid ${route.tab}`;
    this.#grid.setAttribute('aria-label', this.#list.label);
    this.#grid.setAttribute('aria-rowcount', String(count === undefined ? -1 : count + 1));
    const isThere = this.#active >= from && this.#active < to;
    if (isThere) this.#grid.setAttribute('aria-activedescendant', `row-${this.#active}`);
    else this.#grid.removeAttribute('aria-activedescendant');
    const titles = this.#list.columns.map((title) => h('span', { role: 'columnheader' }, title));
    draw(this.#head, ...titles);
    this.#rows.style.height = `${items.length * height}px`;
    const at = route.at ?? now;
    const rows: Tree[] = [];
    for (let i = from; i < to; i++) rows.push(this.#row(items[i]!, i, i * height, at));
    this.#shift(from, to);
    draw(this.#rows, ...rows);
    const none = pages.hasMore ? 'Searching …' : this.#list.emptyText(route);
    const empty = items.length === 0 && this.#message === '' ? none : '';
    draw(find('list-message'), this.#message || empty);
    const shown = route.at === undefined ? '' : ` as of ${pointInTimeText(route.at, now)}`;
    draw(find('list-count'), `${countedText(items.length, count)}${shown}`);
  }

  /**
   * Recycles rows that have scrolled out of view to the opposite end, so that visible rows keep
   * their DOM elements.
   */
  #shift(from: number, to: number): void {
    const by = from - this.#first;
    this.#first = from;
    if (Math.abs(by) >= to - from) return;
    for (let i = 0; i < Math.abs(by); i++) {
      const row = by > 0 ? this.#rows.firstChild : this.#rows.lastChild;
      if (row === null) return;
      if (by > 0) this.#rows.append(row);
      else this.#rows.prepend(row);
    }
  }

  #row(entry: Entry, i: number, top: number, now: number): Tree {
    const isChosen = isSame(entry.id, this.#model.route.chosen) && entry.folder === undefined;
    const cells = entry
      .cells(now)
      .map((text) => h('span', { role: 'gridcell', title: text }, text));
    return h(
      'div',
      {
        id: `row-${i}`,
        role: 'row',
        class: `row ${entry.tone}${i === this.#active ? ' active' : ''}`,
        'aria-rowindex': i + 2,
        'aria-selected': String(isChosen),
        style: `transform: translateY(${top}px)`,
      },
      ...cells,
    );
  }

  #onClick(event: MouseEvent): void {
    const row = event.target instanceof Element ? event.target.closest('.row') : null;
    if (row === null || String(getSelection()) !== '') return;
    this.#active = Number(row.id.slice('row-'.length));
    this.#open();
  }

  #open(): void {
    const entry = this.#shown.pages.items[this.#active];
    if (entry === undefined) return;
    if (entry.folder === undefined) this.#model.go({ chosen: entry.id });
    else this.#model.go({ prefix: entry.folder, chosen: undefined });
  }

  #onKey(event: KeyboardEvent): void {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const page = Math.max(1, Math.floor(innerHeight / this.#rowHeight / 2));
    const last = this.#shown.pages.items.length - 1;
    const moves: Readonly<Record<string, number>> = {
      ArrowDown: this.#active + 1,
      ArrowUp: this.#active - 1,
      PageDown: this.#active + page,
      PageUp: this.#active - page,
      Home: 0,
      End: last,
    };
    const move = moves[event.key];
    if (move !== undefined) {
      event.preventDefault();
      this.#active = Math.min(last, Math.max(0, move));
      this.#reveal();
    } else if (event.key === 'Enter' || event.key === ' ') {
      event.preventDefault();
      this.#open();
    }
  }

  /** Scrolls so that the active row is in view, below the bar that stays at the top. */
  #reveal(): void {
    const height = this.#rowHeight;
    const top = this.#rows.getBoundingClientRect().top + this.#active * height;
    const above = find('bar').getBoundingClientRect().bottom + this.#head.offsetHeight;
    if (top < above) scrollBy(0, top - above);
    else if (top + height > innerHeight) scrollBy(0, top + height - innerHeight + 8);
    this.draw();
  }

  /** Scrolls back to the first row, if the list was scrolled. */
  showTop(): void {
    const above = find('bar').getBoundingClientRect().bottom;
    const { top } = this.#grid.getBoundingClientRect();
    if (top < above) scrollBy(0, top - above);
  }

  focus(): void {
    this.#grid.focus({ preventScroll: true });
  }
}

function opened(route: Route, order: number): Shown {
  return { route, order, pages: new Pages((after) => LISTS[route.tab].load(route, after)) };
}

function countedText(loaded: number, count: number | undefined): string {
  if (count !== undefined) return count === 0 ? '' : countText(count);
  return loaded === 0 ? '' : `${countText(loaded)}+`;
}

function isSameFolder(one: Route, other: Route): boolean {
  return one.tab === other.tab && isSame(one.prefix, other.prefix);
}

function isSameList(one: Route, other: Route): boolean {
  const isSameTime = one.at === other.at;
  const isSameSearch = one.search === other.search && one.isWaited === other.isWaited;
  return isSameFolder(one, other) && isSameTime && isSameSearch;
}
