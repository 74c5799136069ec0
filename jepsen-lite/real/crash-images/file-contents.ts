/** The contents of a file, to which changes can be applied in whole or only for some sectors. */
import type { FileChange } from './trace.ts';

/** Whether a change was persisted in this sector. `undefined` stands for the file's length. */
type Reaches = (sector: number | undefined) => boolean;

export class FileContents {
  readonly #sectorBytes: number;
  #contents: Buffer = Buffer.alloc(0);
  #length = 0;

  constructor(sectorBytes: number) {
    this.#sectorBytes = sectorBytes;
  }

  apply(change: FileChange, reaches: Reaches = () => true): void {
    if (change.type === 'write') this.#write(change.at, change.bytes, reaches);
    else this.#truncate(change.length, reaches);
  }

  bytes(): Buffer {
    this.#reserve(this.#length);
    return this.#contents.subarray(0, this.#length);
  }

  #write(at: number, bytes: Buffer, reaches: Reaches): void {
    const end = at + bytes.length;
    this.#reserve(end);
    for (const { sector, from, to } of this.#sectors(at, end)) {
      if (reaches(sector)) bytes.copy(this.#contents, from, from - at, to - at);
    }
    if (reaches(undefined)) this.#length = Math.max(this.#length, end);
  }

  /**
   * Truncates the file, and zeroes the removed bytes so that they cannot reappear when it grows
   * again.
   */
  #truncate(length: number, reaches: Reaches): void {
    for (const { sector, from, to } of this.#sectors(length, this.#contents.length)) {
      if (reaches(sector)) this.#contents.fill(0, from, to);
    }
    if (reaches(undefined)) this.#length = length;
  }

  *#sectors(at: number, end: number): Iterable<{ sector: number; from: number; to: number }> {
    for (let from = at; from < end;) {
      const sector = Math.floor(from / this.#sectorBytes);
      const to = Math.min((sector + 1) * this.#sectorBytes, end);
      yield { sector, from, to };
      from = to;
    }
  }

  #reserve(wanted: number): void {
    if (wanted <= this.#contents.length) return;
    const larger = Buffer.alloc(Math.max(wanted, 2 * this.#contents.length));
    this.#contents.copy(larger);
    this.#contents = larger;
  }
}
