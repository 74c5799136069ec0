/** The panel that shows and edits a key's value and TTL. No write overwrites an unseen change. */
import type { KeyResponse, KeysView, KeyWrite, Text, WriteResponse } from './data.ts';
import { askFirst } from './dialogs.ts';
import { valueOf } from './editing.ts';
import {
  isBusy,
  isUnsaved,
  LOADING,
  nextPhase,
  type EditorEvent,
  type KeyRecord,
  type Phase,
} from './editor-phase.ts';
import { facts, type Details } from './entry-details.ts';
import type { Model } from './model.ts';
import { failureOf, noticeLines } from './notice.ts';
import { ask, send } from './server.ts';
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
const MAX_ROWS = 14;
/** Characters that fit into a line of the editor. */
const ROW_LENGTH = 44;
/** The text of the TTL's field that removes the TTL. */
const NO_TTL = 'none';

const HEX = 'The value is not plain text. It is shown as bytes in hexadecimal.';
const INVALID_HEX = 'Invalid hexadecimal: enter pairs of the digits 0 to 9 and a to f.';
const TTL_HINT = `Such as 30s, 10m or 2h, counted from the save; or ${NO_TTL}.`;

export class KeyDetails implements Details {
  readonly key: Text;
  readonly #model: Model;
  /** The past time that is shown; undefined for the present. */
  readonly #at: number | undefined;
  readonly #editor = document.createElement('textarea');
  readonly #ttl = document.createElement('input');
  #phase: Phase = LOADING;

