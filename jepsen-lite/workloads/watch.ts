/**
 * Writers under a prefix, and watches that begin, break off, resume on other nodes, and lag behind.
 */
import { HoldfastError, op } from '../../src/client/index.ts';
import { exactlyOnce } from '../checkers/exactly-once.ts';
import { revisions } from '../checkers/revisions.ts';
import { watch } from '../checkers/watch.ts';
import { inBackground } from './background.ts';
import { below, pick } from './random-choice.ts';
import { writeResult } from './records.ts';
import { WatchFollower, type WatchSubject } from './watch-follower.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const PREFIX = 'watch/';
const KEYS = ['watch/a/0', 'watch/a/1', 'watch/b/0', 'watch/b/1'];
const SUBJECTS: readonly WatchSubject[] = [
  { prefix: PREFIX },
  { prefix: 'watch/a/' },
  { prefix: PREFIX, events: 'put' },
  { prefix: PREFIX, events: 'delete', previous: false },
];
const MAX_PAUSE_MS = 25;
/** The TTL of keys that expire by themselves. */
const KEY_TTL_MS = 1_500;
/** A compaction by a client keeps this many revisions. */
const HISTORY_LEFT = 60;
const LAG_MS = 700;
const CATCH_UP_POLL_MS = 100;
const FINAL_READ_ATTEMPTS = 20;

export const watchWorkload: CreateWorkload = () => {
  let written = 0;
  return {
    name: 'watch',
    promise: 'a watch receives every change once and in order, across reconnects',
    checkers: [watch, revisions, exactlyOnce],
    async run(context, client) {
      let begun = 0;
      let follower: WatchFollower | undefined;
      const watching = inBackground(context, async (signal) => {
        // One watch in four is a new one; the rest resume where the last one ended.
        if (follower === undefined || context.random() < 0.25) {
          follower = begin(context, `${client}.${begun++}`);
        }
        let left = 1 + below(context, 80);
        await follower.follow(signal, async () => {
          if (context.random() < 0.02) await context.pause(LAG_MS);
          return --left <= 0;
        });
      });
      while (!context.stopped()) {
        await write(context, `v${written++}`);
        if (context.random() < 0.01) await compact(context);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
      await caughtUp(context, () => follower);
      await watching.stop();
    },
    finish: finalRead,
  };
};

/**
 * Creates a watch on a random subject. One in five starts at revision 1, which may have been
 * compacted.
 */
function begin(context: WorkloadContext, name: string): WatchFollower {
  const subject = pick(context, SUBJECTS);
  return new WatchFollower(context, name, subject, context.random() < 0.2 ? 1 : undefined);
}

async function write(context: WorkloadContext, value: string): Promise<void> {
  const { registry } = context;
  const key = pick(context, KEYS);
  const chance = context.random();
  if (chance < 0.7) {
    const ttl = chance < 0.1 ? { ttl: KEY_TTL_MS } : {};
    if (chance < 0.1) context.note('expires', { key, value });
    await context.invoke('put', { key, value }, () => registry.put(key, value, ttl), writeResult);
  } else if (chance < 0.85) {
    await context.invoke(
      'delete',
      { key },
      () => registry.delete(key),
      () => ({ output: null }),
    );
  } else {
    const keys = ['watch/a/both', 'watch/b/both'];
    await context.invoke(
      'txn',
      { value: { put: Object.fromEntries(keys.map((one) => [one, value])) } },
      () =>
        registry
          .txn()
          .then(...keys.map((one) => op.put(one, value)))
          .commit(),
      ({ revision }) => ({ output: null, revision }),
    );
  }
}

async function compact(context: WorkloadContext): Promise<void> {
  const { registry } = context;
  const latest = await context.invoke('revision', {}, () => registry.revision());
  const before = (latest ?? 0) - HISTORY_LEFT;
  if (before < 1) return;
  await context.invoke('compact', { value: before }, () => registry.compact(before));
}

/**
 * Waits until the watch has received a write that is made now. A watch that has gone silent never
 * does, and then the run reports that this client does not finish.
 */
async function caughtUp(
  context: WorkloadContext,
  follower: () => WatchFollower | undefined,
): Promise<void> {
  const key = KEYS[0]!;
  // Put and then delete a key, so that every watch receives an event, whichever type it filters
  // for.
  const last = await context.invoke(
    'put',
    { key, value: 'stopping' },
    () => context.registry.put(key, 'stopping'),
    writeResult,
  );
  if (last === undefined) return;
  const deleted = await context.invoke('delete', { key }, async () => {
    await context.registry.delete(key);
    return true;
  });
  if (deleted === undefined) return;
  while ((follower()?.from ?? 0) < last.modRevision) {
    await context.pause(CATCH_UP_POLL_MS);
    if (await isClosed(context)) return;
  }
}

/** Whether the run is over and no longer waits for its clients. */
async function isClosed({ registry }: WorkloadContext): Promise<boolean> {
  try {
    await registry.revision();
    return false;
  } catch (error) {
    return error instanceof HoldfastError && error.code === 'closed';
  }
}

/** Watches the prefix from the oldest remaining revision up to a final write. */
async function finalRead(context: WorkloadContext): Promise<void> {
  const latest = await context.invoke('revision', {}, () => context.registry.revision());
  if (latest === undefined) return;
  // The latest revision may belong to a key outside the prefix. So make a write that the watch must
  // receive, and stop there.
  const key = KEYS[0]!;
  const last = await context.invoke(
    'put',
    { key, value: 'end' },
    () => context.registry.put(key, 'end'),
    writeResult,
  );
  if (last === undefined) return;
  const follower = new WatchFollower(context, 'last look', { prefix: PREFIX }, 1);
  const { signal } = new AbortController();
  for (let attempt = 0; attempt < FINAL_READ_ATTEMPTS; attempt++) {
    await follower.follow(signal, ({ revision }) => revision >= last.modRevision);
    if ((follower.from ?? 0) > last.modRevision) return;
  }
}
