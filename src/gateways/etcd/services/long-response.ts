/** Sends a long response in parts. Each part is encoded after the previous one was sent. */
import { codec, type MessageFormat, type MessageName } from '../api/index.ts';
import type { Call } from '../grpc/index.ts';
import type { CallScope } from '../node/index.ts';
import { itemsIn } from '../protobuf/index.ts';

/** The length at which a part of the response is complete, and is sent. */
const CHUNK_BYTES = 32 * 1024;
/** The heap size of a list item, such as a lease or a key. */
const ITEM_HEAP_BYTES = 100;

export async function sendInChunks(
  { call, format }: { readonly call: Call; readonly format: MessageFormat },
  name: MessageName,
  response: object,
  scope: CallScope,
): Promise<void> {
  scope.count('heapBytes', ITEM_HEAP_BYTES * itemsIn(codec.plans.get(name)!, response));
  const { length, chunks } = await scope.run(format.encodeInChunks(name, response));
  let chunk = await scope.step(() => nextChunk(chunks));
  if (chunk.isLast) return call.send(chunk.bytes);
  call.beginMessage(length);
  while (!chunk.isLast) {
    const { bytes } = chunk;
    await scope.until((sent) => call.sendChunk(bytes, sent));
    chunk = await scope.step(() => nextChunk(chunks));
  }
  if (chunk.bytes.length > 0) call.sendChunk(chunk.bytes);
}

function nextChunk(chunks: Iterator<Uint8Array, void>): { bytes: Uint8Array; isLast: boolean } {
  const taken: Uint8Array[] = [];
  let length = 0;
  while (length < CHUNK_BYTES) {
    const chunk = chunks.next();
    if (chunk.done === true) return { bytes: Buffer.concat(taken), isLast: true };
    taken.push(chunk.value);
    length += chunk.value.length;
  }
  return { bytes: taken.length === 1 ? taken[0]! : Buffer.concat(taken), isLast: false };
}
