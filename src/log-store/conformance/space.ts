/**
 * Checks that a store frees the space of what was deleted. Engines do that late and in large steps,
 * so a case writes until the files are much smaller than what they have received.
 */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { LogStore } from '../contract.ts';
import { Random } from './random.ts';
import { chunksOf, entry, index, snapshotMeta, type Define, type Rig } from './rig.ts';

const MIB = 1024 * 1024;
const DEFAULT_LIMIT_BYTES = 512 * MIB;
const MIN_ROUNDS = 6;

interface Garbage {
  /** What the rounds write, for messages. */
  readonly what: string;
  /** The method that deletes it, in a driver and in any other store. */
  readonly methods: readonly [driver: string, store: string];
  /** Writes 1 MiB, which is garbage after the next round at the latest. */
  readonly round: (store: LogStore, data: Uint8Array, number: number) => Promise<void>;
}

const SNAPSHOTS: Garbage = {
  what: 'snapshots',
  methods: ['deleteChunks', 'saveSnapshot'],
  round: (store, data, number) => store.saveSnapshot(snapshotMeta(number), chunksOf(data)),
};

const ENTRIES: Garbage = {
  what: 'entries',
  methods: ['commit', 'write'],
  round: async (store, data, number) => {
    await store.storeEntries([entry(number, { data })]);
    await store.saveSnapshot(snapshotMeta(number), chunksOf());
    await store.write({ compactThrough: index(number) });
  },
};

/** Returns the size of all files. Holes do not count, nor do files that vanish meanwhile. */
function bytesIn(directory: string): number {
  let sum = 0;
  try {
    for (const name of readdirSync(directory)) {
      const path = join(directory, name);
      const file = lstatSync(path, { throwIfNoEntry: false });
      if (file?.isDirectory() === true) sum += bytesIn(path);
      else if (file !== undefined) sum += Math.min(file.size, file.blocks * 512);
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  return sum;
}

async function freesSpace(
  rig: Rig,
  garbage: Garbage,
  isElsewhere: boolean,
  limitBytes: number,
): Promise<void> {
  const directory = rig.directory();
  const store = await rig.open(directory);
  const random = new Random(8);
  let rounds = 0;
  const write = (): Promise<void> => garbage.round(store, random.noise(MIB), ++rounds);
  const reopen = async (): Promise<void> => {
    await store.close();
    await store.open({ newStoreId: 'again' });
  };
  const hasFreed = (): boolean => bytesIn(directory) < (rounds * MIB) / 2;
  // A driver that deletes nothing shows that at once, which saves it from writing up to the limit.
  await write();
  await write();
  await reopen();
  await rig.assertOnlyCurrentSnapshot(store);
  if (isElsewhere) {
    rig.gaps.push(
      'freeing of space, because the store keeps its data outside the directory given to it. ' +
        'Check yourself that it frees space',
    );
    return;
  }
  const isOver = (): boolean => rounds >= MIN_ROUNDS && (hasFreed() || rounds * MIB >= limitBytes);
  while (!isOver()) await write();
  if (hasFreed()) return;
  const held = Math.round(bytesIn(directory) / MIB);
  await reopen();
  if (hasFreed()) {
    rig.gaps.push(
      `whether an open store frees the space of ${garbage.what}: only a restart did. ` +
        'Check yourself that a store that stays open does not grow without bound',
    );
    return;
  }
  const method = garbage.methods[rig.hasDriver(store) ? 0 : 1];
  throw new Error(
    `\`${method}\` does not free the space of deleted ${garbage.what}: after ${rounds} MiB were ` +
      `written, of which at most 1 MiB is still needed, the files take ${held} MiB. If the store ` +
      'frees it later than that, raise the option freesSpaceWithinBytes.',
  );
}

export function defineSpace(
  define: Define,
  isElsewhere: () => Promise<boolean>,
  limitBytes: number = DEFAULT_LIMIT_BYTES,
): void {
  define('[LOG-37] the space of replaced snapshots is freed', async (rig) =>
    freesSpace(rig, SNAPSHOTS, await isElsewhere(), limitBytes),
  );
  define('[LOG-37] the space of compacted entries is freed', async (rig) =>
    freesSpace(rig, ENTRIES, await isElsewhere(), limitBytes),
  );
}
