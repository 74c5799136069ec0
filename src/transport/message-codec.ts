/**
 * Encodes messages between nodes as frames, with one frame kind for each message type. Sender and
 * receiver are not encoded, since they are known from the handshake. Log entries are sent in the
 * frame's tail, as the records of the entry codec, checksums included.
 */
import { ByteReader, MalformedBytesError } from '../base/index.ts';
import { FIRST_FREE_KIND, type Frame, type FrameTarget } from '../wire/index.ts';
import type { PeerMessage } from './contract.ts';
import {
  MESSAGE_FIELDS,
  writeBeforePayload,
  type Envelope,
  type MessageFields,
} from './message-fields.ts';

const FIELDS_BY_KIND: readonly MessageFields<PeerMessage>[] = Object.values(MESSAGE_FIELDS)
  .map((fields) => fields as MessageFields<PeerMessage>)
  .toSorted((a, b) => a.kind - b.kind);

/**
 * Writes the message as one frame; large payloads and entry records are not copied. Returns the
 * frame's size, or 0 when it exceeds the target's limit and was left out.
 */
export function encodePeerMessage(frames: FrameTarget, message: PeerMessage): number {
  // The cast is safe: TypeScript cannot see that the table's entry matches `message.type`.
  const fields = MESSAGE_FIELDS[message.type] as MessageFields<PeerMessage>;
  const writer = frames.begin();
  fields.write(writer, message);
  if (fields.payload !== undefined) writeBeforePayload(writer);
  return frames.end(
    FIRST_FREE_KIND + fields.kind,
    fields.payload?.(message),
    fields.tail?.(message),
  );
}

/**
 * Decodes the message in a frame. Its byte fields are views into the frame, not copies. Unknown
 * fields are skipped and an unknown frame kind returns undefined, since a later release may have
 * added them.
 * @throws MalformedBytesError for anything else that `encodePeerMessage` could not have written
 */
export function decodePeerMessage(frame: Frame, envelope: Envelope): PeerMessage | undefined {
  const fields = FIELDS_BY_KIND[frame.kind - FIRST_FREE_KIND];
  if (fields === undefined) {
    if (frame.kind >= FIRST_FREE_KIND) return undefined;
    throw new MalformedBytesError(`frame of unknown kind ${frame.kind}`);
  }
  if (frame.tail.length > 0 && fields.tail === undefined) {
    throw new MalformedBytesError(`frame of kind ${frame.kind} must not have a trailing payload`);
  }
  return fields.read(new ByteReader(frame.head), envelope, frame.tail);
}
