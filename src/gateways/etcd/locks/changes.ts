import { UNFILTERED, type WatchFilter } from '../../../protocol/index.ts';
import { decodeEvents, type KeyEvent } from '../../../registry/schema/index.ts';
import { keyRange } from '../kv/key-ranges.ts';
import type { NodeCalls, NodeWatch, WatchUpdate } from '../node/index.ts';

/** One key, or the range [key, range_end). */
interface Keys {
  readonly key: Uint8Array;
  readonly range_end?: Uint8Array;
}

const NO_END = new Uint8Array(0);

/**
 * Resolves when one of these keys has changed or may have changed after `revision`, or when `gone`
 * is aborted. Rejects if the watch fails.
 */
export async function changed(
  calls: NodeCalls,
  keys: readonly Keys[],
  types: WatchFilter['types'],
  revision: number,
  gone: AbortSignal,
): Promise<void> {
  await firstUpdate(calls, keys, { ...UNFILTERED, types, previous: false }, revision, gone);
}

/**
 * Resolves to the event that deleted `key` after `revision`; undefined if the watch's first update
 * has no events.
 */
export async function deletionOf(
  calls: NodeCalls,
  key: Uint8Array,
  revision: number,
  gone: AbortSignal,
): Promise<KeyEvent | undefined> {
  const filter = { ...UNFILTERED, types: 'delete', previous: true } as const;
  const update = await firstUpdate(calls, [{ key }], filter, revision, gone);
  return update?.type === 'watchEvents' ? decodeEvents(update.payload)[0]?.events[0] : undefined;
}

function firstUpdate(
  calls: NodeCalls,
  keys: readonly Keys[],
  filter: WatchFilter,
  revision: number,
  gone: AbortSignal,
): Promise<WatchUpdate | undefined> {
  return new Promise((resolve, reject) => {
    const watches: NodeWatch[] = [];
    const stop = (): void => {
      gone.removeEventListener('abort', stop);
      for (const watch of watches) watch.cancel();
      resolve(undefined);
    };
    const failed = (error: Error): void => {
      reject(error);
      stop();
    };
    for (const { key, range_end: end = NO_END } of keys) {
      const range = { ...keyRange(key, end), from: revision + 1, filter };
      const update = (first: WatchUpdate): void => {
        if (first.type === 'watchStarted') return;
        resolve(first);
        stop();
      };
      watches.push(calls.watch(range, { onUpdate: update, failed }));
    }
    if (gone.aborted) stop();
    else gone.addEventListener('abort', stop);
  });
}
