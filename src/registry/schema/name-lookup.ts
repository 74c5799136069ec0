/**
 * Finds users, roles and certificates by a name that a person has typed. An accented name has a
 * composed and a decomposed Unicode form, and both mean the same record. Older clients can add both
 * forms as two records, so the exact spelling wins.
 */
import {
  byteStringToUtf8,
  composed,
  MalformedBytesError,
  utf8ToByteString,
} from '../../base/index.ts';
import type { ByteString } from './basics.ts';
import { ROOT } from './built-in-rights.ts';
import type { RightsRecords } from './rights-types.ts';

/** Records by their names, in either Unicode form. */
export class NameIndex<Named> {
  readonly #exact: ReadonlyMap<ByteString, Named>;
  /** The records by composed (NFC) name. Built at the first lookup without an exact match. */
  #composed: ReadonlyMap<string, Named> | undefined;

  constructor(entries: Iterable<readonly [ByteString, Named]>) {
    this.#exact = new Map(entries);
  }

  find(name: ByteString): Named | undefined {
    const exact = this.#exact.get(name);
    if (exact !== undefined) return exact;
    this.#composed ??= new Map(Array.from(this.#exact, ([one, named]) => [keyOf(one), named]));
    return this.#composed.get(keyOf(name));
  }
}

function keyOf(name: ByteString): string {
  try {
    return composed(byteStringToUtf8(name));
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error;
    // The name is not UTF-8. No decoded text contains a lone surrogate, so with this prefix the
    // name matches only itself.
    return `\ud800${name}`;
  }
}

/** Returns the user or role with this name. */
export function findNamed<Named extends { readonly name: ByteString }>(
  records: Iterable<Named>,
  name: string,
): Named | undefined {
  const index = new NameIndex(Array.from(records, (one) => [one.name, one] as const));
  return index.find(utf8ToByteString(name));
}

/**
 * Whether `name` means the caller, who then needs no permission to read other users. For an admin
 * only the exact spelling counts, since the other Unicode form may name another user.
 * @param own the access control records that describe the caller
 */
export function isOwnName(own: RightsRecords, caller: number, name: string): boolean {
  const user = findNamed(own.users.values(), name);
  if (user?.id !== caller) return false;
  const roles = [...own.guest, ...user.roles].map((id) => own.roles.get(id) ?? ROOT);
  return user.name === utf8ToByteString(name) || !roles.some((one) => one.powers.includes('admin'));
}
