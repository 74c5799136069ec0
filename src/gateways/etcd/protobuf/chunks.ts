/** Encodes a long message a chunk at a time. */
import { BackwardsWriter } from './backwards-writer.ts';
import { writeField } from './codec.ts';
import type { MessagePlan } from './message-table.ts';
import { WireType } from './reader.ts';
import { segmentsOf } from './segments.ts';
import { countedBytes } from './sizes.ts';

export interface Chunks {
  /** The length of all chunks together; undefined if the format does not need it in advance. */
  readonly length: number | undefined;
  readonly chunks: Iterator<Uint8Array, void>;
}

/**
 * Measures a message in steps, since protobuf writes each length before its content, and returns
 * its chunks. The draft must not change until all chunks are read.
 */
export function* protobufChunks(
  plan: MessagePlan,
  draft: object,
): Generator<undefined, Chunks, undefined> {
  /** The lengths of the whole message, and of its long nested messages in order of appearance. */
  const messages = [{ length: 0 }];
  const open = [...messages];
  for (const segment of segmentsOf(plan, draft)) {
    if (segment.type === 'values') {
      open.at(-1)!.length += segment.bytes;
      yield;
    } else if (segment.type === 'open') {
      const message = { length: 0 };
      messages.push(message);
      open.push(message);
    } else {
      const { length } = open.pop()!;
      open.at(-1)!.length += countedBytes(segment.field, length);
    }
  }
  const [length, ...lengths] = messages.map((message) => message.length);
  return { length, chunks: chunksOf(plan, draft, lengths) };
}

function* chunksOf(plan: MessagePlan, draft: object, lengths: number[]): Generator<Uint8Array> {
  for (const segment of segmentsOf(plan, draft)) {
    if (segment.type === 'close') continue;
    const writer = new BackwardsWriter(segment.type === 'values' ? segment.bytes : undefined);
    if (segment.type === 'values') {
      for (const value of segment.values.toReversed()) writeField(segment.field, value, writer);
    } else {
      writer.int(lengths.shift()!);
      writer.int(segment.field.number * 8 + WireType.counted);
    }
    yield writer.finish();
  }
}
