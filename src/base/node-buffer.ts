/** `src/base` is compiled without the types of Node.js, so it cannot import `node:buffer`. */

/** These methods of a `Buffer` work on any `Uint8Array`. */
interface BufferMethods {
  latin1Slice(this: Uint8Array, start: number, end: number): string;
  latin1Write(this: Uint8Array, text: string, offset: number, length: number): number;
  utf8Slice(this: Uint8Array): string;
  copy(this: Uint8Array, target: Uint8Array, at: number): number;
}

interface BufferModule {
  readonly Buffer: {
    readonly prototype: BufferMethods;
    from(text: string, encoding: 'utf8' | 'latin1'): Uint8Array;
  };
  readonly isUtf8: (bytes: Uint8Array) => boolean;
}

interface Host {
  readonly process?: { getBuiltinModule(name: 'node:buffer'): BufferModule };
}

export const nodeBuffer: BufferModule = (globalThis as Host).process!.getBuiltinModule(
  'node:buffer',
);
