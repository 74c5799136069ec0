/** The details of a machine or a queue: its state, work and dead letters, a page at a time. */
import type { Text } from './data.ts';
import { askFirst } from './dialogs.ts';
import type { Details } from './entry-details.ts';
import type { MachineItem, MachineItemsView, SettledView, Settlement } from './machine-data.ts';
import type { Model } from './model.ts';
import { failureOf } from './notice.ts';
import { ask, DENIED_MS, NoResponse, Rejection, send } from './server.ts';
import { bytesText, lineText, pointInTimeText, nameText, plural } from './text.ts';
import { button, h, type Child } from './tree.ts';

const PAGE = 50;

/** The tabs of the panel. `when` is the label before an item's date. */
const PARTS = {
  machine: [
    { part: 'state', label: 'State', when: '' },
    { part: 'timers', label: 'Timers', when: 'fires' },
    { part: 'effects', label: 'Effects', when: 'since' },
    { part: 'dead-letters', label: 'Dead letters', when: 'failed' },
  ],
  queue: [
    { part: 'dead', label: 'Dead letters', when: 'failed' },
    { part: 'waiting', label: 'Waiting', when: 'due' },
    { part: 'running', label: 'Running', when: 'due' },
    { part: 'done', label: 'Done', when: 'finished' },
  ],
} as const;

type Kind = keyof typeof PARTS;

interface Choice {
  readonly part: (typeof PARTS)[Kind][number]['part'];
  readonly property?: string;
  /** The `after` cursors that led to the current page, for going back. Empty on the first page. */
  readonly cursors: readonly string[];
}

export class MachineDetails implements Details {
  readonly #model: Model;
  readonly #name: string;
  readonly #kind: Kind;
  #choice: Choice;
  #view: MachineItemsView | undefined;
  /** The error message that is shown instead of the list; '' if there is none. */
  #problem = '';
  /** The outcome of the last retry or discard. */
  #outcome = '';
  /** After a denial, requests pause until this time, since the node logs each denied request. */
  #pausedUntil = 0;

  constructor(model: Model, kind: Kind, name: Text) {
    this.#kind = kind;
    this.#choice = { part: PARTS[kind][0].part, cursors: [] };
    this.#model = model;
    this.#name = typeof name === 'string' ? name : nameText(name);
  }

  async load(): Promise<void> {
    if (Date.now() < this.#pausedUntil) return;
    const choice = this.#choice;
    const { part, property, cursors } = choice;
    const fields = { [this.#kind]: this.#name, part, property, after: cursors.at(-1), limit: PAGE };
    try {
      const view = await ask<MachineItemsView>(this.#kind, fields);
      if (choice === this.#choice) [this.#view, this.#problem] = [view, ''];
    } catch (error) {
      if (error instanceof NoResponse) return;
      if (!(error instanceof Rejection)) throw error;
      if (choice !== this.#choice) return;
      [this.#view, this.#problem] = [undefined, error.message];
      if (error.isDenied || error.isGuest) this.#pausedUntil = Date.now() + DENIED_MS;
    }
  }

  content(): Child[] {
    const { part, property } = this.#choice;
    const parts = PARTS[this.#kind].map((one) =>
      button(one.label, () => void this.#choose({ part: one.part, cursors: [] }), {
        'aria-pressed': String(one.part === part),
      }),
    );
    const items = this.#view?.items.map((item) => this.#item(item));
    const notes = [
      this.#model.route.at === undefined
        ? ''
        : `A ${this.#kind} has no history: this is its current state.`,
      property === undefined ? '' : `state.${lineText(property)}`,
      this.#outcome,
      items?.length === 0 ? 'There are none.' : '',
    ];
    return [
      h('h2', { class: 'name' }, lineText(this.#name)),
      h('p', { class: 'buttons' }, ...parts),
      h('p', { class: 'problem', role: 'status' }, this.#problem),
      h('p', { class: 'more', role: 'status' }, notes.filter((note) => note !== '').join(' ')),
      h('ol', { class: 'places items' }, ...(items ?? [])),
      h('p', { class: 'buttons' }, ...this.#pageButtons()),
    ];
  }

  #item(item: MachineItem): Child {
    const { id, text, at, note, attempts = 0, error, stack, result, bytes, entries } = item;
    const { part } = this.#choice;
    const { when } = PARTS[this.#kind].find((one) => one.part === part)!;
    const facts = [
      note === undefined ? '' : lineText(note),
      entries === undefined ? '' : plural(entries, 'entry', 'entries'),
      bytes === undefined ? '' : bytesText(bytes),
      at === undefined ? '' : `${when} ${pointInTimeText(at, this.#model.now)}`,
      attempts === 0 ? '' : plural(attempts, 'failed attempt'),
    ];
    const open = (): void => void this.#choose({ part, property: id, cursors: [] });
    const discard = (): void =>
      askFirst(
        { question: `Delete dead letter ${lineText(id)}?`, action: 'Delete' },
        () => void this.#settle(id, 'discard'),
      );
    const actions = [
      button('Retry', () => void this.#settle(id, 'retry')),
      button('Discard …', discard),
    ];
    return h(
      'li',
      {},
      h('span', { class: 'buttons' }, ...(part.startsWith('dead') ? actions : [])),
      bytes === undefined
        ? h('b', {}, lineText(id))
        : button(lineText(id), open, { class: 'link' }),
      h('span', { class: 'more' }, facts.filter((fact) => fact !== '').join(', ')),
      h('code', {}, lineText(text)),
      h('p', { class: 'problem' }, lineText(error ?? '')),
      h('p', {}, ...(result === undefined ? [] : ['Result: ', h('code', {}, lineText(result))])),
      h('code', { class: 'stack' }, stack?.split('\n').map(lineText).join('\n') ?? ''),
    );
  }

  #pageButtons(): Child[] {
    const { cursors } = this.#choice;
    const next = this.#view?.next;
    if (cursors.length === 0 && next === undefined) return [];
    const turnPage = (to: readonly string[]): void =>
      void this.#choose({ ...this.#choice, cursors: to });
    return [
      button('Previous', () => turnPage(cursors.slice(0, -1)), { disabled: cursors.length === 0 }),
      button('Next', () => turnPage([...cursors, next ?? '']), { disabled: next === undefined }),
    ];
  }

  async #choose(choice: Choice): Promise<void> {
    this.#choice = choice;
    [this.#view, this.#problem, this.#outcome, this.#pausedUntil] = [undefined, '', '', 0];
    this.#model.changed();
    await this.load();
    this.#model.changed();
  }

  async #settle(id: string, action: Settlement['action']): Promise<void> {
    const body: Settlement = {
      ...(this.#kind === 'machine' && { machine: this.#name }),
      id,
      action,
    };
    try {
      const { found } = await send<SettledView>('PUT', 'dead-letter', {}, body);
      const done = action === 'retry' ? 'runs again' : 'is discarded';
      const hasKey = this.#kind === 'queue' && action === 'retry';
      const failed = hasKey
        ? 'was not retried. If it is still listed, its key is in use, or it is superseded'
        : 'is no longer a dead letter';
      this.#outcome = `${lineText(id)} ${found === 0 ? failed : done}.`;
    } catch (error) {
      const done = action === 'retry' ? 'retried' : 'discarded';
      this.#outcome = failureOf(error, 'the dead letter', done).text;
    }
    await this.load();
    this.#model.changed();
  }
}
