import { MalformedBytesError } from '../../../base/index.ts';

/**
 * Limits the number of values in one message, at all depths, since two bytes can decode to a whole
 * object.
 */
export class ItemCount {
  readonly #max: number;
  #count = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /** @throws MalformedBytesError beyond the limit */
  add(): void {
    if (++this.#count > this.#max) throw new MalformedBytesError(`over ${this.#max} values`);
  }
}
