import { nodeBuffer } from './node-buffer.ts';

const native = nodeBuffer.Buffer.prototype;
/** The fewest bytes that are copied with `Buffer.prototype.copy`. Below that, `set` is faster. */
const MIN_NATIVE = 512;

/**
 * Does the same as `target.set(source, at)`, but avoids its slow path: if either array is part of a
 * `SharedArrayBuffer`, V8 may copy byte by byte, which takes many times as long.
 */
export function copyBytes(source: Uint8Array, target: Uint8Array, at: number): void {
  if (source.length < MIN_NATIVE) target.set(source, at);
  else native.copy.call(source, target, at);
}
