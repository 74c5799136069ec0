/** The panel that shows and edits a key's value. A write never overwrites an unseen change. */
import type { KeyResponse, KeysView, KeyWrite, Text, WriteResponse } from './data.ts';
import { isSame } from './address.ts';
import { confirmDeletion } from './dialogs.ts';
import { editable, valueOf, type Form } from './editing.ts';
import { facts, type Details } from './entry-details.ts';
import type { Model } from './model.ts';
import { ask, NoResponse, Rejection, send } from './server.ts';
import {
  agoText,
  bytesText,
  clientText,
  countText,
  durationText,
  lineText,
  pointInTimeText,
  nameText,
} from './text.ts';
import { button, h, type Child } from './tree.ts';

const MIN_ROWS = 4;
const MAX_ROWS = 20;
/** Characters that fit into a line of the editor. */
const ROW_LENGTH = 44;

type KeyRecord = NonNullable<KeyResponse['record']>;

export class KeyDetails implements Details {
  readonly #model: Model;
  readonly #key: Text;
  readonly #editor = document.createElement('textarea');
  #record: KeyRecord | undefined;
  #isLoaded = false;
  /** The key's `modRevision` when the editor's text was read; 0 if the key did not exist. */
  #base = 0;
  #form: Form = 'text';
  /** The text that the editor began with. */
  #original = '';
  #notice = '';
  #isBusy = false;

  constructor(model: Model, key: Text) {
    this.#model = model;
    this.#key = key;
    this.#editor.setAttribute('aria-label', 'Value');
    this.#editor.spellcheck = false;
    this.#editor.dir = 'auto';
  }

