/** Decodes the bytes of a snapshot or a result, so that they can be compared field by field. */
import { CommandKind } from '../../src/machine/messages.ts';
import { readSnapshot, type SnapshotTarget } from '../../src/machine-state/snapshot.ts';
import type { SortedKey } from '../../src/machine-state/sorted-key.ts';
import { Table } from '../../src/machine-state/table.ts';

/**
 * Larger snapshots and results are compared as bytes, since decoding takes several times the
 * memory.
 */
const MAX_BYTES = 64 * 1024 * 1024;
/** The prefix of a `defineStateMachine` snapshot. */
const DEFINED = '["holdfast state machine",';
/** The property under which `stateIn` adds the pending effects to the decoded state. */
const EFFECTS = 'pendingEffects';
/** The prefix of a `defineStateMachine` result: its log index. */
const INDEX = /^\d+ /;

/**
 * Decodes the state in a snapshot: as properties for `defineStateMachine`, otherwise as JSON or
 * JSON lines. Undefined if it is neither.
 */
export async function stateIn(bytes: Uint8Array): Promise<unknown> {
  const text = textIn(bytes);
  if (text?.startsWith(DEFINED) !== true) return text === undefined ? undefined : jsonIn(text);
  const state = new Map<string, unknown>();
  const effects = new Table();
  const target: SnapshotTarget = {
    value: (name, value) => void state.set(name, value),
    map: (_kind, name) => {
      const known = state.get(name);
      const entries = known instanceof Map ? known : new Map<unknown, unknown>();
      state.set(name, entries);
      return { set: (key: SortedKey, value) => void entries.set(comparable(key), value) };
    },
    effects,
    effectNotes: new Table(),
  };
  await readSnapshot(oneChunk(bytes), target);
  if (effects.size > 0) state.set(EFFECTS, new Map(effects.entries()));
  return Object.fromEntries(state);
}

/** Makes a key comparable: equal keys of a `SortedMap` may be different array objects. */
function comparable(key: SortedKey): unknown {
  return typeof key === 'object' ? JSON.stringify(key) : key;
}

/** Returns the unacknowledged effects, by id, from a state that `stateIn` decoded. */
export function pendingEffectsIn(state: unknown): ReadonlyMap<unknown, unknown> {
  const effects: unknown = Object(state)[EFFECTS];
  return effects instanceof Map ? effects : new Map();
}

/** Decodes the result of `apply`, without the log index that `defineStateMachine` puts first. */
export function resultIn(bytes: Uint8Array): unknown {
  const text = textIn(bytes);
  return text === undefined ? undefined : jsonIn(text.replace(INDEX, ''));
}

/** Formats a command for display: its JSON if it is text, else its bytes. */
export function commandText(command: Uint8Array): string {
  const text = textIn(command);
  if (text === undefined || /[\p{Cc}]/u.test(text)) return `bytes ${hexOf(command)}`;
  // `defineStateMachine` puts a letter first: `c` for a command, `a` for acknowledged effects.
  const [, kind, json] = /^([ac])([[{"\d].*)$/s.exec(text) ?? [];
  if (json === undefined || jsonIn(json) === undefined) return text;
  return kind === 'a' ? `the acknowledgement of effects ${json}` : json;
}

/** Returns the ids of the effects that a `defineStateMachine` command acknowledges, if any. */
export function acknowledgedIn(command: Uint8Array): readonly string[] {
  if (command[0] !== CommandKind.acknowledgement) return [];
  const ids = jsonIn(textIn(command.subarray(1)) ?? '');
  return Array.isArray(ids) && ids.every((id) => typeof id === 'string') ? ids : [];
}

export function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex');
}

function textIn(bytes: Uint8Array): string | undefined {
  if (bytes.length > MAX_BYTES) return undefined;
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

function jsonIn(text: string): unknown {
  return parsed(text) ?? linesIn(text);
}

function linesIn(text: string): unknown {
  const lines = text.split('\n').filter((line) => line !== '');
  if (lines.length < 2) return undefined;
  const values = lines.map(parsed);
  return values.includes(undefined) ? undefined : values;
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}

export async function* oneChunk(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
