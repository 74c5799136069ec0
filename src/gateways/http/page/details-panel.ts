/** The panel beside the list: the details of the chosen entry, or the last changes. */
import { addressOfEntry, isSame, type Tab } from './address.ts';
import { ChangeDetails, LockDetails, SessionDetails, type Details } from './entry-details.ts';
import { KeyDetails } from './key-details.ts';
import { changeId, changeText, subjectOf } from './lists.ts';
import { MachineDetails } from './machine-details.ts';
import type { Model } from './model.ts';
import { NoResponse, Rejection } from './server.ts';
import { lineText, pointInTimeText } from './text.ts';
import { button, draw, find, h, type Child } from './tree.ts';

const HINTS: Partial<Record<Tab, string>> = {
  changes: 'Choose a change to see the value before and after it.',
  machines: 'Choose a machine to see its state and its work.',
  jobs: 'Choose a queue or schedule to see its jobs and dead letters.',
};

export class DetailsPanel {
  readonly #model: Model;
  #details: Details | undefined;
  #problem = '';

  constructor(model: Model) {
    this.#model = model;
    this.#details = this.#open();
    model.onRoute((before) => {
      const { route } = model;
      const isOther = before.tab !== route.tab || !isSame(before.chosen, route.chosen);
      if (!isOther && before.at === route.at) return;
      this.#problem = '';
      this.#details = this.#open();
      this.draw();
      if (isOther && route.chosen !== undefined) find('details').scrollTop = 0;
    });
  }

  #open(): Details | undefined {
    const { chosen, tab } = this.#model.route;
    // A link may carry an empty name, which no entry has.
    if (chosen === undefined || chosen === '') return undefined;
    if (tab === 'locks') return new LockDetails(this.#model, chosen);
    if (tab === 'sessions') return new SessionDetails(this.#model, chosen);
    if (tab === 'keys') return new KeyDetails(this.#model, chosen);
    if (tab === 'machines') return new MachineDetails(this.#model, 'machine', chosen);
    if (tab === 'jobs') return new MachineDetails(this.#model, 'queue', chosen);
    return new ChangeDetails(this.#model, chosen);
  }

  async refresh(): Promise<void> {
    const details = this.#details;
    let problem = '';
    try {
      await details?.load();
    } catch (error) {
      if (error instanceof NoResponse) return;
      if (!(error instanceof Rejection)) throw error;
      problem = error.message;
    }
    if (details !== this.#details) return;
    this.#problem = problem;
    this.draw();
  }

  draw(): void {
    const isOpen = this.#details !== undefined;
    document.body.classList.toggle('open', isOpen);
    const close = button('Close', () => this.close(), { class: 'close' });
    const problem = h('p', { class: 'problem', role: 'status' }, this.#problem);
    const content = this.#details?.content() ?? recentChanges(this.#model);
    draw(find('details'), ...(isOpen ? [close] : []), problem, ...content);
  }

  close(): void {
    this.#model.go({ chosen: undefined });
  }
}

/** Renders the latest changes or, when a past time is shown, the latest before that time. */
function recentChanges({ changes, deniedChanges, route, now }: Model): Child[] {
  const items = changes.map((change, i) => {
    const address = addressOfEntry('changes', changeId(changes, i), route.at);
    const by = change.client === undefined ? '' : `, ${lineText(change.client.name)}`;
    return h(
      'li',
      {},
      h('span', { class: 'more' }, pointInTimeText(change.at, now)),
      h('a', { href: address }, subjectOf(change)),
      h('span', { class: 'more' }, `${changeText(change)}${by}`),
    );
  });
  if (HINTS[route.tab]) return [h('p', { class: 'more' }, HINTS[route.tab]!)];
  const title =
    route.at === undefined ? 'Last changes' : `Changes until ${pointInTimeText(route.at, now)}`;
  const none = h('p', { class: 'more' }, deniedChanges || 'None yet.');
  return [h('h2', {}, title), items.length === 0 ? none : h('ol', { class: 'recent' }, ...items)];
}