  get #isEdited(): boolean {
    return this.#editor.value !== this.#original;
  }

  /** Whether the editor has unsaved edits, and the key has changed since its text was read. */
  get #isOvertaken(): boolean {
    return this.#isEdited && (this.#record?.modRevision ?? 0) !== this.#base;
  }

  async load(): Promise<void> {
    if (this.#isBusy || !(await this.#hasChanged())) return;
    const { record } = await ask<KeyResponse>('key', { key: this.#key, at: this.#model.route.at });
    this.#record = record;
    const isFirst = !this.#isLoaded;
    this.#isLoaded = true;
    if (isFirst || !this.#isEdited) this.#take();
  }

  /**
   * Whether the key has changed since it was loaded. Fetches only metadata, since values may be
   * long.
   */
  async #hasChanged(): Promise<boolean> {
    if (!this.#isLoaded) return true;
    const { at } = this.#model.route;
    const { keys } = await ask<KeysView>('keys', { prefix: this.#key, at, limit: 1 });
    const present = keys.find(({ key }) => isSame(key, this.#key));
    return present?.modRevision !== this.#record?.modRevision;
  }

  /** Puts the value that was read into the editor. */
  #take(): void {
    const { text, form } = editable(this.#record?.value ?? '');
    this.#editor.value = text;
    this.#original = this.#editor.value;
    this.#form = form;
    this.#base = this.#record?.modRevision ?? 0;
  }

  content(): readonly Child[] {
    const { route } = this.#model;
    const isPast = route.at !== undefined;
    const record = this.#record;
    this.#editor.readOnly = isPast || !this.#isLoaded;
    this.#editor.rows = Math.min(MAX_ROWS, Math.max(MIN_ROWS, rowsOf(this.#editor.value)));
    const missing = isPast ? 'There was no such key at that time.' : 'There is no such key.';
    const isHex = this.#form === 'hex';
    const about = record === undefined ? (this.#isLoaded ? missing : '') : isHex ? HEX : '';
    return [
      h('h2', { class: 'name' }, nameText(this.#key)),
      record === undefined ? facts([]) : this.#facts(record),
      h('p', { class: 'more' }, about),
      this.#editor,
      h('div', { class: 'notice', role: 'status' }, ...this.#notices()),
      h('div', { class: 'buttons' }, ...(isPast || !this.#isLoaded ? [] : this.#buttons())),
    ];
  }

  #facts(record: KeyRecord): Child {
    const { client, node, session, expiresAt, changedAt, modRevision } = record;
    const { now, route } = this.#model;
    const at = route.at ?? now;
    const by = client === undefined ? `a client of node ${lineText(node)}` : clientText(client);
    const ends = expiresAt === undefined ? '' : `in ${durationText(expiresAt - at)}`;
    const owner =
      session === undefined ? '' : `session ${session}, which deletes the key when it ends`;
    return facts([
      ['Changed', `${pointInTimeText(changedAt, at)}, ${agoText(changedAt, at)}`],
      ['By', by],
      ['Revision', `${countText(modRevision)}, version ${countText(record.version)}`],
      ['Size', bytesText(record.bytes)],
      ['Expires', ends],
      ['Owner', owner],
    ]);
  }

  #notices(): Child[] {
    const { now } = this.#model;
    if (!this.#isOvertaken) return this.#notice === '' ? [] : [h('p', {}, this.#notice)];
    const record = this.#record;
    const mine = button('Keep my text', () => {
      this.#base = this.#record?.modRevision ?? 0;
      this.#showMessage("If you save, your text will override the other client's change.");
    });
    const theirs = button(record === undefined ? 'Discard my text' : 'Take the new value', () => {
      this.#take();
      this.#showMessage('');
    });
    const by = record?.client === undefined ? '' : ` by ${clientText(record.client)}`;
    const what =
      record === undefined
        ? 'The key was deleted while you were editing it.'
        : `The key was changed${by} while you were editing it, ${agoText(record.changedAt, now)}.`;
    return [
      h('p', { class: 'problem' }, `${what} Your text is not saved.`),
      h('pre', {}, record === undefined ? '' : editable(record.value).text),
      h('p', { class: 'buttons' }, theirs, mine),
    ];
  }

  #buttons(): Child[] {
    const exists = this.#record !== undefined;
    const isOff = this.#isBusy || this.#isOvertaken;
    const save = button(exists ? 'Save' : 'Create the key', () => void this.save(), {
      class: 'strong',
      disabled: isOff || (exists && !this.#isEdited),
    });
    const remove = button('Delete …', () => this.#confirm(), { disabled: isOff });
    const undo = button('Undo', () => {
      this.#editor.value = this.#original;
      this.#showMessage('');
    });
    return [save, ...(this.#isEdited && exists ? [undo] : []), ...(exists ? [remove] : [])];
  }

  async save(): Promise<void> {
    const value = valueOf({ text: this.#editor.value, form: this.#form });
    if (value === undefined) {
      this.#showMessage('Invalid hexadecimal: enter pairs of the digits 0 to 9 and a to f.');
      return;
    }
    const write: KeyWrite = { key: this.#key, value, modRevision: this.#base };
    await this.#change(async () => {
      const { revision } = await send<WriteResponse>('PUT', 'key', {}, write);
      this.#original = this.#editor.value;
      return `Saved as revision ${countText(revision)}.`;
    });
  }

  #confirm(): void {
    confirmDeletion(`Delete ${nameText(this.#key)}?`, () => void this.#delete());
  }

  async #delete(): Promise<void> {
    await this.#change(async () => {
      await send<WriteResponse>('DELETE', 'key', { key: this.#key, modRevision: this.#base });
      this.#editor.value = this.#original;
      return 'Deleted.';
    });
  }

  async #change(work: () => Promise<string>): Promise<void> {
    this.#isBusy = true;
    this.#showMessage('');
    let notice = '';
    try {
      notice = await work();
    } catch (error) {
      notice = rejectionText(error);
    }
    this.#isBusy = false;
    try {
      await this.load();
    } catch (error) {
      notice ||= rejectionText(error);
    }
    this.#showMessage(notice);
  }

  #showMessage(notice: string): void {
    this.#notice = notice;
    this.#model.changed();
  }
}

/**
 * Returns the editor rows that a text needs. Measures only its start, since it may be very long.
 */
function rowsOf(text: string): number {
  const lines = text.slice(0, MAX_ROWS * ROW_LENGTH).split('\n');
  return lines.reduce((rows, line) => rows + 1 + Math.floor(line.length / ROW_LENGTH), 0);
}

const HEX = 'The value is not plain text. It is shown as bytes in hexadecimal.';

function rejectionText(error: unknown): string {
  if (error instanceof NoResponse) {
    return 'The node did not respond, so the outcome is unknown. Reload the page to check the key.';
  }
  if (!(error instanceof Rejection)) throw error;
  return `Not saved: ${error.message}`;
}
