/** What the panel beside the list shows of a session and a change. */
import { addressOfEntry } from './address.ts';
import type {
  ChangesView,
  ChangeView,
  KeyResponse,
  LocksView,
  LockView,
  QueueEntryView,
  SessionsView,
  SessionView,
  Text,
} from './data.ts';
import { changedBy, changeId, changeText, roleOfOwner, subjectOf } from './lists.ts';
import type { Model } from './model.ts';
import { queueEntryText } from './reasons.ts';
import { ask, Rejection, type Fields } from './server.ts';
import {
  clientText,
  countText,
  durationText,
  lineText,
  pointInTimeText,
  nameText,
} from './text.ts';
import { h, type Child } from './tree.ts';

/** The details of one entry. `load` fetches them again, and `content` draws the last response. */
export interface Details {
  readonly load: () => Promise<void>;
  readonly content: () => readonly Child[];
}

const PAGE = 500;

export class SessionDetails implements Details {
  readonly #model: Model;
  readonly #id: string;
  #session: SessionView | undefined;
  #locks: readonly LockView[] = [];
  #isLoaded = false;

  constructor(model: Model, id: Text) {
    this.#model = model;
    this.#id = nameText(id);
  }

  async load(): Promise<void> {
    const fields = { at: this.#model.route.at, session: this.#id, limit: PAGE };
    const [{ sessions }, { locks }] = await Promise.all([
      ask<SessionsView>('sessions', fields),
      ask<LocksView>('locks', fields),
    ]);
    [this.#session] = sessions;
    this.#locks = locks;
    this.#isLoaded = true;
  }

  #has(queueEntries: readonly QueueEntryView[]): boolean {
    return queueEntries.some(({ session }) => String(session) === this.#id);
  }

  content(): readonly Child[] {
    const { route, now } = this.#model;
    const title = h('h2', {}, `Session ${this.#id}`);
    const session = this.#session;
    const ended =
      route.at === undefined ? 'This session has ended.' : 'It was not open at that time.';
    if (session === undefined) return [title, h('p', {}, this.#isLoaded ? ended : '')];
    const { client, label, openedAt, ttlMs, keys } = session;
    const at = route.at ?? now;
    const locks = this.#locks.map((lock) => {
      const address = addressOfEntry('locks', lock.name, route.at);
      const verb = this.#has(lock.holders) ? 'holds' : 'waits for';
      return h('li', {}, `${verb} `, h('a', { href: address }, nameText(lock.name)));
    });
    return [
      title,
      facts([
        ['Client', client === undefined ? 'unknown' : clientText(client)],
        ['Address', client?.address ?? ''],
        ['Label', lineText(label)],
        ['Opened', `${pointInTimeText(openedAt, at)}, ${durationText(at - openedAt)} before`],
        ['TTL', durationText(ttlMs)],
        ['Keys', countText(keys)],
      ]),
      ...(locks.length === 0 ? [] : [h('h3', {}, 'Locks'), h('ul', { class: 'places' }, ...locks)]),
    ];
  }
}

export class ChangeDetails implements Details {
  readonly #model: Model;
  readonly #id: string;
  #change: ChangeView | undefined;
  #values: readonly Child[] = [];

  constructor(model: Model, id: Text) {
    this.#model = model;
    this.#id = nameText(id);
  }

  async load(): Promise<void> {
    if (this.#change !== undefined) return;
    const revision = Number.parseInt(this.#id, 10);
    const { changes } = await ask<ChangesView>('changes', { before: revision + 1, limit: 1 });
    const change = changes.find((_, i) => changeId(changes, i) === this.#id);
    if (change !== undefined && isOfKey(change)) {
      const { key } = change;
      this.#values = await Promise.all([
        valueText({ key, revision: revision - 1 }),
        valueText({ key, revision }),
      ]);
    }
    this.#change = change;
  }

  content(): readonly Child[] {
    const change = this.#change;
    if (change === undefined) return [h('h2', {}, `Change ${this.#id}`)];
    const { at, key, type, revision, home, owner } = change;
    const { now } = this.#model;
    const tab = type === 'put' || type === 'delete' ? 'keys' : 'locks';
    const link = h(
      'a',
      { href: addressOfEntry(tab, key, at) },
      `See it as of ${pointInTimeText(at, now)}`,
    );
    const values = this.#values.flatMap((value, i) => [
      h('h3', {}, i === 0 ? 'Before' : 'After'),
      value,
    ]);
    return [
      h('h2', { class: 'name' }, subjectOf(change)),
      facts([
        ['Change', changeText(change)],
        ['Time', pointInTimeText(at, now)],
        ['By', changedBy(change)],
        [roleOfOwner(change), owner === undefined ? '' : queueEntryText(owner)],
        ['Revision', countText(revision)],
      ]),
      ...values,
      ...(home === undefined ? [h('p', {}, link)] : []),
    ];
  }
}

/** Whether the change has values to compare: only plain keys have them. */
function isOfKey({ type, home }: ChangeView): boolean {
  return (type === 'put' || type === 'delete') && home === undefined;
}

async function valueText(fields: Fields): Promise<Child> {
  try {
    const { record } = await ask<KeyResponse>('key', fields);
    if (record === undefined) return h('p', { class: 'more' }, 'There was no such key.');
    if (record.value === '') return h('p', { class: 'more' }, 'The value was empty.');
    return h('pre', {}, typeof record.value === 'string' ? record.value : `0x${record.value.hex}`);
  } catch (error) {
    if (!(error instanceof Rejection)) throw error;
    return h('p', { class: 'more' }, error.message);
  }
}

/** Renders names and values as a definition list, and skips empty values. */
export function facts(list: readonly (readonly [name: string, value: string])[]): Child {
  const shown = list.filter(([, value]) => value !== '');
  return h(
    'dl',
    { class: 'facts' },
    ...shown.flatMap(([name, value]) => [h('dt', {}, name), h('dd', {}, value)]),
  );
}
