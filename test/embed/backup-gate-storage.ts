/** Describes what a storage shows to the gate. */
import { catalogOf } from '../../src/backups/index.ts';
import { recordIn } from '../../src/backups/record.ts';
import type { Look } from '../../src/backups/standing.ts';

/** @param owners from epoch 1 on. `backups` are `EPOCH-TERM-INDEX`. */
export function storage(owners: object[], backups: string[], silentS = 0): Look {
  const files = backups.map((one) => ({ name: `20300101T000000Z-${one}.hfb.gz`, bytes: 1 }));
  const records = owners.map((one, i) => recordIn(i + 1, JSON.stringify(one))).toReversed();
  return { ...catalogOf(files), records, text: '', hasChanged: false, watchedMs: 1_000 * silentS };
}
