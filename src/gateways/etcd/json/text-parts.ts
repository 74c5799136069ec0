const PART_CHARS = 64 * 1024;

/** Builds a text outside of the heap, since one response may be larger than the whole heap. */
export class TextParts {
  readonly #parts: Buffer[] = [];
  #text = '';

  add(text: string): void {
    this.#text += text;
    if (this.#text.length < PART_CHARS) return;
    this.#parts.push(Buffer.from(this.#text));
    this.#text = '';
  }

  finish(): Uint8Array {
    const last = Buffer.from(this.#text);
    return this.#parts.length === 0 ? last : Buffer.concat([...this.#parts, last]);
  }
}
