/** The state of a key's editor, and how each event changes it, without the document. */
import type { KeyResponse } from './data.ts';
import { editable, type Editable } from './editing.ts';
import type { Notice } from './notice.ts';
import { countText } from './text.ts';

export type KeyRecord = NonNullable<KeyResponse['record']>;

/** A key as it was read, with its value as text for the editor. */
export interface Version extends Editable {
  readonly record: KeyRecord | undefined;
  /** The key's `modRevision`; 0 if it does not exist. */
  readonly revision: number;
}

/** The contents of the editor's fields. An empty `ttl` leaves the key's TTL as it is. */
export interface Draft {
  readonly text: string;
  readonly ttl: string;
}

/** A write that has succeeded. */
interface Write {
  readonly type: 'saved' | 'deleted';
  readonly revision: number;
}

interface Contents {
  /** The version from which the draft began. A save succeeds only over this one. */
  readonly base: Version;
  readonly latest: Version;
  readonly draft: Draft;
  readonly notice: Notice | undefined;
}

/**
 * - `loading`: the key has not been read yet.
 * - `viewing`: nothing is edited, so the fields follow the key.
 * - `editing`: the draft differs from the key, which has not changed since.
 * - `conflict`: the key has changed under the draft, and the user must choose between them.
 * - `sending`: a save or delete awaits its response. What is typed beyond `sent` stays unsaved.
 * - `written`: the write has made `revision`, but no read has reached that revision yet.
 */
export type Phase = Contents &
  (
    | { readonly name: 'loading' | 'viewing' | 'editing' | 'conflict' }
    | { readonly name: 'sending'; readonly sent: Draft }
    | ({ readonly name: 'written'; readonly sent: Draft } & Write)
  );

export type EditorEvent =
  | { readonly type: 'read'; readonly response: KeyResponse }
  /** The user has asked for a new key, and may type before the first read. */
  | { readonly type: 'create' }
  | { readonly type: 'typed'; readonly draft: Draft }
  | { readonly type: 'discard' | 'keep' | 'save' | 'delete' }
  | Write
  | { readonly type: 'failed'; readonly notice: Notice };

const ABSENT = versionOf(undefined);

export const LOADING: Phase = { ...viewing(ABSENT), name: 'loading' };

/** Returns the phase after an event. An event that does not fit the phase changes nothing. */
export function nextPhase(phase: Phase, event: EditorEvent): Phase {
  switch (event.type) {
    case 'read':
      return afterRead(phase, event.response);
    case 'create':
      return phase.name === 'loading' ? viewing(ABSENT) : phase;
    case 'typed':
      return afterTyping(phase, event.draft);
    case 'discard':
      return isBusy(phase) ? phase : viewing(phase.latest);
    case 'keep':
      return phase.name === 'conflict' ? afterKeeping(phase) : phase;
    case 'save':
    case 'delete': {
      const sent = event.type === 'save' ? phase.draft : draftOf(phase.base);
      return isBusy(phase) ? phase : { ...phase, name: 'sending', sent, notice: undefined };
    }
    case 'saved':
    case 'deleted':
      return afterWrite(phase, event);
    case 'failed':
      return settled({ ...phase, notice: event.notice });
  }
}

/** Whether the editor waits for the node, and so takes no further action. */
export function isBusy({ name }: Phase): boolean {
  return name === 'loading' || name === 'sending' || name === 'written';
}

/** Whether closing the editor could lose something that the user has typed. */
export function isUnsaved(phase: Phase): boolean {
  return !isSameDraft(phase.draft, phase.name === 'written' ? phase.sent : draftOf(phase.base));
}

function afterRead(phase: Phase, { record, revision }: KeyResponse): Phase {
  if (phase.name === 'sending') return phase;
  if (phase.name === 'written' && revision < phase.revision) return phase;
  const latest = versionOf(record);
  if (phase.name !== 'written') {
    const isOutdated = latest.revision !== phase.latest.revision && phase.notice?.kind === 'info';
    return settled({ ...phase, latest, notice: isOutdated ? undefined : phase.notice });
  }
  const { draft, sent, notice } = phase;
  const isOwn = latest.revision === (phase.type === 'saved' ? phase.revision : 0);
  if (isSameDraft(draft, sent)) return viewing(latest, isOwn ? notice : undefined);
  const rest = { text: draft.text, ttl: draft.ttl === sent.ttl ? '' : draft.ttl };
  // If another write has followed, the draft began from a version that no read has seen.
  const written = { ...phase.base, text: sent.text, revision: phase.revision };
  const base = isOwn ? rebased(phase.base, latest) : written;
  return settled({ base, latest, draft: rest, notice: undefined });
}

function afterTyping(phase: Phase, draft: Draft): Phase {
  if (phase.name === 'loading') return phase;
  // A write in doubt may still happen, whatever is typed.
  const notice = phase.notice?.kind === 'unknown' ? phase.notice : undefined;
  const typed = { ...phase, draft, notice };
  return phase.name === 'viewing' || phase.name === 'editing' ? settled(typed) : typed;
}

function afterKeeping({ base, latest, draft }: Phase): Phase {
  const kept = rebased(base, latest);
  if (latest.record !== undefined) {
    const notice = info('If you save, your text replaces the new value.');
    return settled({ base: kept, latest, draft, notice });
  }
  const ttl = draft.ttl || ttlOf(base.record);
  const owner = base.record?.session === undefined ? '' : ', without its owner';
  const notice = info(`If you save, the key is created again${owner}. Check its TTL.`);
  return settled({ base: kept, latest, draft: { ...draft, ttl }, notice });
}

function afterWrite(phase: Phase, { type, revision }: Write): Phase {
  if (phase.name !== 'sending') return phase;
  const text = type === 'saved' ? `Saved as revision ${countText(revision)}.` : 'Deleted.';
  const notice = isSameDraft(phase.draft, phase.sent) ? info(text) : undefined;
  return { ...phase, name: 'written', type, revision, notice };
}

/** Returns the phase of contents for which no write is under way. */
function settled({ base, latest, draft, notice }: Contents): Phase {
  const isStored = latest.record !== undefined && isSameDraft(draft, draftOf(latest));
  if (isStored || isSameDraft(draft, draftOf(base))) return viewing(latest, notice);
  const name = latest.revision === base.revision ? 'editing' : 'conflict';
  return { name, base, latest, draft, notice };
}

function viewing(latest: Version, notice?: Notice): Phase {
  return { name: 'viewing', base: latest, latest, draft: draftOf(latest), notice };
}

function versionOf(record: KeyRecord | undefined): Version {
  return { ...editable(record?.value ?? ''), record, revision: record?.modRevision ?? 0 };
}

/** Returns a newer base for a draft, which keeps its form: hexadecimal is never saved as text. */
function rebased({ form }: Version, latest: Version): Version {
  return { ...latest, form };
}

function draftOf({ text }: Version): Draft {
  return { text, ttl: '' };
}

function isSameDraft(one: Draft, other: Draft): boolean {
  return one.text === other.text && one.ttl === other.ttl;
}

/** Returns the TTL that a key had at its last write, such as `90s` or `10m`; '' without one. */
function ttlOf(record: KeyRecord | undefined): string {
  if (record?.expiresAt === undefined) return '';
  const seconds = Math.max(1, Math.round((record.expiresAt - record.changedAt) / 1000));
  if (seconds % 3600 === 0) return `${seconds / 3600}h`;
  return seconds % 60 === 0 ? `${seconds / 60}m` : `${seconds}s`;
}

function info(text: string): Notice {
  return { kind: 'info', text };
}
