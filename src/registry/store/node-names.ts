import type { ByteString } from '../schema/basics.ts';

/** The table of interned names is cleared at this size, which real clusters rarely reach. */
const MAX_NAMES = 256;

/** Interns node names, so that all records written through one node share a string. */
export class NodeNames {
  readonly #names = new Map<ByteString, ByteString>();

  shared(name: ByteString): ByteString {
    const known = this.#names.get(name);
    if (known !== undefined) return known;
    if (this.#names.size >= MAX_NAMES) this.#names.clear();
    this.#names.set(name, name);
    return name;
  }
}
