/**
 * Records to which later releases can add fields. Each field consists of its number, its length and
 * its bytes. A reader skips unknown numbers and uses a default for missing ones, so releases with
 * different fields understand each other. Numbers are added, never changed.
 */
import { ByteReader, ByteWriter } from './bytes.ts';

const NOTHING = new Uint8Array(0);

export class FieldWriter {
  readonly #writer = new ByteWriter();

  bytes(field: number, value: Uint8Array): this {
    this.#writer.varint(field).bytes(value);
    return this;
  }

  text(field: number, value: string): this {
    return this.bytes(field, new ByteWriter().text(value).finish());
  }

  number(field: number, value: number): this {
    return this.bytes(field, new ByteWriter().varint(value).finish());
  }

  finish(): Uint8Array {
    return this.#writer.finish();
  }
}

export class FieldReader {
  readonly #fields = new Map<number, Uint8Array>();

  /** @throws MalformedBytesError */
  constructor(bytes: Uint8Array) {
    const reader = new ByteReader(bytes);
    while (reader.remaining > 0) this.#fields.set(reader.varint(), reader.bytes());
  }

  has(field: number): boolean {
    return this.#fields.has(field);
  }

  /** Returns the field's bytes; empty when the field is missing. */
  bytes(field: number): Uint8Array {
    return this.#fields.get(field) ?? NOTHING;
  }

  /** Returns the field's text; '' when the field is missing. */
  text(field: number): string {
    return this.has(field) ? new ByteReader(this.bytes(field)).text() : '';
  }

  number(field: number, missing = 0): number {
    return this.has(field) ? new ByteReader(this.bytes(field)).varint() : missing;
  }
}
