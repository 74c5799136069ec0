import { UNFILTERED } from '../../protocol/index.ts';
import type { ByteString } from '../../registry/schema/index.ts';
import type { StopSignal } from '../time/waiting.ts';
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
  return options.progress === true
    ? openWatch(calls, subject, from, options.signal, appendEventsAndProgress)
    : openWatch(calls, subject, from, options.signal, appendEvents);
}

/** Opens a watch that yields the items that `append` produces for each revision. */
export function openWatch<Item>(
  calls: RegistryCalls,
  subject: WatchSubject,
  from: number,
  signal: StopSignal | undefined,
  append: AppendItems<Item>,
): Watch<Item> {
  const { seenRevision } = calls;
  return new WatchStream({ calls, subject, append, from, seenRevision, signal });
}

/** Watches the keys from `start` (inclusive) to `end` (exclusive), from a revision on. */
export function watchKeys(
  calls: RegistryCalls,
  start: ByteString,
  end: ByteString,
  from: number,
  signal: StopSignal,
): Watch {
  return openWatch<WatchEvent>(
    calls,
    { start, end, filter: WITHOUT_PREVIOUS },
    from,
    signal,
    appendEvents,
  );
}

/** Watches a lock queue entry, whose name comes from `queueKey`, from a revision on. */
export function watchQueueEntry(
  calls: RegistryCalls,
  name: ByteString,
  from: number,
  signal: StopSignal,
): Watch {
  const subject = { start: name, end: `${name}\0`, filter: WITHOUT_PREVIOUS, isPlace: true };
  return openWatch<WatchEvent>(calls, subject, from, signal, appendEvents);
}
