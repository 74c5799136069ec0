/** The settings of the nodes in a run on real processes. */
import { ALL_GROUPS } from './fault-groups.ts';
import { SMALL_MEMORY } from './full-memory.ts';
import type { RealOptions, Settings } from './options.ts';

export const ELECTION_TIMEOUT_MS = 400;
/**
 * The log entries kept behind a snapshot. Snapshots are small and frequent, so that taking and
 * sending them overlaps with faults.
 */
export const TRAILING_ENTRIES = 10;
const SETTINGS: Settings = {
  electionTimeoutMs: ELECTION_TIMEOUT_MS,
  snapshotEveryEntries: 50,
  trailingEntries: TRAILING_ENTRIES,
  snapshotChunkBytes: 4_096,
  checkInvariants: true,
};
/** Lets the cluster switch to a newer version while the run lasts. */
const UPGRADE_SETTINGS: Settings = { levelDelayMs: 1_000 };
const MACHINE_SETTINGS: Settings = { ...UPGRADE_SETTINGS, snapshotChunkBytes: 65_536 };

/** Returns the nodes' settings as `name=value` texts, with later overrides applied. */
export function settingsOf({
  faults = ALL_GROUPS,
  machine,
  besides,
}: RealOptions): readonly string[] {
  const memory = faults.includes('memory') ? SMALL_MEMORY : {};
  const upgrade = besides?.test.earlier && UPGRADE_SETTINGS;
  const settings = {
    ...SETTINGS,
    ...upgrade,
    ...(machine === undefined ? memory : MACHINE_SETTINGS),
  };
  return Object.entries(settings).map(([name, value]) => `${name}=${value}`);
}
