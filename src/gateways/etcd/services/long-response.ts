/** Sends a long response in parts. Each part is encoded after the previous one was sent. */
import { codec, type MessageFormat, type MessageName } from '../api/index.ts';
import type { Call } from '../grpc/index.ts';
import type { CallScope } from '../node/index.ts';
import { itemsIn } from '../protobuf/index.ts';

/** The length at which a part of the response is complete, and is sent. */
const PIECE_BYTES = 32 * 1024;
/** The heap size of a list item, such as a lease or a key. */
const ITEM_HEAP_BYTES = 100;

export async function sendInPieces(
  { call, format }: { readonly call: Call; readonly format: MessageFormat },
  name: MessageName,
  response: object,
  scope: CallScope,
): Promise<void> {
  scope.count('heapBytes', ITEM_HEAP_BYTES * itemsIn(codec.plans.get(name)!, response));
  const { length, chunks } = await scope.run(format.encodeInChunks(name, response));
  let piece = await scope.step(() => nextPiece(chunks));
  if (piece.isLast) return call.send(piece.bytes);
  call.beginMessage(length);
  while (!piece.isLast) {
    const { bytes } = piece;
    await scope.until((sent) => call.sendPiece(bytes, sent));
    piece = await scope.step(() => nextPiece(chunks));
  }
  if (piece.bytes.length > 0) call.sendPiece(piece.bytes);
}

function nextPiece(chunks: Iterator<Uint8Array, void>): { bytes: Uint8Array; isLast: boolean } {
  const taken: Uint8Array[] = [];
  let length = 0;
  while (length < PIECE_BYTES) {
    const chunk = chunks.next();
    if (chunk.done === true) return { bytes: Buffer.concat(taken), isLast: true };
    taken.push(chunk.value);
    length += chunk.value.length;
  }
  return { bytes: taken.length === 1 ? taken[0]! : Buffer.concat(taken), isLast: false };
}
