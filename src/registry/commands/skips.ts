/**
 * Skips the commands and timers that an operator has marked with a skip token, and writes a record
 * for each. This works at every level, because the record is an ordinary key that every release
 * preserves. Only nodes that were given the token perform the skip. The other nodes get the state
 * from a snapshot.
 */
import { byteStringToBytes, crc32, finish } from '../../base/index.ts';
import { NO_SESSION, type ByteString } from '../schema/basics.ts';
import { headerOf } from '../schema/codec/header.ts';
import { suffixAfterName, nameIn, SKIPPED_PREFIX } from '../schema/reserved-keys.ts';
import type { ParsedCommand } from '../parse-command.ts';
import { registryError } from '../limit-checks.ts';
import type { RegistryContext } from '../node-contract.ts';
import type { RegistryState } from '../state.ts';
import type { KeyEntry } from '../store/key-version.ts';
import { liveWithPrefix } from './live-keys.ts';
import { fireTimer } from './timer-firing.ts';

/** The recorded skip tokens, in key order. */
export function skippedEntries({ store }: RegistryState): readonly string[] {
  const records = finish(liveWithPrefix(store, SKIPPED_PREFIX));
  return records.map(({ key }) => key.slice(SKIPPED_PREFIX.length));
}

/**
 * Called before each command. `part` is 0 for a whole log entry, and 1 and up within a batch. If an
 * operator marked the command, records the skip and returns a rejection to use instead. The session
 * caches that rejection, so a retry gets it too and is not executed.
 */
export function skipIfNamed(
  state: RegistryState,
  { parts, index, time }: RegistryContext,
  part: number,
  bytes: Uint8Array,
  loginOfBatch?: number,
): ParsedCommand | undefined {
  state.parts = parts;
  state.commandPart = part;
  const token = parts?.begin(part);
  if (token === undefined) return undefined;
  const { store } = state;
  store.time = Math.max(store.time, Math.floor(time));
  store.index = index;
  const header = headerOf(bytes, loginOfBatch);
  // The command is not stored: it may hold secrets, and its client learns that it was not applied.
  const text = `command of ${bytes.length} bytes, session ${header?.session ?? NO_SESSION}`;
  record(state, token, byteStringToBytes(text));
  const rejection = registryError(
    'invalid-command',
    `an operator had this command skipped (${token})`,
  );
  return header === undefined ? rejection : { header, rejection };
}

/**
 * Fires a due timer. If an operator marked it, removes it instead, and saves its command in the
 * skip record.
 */
export function fireOrSkipTimer(state: RegistryState, timer: KeyEntry): void {
  const { parts, store } = state;
  const id = suffixAfterName(timer.key);
  const token = parts?.begin(partOf(id));
  if (token === undefined) {
    fireTimer(state, timer);
  } else {
    const text = byteStringToBytes(`timer ${id} of ${nameIn(timer.key)}: `);
    const { value: command } = timer.latest;
    const value = new Uint8Array(text.length + command.length);
    value.set(text);
    value.set(command, text.length);
    store.remove(timer, 'request', '');
    record(state, token, value);
  }
  parts?.begin(state.commandPart);
}

/**
 * Returns a timer's name within a skip token. A token may contain only letters and digits, so a
 * schedule's id, which contains the schedule's name, is hashed.
 */
function partOf(id: ByteString): string {
  return /^[\da-f]+$/.test(id) ? `t${id}` : `s${crc32(byteStringToBytes(id)).toString(16)}`;
}

function record(state: RegistryState, token: ByteString, value: Uint8Array): void {
  const { store } = state;
  const stored = store.values.store(value);
  const key = SKIPPED_PREFIX + token;
  store.actor = NO_SESSION;
  store.put({ key, stored, session: NO_SESSION, expiresAt: undefined, node: '' });
  state.commit();
}
