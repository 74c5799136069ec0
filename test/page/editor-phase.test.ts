/** The phases of the editor, in orders of events that a browser rarely produces. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Text } from '../../src/gateways/http/page/data.ts';
import {
  isUnsaved,
  LOADING,
  nextPhase,
  type EditorEvent,
  type Phase,
} from '../../src/gateways/http/page/editor-phase.ts';
import { failureOf } from '../../src/gateways/http/page/notice.ts';
import { NoResponse, Rejection } from '../../src/gateways/http/page/server.ts';

/** A read at `revision` that finds a value written then, or no key. */
function read(revision: number, value?: Text): EditorEvent {
  if (value === undefined) return { type: 'read', response: { revision } };
  const revisions = { createRevision: 1, modRevision: revision, version: 1 };
  const rest = { key: 'k', bytes: 0, preview: '', isText: true, changedAt: 0, node: 'a' };
  return { type: 'read', response: { revision, record: { ...revisions, ...rest, value } } };
}

const typed = (text: string, ttl = ''): EditorEvent => ({ type: 'typed', draft: { text, ttl } });
const after = (...events: EditorEvent[]): Phase => events.reduce(nextPhase, LOADING);
const shown = ({ name, draft, notice }: Phase) => [name, draft.text, notice?.kind];

const SENDING: EditorEvent[] = [read(1, 'old'), typed('new'), { type: 'save' }];
const SAVED: EditorEvent[] = [...SENDING, { type: 'saved', revision: 2 }];

test('[PAGE-18] a read from before a save does not bring the old value back', () => {
  assert.deepEqual(shown(after(...SENDING, read(1, 'old'))), ['sending', 'new', undefined]);
  assert.deepEqual(shown(after(...SAVED, read(1, 'old'))), ['written', 'new', 'info']);
  assert.deepEqual(shown(after(...SAVED, read(2, 'new'))), ['viewing', 'new', 'info']);
});

test('[PAGE-18] "Saved" goes when another client writes', () => {
  assert.deepEqual(shown(after(...SAVED, read(3, 'x'))), ['viewing', 'x', undefined]);
  const later = after(...SAVED, read(2, 'new'), read(3, 'x'));
  assert.deepEqual(shown(later), ['viewing', 'x', undefined]);
});

test('[PAGE-18] what is typed after a save is unsaved, even if it is the old value', () => {
  assert.deepEqual([after(...SENDING), after(...SAVED)].map(isUnsaved), [true, false]);
  const edited = [...SAVED, typed('old')];
  assert.deepEqual(shown(after(...edited, read(2, 'new'))), ['editing', 'old', undefined]);
  for (const other of [read(3, 'x'), read(3)]) {
    const phase = after(...edited, other, other);
    assert.deepEqual([...shown(phase), isUnsaved(phase)], ['conflict', 'old', undefined, true]);
  }
});

test('[PAGE-8] a new key that exists already is a conflict only if something was typed', () => {
  const create = { type: 'create' } as const;
  assert.deepEqual(shown(after(create, read(1, 'x'))), ['viewing', 'x', undefined]);
  assert.deepEqual(shown(after(create, typed('1'), read(1, 'x'))), ['conflict', '1', undefined]);
});

test('[PAGE-10] kept hexadecimal stays hexadecimal when the key has become text', () => {
  const phase = after(read(1, { hex: 'ff' }), typed('fe'), read(2, 'text'), { type: 'keep' });
  assert.deepEqual([phase.name, phase.base.form, phase.base.revision], ['editing', 'hex', 2]);
});

test('[PAGE-17] a save in doubt stays so during edits, and is no conflict if it happens', () => {
  const notice = failureOf(new NoResponse(), 'the key', 'saved');
  const failed: EditorEvent[] = [...SENDING, { type: 'failed', notice }];
  assert.deepEqual(shown(after(...failed, typed('newer'))), ['editing', 'newer', 'unknown']);
  assert.equal(after(...failed, read(2, 'new')).name, 'viewing');
});

function kindOf(status: number, outcome?: string): string {
  const headers = outcome === undefined ? {} : { 'holdfast-outcome': outcome };
  const rejection = new Rejection(new Response('', { status, headers }), 'why');
  return failureOf(rejection, 'the key', 'saved').kind;
}

test("[PAGE-17] the node's outcome decides, and a proxy's error leaves a write in doubt", () => {
  assert.deepEqual([kindOf(503, 'unknown'), kindOf(502)], ['unknown', 'unknown']);
  assert.deepEqual([kindOf(503, 'not-applied'), kindOf(403)], ['rejected', 'rejected']);
});
