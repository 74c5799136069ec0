import { UNFILTERED } from '../../protocol/index.ts';
import type { ByteString } from '../../registry/schema/index.ts';
import type { StopSignal } from '../time/waiting.ts';
import { recordPages } from '../calls/reads.ts';
import type { ReadKept } from './across-recovery.ts';
import {
  appendEvents,
  appendEventsAndProgress,
  type AppendItems,
  watchSubject,
  type WatchSubject,
} from './watch-request.ts';
import { WatchStream } from './watch-stream.ts';
import type {
  Watch,
  WatchEvent,
  WatchOptions,
  WatchProgress,
  WatchProgressOptions,
} from '../api/watches.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';

const WITHOUT_PREVIOUS = { ...UNFILTERED, previous: false };

/** See `Registry.watch`. */
export function watch(
  calls: RegistryCalls,
  options: WatchOptions | WatchProgressOptions,
): Watch | Watch<WatchEvent | WatchProgress> {
  const { from, ...subject } = watchSubject(options);
  const kept: ReadKept = (at) => recordPages(calls, subject.start, subject.end, {}, at);
  return options.progress === true
    ? openWatch(calls, subject, from, options.signal, appendEventsAndProgress, kept)
    : openWatch(calls, subject, from, options.signal, appendEvents, kept);
}

/** Opens a watch that yields the items that `append` produces for each revision. */
export function openWatch<Item>(
  calls: RegistryCalls,
  subject: WatchSubject,
  from: number,
  signal: StopSignal | undefined,
  append: AppendItems<Item>,
  kept?: ReadKept,
): Watch<Item> {
  const { seenRevision } = calls;
  const stream = new WatchStream({ calls, subject, append, from, seenRevision, signal, kept });
  // The node chooses the first revision after a read barrier, which a write could overtake.
  if (from === 0) calls.holdWritesFor(stream.started);
  return stream;
}

/** Watches the keys from `start` (inclusive) to `end` (exclusive), from a revision on. */
export function watchKeys(
  calls: RegistryCalls,
  start: ByteString,
  end: ByteString,
  from: number,
  signal: StopSignal | undefined,
  kept?: ReadKept,
): Watch {
  const subject = { start, end, filter: WITHOUT_PREVIOUS };
  return openWatch<WatchEvent>(calls, subject, from, signal, appendEvents, kept);
}
