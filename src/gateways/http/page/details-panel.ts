/** The panel beside the list: the details of the chosen entry, or the last changes. */
import { addressOfEntry, isSame, type Tab } from './address.ts';
import { ChangeDetails, SessionDetails, type Details } from './entry-details.ts';
import { KeyDetails } from './key-details.ts';
import { changeId, changeText, lockUserText, subjectOf } from './lists.ts';
import { LockDetails } from './lock-details.ts';
import { MachineDetails } from './machine-details.ts';
import type { Model } from './model.ts';
import { NoResponse, Rejection } from './server.ts';
import { lineText, nameText, pointInTimeText } from './text.ts';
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
  /** True until the opened entry has loaded, and the panel was scrolled into view. */
  #isNew = true;
  /** The editors that the user has left with unsaved text. */
  #drafts: readonly KeyDetails[] = [];

  constructor(model: Model) {
    this.#model = model;
    this.#details = this.#open();
    model.onRoute((before) => {
      const { route } = model;
      const isOther = before.tab !== route.tab || !isSame(before.chosen, route.chosen);
      if (!isOther && before.at === route.at) return;
      this.#problem = '';
      this.#drafts = this.#unsaved();
      this.#details = this.#open();
      this.draw();
      if (isOther) this.#isNew = true;
    });
    addEventListener('beforeunload', (event) => {
      if (this.#unsaved().length > 0) event.preventDefault();
    });
  }

  #unsaved(): KeyDetails[] {
    const all = [...new Set([...this.#drafts, this.#details])];
    return all.filter((one) => one instanceof KeyDetails).filter((one) => one.isUnsaved);
  }

  /** Opens the editor of a key that probably does not exist yet, ready for typing. */
  createKey(key: string): void {
    this.#model.go({ chosen: key, at: undefined });
    if (this.#details instanceof KeyDetails) this.#details.create();
  }

  #open(): Details | undefined {
    const { chosen, tab, at } = this.#model.route;
    // A link may carry an empty name, which no entry has.
    if (chosen === undefined || chosen === '') return undefined;
    if (tab === 'locks') return new LockDetails(this.#model, chosen);
    if (tab === 'sessions') return new SessionDetails(this.#model, chosen);
    if (tab === 'keys') {
      const draft = this.#drafts.find(({ key }) => at === undefined && isSame(key, chosen));
      return draft ?? new KeyDetails(this.#model, chosen);
    }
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
    if (details !== undefined && this.#isNew) this.#reveal();
  }

  #reveal(): void {
    // The overview above the panel gets its height from the cluster's status.
    if (this.#model.cluster === undefined) return;
    this.#isNew = false;
    const panel = find('details');
    panel.scrollTop = 0;
    if (panel.getBoundingClientRect().bottom > innerHeight) panel.scrollIntoView();
  }

  draw(): void {
    const isOpen = this.#details !== undefined;
    document.body.classList.toggle('open', isOpen);
    const close = button('Close', () => this.close(), { class: 'close' });
    const problem = h('p', { class: 'problem', role: 'status' }, this.#problem);
    const content = this.#details?.content() ?? recentChanges(this.#model);
    draw(find('details'), ...(isOpen ? [close] : []), problem, this.#draftLinks(), ...content);
  }

  #draftLinks(): Child {
    const others = this.#unsaved().filter((one) => one !== this.#details);
    const links = others.flatMap(({ key }, i) => [
      i === 0 ? 'Unsaved edits: ' : ', ',
      h('a', { href: addressOfEntry('keys', key, undefined) }, nameText(key)),
    ]);
    return h('p', { class: 'unsaved' }, ...links);
  }

  close(): void {
    this.#model.go({ chosen: undefined });
  }
}

/** Renders the latest changes or, when a past time is shown, the latest before that time. */
function recentChanges({ changes, deniedChanges, route, now }: Model): Child[] {
  const items = changes.map((change, i) => {
    const address = addressOfEntry('changes', changeId(changes, i), route.at);
    const by = change.client === undefined ? '' : `by ${lineText(change.client.name)}`;
    const parts = [changeText(change), lockUserText(change), by].filter((text) => text !== '');
    return h(
      'li',
      {},
      h('span', { class: 'more' }, pointInTimeText(change.at, now)),
      h('a', { href: address }, subjectOf(change)),
      h('span', { class: 'more' }, parts.join(', ')),
    );
  });
  if (HINTS[route.tab]) return [h('p', { class: 'more' }, HINTS[route.tab]!)];
  const title =
    route.at === undefined ? 'Last changes' : `Changes until ${pointInTimeText(route.at, now)}`;
  const none = h('p', { class: 'more' }, deniedChanges || 'None yet.');
  return [h('h2', {}, title), items.length === 0 ? none : h('ol', { class: 'recent' }, ...items)];
}
