/** Scans the segments for their frames when a store is opened. */
import { findFrame, isWhole, readFrame, type Frame } from './frame.ts';
import type { ReadBuffer } from '../read-buffer.ts';
import type { Segment, SegmentFiles } from './segments.ts';

/** The consecutive frames from the start of a segment. */
export interface SegmentFrames {
  readonly segment: Segment;
  readonly frames: readonly Frame[];
  /** The bytes of the last frame. */
  readonly lastBytes: Buffer;
  /** Whether the last frame was incomplete, and was dropped from `frames`. */
  readonly isTorn: boolean;
  /** Whether an unreadable range is followed by a later frame, and so is not a torn write. */
  readonly isDamaged: boolean;
}

/**
 * Reads the frames of a segment, and sets its `end`. Each frame was durable before the next was
 * written, so only the last frame of the newest segment can be torn. An unreadable range that
 * another frame follows must have been damaged later.
 */
export function readSegment(
  segment: Segment,
  isNewest: boolean,
  buffer: ReadBuffer,
): SegmentFrames {
  const bytes = segment.readStart(buffer);
  const frames: Frame[] = [];
  let at = 0;
  for (;;) {
    const frame = readFrame(bytes, at, segment.number);
    const before = frames.at(-1);
    if (frame === undefined || (before !== undefined && frame.number !== before.number + 1)) break;
    frames.push(frame);
    at = frame.end;
  }
  const next = (frames.at(-1)?.number ?? 0) + 1;
  const isDamaged = findFrame(bytes, at, segment.number, next) !== undefined;
  const last = frames.at(-1);
  const isTorn = isNewest && !isDamaged && last !== undefined && !isWhole(bytes, last);
  if (isTorn) frames.pop();
  const kept = frames.at(-1);
  segment.end = kept?.end ?? 0;
  const lastBytes = Buffer.from(bytes.subarray(kept?.at ?? 0, kept?.end ?? 0));
  return { segment, frames, lastBytes, isTorn, isDamaged };
}

/** The newest segment in which anything is written; undefined if there is none. */
export async function findNewest(
  files: SegmentFiles,
  buffer: ReadBuffer,
): Promise<SegmentFrames | undefined> {
  for (const number of files.numbers().toReversed()) {
    const segment = files.open(number);
    let isEmpty = true;
    try {
      const found = readSegment(segment, true, buffer);
      isEmpty = found.frames.length === 0 && !found.isDamaged;
      if (!isEmpty) return found;
    } finally {
      if (isEmpty) await segment.close();
    }
  }
  return undefined;
}