  constructor(model: Model, key: Text) {
    this.#model = model;
    this.key = key;
    this.#at = model.route.at;
    this.#editor.setAttribute('aria-label', 'Value');
    this.#editor.dir = 'auto';
    this.#ttl.type = 'text';
    for (const field of [this.#editor, this.#ttl]) {
      field.spellcheck = false;
      field.addEventListener('input', () => {
        this.#handle({ type: 'typed', draft: { text: this.#editor.value, ttl: this.#ttl.value } });
      });
    }
  }

  get isUnsaved(): boolean {
    return isUnsaved(this.#phase);
  }

  /** Lets the user type the value of a new key at once. */
  create(): void {
    this.#handle({ type: 'create' });
    this.#editor.focus();
  }

  #handle(event: EditorEvent): void {
    this.#phase = nextPhase(this.#phase, event);
    const { text, ttl } = this.#phase.draft;
    if (this.#editor.value !== text) this.#editor.value = text;
    if (this.#ttl.value !== ttl) this.#ttl.value = ttl;
    this.#model.changed();
  }

  async load(): Promise<void> {
    if (!(await this.#needsRead())) return;
    const response = await ask<KeyResponse>('key', { key: this.key, at: this.#at });
    this.#handle({ type: 'read', response });
  }

  /** Whether the key may have changed. Fetches only metadata, since values may be long. */
  async #needsRead(): Promise<boolean> {
    const { name, latest } = this.#phase;
    if (isBusy(this.#phase)) return name !== 'sending';
    const { keys } = await ask<KeysView>('keys', { key: this.key, at: this.#at });
    return (keys[0]?.modRevision ?? 0) !== latest.revision;
  }

  content(): readonly Child[] {
    const { name, base, latest, draft } = this.#phase;
    const { record } = latest;
    const isPast = this.#at !== undefined;
    const isFixed = isPast || name === 'loading';
    this.#editor.readOnly = isFixed;
    this.#editor.rows = Math.min(MAX_ROWS, Math.max(MIN_ROWS, rowsOf(draft.text)));
    const missing = isPast ? 'There was no such key at that time.' : 'There is no such key.';
    const about = [record === undefined ? missing : '', base.form === 'hex' ? HEX : ''];
    return [
      h('h2', { class: 'name' }, nameText(this.key)),
      record === undefined ? facts([]) : this.#facts(record),
      h('p', { class: 'more' }, name === 'loading' ? '' : about.join(' ').trim()),
      this.#editor,
      h('div', {}, ...(isFixed ? [] : this.#ttlField())),
      h('div', { class: 'notice', role: 'status' }, ...this.#notices()),
      h('div', { class: 'buttons' }, ...(isFixed ? [] : this.#buttons())),
    ];
  }

  #facts(record: KeyRecord): Child {
    const { client, node, session, expiresAt, changedAt, modRevision } = record;
    const at = this.#at ?? this.#model.now;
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

  #ttlField(): Child[] {
    const expires = this.#phase.latest.record?.expiresAt !== undefined;
    this.#ttl.placeholder = expires ? 'unchanged' : NO_TTL;
    return [h('label', { class: 'ttl' }, 'TTL', this.#ttl), h('p', { class: 'more' }, TTL_HINT)];
  }

  #notices(): Child[] {
    const { name, latest, notice } = this.#phase;
    if (name !== 'conflict') return noticeLines(notice);
    const mine = button('Keep my text', () => this.#handle({ type: 'keep' }));
    const take = latest.record === undefined ? 'Discard my text' : 'Take the new value';
    const theirs = button(take, () => this.#handle({ type: 'discard' }));
    // The change may be this page's own write, if its outcome was unknown.
    const result = notice?.kind === 'unknown' ? notice.text : 'Your text is not saved.';
    return [
      h('p', { class: 'problem' }, `${this.#conflictText()} ${result}`),
      h('pre', {}, latest.text),
      h('p', { class: 'buttons' }, theirs, mine),
    ];
  }

  #conflictText(): string {
    const { base, latest } = this.#phase;
    const { record } = latest;
    if (record === undefined) {
      const ended = base.record?.expiresAt === undefined ? '' : 'has expired or ';
      return `The key ${ended}was deleted while you were editing it.`;
    }
    const by = record.client === undefined ? '' : ` by ${clientText(record.client)}`;
    const ago = agoText(record.changedAt, this.#model.now);
    return `The key was changed${by} while you were editing it, ${ago}.`;
  }

  #buttons(): Child[] {
    const { name, latest } = this.#phase;
    const exists = latest.record !== undefined;
    const isWaiting = isBusy(this.#phase);
    const isOff = isWaiting || name === 'conflict';
    const save = button(exists ? 'Save' : 'Create the key', () => void this.#save(), {
      class: 'strong',
      disabled: isOff || (exists && name === 'viewing'),
    });
    const undo = button('Undo', () => this.#handle({ type: 'discard' }), { disabled: isWaiting });
    const remove = button('Delete …', () => this.#confirm(), { disabled: isOff });
    return [save, ...(this.isUnsaved ? [undo] : []), ...(exists ? [remove] : [])];
  }

  async #save(): Promise<void> {
    const { base, draft } = this.#phase;
    const value = valueOf({ text: draft.text, form: base.form });
    if (value === undefined) {
      this.#handle({ type: 'failed', notice: { kind: 'rejected', text: INVALID_HEX } });
      return;
    }
    const ttl = draft.ttl.trim();
    const expiry = ttl.toLowerCase() === NO_TTL ? { persist: true } : ttl !== '' && { ttl };
    const write: KeyWrite = { key: this.key, value, ...expiry, modRevision: base.revision };
    this.#handle({ type: 'save' });
    await this.#report('saved', send('PUT', 'key', {}, write));
  }

  #confirm(): void {
    // Taken now, since the panel follows the key behind the dialog.
    const seen = { key: this.key, modRevision: this.#phase.base.revision };
    askFirst({ question: `Delete ${nameText(this.key)}?`, action: 'Delete' }, () => {
      this.#handle({ type: 'delete' });
      void this.#report('deleted', send('DELETE', 'key', seen));
    });
  }

  async #report(type: 'saved' | 'deleted', request: Promise<WriteResponse>): Promise<void> {
    try {
      const { revision } = await request;
      this.#handle({ type, revision });
    } catch (error) {
      this.#handle({ type: 'failed', notice: failureOf(error, 'the key', type) });
    }
    this.#model.written();
  }
}

/**
 * Returns the editor rows that a text needs. Measures only its start, since it may be very long.
 */
function rowsOf(text: string): number {
  const lines = text.slice(0, MAX_ROWS * ROW_LENGTH).split('\n');
  return lines.reduce((rows, line) => rows + 1 + Math.floor(line.length / ROW_LENGTH), 0);
}
